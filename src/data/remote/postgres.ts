/** Reads the result of a query from PostgreSQL, as CSV. */
import type { Client } from 'pg'
import { DataError, TuttiError } from '../../base/errors.ts'
import { loadPostgres } from '../../base/memory/optional-packages.ts'
import { shownAddress, withoutSecrets } from '../../base/text/address.ts'
import { shownText } from '../../base/text/fault-text.ts'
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
    client = await connect(urlOf(address.replace(/^\w+(\+\w+)?/, 'postgres')))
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

/** `sslmode` has the meaning and the default that it has in psql: `prefer` uses TLS if the server has it. */
async function connect(url: URL, mode = url.searchParams.get('sslmode') ?? (process.env['PGSSLMODE'] || 'prefer')): Promise<Client> {
  const { Client } = await loadPostgres()
  const isOptional = mode === 'prefer' || mode === 'allow'
  url.searchParams.set('uselibpqcompat', 'true')
  url.searchParams.set('sslmode', isOptional ? 'prefer' : mode)
  const patience = { connectionTimeoutMillis: patienceMs, keepAlive: true, keepAliveInitialDelayMillis: patienceMs }
  const client = new Client({ connectionString: url.href, application_name: 'tutti', ...patience })
  try {
    // The running query gets the same error.
    await client.on('error', () => {}).connect()
    return client
  } catch (error) {
    void client.end().catch(() => {})
    if (isOptional && /not support SSL/.test(String(error))) return await connect(url, 'disable')
    throw error
  }
}

function faultOf(address: string, error: unknown): string {
  const { message, code = '', hint } = error as Error & { readonly code?: string; readonly hint?: string }
  const lacksPassword = /client password must be/.test(message)
  const isLogin = lacksPassword || code.startsWith('28')
  const isQuery = /^(0A|2[25]|42)/.test(code)
  const fix = isLogin
    ? 'put the password into PGPASSWORD or ~/.pgpass'
    : isQuery
      ? 'give one query that only reads, such as select * from TABLE'
      : 'check the address and the server'
  const reason = lacksPassword ? 'the server asks for a password' : message || code
  return shownText(withoutSecrets(`postgres: ${shownAddress(address)} cannot be read — ${reason} (${hint ?? fix})`))
}
