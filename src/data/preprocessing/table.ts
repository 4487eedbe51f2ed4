/** A view of any rows as named numeric or text columns. Preprocessing is fitted on and applied to such tables. */
import { suitsKernel } from '../../base/kernels/row-steps.ts'
import { upTo } from '../../base/up-to.ts'
import { cellFault } from '../cell-fault.ts'
import { numbersAmong } from '../readers/table-options.ts'
import { lackingColumns, uniqueNames } from './column-names.ts'
import { columnPlaces } from './column-places.ts'
import { columnStrip } from './column-strip.ts'
import { type Dataset, type DeclaredType, isDataset } from '../dataset.ts'
import { dateExample, type DateOrder, daysInColumn, daysOfNumber, orderIn } from '../dates/date-text.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { amountOf, boundOf, type DecimalPoint, numberOf } from '../readers/number-text.ts'
import { measureOf } from '../readers/units.ts'
import { missingWords } from '../readers/table-columns.ts'
import { anyCaseFinder, blankText, findCategory, findSpelling, onlyInAnyCase, truthOf } from '../spellings.ts'
import { isSparse, widthOf } from '../sparse.ts'
import { faultText, brief } from '../../base/text/fault-text.ts'
import { ConfigError, type DataError, ShapeError } from '../../base/errors.ts'
import { kinds, shown } from '../../base/option-checks.ts'
import { warningOfRounding, withZeros } from './lost-digits.ts'
import { remembered } from './remembered.ts'
import { blockOf, type RowBlock } from './row-block.ts'
import { plainOrder, withRules } from '../dates/date-order.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { sampledColumn } from './sampled-rows.ts'
import { placeNames, tableOfList } from './table-of-list.ts'
import { dateMatcher } from './date-matcher.ts'

/** The name and the type of a column. */
export interface ColumnInfo {
  readonly name: string
  /** The text of each category code. Absent for a numeric column. */
  readonly words?: readonly string[]
  /** For dates, which are stored as days since 1970-01-01: the order of the parts in their text. */
  readonly date?: DateOrder
  /** Whether the numbers may have extra characters, such as `$1,200` or `30%`. */
  readonly isAmount?: boolean
  /** The unit or the currency sign of these numbers. Another one is an error. */
  readonly unit?: string
  /** The decimal separator in the file, if it was a comma. */
  readonly decimal?: ','
  /** The texts that marked a missing value, in addition to the usual ones. */
  readonly missing?: readonly string[]
  /** The type that the user gave to the column. It overrides every guess. */
  readonly declared?: DeclaredType
  /** Whether a new text matches the only category that equals it in any case. */
  readonly takesAnyCase?: true
  /** Whether categories match in any case. All columns of a table have the same value, which also holds for its classes. */
  readonly ignoresCase?: boolean
}

/** Whether a model with these training columns matches classes in any case. */
export const ignoresCase = (columns: readonly ColumnInfo[] = []): boolean => columns[0]?.ignoresCase === true

/** A column with the values of some rows. A missing value is NaN. */
export interface Column extends ColumnInfo {
  readonly values: Float64Array
  /** Whether a step may overwrite `values` with its result (default: false). */
  readonly isScratch?: boolean
}

/** Rows that can be read column by column. */
export interface Table {
  readonly name: string
  readonly rows: number
  readonly columns: readonly ColumnInfo[]
  /** Whether the columns have real names. If not, they are called `x0`, `x1`, … and are matched by position. */
  readonly isNamed: boolean
  /** The dtype of the numbers. */
  readonly dtype: 'float32' | 'float64'
  /** Present if the rows are on the disk. It is then fastest to read all columns of this many rows before the next rows. */
  readonly blockRows?: number | undefined
  /** For a split: the number of its first row in the whole table (default: 0). */
  readonly first?: number
  /** One column with the group of each row, if the folds of cross-fitted steps follow from it. */
  readonly groups?: Table
  /** For rows on the disk: a faster `read` for a few runs of rows, which it remembers. */
  readonly readRuns?: ((column: number, runs: readonly RowRange[]) => Float64Array) | undefined
  /** Direct access to blocks of rows, if they are many and float32. `places` is undefined for a column whose values `read` converts. */
  readonly floats?:
    | {
        readonly width: number
        readonly places: readonly (number | undefined)[]
        read(start: number, end: number): Float32Array
      }
    | undefined
  /** Returns all columns of some rows as they are stored. Present if they are floating-point numbers that need no conversion. */
  readonly readRows?: ((start: number, end: number) => RowBlock) | undefined
  /** Whether `readRows` returns sparse rows (default: false). */
  readonly isSparse?: boolean
  /** @param into - An array of `end − start` elements that may be used for the result */
  read(column: number, start: number, end: number, into?: Float64Array): Float64Array
}

