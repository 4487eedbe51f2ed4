import { getHeapStatistics } from 'node:v8'
import type { NumericArray } from '../../memory/dtype.ts'
import type { Assumption } from '../assumption.ts'
import type { DateOrder } from '../date-text.ts'
import { fileFault } from '../files/file-fault.ts'
import { dateColumn } from './date-column.ts'
import { columnIndex, named, nameOfColumn, type TableColumns } from './table-columns.ts'
import type { TableOptions } from './table-options.ts'

/** A column that becomes a feature. */
export interface Feature {
  readonly column: number
  /** Text → code in order of appearance (or as given); undefined for numbers. */
  codes: Map<string, number> | undefined
  /** Whether other texts than the given ones are errors. */
  readonly isClosed: boolean
  /** Numbers that had to be read out of their text. */
  readonly values: Map<string, number>
  isRounded: boolean
  /** Of a column that turned out to have dates before its end. */
  settled?: FeatureFacts
}

/** What a data set says of a feature. */
interface FeatureFacts {
  /** By code, the number that it becomes; codes stay where there are none. */
  readonly numbers?: Float64Array
  /** The rows that hold codes (default: all). */
  readonly codedRows?: number
  readonly words: readonly string[] | undefined
  readonly date: DateOrder | undefined
  readonly notes: readonly Assumption[]
}

/** A column with so many different texts is judged before its end: it may hold timestamps or ids. */
export const manyTexts = 2 ** 18
/** A column of ids is rejected early in a table with more rows. */
const mostIds = 4_000_000
/** A `Map` holds no more than 2²⁴ entries, and float32 no larger codes. */
const mostCategories = 16_000_000
/** Heap that a category needs beside its letters, including the copies for sorting. */
const entryBytes = 128

/** Keeps the categories of a table from filling the heap. */
export class CategoryLimit {
  readonly #features: readonly Feature[]
  readonly #columns: TableColumns
  /** Columns that the option `categorical` lists. */
  readonly #listed: ReadonlySet<number>
  #freeBytes = getHeapStatistics().heap_size_limit / 2

  constructor(features: readonly Feature[], columns: TableColumns, { categorical }: TableOptions) {
    const { area, roles, names } = columns
    this.#features = features
    this.#columns = columns
    this.#listed = new Set(typeof categorical === 'object' ? categorical.map((each) => columnIndex(area, each, roles.length, names)) : [])
  }

  /** Counts a new category. @param size - Categories of its column @throws {DataError} if there is no room for it */
  add(text: string, size: number): void {
    this.#freeBytes -= entryBytes + 2 * text.length
    if (this.#freeBytes > 0 && size < mostCategories) return
    const most = this.#features.reduce((largest, { codes }) => Math.max(largest, codes?.size ?? 0), 0)
    const large = this.#features.filter(({ codes }) => 2 * (codes?.size ?? 0) > most)
    throw this.#fault(large, `at most ${most.toLocaleString('en')}`, 'more', '')
  }

  /** @throws {DataError} if a column has had a new text in nearly every row, and millions of rows will follow */
  forecast(rows: number, expectedRows: number): void {
    if (expectedRows <= mostIds) return
    // Dates such as 03/04/2024 stay texts until a later row shows whether the day comes first.
    const isExempt = ({ isClosed, column }: Feature): boolean =>
      isClosed || this.#listed.has(column) || this.#columns.perhapsDates.has(column)
    const ids = this.#features.filter((feature) => !isExempt(feature) && (feature.codes?.size ?? 0) > 0.98 * rows)
    if (ids.length === 0) return
    const got = `a new one in nearly each of the first ${rows.toLocaleString('en')} of about ${expectedRows.toLocaleString('en')} rows`
    throw this.#fault(ids, `at most ${mostIds.toLocaleString('en')}`, got, ', or list it in categorical if its texts repeat later')
  }

  #fault(features: readonly Feature[], expected: string, got: string, otherwise: string): Error {
    const { area, path, names } = this.#columns
    const what = `${nameOfColumn(names, features[0].column)} has too many different texts`
    const mend = `leave it out with ignore: [${features.map(({ column }) => named(names, column)).join(', ')}]${otherwise}`
    return fileFault({ area, path, what, expected, got, mend })
  }
}

/** What the rows so far say of a feature. */
export function factsOf(
  { column, codes, isClosed, settled }: Feature,
  { dates, perhapsDates, names }: TableColumns,
  options: TableOptions,
): FeatureFacts {
  if (settled) return settled
  const texts = codes && [...codes.keys()]
  if (!texts || isClosed) return { words: texts, date: dates.get(column), notes: [] }
  const found = perhapsDates.has(column) ? dateColumn(texts, options) : undefined
  const notes: Assumption[] = found ? [{ kind: 'dates', column, text: `${nameOfColumn(names, column)} ${found.note}` }] : []
  if (options.dtype !== 'float64' && found?.days?.every(Number.isInteger) === false) {
    const text = `${nameOfColumn(names, column)} has times that float32 rounds to about three minutes: dtype: 'float64' keeps seconds`
    notes.push({ kind: 'precision', column, text })
  }
  return found?.days ? { numbers: found.days, words: undefined, date: found.order, notes } : { ...sorted(texts), date: undefined, notes }
}

/** Names in sorted order, and the place of each there. */
function sorted(names: readonly string[]): { readonly words: readonly string[]; readonly numbers: Float64Array } {
  const words = [...names].sort()
  const rank = new Map(words.map((name, position) => [name, position]))
  return { words, numbers: Float64Array.from(names, (name) => rank.get(name)!) }
}

/** A function that replaces codes by their final numbers in consecutive blocks of rows; undefined if no feature has codes. */
export function codeReplacer(facts: readonly FeatureFacts[]): ((values: NumericArray) => void) | undefined {
  if (!facts.some(({ numbers }) => numbers)) return undefined
  const width = facts.length
  let first = 0
  return (values) => {
    for (const [feature, { numbers, codedRows = Number.POSITIVE_INFINITY }] of facts.entries()) {
      if (!numbers) continue
      const end = Math.min(values.length, (codedRows - first) * width)
      for (let at = feature; at < end; at += width) if (!Number.isNaN(values[at])) values[at] = numbers[values[at]]
    }
    first += values.length / width
  }
}
