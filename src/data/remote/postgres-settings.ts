/**
 * Collects the settings of a connection as psql does: from the address, then from its service, then from the variables. Each one is applied
 * or refused by name.
 * @see PostgreSQL manual, libpq, "Parameter Key Words" and "Environment Variables"
 */
import { existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { unescape as unescaped } from 'node:querystring'
import { ConfigError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { brief, faultText, shownText } from '../../base/text/fault-text.ts'
import { urlOf } from './remote-source.ts'

interface Parameter {
  readonly variable?: string
  /** The values that tutti can apply (default: all). An empty list means that the parameter is not supported. */
  readonly values?: readonly string[] | 'integer'
}

const tlsVersions = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3']

const parameters = {
  host: { variable: 'PGHOST' },
  port: { variable: 'PGPORT' },
  dbname: { variable: 'PGDATABASE' },
  user: { variable: 'PGUSER' },
  password: { variable: 'PGPASSWORD' },
  passfile: { variable: 'PGPASSFILE' },
  service: { variable: 'PGSERVICE' },
  options: { variable: 'PGOPTIONS' },
  application_name: { variable: 'PGAPPNAME' },
  fallback_application_name: {},
  // The rows always arrive as UTF-8, which has the characters of every encoding.
  client_encoding: {},
  connect_timeout: { variable: 'PGCONNECT_TIMEOUT', values: 'integer' },
  keepalives: { values: ['0', '1'] },
  keepalives_idle: { values: 'integer' },
  target_session_attrs: {
    variable: 'PGTARGETSESSIONATTRS',
    values: ['any', 'read-write', 'read-only', 'primary', 'standby', 'prefer-standby'],
  },
  require_auth: { variable: 'PGREQUIREAUTH' },
  channel_binding: { variable: 'PGCHANNELBINDING', values: ['disable', 'prefer', 'require'] },
  sslmode: { variable: 'PGSSLMODE', values: ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] },
  sslrootcert: { variable: 'PGSSLROOTCERT' },
  sslcert: { variable: 'PGSSLCERT' },
  sslkey: { variable: 'PGSSLKEY' },
  sslcrl: { variable: 'PGSSLCRL' },
  sslpassword: {},
  sslnegotiation: { variable: 'PGSSLNEGOTIATION', values: ['postgres', 'direct'] },
  ssl_min_protocol_version: { variable: 'PGSSLMINPROTOCOLVERSION', values: tlsVersions },
  ssl_max_protocol_version: { variable: 'PGSSLMAXPROTOCOLVERSION', values: tlsVersions },
  sslsni: { variable: 'PGSSLSNI', values: ['1'] },
  sslcompression: { values: ['0'] },
  sslcertmode: { variable: 'PGSSLCERTMODE', values: ['allow'] },
  gssencmode: { variable: 'PGGSSENCMODE', values: ['disable', 'prefer'] },
  load_balance_hosts: { variable: 'PGLOADBALANCEHOSTS', values: ['disable'] },
  hostaddr: { variable: 'PGHOSTADDR', values: [] },
  requirepeer: { variable: 'PGREQUIREPEER', values: [] },
  requiressl: { variable: 'PGREQUIRESSL', values: ['0'] },
  sslcrldir: { variable: 'PGSSLCRLDIR', values: [] },
  // The addresses of node-postgres and Prisma have these. One transaction without named statements suits every pooler.
  statement_timeout: { values: 'integer' },
  lock_timeout: { values: 'integer' },
  query_timeout: { values: 'integer' },
  idle_in_transaction_session_timeout: { values: 'integer' },
  uselibpqcompat: { values: ['true'] },
  pgbouncer: { values: ['true', 'false'] },
} satisfies Record<string, Parameter>

const byName: ReadonlyMap<string, Parameter> = new Map(Object.entries(parameters))

export type Settings = { readonly [Name in keyof typeof parameters]?: string }

type Given = Record<string, string>

const withValues = (entries: readonly (readonly [string, string | undefined])[]): Given =>
  Object.fromEntries(entries.filter(([, value]) => value)) as Given

/** @throws {ConfigError} for a parameter or a value that tutti cannot apply */
export function settingsOf(address: string): Settings {
  const own = ofAddress(urlOf(address))
  const variables = withValues(Array.from(byName, ([name, { variable }]) => [name, variable && process.env[variable]]))
  const service = own['service'] ?? variables['service']
  const settings = { ...variables, ...(service && ofService(service)), ...own }
  for (const [name, value] of Object.entries(settings)) requireApplicable(name, value)
  return withTlsDefaults(settings)
}

/** The error for the value of a parameter. */
export function settingFault(name: string, expected: string, got: string): ConfigError {
  return new ConfigError(faultText(`postgres: ${name} cannot be used`, expected, got, `change ${placesOf(name)}`))
}

const placesOf = (name: string): string => ['the address', byName.get(name)?.variable].filter(Boolean).join(' or ')

function requireApplicable(name: string, value: string): void {
  const { values }: Parameter = byName.get(name) ?? { values: [] }
  if (values?.length === 0) {
    const nearest = byName.has(name) ? undefined : nearestName(name, [...byName.keys()])
    const fix = nearest ? `did you mean ${nearest}?` : `remove it from ${placesOf(name)}`
    throw new ConfigError(shownText(`postgres: the parameter ${brief(name)} is not supported (${fix})`))
  }
  if (values === 'integer') {
    if (!/^\d{1,9}$/.test(value)) throw settingFault(name, 'an integer of at least 0', value)
  } else if (values && !values.includes(value)) throw settingFault(name, `one of ${values.join(', ')}`, value)
}

/** JDBC, node-postgres and asyncpg have the parameter `ssl` instead of `sslmode`. */
const sslModes = new Map(Object.entries({ true: 'verify-full', 1: 'verify-full', 'no-verify': 'require', false: 'disable', 0: 'disable' }))

function ofAddress({ hostname, port, pathname, username, password, searchParams }: URL): Given {
  const parts = { host: hostname.replaceAll(/^\[|\]$/g, ''), port, dbname: pathname.slice(1), user: username, password }
  const { ssl, ...given } = withValues([...Object.entries(parts).map(([name, text]) => [name, unescaped(text)] as const), ...searchParams])
  return { ...(ssl && { sslmode: sslModes.get(ssl) ?? ssl }), ...given }
}

/** The lines `name=value` below the line `[service]`, in the first file that has it. */
function ofService(service: string): Given {
  const { PGSERVICEFILE: own = join(homedir(), '.pg_service.conf'), PGSYSCONFDIR: shared = '/etc/postgresql-common' } = process.env
  for (const path of [own, join(shared, 'pg_service.conf')].filter((each) => existsSync(each))) {
    const sections = readFileSync(path, 'utf8').split(/^\s*\[/m)
    const section = sections.find((each) => each.startsWith(`${service}]`))
    if (section === undefined) continue
    const lines = Array.from(section.matchAll(/^\s*([^#=\s]+) *=(.*)/gm), ([, name, value]) => [name, value.trim()] as const)
    // The first line with a name counts.
    return withValues(lines.reverse())
  }
  throw settingFault('service', `a section of ${own}`, service)
}

/** The files in `~/.postgresql/` that psql uses without a parameter. */
const tlsFiles = { sslrootcert: 'root.crt', sslcrl: 'root.crl', sslcert: 'postgresql.crt', sslkey: 'postgresql.key' }

const isOnThisMachine = ({ host = '' }: Settings): boolean =>
  host.split(',').every((each) => /^(|\/.*|localhost|127(\.\d+){3}|::1)$/.test(each))

/** Unlike psql, tutti checks the certificate of a remote server unless `sslmode` says otherwise. */
function withTlsDefaults(given: Settings): Settings {
  const paths = Object.entries(tlsFiles).map(([name, file]) => [name, join(homedir(), '.postgresql', file)] as const)
  const settings: Settings = { ...withValues(paths.filter(([, path]) => existsSync(path))), ...given }
  const { sslrootcert, sslmode = sslrootcert === 'system' || !isOnThisMachine(settings) ? 'verify-full' : 'prefer' } = settings
  if (sslrootcert === 'system' && sslmode !== 'verify-full')
    throw settingFault('sslmode', 'verify-full, because sslrootcert is system', sslmode)
  if (sslmode === 'verify-ca' && !sslrootcert) throw settingFault('sslmode', 'verify-full, or a file in sslrootcert', sslmode)
  return { ...settings, sslmode }
}
