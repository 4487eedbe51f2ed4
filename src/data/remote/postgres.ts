/** Reads the result of a query from PostgreSQL, as CSV. */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { Client, Connection } from 'pg'
import { ConfigError, DataError, TuttiError } from '../../base/errors.ts'
import { loadPostgres } from '../../base/memory/optional-packages.ts'
import { shownAddress, withoutSecrets } from '../../base/text/address.ts'
import { faultText, shownText } from '../../base/text/fault-text.ts'
import { knownLayout } from '../readers/csv-layout.ts'
import { urlOf } from './remote-source.ts'

/** By the id of a type. Booleans would arrive as `t` and `f`, and money with the sign of its currency. */
const casts: Readonly<Record<number, string>> = { 16: '::text', 790: '::numeric' }

const patienceMs = 30_000

/** The query runs in a read-only transaction. @throws {DataError} with the reason of the server, also after some rows */
export async function* queryAsCsv(address: string, query: string, signal: AbortSignal | undefined): AsyncGenerator<Buffer> {
  const { escapeIdentifier, copyTo } = await loadPostgres()
  let client: Client | undefined
  const end = (): void => void client?.end().catch(() => {})
  signal?.addEventListener('abort', end)
  try {
    client = await connect(withTlsSettings(urlOf(address.replace(/^\w+(\+\w+)?/, 'postgres'))))
    await client.query("begin read only; set local datestyle = iso; set local timezone = 'UTC'; set local client_encoding = 'UTF8'")
    // The line break ends a final comment.
    const rows = `(${query.replace(/;[\s;]*(--[^\n']*\s*)*$/, '')}\n) as result`
    // The extended protocol refuses several statements.
    const { fields } = await client.query({ text: `select * from ${rows} limit $1`, values: [0] })
    const aliases = fields.map((_, at) => `c${at}`).join()
    const columns = fields.map(({ name, dataTypeID }, at) => {
      const value = `c${at}${casts[dataTypeID] ?? ''}`
      // Readers skip a row whose fields are all empty, so its first field gets a word for a missing value.
      const isEmpty = fields.length === 1 ? `coalesce(c0::text, '') = ''` : `row(${aliases}) is null`
      return `${at === 0 ? `case when ${isEmpty} then 'NULL' else ${value}::text end` : value} as ${escapeIdentifier(name)}`
    })
    const select = `select ${columns.join()} from ${rows} (${aliases})`
    yield Buffer.from(knownLayout)
    const copy = client.query(copyTo(`copy (${select}) to stdout (format csv, header)`))
    yield* copy
    // This waits for the server to confirm that the query has ended without an error.
    await client.query('commit')
    if (copy.rowCount === 0)
      throw new DataError(`postgres: the query returned no rows from ${shownAddress(address)} (check its conditions)`)
  } catch (error) {
    throw error instanceof TuttiError ? error : new DataError(faultOf(address, error))
  } finally {
    signal?.removeEventListener('abort', end)
    end()
  }
}

/** The mode `prefer` uses TLS if the server has it. */
async function connect(url: URL): Promise<Client> {
  const { Client } = await loadPostgres()
  const patience = { connectionTimeoutMillis: patienceMs, keepAlive: true, keepAliveInitialDelayMillis: patienceMs }
  const binding = url.searchParams.get('channel_binding')
  const enableChannelBinding = binding !== 'disable'
  const client = new Client({ connectionString: url.href, application_name: 'tutti', enableChannelBinding, ...patience })
  if (binding === 'require') requireBinding(client.connection)
  try {
    // The running query gets the same error.
    await client.on('error', () => {}).connect()
    return client
  } catch (error) {
    void client.end().catch(() => {})
    if (url.searchParams.get('sslmode') !== 'prefer' || !/not support SSL/.test(String(error))) throw error
    url.searchParams.set('sslmode', 'disable')
    return await connect(url)
  }
}

