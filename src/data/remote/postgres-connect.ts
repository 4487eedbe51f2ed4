/** Tries the hosts of an address, with and without TLS, in the order of psql. */
import { readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import type { ConnectionOptions } from 'node:tls'
import type { Client, ClientConfig } from 'pg'
import { TuttiError } from '../../base/errors.ts'
import { loadPostgres } from '../../base/memory/optional-packages.ts'
import { present } from '../../base/present.ts'
import { limitLogin, passwordFor } from './postgres-login.ts'
import { settingFault, type Settings } from './postgres-settings.ts'

interface Server {
  /** A name, an IP address, or the folder of a socket. */
  readonly host: string
  readonly port: number
}

const patienceSeconds = 30

/** The condition for each value of `target_session_attrs`. */
const conditions: Readonly<Record<string, string>> = {
  primary: 'not pg_is_in_recovery()',
  standby: 'pg_is_in_recovery()',
  'read-only': "current_setting('transaction_read_only') = 'on'",
  'read-write': "current_setting('transaction_read_only') = 'off'",
}

const codeOf = (error: unknown): string => String((error as { readonly code?: string }).code)

/** Connects to the first server that answers and has the wanted kind. @throws the error of the last one */
export async function connect(settings: Settings, signal: AbortSignal | undefined): Promise<Client> {
  const { target_session_attrs: wanted = 'any' } = settings
  let failure: unknown
  for (const kind of wanted === 'prefer-standby' ? ['standby', 'any'] : [wanted])
    for (const server of serversOf(settings)) {
      signal?.throwIfAborted()
      try {
        return await connectTo(server, kind, settings)
      } catch (error) {
        // A wrong login or database is no reason to try another server.
        if (error instanceof TuttiError || /^(28|3D)/.test(codeOf(error))) throw error
        failure = error
      }
    }
  throw failure
}

function serversOf({ host = '', port = '' }: Settings): Server[] {
  const [hosts, ports] = [host.split(','), port.split(',').map((each) => Number(each || 5432))]
  const areValid = ports.every((each) => Number.isInteger(each) && each > 0 && each < 2 ** 16)
  if (!areValid || (ports.length > 1 && ports.length !== hosts.length)) throw settingFault('port', 'one port, or one for each host', port)
  return hosts.map((each, at) => ({ host: each || 'localhost', port: ports[at] ?? ports[0] }))
}

/** A socket never has TLS. The modes `allow` and `prefer` try the other way if the server refuses the first. */
async function connectTo(server: Server, kind: string, settings: Settings): Promise<Client> {
  const mode = server.host.startsWith('/') ? 'disable' : settings.sslmode
  const attempt = (usesTls: boolean) => open({ ...server, ...configOf(settings), ssl: usesTls && tlsOf(settings) }, kind, settings)
  const lacksTls = (error: unknown): boolean => /not support SSL/.test(String(error))
  const isRefused = (error: unknown): boolean => lacksTls(error) || codeOf(error) === '28000'
  try {
    return await attempt(mode !== 'disable' && mode !== 'allow')
  } catch (first) {
    if ((mode !== 'allow' && mode !== 'prefer') || !isRefused(first)) throw first
    return await attempt(mode === 'allow').catch((second: unknown) => {
      throw isRefused(second) && !lacksTls(first) ? first : second
    })
  }
}

async function open(config: ClientConfig, kind: string, settings: Settings): Promise<Client> {
  const pg = await loadPostgres()
  const client: Client = new pg.Client({ ...config, password: () => passwordFor(client, settings) })
  limitLogin(client.connection, settings)
  try {
    // The running query gets the same error.
    await client.on('error', () => {}).connect()
    if (kind === 'any' || (await client.query(`select 1 where ${conditions[kind]}`)).rowCount === 1) return client
    throw new Error(`the server is not ${kind}, as target_session_attrs requires`)
  } catch (error) {
    void client.end().catch(() => {})
    throw error
  }
}

function configOf(settings: Settings): ClientConfig {
  const { user = userInfo().username, dbname, options, sslnegotiation, channel_binding: binding = 'disable' } = settings
  const timeouts = ['statement_timeout', 'lock_timeout', 'query_timeout', 'idle_in_transaction_session_timeout'] as const
  return {
    ...present({ user, database: dbname, options, sslnegotiation: sslnegotiation as 'postgres' | 'direct' | undefined }),
    ...Object.fromEntries(timeouts.map((name) => [name, Number(settings[name] ?? 0)])),
    application_name: settings.application_name ?? settings.fallback_application_name ?? 'tutti',
    enableChannelBinding: binding !== 'disable',
    connectionTimeoutMillis: Math.min(2 ** 31 - 1, 1000 * Number(settings.connect_timeout ?? patienceSeconds)),
    keepAlive: settings.keepalives !== '0',
    keepAliveInitialDelayMillis: 1000 * Number(settings.keepalives_idle ?? patienceSeconds),
  }
}

/** With the certificate of an authority, `require` checks as much as `verify-ca`. */
function tlsOf(settings: Settings): ConnectionOptions {
  const { sslmode, sslrootcert, sslcrl, sslcert, sslkey, sslpassword: passphrase } = settings
  const paths = [sslrootcert === 'system' ? undefined : sslrootcert, sslcrl, sslcert, sslkey]
  const [ca, crl, cert, key] = paths.map((path) => path && readFileSync(path, 'utf8'))
  const versions = { minVersion: settings.ssl_min_protocol_version, maxVersion: settings.ssl_max_protocol_version }
  return {
    ...(present({ ca, crl, cert, key, passphrase, ...versions }) as ConnectionOptions),
    rejectUnauthorized: sslmode!.startsWith('verify') || (sslmode === 'require' && ca !== undefined),
    ...(sslmode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  }
}