/** A value of a plain row. Null, undefined, the empty text and NaN are missing values. A date becomes days since 1970-01-01. */
export type Cell = number | string | boolean | Date | null | undefined

/** A row as an object with one {@link Cell} per column name. The type is `object`, because an interface is not assignable to a `Record`. */
export type PlainRow = object

/** A dataset, or a list of rows. A row is an object such as `{ age: 39, job: 'clerk' }`, a list of values, or a single text. */
export type TableRows = Dataset | readonly PlainRow[] | readonly (readonly Cell[])[] | readonly string[]

/** @throws {ConfigError} if the value is neither a dataset nor a non-empty list of rows */
export function tableOf(rows: TableRows): Table {
  if (isDataset(rows)) return tableOfDataset(rows)
  if (Array.isArray(rows) && rows.length > 0 && rows.every((row) => typeof row === 'string')) return tableOfList(rows.map((text) => [text]))
  if (Array.isArray(rows) && rows.length > 0 && rows.every((row) => kinds.object.fits(row) || Array.isArray(row)))
    return tableOfList(rows as Parameters<typeof tableOfList>[0])
  const expected = 'a dataset, or a list of rows such as { age: 39, job: "clerk" }'
  throw new ConfigError(faultText('table: the rows cannot be read', expected, shown(rows), 'read files with data.readFile'))
}

function tableOfDataset(dataset: Dataset): Table {
  const { name, rows, features, featureNames, categories, dates, amounts, missingTexts: missing, decimal, normalize } = dataset
  const width = widthOf({ features })
  const { scale, shift } = normalize
  const lazy = lazyOf(features)
  const arePlain = !(categories ?? dates ?? amounts ?? missing ?? decimal ?? dataset.declared ?? dataset.ignoresCase)
  const names = featureNames ? uniqueNames(featureNames) : placeNames(width)
  const described = (column: string, at: number): ColumnInfo => {
    const [words, date, isAmount, declared] = [categories?.[at], dates?.[at], amounts?.[at], dataset.declared?.[at]]
    const ofNumbers = {
      ...(isAmount && { isAmount: true }),
      ...(typeof isAmount === 'string' && { unit: isAmount }),
      ...(decimal && !words && !date && { decimal }),
    }
    const given = { ...(missing && { missing }), ...(declared && { declared }), ...(dataset.ignoresCase && { ignoresCase: true }) }
    return { name: column, ...(words && { words }), ...(date && { date }), ...ofNumbers, ...given }
  }
  const columns = arePlain ? plainColumns(names) : names.map(described)
  const strip = lazy && width > wideColumns ? columnStrip(lazy, width) : undefined
  const isUnscaled = scale === 1 && shift === 0
  return {
    name,
    rows,
    columns,
    isNamed: featureNames !== undefined,
    dtype: features.dtype === 'float64' ? 'float64' : 'float32',
    blockRows: lazy?.blockRows,
    ...(lazy && isUnscaled && { readRuns: (column, runs) => new Float64Array(sampledColumn(features, column, runs)) }),
    ...(features.dtype.startsWith('float') &&
      isUnscaled && {
        readRows: (start, end) => (lazy ? blockOf(lazy.read(start, end) as Dataset['features']) : blockOf(features, start, end)),
        isSparse: isSparse(features),
      }),
    floats: isUnscaled ? floatsOf(features, width) : undefined,
    read(column, start, end, into = new Float64Array(end - start)) {
      if (!lazy) copyColumn(features.values, start * width + column, width, into, 0, end - start)
      else if (strip && end - start > lazy.blockRows) into.set(strip(column, start, end))
      else
        for (let at = start; at < end; at += lazy.blockRows) {
          const next = Math.min(end, at + lazy.blockRows)
          copyColumn(lazy.read(at, next).values, column, width, into, at - start, next - start)
        }
      const isPlain = categories?.[column] != null || isUnscaled
      if (!isPlain) for (let i = 0; i < into.length; i++) into[i] = into[i] * scale + shift
      return into
    },
  }
}

function floatsOf(features: Dataset['features'], width: number): Table['floats'] {
  const lazy = lazyOf(features)
  if (lazy ? lazy.dtype !== 'float32' : isSparse(features) || !suitsKernel(features.values, width)) return undefined
  const read = (start: number, end: number) => lazy?.read(start, end).values ?? features.values.subarray(start * width, end * width)
  return { width, places: upTo(width), read: (start, end) => read(start, end) as Float32Array }
}