/** Refuses a login that is not bound to the TLS connection, before the password is used. The client library would accept it. */
function requireBinding(connection: Connection): void {
  let isBound = false
  const refuse = (): void => {
    connection.stream.destroy()
    connection.emit('error', new Error('the server offers no channel binding'))
  }
  connection.on('authenticationSASL', ({ mechanisms }: { mechanisms: string[] }) => {
    if (!('encrypted' in connection.stream && mechanisms.includes('SCRAM-SHA-256-PLUS'))) refuse()
  })
  // The library checks the server's proof in this message.
  connection.on('authenticationSASLFinal', () => {
    isBound = true
  })
  for (const other of ['authenticationCleartextPassword', 'authenticationMD5Password']) connection.on(other, refuse)
  connection.on('authenticationOk', () => isBound || refuse())
}

const bindingModes = ['disable', 'prefer', 'require']
const tlsModes = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full']
/** The parameters that name files, and the files in `~/.postgresql/` that psql uses without them. */
const tlsFiles = { sslrootcert: 'root.crt', sslcert: 'postgresql.crt', sslkey: 'postgresql.key' }

/** Adds the settings of TLS that psql would use. The client library has other defaults, and ignores their variables. */
function withTlsSettings(url: URL): URL {
  const settings = url.searchParams
  const given = (name: string) => settings.get(name) || process.env[`PG${name.toUpperCase()}`] || undefined
  for (const [name, file] of Object.entries(tlsFiles)) {
    const path = given(name) ?? [join(homedir(), '.postgresql', file)].find(existsSync)
    if (path !== undefined) settings.set(name, path)
  }
  const trustsSystem = settings.get('sslrootcert') === 'system'
  if (trustsSystem) settings.delete('sslrootcert')
  // The addresses of JDBC have `ssl=true`.
  if (settings.get('ssl') === 'true' && !settings.has('sslmode')) settings.set('sslmode', 'require')
  const mode = given('sslmode') ?? (trustsSystem ? 'verify-full' : 'prefer')
  const fault = (expected: string) =>
    new ConfigError(faultText('postgres: sslmode cannot be used', expected, mode, 'change the address or PGSSLMODE'))
  if (!tlsModes.includes(mode)) throw fault(`one of ${tlsModes.join(', ')}`)
  if (trustsSystem && mode !== 'verify-full') throw fault('verify-full, because sslrootcert is system')
  if (mode === 'verify-ca' && !settings.has('sslrootcert')) throw fault('verify-full, or a file in sslrootcert')
  settings.set('sslmode', mode === 'allow' ? 'prefer' : mode)
  settings.set('uselibpqcompat', 'true')
  const binding = settings.get('channel_binding') || process.env['PGCHANNELBINDING'] || 'disable'
  if (!bindingModes.includes(binding))
    throw new ConfigError(faultText('postgres: channel_binding is unknown', bindingModes.join(', '), binding, 'change it'))
  settings.set('channel_binding', binding)
  return url
}

/** The first pattern that fits the code and the message of an error gives its fix. */
const fixes: readonly (readonly [RegExp, string])[] = [
  [/^(0A|2[25]|42)/, 'give one query that only reads, such as select * from TABLE'],
  [/not support SSL|pg_hba.*encryption/, 'check sslmode, and that the server admits this user and machine'],
  [/no channel binding/, 'it needs TLS, and a login with a password of the kind scram-sha-256'],
  [/^28.*certificate/, 'name your certificate and its key in sslcert and sslkey'],
  [/^28|asks for a password/, 'put the password into PGPASSWORD or ~/.pgpass'],
  [/^ENOENT.*open|^EACCES.*open|^ERR_OSSL/, 'check the files of sslrootcert, sslcert and sslkey'],
  [/certificate|CERT/, 'check the name of the host, and give the certificate of its authority in sslrootcert or PGSSLROOTCERT'],
]

function faultOf(address: string, error: unknown): string {
  const { message, code = '', hint } = error as Error & { readonly code?: string; readonly hint?: string }
  const reason = /client password must be/.test(message) ? 'the server asks for a password' : message || code
  const fix = fixes.find(([pattern]) => pattern.test(`${code} ${reason}`))?.[1] ?? 'check the address and the server'
  return shownText(withoutSecrets(`postgres: ${shownAddress(address)} cannot be read — ${reason} (${hint ?? fix})`))
}
