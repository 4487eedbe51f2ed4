/** Finds the rows in the body of a request. */
import { DataError } from '../../../base/errors.ts'
import { kinds } from '../../../base/option-checks.ts'
import { brief, faultText, listed } from '../../../base/text/fault-text.ts'
import { parseRows } from '../../../base/files/parse-json.ts'
import type { RequestForm } from './request-form.ts'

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

/** Whether a body is the content of a file. Clients such as curl do not name its type. @throws {DataError} for a form with files */
export function isOneFile(body: Buffer, contentType: string | undefined, { takesFiles }: RequestForm): boolean {
  if (/^(image|audio|video)\//.test(contentType ?? '')) return true
  if (!takesFiles || contentType?.includes('json')) return false
  if (contentType?.startsWith('multipart/'))
    throw new DataError(faultText('serve: a form cannot be read', 'one file as the body', 'a form', 'with curl, use --data-binary @FILE'))
  return /^\s*[^\s[{"]/.test(body.subarray(0, 64).toString())
}

const mostRows = 100_000

/** A small body can describe millions of rows, whose answers would take gigabytes. */
export function requireFewRows(rows: number): void {
  if (rows > mostRows)
    throw new DataError(faultText('serve: there are too many rows', `at most ${mostRows}`, rows, 'send several requests'))
}

/** The clients of KServe, Vertex AI and TensorFlow Serving send these keys beside their rows. */
const envelopeKeys = ['parameters', 'id', 'signature_name']

/** The rows of a body: a list, a single row, or a list in an object such as `{ "instances": […] }`. */
export function rowsIn(
  body: unknown,
  columns: readonly { readonly name: string }[],
): { readonly rows: readonly unknown[]; readonly notes: readonly string[] } {
  if (!isObject(body)) return { rows: Array.isArray(body) ? body : [body], notes: [] }
  const [key = '', ...others] = Object.keys(body).filter((each) => !envelopeKeys.includes(each))
  const { [key]: rows, parameters } = body
  if (others.length > 0 || !Array.isArray(rows) || columns.some(({ name }) => name === key)) return { rows: [body], notes: [] }
  const hasParameters = Object.keys(parameters ?? {}).length > 0
  return { rows, notes: hasParameters ? ['the parameters of the request have no effect (give options to tutti serve)'] : [] }
}

/** Like {@link rowsIn}, for a body that is one conversation. Clients of chat servers send options beside the messages. */
export function conversationRow(body: unknown): ReturnType<typeof rowsIn> {
  const others = isObject(body) ? Object.keys(body).filter((key) => !['messages', 'tools', 'id'].includes(key)) : []
  return {
    rows: [body],
    notes: others.length > 0 ? [`these keys have no effect: ${brief(listed(others))} (give options to tutti serve)`] : [],
  }
}

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> => kinds.object.fits(value)