/** Above this width, the columns of rows on the disk are read in strips. */
const wideColumns = 500

const plainColumns = remembered((names: readonly string[]): readonly ColumnInfo[] => names.map((name) => ({ name })))

function copyColumn(values: ArrayLike<number>, first: number, width: number, into: Float64Array, start: number, end: number): void {
  for (let i = start, from = first; i < end; i++, from += width) into[i] = values[from]
}

/**
 * Returns a view of `table` with the columns and category codes of `like`. Columns are matched by name, or by position if either side has
 * no names. New categories get codes after the known ones. Extra columns are left out.
 * @param needed - Positions of the columns that must be present (default: all)
 * @throws {DataError} for a missing column, or for text in a numeric column; the message names the row
 */
export function matchColumns(table: Table, like: Pick<Table, 'columns' | 'isNamed'>, needed?: ReadonlySet<number>): Table {
  if (arePlainAndSame(table.columns, like.columns)) return { ...table, isNamed: like.isNamed }
  const byNames = columnPlaces(table.columns, like.columns)
  const byName = table.isNamed && (like.isNamed || !byNames.includes(-1))
  const places = byName ? byNames : like.columns.map((_, at) => at)
  const absent = like.columns.filter((_, at) => places[at] === -1 && needed?.has(at) !== false)
  if (absent.length > 0) {
    const asked = like.columns.filter((_, at) => needed?.has(at) !== false)
    const namesOf = (columns: readonly ColumnInfo[]): string[] => columns.map(({ name }) => name)
    throw lackingColumns(table.name, namesOf(absent), namesOf(asked), namesOf(table.columns))
  }
  if (!byName && table.columns.length !== like.columns.length) {
    const what = `data: ${table.name} has the wrong number of columns`
    throw new ShapeError(
      faultText(what, like.columns.length, table.columns.length, 'give the columns in the order of training, because they have no names'),
    )
  }
  const readers = like.columns.map((column, at) => {
    const own = (needed?.has(at) === false ? undefined : table.columns[places[at]]) ?? { name: column.name }
    const { translate, ...rest } = column.words ? asWords(own, column) : { translate: asNumbers(table.name, own, column) }
    const mayBeRounded = typeof translate === 'function' && table.dtype === 'float32' && !own.words && (column.words ?? column.date)
    return { ...column, ...rest, translate: mayBeRounded ? warningOfRounding(column, translate) : translate }
  })
  const isSame = places.length === table.columns.length && readers.every(({ translate }, at) => !translate && places[at] === at)
  return {
    ...table,
    isNamed: like.isNamed,
    readRuns: undefined,
    readRows: isSame ? table.readRows : undefined,
    ...(table.floats && {
      floats: { ...table.floats, places: readers.map(({ translate }, at) => (translate ? undefined : table.floats!.places[places[at]])) },
    }),
    columns: readers.map(({ translate: _, ...info }) => info),
    read(column, start, end, into) {
      const values = table.read(places[column], start, end, into)
      const translate = readers[column].translate
      return translate ? translated(values, translate, start, into) : values
    },
  }
}

/** Whether both lists have the same columns of plain numbers. This shortcut matters for sparse rows with very many columns. */
function arePlainAndSame(a: readonly ColumnInfo[], b: readonly ColumnInfo[]): boolean {
  if (a === b) return areAllPlain(a)
  return a.length === b.length && a.every((column, at) => column.name === b[at].name && isPlain(column) && isPlain(b[at]))
}

const isPlain = ({ words, date, missing, isAmount, decimal }: ColumnInfo): boolean => !(words ?? date ?? missing ?? isAmount ?? decimal)
const areAllPlain = remembered((columns: readonly ColumnInfo[]) => columns.every(isPlain))

type Translate = (value: number, row: number) => number

/** @param by - A function, or the new value of each code */
function translated(
  values: Float64Array,
  by: Translate | Float64Array,
  first: number,
  into: Float64Array = new Float64Array(values.length),
): Float64Array {
  if (typeof by === 'function')
    for (let i = 0; i < values.length; i++) into[i] = Number.isNaN(values[i]) ? values[i] : by(values[i], first + i)
  else for (let i = 0; i < values.length; i++) into[i] = Number.isNaN(values[i]) ? values[i] : by[values[i] | 0]
  return into
}

/** The texts that mark a missing value in these columns. A text that is a known category of any of them is excluded. */
export function missingTexts(columns: readonly ColumnInfo[]): string[] {
  const texts = [...missingWords, ...columns.flatMap(({ missing = [] }) => missing)]
  return [...new Set(texts)].filter((text) => !columns.some(({ words }) => words && numbersOfWords(words).has(text)))
}

