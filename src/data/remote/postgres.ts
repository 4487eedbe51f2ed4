/** Reads the result of a query from PostgreSQL, as CSV. */
import type { Client } from 'pg'
import { DataError, TuttiError } from '../../base/errors.ts'
import { loadPostgres } from '../../base/memory/optional-packages.ts'
import { shownAddress, withoutSecrets } from '../../base/text/address.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { connect } from './postgres-connect.ts'
import { typedCopy, untypedCopy, withoutEnd } from './postgres-copy.ts'
import { settingsOf } from './postgres-settings.ts'

/** The query runs in a read-only transaction. @throws {DataError} with the reason of the server, also after some rows */
export async function* queryAsCsv(
  address: string,
  query: string,
  { signal, keepsTypes = true }: { readonly signal?: AbortSignal | undefined; readonly keepsTypes?: boolean | undefined },
): AsyncGenerator<Buffer> {
  const { copyTo } = await loadPostgres()
  let client: Client | undefined
  const end = (): void => void client?.end().catch(() => {})
  signal?.addEventListener('abort', end)
  try {
    client = await connect(settingsOf(address), signal)
    await begin(client, keepsTypes ? process.env['PGTZ'] : 'UTC')
    const rows = `(${withoutEnd(query)}\n) as result`
    // The extended protocol refuses several statements.
    const { fields } = await client.query({ text: `select * from ${rows} limit $1`, values: [0] })
    const { head, statement } = (keepsTypes ? typedCopy : untypedCopy)(rows, fields)
    yield Buffer.from(head)
    const copy = client.query(copyTo(statement))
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

/** The settings last only for the transaction, because a pooler may pass the connection on. */
async function begin(client: Client, timezone: string | undefined): Promise<void> {
  await client.query("begin read only; set local client_encoding = 'UTF8'")
  for (const [name, value] of Object.entries({ timezone, datestyle: process.env['PGDATESTYLE'] }))
    if (value && value.toLowerCase() !== 'default') await client.query('select set_config($1, $2, true)', [name, value])
  // This changes only the output, so dates in the query keep their order of day and month.
  await client.query('set local datestyle = iso')
}

/** The first pattern that fits the code and the message of an error gives its fix. */
const fixes: readonly (readonly [RegExp, string])[] = [
  [/^22023.*parameter/, 'check PGTZ, PGDATESTYLE and the parameter options'],
  [/require_auth|target_session_attrs/, 'name another server, or change that parameter'],
  [/^22/, 'check the values that the query computes or converts'],
  [/^(0A|25|42)/, 'give one query that only reads, such as select * from TABLE'],
  [
    /not support SSL|pg_hba.*encryption/,
    'check sslmode, which is verify-full for another machine, and that the server admits this user and machine',
  ],
  [/no channel binding/, 'it needs TLS, and a login with a password of the kind scram-sha-256'],
  [/^28.*certificate/, 'name your certificate and its key in sslcert and sslkey'],
  [/^28|asks for a password/, 'put the password into PGPASSWORD or ~/.pgpass'],
  [/^ENOENT.*open|^EACCES.*open|^ERR_OSSL/, 'check the files of sslrootcert, sslcert and sslkey'],
  [
    /certificate|CERT/,
    'check the name of the host, and give the certificate of its authority in sslrootcert or PGSSLROOTCERT; sslmode=require checks nothing',
  ],
]

function faultOf(address: string, error: unknown): string {
  const { message, code = '', hint } = error as Error & { readonly code?: string; readonly hint?: string }
  // Node adds advice on its own flags, which `sslrootcert` replaces.
  const reason = (message || code).replace(/; if the root CA .*/, '')
  const fix = fixes.find(([pattern]) => pattern.test(`${code} ${reason}`))?.[1] ?? 'check the address and the server'
  return shownText(withoutSecrets(`postgres: ${shownAddress(address)} cannot be read — ${reason} (${hint ?? fix})`))
}
