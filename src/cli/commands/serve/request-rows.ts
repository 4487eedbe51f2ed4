/** Checks the rows of a request. All models get the same rules, and each row is checked alone, so that its neighbours do not matter. */
import { DataError } from '../../../base/errors.ts'
import { nearestName } from '../../../base/nearest-name.ts'
import { kinds } from '../../../base/option-checks.ts'
import { brief, faultText, listed } from '../../../base/text/fault-text.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { makeDataset } from '../../../data/make-dataset.ts'
import { columnPlaces } from '../../../data/preprocessing/column-places.ts'
import { type Cell, type ColumnInfo, isNumber, meaningOf, missingTexts, type Table } from '../../../data/preprocessing/table.ts'

const utf8 = new TextDecoder('utf-8', { fatal: true })

/** Python writes a missing number as a bare `NaN`, which is not JSON. @throws {DataError} for any other fault */
export function parseBody(body: Buffer): unknown {
  try {
    const text = utf8.decode(body)
    return JSON.parse(text.includes('NaN') ? withoutBareNaN(text) : text)
  } catch (error) {
    throw new DataError(
      faultText('serve: the body cannot be read', 'JSON in UTF-8', brief((error as Error).message), 'GET / shows an example'),
    )
  }
}

function withoutBareNaN(text: string): string {
  let isInText = false
  return text.replaceAll(/\\.|"|NaN/gs, (found) => {
    if (found === '"') isInText = !isInText
    return found === 'NaN' && !isInText ? 'null' : found
  })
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

export function badRow(row: number, what: string, expected: string, got: unknown, fix = 'GET / shows an example'): DataError {
  const kind = Array.isArray(got) ? `a list of ${got.length}` : typeof got === 'object' && got !== null ? 'an object' : brief(String(got))
  return new DataError(faultText(`serve: row ${row} ${what}`, expected, kind, fix))
}

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> => kinds.object.fits(value)

/** Networks compute with float32. */
const largest = 3.4e38

/** A missing value is NaN. */
export function numberIn(value: unknown, row: number): number {
  if (value === null || (typeof value === 'number' && !(Math.abs(value) > largest))) return value ?? Number.NaN
  throw badRow(row, 'has a wrong value', `null, or a number up to ${largest}`, value)
}

export function cellIn(value: unknown, { name }: ColumnInfo, row: number): Cell {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value
  if (typeof value === 'number' && !(Math.abs(value) > largest)) return value
  throw badRow(row, `has a wrong value for ${name}`, `a text, true, false, null, or a number up to ${largest}`, value)
}

/** The values of the columns, from an object with all their names or from a list in their order. Other names are ignored. */
export function valuesIn(given: unknown, names: readonly string[], row: number): readonly unknown[] {
  if (Array.isArray(given) && given.length === names.length) return given
  if (!isObject(given)) throw badRow(row, 'cannot be read', `an object with ${listed(names)}, or a list of ${names.length} values`, given)
  if (names.every((name) => Object.hasOwn(given, name))) return names.map((name) => given[name])
  // As in a file, a name may have another letter case.
  const keys = Object.keys(given)
  const asColumns = (all: readonly string[]) => all.map((name) => ({ name }))
  const places = columnPlaces(asColumns(keys), asColumns(names))
  const lacking = names[places.indexOf(-1)]
  if (lacking === undefined) return places.map((at) => given[keys[at]!])
  const shown = keys.slice(0, 1000).map(brief)
  const unused = shown.filter((key) => !names.includes(key))
  const nearest = nearestName(lacking, unused)
  const fix = nearest ? `rename ${nearest}` : 'send null for a missing value'
  throw badRow(row, `lacks ${lacking}`, listed(names), listed(shown) || 'nothing', fix)
}

/** Returns a function that makes a dataset with the columns of training, as the readers of files do. */
export function tableReader(
  columns: readonly ColumnInfo[],
  { dtype = 'float32', isNamed = true }: Partial<Pick<Table, 'dtype' | 'isNamed'>> = {},
): (rows: readonly unknown[], start: number) => Dataset {
  const names = columns.map(({ name }) => name)
  const missing = columns.map((column) => missingTexts([column]))
  // JSON does not tell 1.0 from 1, so a number finds its category by value. The plain spelling comes last, and wins.
  const plainness = (word: string): number => Number(String(Number(word)) === word)
  const numbered = columns.map(
    ({ words = [] }) =>
      new Map(
        words
          .filter(isNumber)
          .sort((a, b) => plainness(a) - plainness(b))
          .map((word) => [Number(word), word]),
      ),
  )
  const described = { name: 'the request', featureNames: isNamed ? names : undefined, dates: columns.map(({ date }) => date ?? null) }
  return (rows, start) => {
    const values = new (dtype === 'float32' ? Float32Array : Float64Array)(rows.length * columns.length)
    const categories = columns.map(({ words }): string[] | null => (words ? [] : null))
    const parsed = columns.map(() => new Map<unknown, number>())
    function parse(value: unknown, at: number, row: number): number {
      const [column, words] = [columns[at]!, categories[at]]
      const cell = cellIn(value, column, row)
      const text = Number.isNaN(cell) ? '' : String(cell ?? '').trim()
      if (text === '' || missing[at]!.includes(text)) return Number.NaN
      const number = words
        ? words.push((typeof cell === 'number' ? numbered[at]!.get(cell) : undefined) ?? text.normalize()) - 1
        : meaningOf(text, column)
      if (Math.abs(number) <= largest) return number
      throw badRow(row, `has a wrong value for ${column.name}`, `${column.date ? 'a date' : 'a number'}, as in training`, `'${text}'`)
    }
    for (const [row, given] of rows.entries()) {
      const cells = valuesIn(given, names, start + row)
      for (let at = 0; at < cells.length; at++) {
        const value = cells[at]
        const isPlain = typeof value === 'number' && Math.abs(value) <= largest && !categories[at] && !columns[at]!.date
        if (!isPlain && !parsed[at]!.has(value)) parsed[at]!.set(value, parse(value, at, start + row))
        values[row * columns.length + at] = isPlain ? value : parsed[at]!.get(value)!
      }
    }
    const features = { dtype, shape: [rows.length, columns.length], values } as Dataset['features']
    return makeDataset({ ...described, features, categories, normalize: { scale: 1, shift: 0 } })
  }
}