const missingOf = remembered((column: ColumnInfo): readonly string[] => missingTexts([column]))

const numbersOfWords = remembered(
  (words: readonly string[]): ReadonlyMap<string, number> => new Map(words.map((word, number) => [word, number])),
)

/** Training on plain rows keeps outer spaces, but the readers remove them. This finds such a category by its trimmed text. */
const paddedWords = remembered(
  (words: readonly string[]) => new Map(words.filter((word) => word !== word.trim()).map((word) => [word.trim(), word])),
)

const finderOf = remembered(anyCaseFinder)
const onlyFinderOf = remembered(onlyInAnyCase)

/** Finds the codes of new values in a text column of training. It adds new categories to `words`, after the known ones. */
export function categoryCoder(column: ColumnInfo) {
  const known = column.words!
  const missing = missingOf(column)
  const words = [...known]
  const numbers = numbersOfWords(known)
  const others = new Map([...missing, blankText].map((text) => [text, Number.NaN]))
  const has = (word: string): boolean => numbers.has(word) || others.has(word)
  // An ONNX file of another library does not list its categories, so it gets the texts unchanged.
  const isListed = known.length > 0
  const isKnown = (word: string): boolean => isListed && (numbers.has(word) || missing.includes(word))
  const inAnyCase = (word: string): string | undefined => {
    if (column.ignoresCase) return known[finderOf(known)(word)]
    return column.takesAnyCase && onlyFinderOf(known)(word)
  }
  const ofText = (given: string): number => {
    const word = withZeros(given, known, isKnown)
    const spelling = findSpelling(word, has) ?? findCategory(word, isKnown) ?? paddedWords(known).get(word.trim()) ?? inAnyCase(word)
    if (spelling !== undefined) return numbers.get(spelling) ?? others.get(spelling)!
    if (isListed && word !== word.trim()) return ofText(word.trim())
    others.set(word, words.push(word) - 1)
    return words.length - 1
  }
  /** New rows may have numbers in a text column: `01` was read as 1, 0.1 as the nearest float32, and a date as days. */
  const ofNumber = (value: number, format = plainNumbers): number =>
    ofText((has(String(value)) ? undefined : wordsByValue(known)(format).get(keyOf(value))) ?? String(value))
  return { words: words as readonly string[], ofText, ofNumber }
}

const plainNumbers: ColumnInfo = { name: '' }
const keyOf = (value: number): number => (Number.isInteger(value) ? value : Math.fround(value))
const wordsByValue = remembered((known: readonly string[]) =>
  remembered(
    (format: ColumnInfo) =>
      new Map(known.filter((word) => Number.isNaN(boundOf(word))).map((word) => [keyOf(meaningOf(word, format)), word])),
  ),
)

interface MatchedWords {
  readonly words: readonly string[]
  readonly translate?: Translate | Float64Array
}

/** The blocks and splits of a table share their words, so those are matched once. A reader may add words, and `count` shows that. */
const matchesOf = remembered((_: ColumnInfo) => new WeakMap<readonly string[], { readonly count: number; readonly match: MatchedWords }>())

function asWords(own: ColumnInfo, column: ColumnInfo): MatchedWords {
  if (own.words === column.words) return { words: column.words! }
  if (!own.words) {
    const { words, ofNumber } = categoryCoder(column)
    return { words, translate: (value) => ofNumber(value, own) }
  }
  const [known, count] = [matchesOf(column), own.words.length]
  if (known.get(own.words)?.count !== count) known.set(own.words, { count, match: matchWords(own.words, column) })
  return known.get(own.words)!.match
}

function matchWords(own: readonly string[], column: ColumnInfo): MatchedWords {
  const known = column.words!
  const [numbers, missing] = [numbersOfWords(known), missingOf(column)]
  const longest = Math.max(...missing.map(({ length }) => length))
  let coder: ReturnType<typeof categoryCoder> | undefined
  const codes = own.map((word, code) => {
    // A model does not list free texts, so they keep their codes.
    if (known.length === 0) return word === blankText || (word.length <= longest && missing.includes(word)) ? Number.NaN : code
    if (numbers.has(word)) return numbers.get(word)!
    coder ??= categoryCoder(column)
    return coder.ofText(word)
  })
  const words = known.length === 0 ? own : (coder?.words ?? known)
  return codes.every((number, code) => number === code) ? { words } : { words, translate: new Float64Array(codes) }
}

