/** Finds the rows in the body of a request. */
import { DataError } from '../../../base/errors.ts'
import { kinds } from '../../../base/option-checks.ts'
import { brief, faultText } from '../../../base/text/fault-text.ts'
import { parseRows } from '../../../base/files/parse-json.ts'

const utf8 = new TextDecoder('utf-8', { fatal: true })

/** Parses a body as a JSON file is parsed: `NaN` is a missing value, and long integers keep their digits. */
export function parseBody(body: Buffer): unknown {
  try {
    return parseRows(utf8.decode(body), String)
  } catch (error) {
    throw new DataError(
      faultText('serve: the body cannot be read', 'JSON in UTF-8', brief((error as Error).message), 'GET / shows an example'),
    )
  }
}

const mostRows = 100_000

/** A small body can describe millions of rows, whose answers would take gigabytes. */
export function requireFewRows(rows: number): void {
  if (rows > mostRows)
    throw new DataError(faultText('serve: there are too many rows', `at most ${mostRows}`, rows, 'send several requests'))
}

/** The rows of a body: a list, a single row, or a list in an object such as `{ "instances": […] }`. */
export function rowsIn(body: unknown, columns: readonly { readonly name: string }[]): readonly unknown[] {
  const [only, ...others] = isObject(body) ? Object.entries(body) : []
  if (only && others.length === 0 && Array.isArray(only[1]) && !columns.some(({ name }) => name === only[0])) return only[1]
  return Array.isArray(body) ? body : [body]
}

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> => kinds.object.fits(value)
