import { getHeapStatistics } from 'node:v8'
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { Assumption } from '../assumption.ts'
import { type DateOrder, isLocal, plainOrder } from '../dates/date-order.ts'
import { fileFault } from '../files/file-fault.ts'
import { withOneSpelling } from '../spellings.ts'
import { Categories, sorted } from './categories.ts'
import { areMostlyDates, dateColumn } from './date-column.ts'
import { declaredTypes, named, nameOfColumn, type TableColumns } from './table-columns.ts'
import type { SelectingOptions, TableOptions } from './table-options.ts'
import { replaceCodes } from '../splits/recode.ts'

/** A column that becomes a feature. */
export interface Feature {
  readonly column: number
  /** The code of each text, in order of appearance or as given. Undefined for a numeric column. */
  codes: Categories | undefined
  /** The highest text number so far. Readers number their texts as they appear, so a higher one is nearly always a new category. */
  lastText: number
  /** Whether the categories were given, so that any other text is an error. */
  readonly isClosed: boolean
  /** The texts that mark a missing value in this column. */
  readonly missing: ReadonlySet<string>
  /** A cache of the numbers that had to be parsed from text, such as amounts and dates. */
  readonly values: Map<string, number>
  isRounded: boolean
  /** Set if the column was recognised as dates before all rows were read, from these texts. */
  settled?: FeatureFacts & { readonly texts: readonly string[] }
}

/** The final description of a feature in the dataset. */
export interface FeatureFacts {
  /** The final number of each code. If it is absent, the codes are kept. */
  readonly numbers?: Float64Array
  /** Number of leading rows that contain codes (default: all). */
  readonly codedRows?: number
  readonly words: readonly string[] | undefined
  /** Set if `words` does not list the texts: one word stands for all ids, and workers keep free text. */
  readonly unique?: 'id' | 'free text'
  readonly date: DateOrder | undefined
  readonly notes: readonly Assumption[]
}

/** The categories are sorted after this many rows. If no new ones follow, the rows need not be rewritten at the end. */
export const sortedRows = 1000
/** A column with this many distinct texts is examined before all rows are read, because it may contain timestamps or ids. */
export const manyTexts = 2 ** 18
/** A column of ids is rejected early in a table with more rows. */
const mostIds = 4_000_000
/** A `Map` has at most 2²⁴ entries, and float32 cannot store larger codes exactly. */
const mostCategories = 16_000_000
/** Heap bytes that a category needs in addition to its characters, including the copies for sorting. */
const entryBytes = 128

/** Keeps the categories of a table from filling the heap. */
export class CategoryLimit {
  readonly #features: readonly Feature[]
  readonly #columns: TableColumns
  /** Columns that have a declared type. */
  readonly #listed: ReadonlyMap<number, unknown>
  #freeBytes = getHeapStatistics().heap_size_limit / 2

  constructor(features: readonly Feature[], columns: TableColumns, options: TableOptions) {
    const { area, roles, names } = columns
    this.#features = features
    this.#columns = columns
    this.#listed = declaredTypes({ area, names, width: roles.length }, options)
  }

  /** Counts a new category. @param size - Number of categories in its column @throws {DataError} if the heap limit is reached */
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

/** Whether a column of texts becomes a column of dates if all its texts are dates. */
export function mayBeDates(column: number, { perhapsDates, literals }: TableColumns, { mixed = [] }: SelectingOptions): boolean {
  return perhapsDates.has(column) || literals.get(column) === 'late text' || mixed.includes(column)
}

/** Describes a feature based on the rows read so far. */
export function factsOf(feature: Feature, columns: TableColumns, options: SelectingOptions, rows: number): FeatureFacts {
  const { column, codes, isClosed, settled } = feature
  if (settled) return settled
  const { dates, perhapsDates, literals, names } = columns
  const texts = codes?.texts
  if (!texts || isClosed) return { words: texts, date: dates.get(column), notes: [] }
  const areDates = perhapsDates.has(column) || (mayBeDates(column, columns, options) && areMostlyDates(texts, options))
  const found = areDates ? dateColumn(texts, options, names?.[column]) : undefined
  const example = found?.latest && { example: found.latest }
  const notes: Assumption[] = found ? [{ kind: 'dates', column, text: `${nameOfColumn(names, column)} ${found.note}`, ...example }] : []
  if (options.dtype !== 'float64' && found?.days?.every(Number.isInteger) === false) {
    const text = `${nameOfColumn(names, column)} has times that float32 rounds to about three minutes: dtype: 'float64' keeps seconds`
    notes.push({ kind: 'precision', column, text })
  }
  if (found?.days) return { numbers: found.days, words: undefined, date: found.order, notes }
  // A model matches the spellings of its new rows itself.
  const isExact = literals.has(column) || options.markers !== undefined
  // After `sortCodes`, the order of the texts depends on where blocks and splits end, so it must not decide the spelling.
  const order = rows < sortedRows ? 'given' : 'sorted'
  return { ...sorted(isExact ? texts : withOneSpelling(texts, order)), date: undefined, notes }
}

/** A note for each feature that has lost digits. */
export function roundingNotes(features: readonly Feature[], { names }: TableColumns): Assumption[] {
  const text = (column: number): string => `${nameOfColumn(names, column)} has integers that float32 rounds: dtype: 'float64' keeps them`
  return features.filter(({ isRounded }) => isRounded).map(({ column }) => ({ kind: 'precision', column, text: text(column) }))
}

/** Notes if the options `dates` and `zones` had no effect. */
export function unusedOrder({ dates, zones }: TableOptions, found: readonly (DateOrder | undefined)[]): Assumption[] {
  const notes: Assumption[] = []
  if (typeof dates === 'string' && !found.map(plainOrder).some((order) => order === 'day' || order === 'month'))
    notes.push({ kind: 'dates', text: 'the option dates changed nothing: no column has only dates such as 03/04/2024' })
  if (zones === 'local' && !found.some(isLocal))
    notes.push({ kind: 'dates', text: "zones: 'local' changed nothing: no column has texts such as 2024-12-31T08:15+01:00" })
  return notes
}

/** Renumbers the categories so far in sorted order. Returns the function that does the same in the rows; see {@link codeReplacer}. */
export function sortCodes(features: readonly Feature[], { perhapsDates }: TableColumns): ReturnType<typeof codeReplacer> {
  return codeReplacer(
    features.map((feature) => {
      if (!feature.codes || feature.isClosed || perhapsDates.has(feature.column)) return {}
      const found = sorted(feature.codes.texts)
      feature.codes = new Categories(found.words)
      return found
    }),
  )
}

/** A function that replaces codes by their final numbers in consecutive blocks of rows; undefined if that would change nothing. */
export function codeReplacer(facts: readonly Pick<FeatureFacts, 'numbers' | 'codedRows'>[]): ((values: NumericArray) => void) | undefined {
  const changed = [...facts.entries()].filter(([, { numbers }]) => numbers?.some((number, code) => number !== code))
  if (changed.length === 0) return undefined
  const width = facts.length
  let first = 0
  return (values) => {
    for (const [feature, { numbers, codedRows = Number.POSITIVE_INFINITY }] of changed) {
      if (numbers) replaceCodes(values, feature, Math.min(values.length, (codedRows - first) * width), width, numbers)
    }
    first += values.length / width
  }
}