/** Whether one column has dates and the other has times of day, whose numbers cannot be compared. */
export function isOtherMoment({ date: a }: ColumnInfo, { date: b }: ColumnInfo): boolean {
  return a !== undefined && b !== undefined && (a === 'time') !== (b === 'time')
}

function asNumbers(table: string, own: ColumnInfo, column: ColumnInfo): Translate | undefined {
  const { name, words } = own
  const missing = missingOf(column)
  if (isOtherMoment(own, column)) {
    const [expected, got] = [column, own].map(({ date }) => dateExample(date!))
    const what = `data: column ${name} of ${table} has the wrong type`
    return (_, row) => {
      throw cellFault(row, name, what, `${expected}, as in training`, got, 'use the same type as in training')
    }
  }
  if (own.unit !== undefined && column.unit !== undefined && own.unit !== column.unit)
    return (value, row) => {
      throw textFault(table, column, `${value} ${own.unit}`, row)
    }
  if (own.date) return dateMatcher(own.date, column)
  if (!words) {
    // Only markers that the reader of these rows did not know can still appear as numbers.
    const gaps = numbersIn(column.missing?.filter((text) => !own.missing?.includes(text)))
    if (column.date) return (value) => (gaps.includes(value) ? Number.NaN : daysOfNumber(value))
    return gaps.length === 0 ? undefined : (value) => (gaps.includes(value) ? Number.NaN : value)
  }
  const isMissing = (word: string): boolean => word === blankText || missing.includes(word) || missing.includes(word.trim())
  const parse = (format: ColumnInfo): number[] => words.map((word) => (isMissing(word) ? Number.NaN : meaningOf(word.trim(), format)))
  const usual = parse(column)
  // Training dates such as 2024-12-31 do not tell the order of 05/03/2024, but the other new rows may.
  const order = plainOrder(column.date) === 'year' && usual.includes(Number.NaN) && orderIn(words.filter((word) => !isMissing(word)))
  const numbers = order ? parse({ name, date: withRules(column.date!, { order }) }) : usual
  return (code, row) => {
    const value = numbers[code]
    if (!Number.isNaN(value) || isMissing(words[code])) return value
    throw textFault(table, column, words[code], row)
  }
}

/** The error for a text in a column of numbers or dates. */
export function textFault(table: string, { name, date, unit }: ColumnInfo, text: string, row: number): DataError {
  const [content, expected] = date
    ? ['a text that cannot be read', dateExample(date)]
    : ['text', unit === undefined ? 'numbers' : `numbers in ${unit}`]
  const what = `data: column ${name} of ${table} contains ${content}`
  const isUnclear = date && date !== 'time' && (['day', 'month'] as const).some((order) => !Number.isNaN(daysInColumn(text, order)))
  const fix = isUnclear ? 'write the year first; for a file, you can also set --dates day or month' : 'fix it, or leave the field empty'
  return cellFault(row, name, what, `${expected}, as in training`, `'${brief(text)}'`, fix)
}

/** Parses a text in the format of a column. Returns NaN if it is not a number. */
export function meaningOf(word: string, format: Pick<ColumnInfo, 'date' | 'isAmount' | 'unit' | 'decimal'>): number {
  const { date, isAmount = false, unit, decimal } = format
  if (date) return daysInColumn(word, date)
  const parse = (point: DecimalPoint): number => {
    const value = unit === undefined ? (isAmount ? amountOf : numberOf)(word, point) : measureOf(word, unit, point)
    return Number.isNaN(value) ? boundOf(word, point) : value
  }
  // A decimal point is accepted too, because programs write one even if the training file had a comma.
  const value = decimal ? parse(decimal) : Number.NaN
  if (!Number.isNaN(value)) return value
  const plain = isAmount ? Number.NaN : (truthOf(word) ?? Number(word))
  return Number.isNaN(plain) ? parse('.') : plain
}

/** The values of those texts that are numbers, both exact and rounded to float32. */
export function numbersIn(texts: readonly string[] = []): number[] {
  return [...new Set(numbersAmong(texts).flatMap((value) => [value, Math.fround(value)]))]
}

/**
 * Maps column names to those that the user knows. Without a header, the library's `x0`, `x1`, … become the column numbers of the file, as
 * for `--target`.
 */
export function namesInFile({ featureNames, columnNumbers = [] }: Dataset): (name: string) => string {
  const numbered = new Map(featureNames ? [] : columnNumbers.map((number, at) => [`x${at}`, `column ${number}`]))
  return (name) => numbered.get(name) ?? name
}

/** Whether the name of a class is a number. */
export function isNumber(name: string): boolean {
  return name !== '' && !Number.isNaN(Number(name))
}
