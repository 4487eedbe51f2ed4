/**
 * Rows as named columns of numbers or of words, from wherever they come: what preparation learns from and is applied to.
 * @packageDocumentation
 */
import { type Dataset, isDataset } from '../data/dataset.ts'
import { dateExamples, type DateOrder, daysInColumn, daysOfDate } from '../data/date-text.ts'
import { lazyOf } from '../data/disk/lazy-tensor.ts'
import { amountOf, numberOf } from '../data/readers/number-text.ts'
import { missingWords } from '../data/readers/table-columns.ts'
import { findSpelling, truthOf } from '../data/spellings.ts'
import { widthOf } from '../data/sparse.ts'
import { faultText, listed } from '../data/fault-text.ts'
import { ConfigError, DataError, ShapeError } from '../errors.ts'
import { nearestName } from '../nearest-name.ts'
import { kinds, shown } from '../option-checks.ts'
import { remembered } from './remembered.ts'

/** What a table knows of a column. */
export interface ColumnInfo {
  readonly name: string
  /** The words that its numbers stand for; absent where the column holds numbers. */
  readonly words?: readonly string[]
  /** Of dates, whose numbers are days since 1970-01-01: what stands first in their text. */
  readonly date?: DateOrder
  /** Whether its numbers may have something around them: `$1,200`, `30%`. */
  readonly isAmount?: boolean
  /** What stood before the fraction of its numbers, if it was a comma. */
  readonly decimal?: ','
  /** What stood for a missing value, beside the texts that usually do. */
  readonly missing?: readonly string[]
}

/** A column with the values of some rows. A missing value is NaN. */
export interface Column extends ColumnInfo {
  readonly values: Float64Array
  /** Whether a step may overwrite `values` with its result (default: false). */
  readonly isScratch?: boolean
}

/** Rows by columns. */
export interface Table {
  readonly name: string
  readonly rows: number
  readonly columns: readonly ColumnInfo[]
  /** Whether the columns have names of their own. Others are `x0`, `x1`, … and go by their places. */
  readonly isNamed: boolean
  /** Kind of the numbers. */
  readonly dtype: 'float32' | 'float64'
  /** Present if the rows are on the disk. Then it is fastest to read all columns of so many rows before the next ones. */
  readonly blockRows?: number | undefined
  /** Blocks of whole rows, if they are float32 on the disk. A column has no place in them if `read` changes its values. */
  readonly floats?: {
    readonly width: number
    readonly places: readonly (number | undefined)[]
    read(start: number, end: number): Float32Array
  }
  /** @param into - An array of `end − start` elements that may be used for the result */
  read(column: number, start: number, end: number, into?: Float64Array): Float64Array
}

/** A value of a plain row; nothing, an empty text and NaN are missing. A date is the number of days since 1970-01-01. */
export type Cell = number | string | boolean | Date | null | undefined

/** A row by the names of its columns, whose values are {@link Cell}s. An interface fits, too, which no `Record` allows. */
export type PlainRow = object

/** Rows: a data set, or plain rows, by name (`{ age: 39, job: 'clerk' }`) or by place, or texts alone. */
export type TableRows = Dataset | readonly PlainRow[] | readonly (readonly Cell[])[] | readonly string[]

/** @throws {ConfigError} for what holds no rows */
export function tableOf(rows: TableRows): Table {
  if (isDataset(rows)) return tableOfDataset(rows)
  if (Array.isArray(rows) && rows.length > 0 && rows.every((row) => typeof row === 'string')) return tableOfList(rows.map((text) => [text]))
  if (Array.isArray(rows) && rows.length > 0 && rows.every((row) => kinds.object.fits(row) || Array.isArray(row)))
    return tableOfList(rows as Parameters<typeof tableOfList>[0])
  const expected = 'a data set, or a list of rows such as { age: 39, job: "clerk" }'
  throw new ConfigError(faultText('table: the rows cannot be read', expected, shown(rows), 'files: data.readFile'))
}

function tableOfDataset(dataset: Dataset): Table {
  const { name, rows, features, featureNames, categories, dates, amounts, missingTexts: missing, decimal, normalize } = dataset
  const width = widthOf({ features })
  const { scale, shift } = normalize
  const lazy = lazyOf(features)
  const columns = uniqueNames(featureNames ?? placeNames(width)).map((column, at): ColumnInfo => {
    const [words, date, isAmount] = [categories?.[at], dates?.[at], amounts?.[at]]
    const ofNumbers = { ...(isAmount && { isAmount }), ...(decimal && !words && !date && { decimal }) }
    return { name: column, ...(words && { words }), ...(date && { date }), ...ofNumbers, ...(missing && { missing }) }
  })
  return {
    name,
    rows,
    columns,
    isNamed: featureNames !== undefined,
    dtype: features.dtype === 'float64' ? 'float64' : 'float32',
    blockRows: lazy?.blockRows,
    ...(lazy?.dtype === 'float32' &&
      scale === 1 &&
      shift === 0 && {
        floats: { width, places: [...columns.keys()], read: (start, end) => lazy.read(start, end).values as Float32Array },
      }),
    read(column, start, end, into = new Float64Array(end - start)) {
      if (!lazy) copyColumn(features.values, start * width + column, width, into, 0, end - start)
      for (let at = start; lazy && at < end; at += lazy.blockRows) {
        const next = Math.min(end, at + lazy.blockRows)
        copyColumn(lazy.read(at, next).values, column, width, into, at - start, next - start)
      }
      const isPlain = categories?.[column] != null || (scale === 1 && shift === 0)
      if (!isPlain) for (let i = 0; i < into.length; i++) into[i] = into[i] * scale + shift
      return into
    },
  }
}

function copyColumn(values: ArrayLike<number>, first: number, width: number, into: Float64Array, start: number, end: number): void {
  for (let i = start, from = first; i < end; i++, from += width) into[i] = values[from]
}

function tableOfList(rows: readonly (Readonly<Record<string, Cell>> | readonly Cell[])[]): Table {
  const isNamed = !Array.isArray(rows[0])
  const keys = isNamed ? [...new Set(rows.flatMap((row) => Object.keys(row)))] : placeNames((rows[0] as readonly Cell[]).length)
  const columns = keys.map((name, at) => {
    const key = isNamed ? name : at
    // What a row does not have itself, such as `constructor`, is missing.
    const cells = rows.map((row) => (Object.hasOwn(row, key) ? (row as Readonly<Record<string, Cell>>)[key] : undefined))
    const invalid = cells.findIndex((cell) => cell instanceof Date && Number.isNaN(cell.getTime()))
    if (invalid >= 0) {
      const what = `table: column ${name} holds an invalid Date`
      throw new DataError(faultText(what, 'a valid one', `Invalid Date in row ${invalid}`, 'use null for a missing value'), {
        row: invalid,
        column: name,
      })
    }
    return { name, ...columnOf(cells) }
  })
  return {
    name: 'the table',
    rows: rows.length,
    columns: columns.map(({ values: _, ...column }) => column),
    isNamed,
    dtype: 'float64',
    read: (column, start, end) => columns[column].values.subarray(start, end),
  }
}

/** One text among the cells makes all of them words. */
function columnOf(cells: readonly Cell[]): Omit<Column, 'name'> {
  const isMissing = (cell: Cell): boolean => cell === undefined || cell === null || cell === '' || Number.isNaN(cell)
  const date = cells.some((cell) => cell instanceof Date) ? ({ date: 'year' } as const) : {}
  if (cells.every((cell) => isMissing(cell) || typeof cell === 'number' || cell instanceof Date)) {
    const numberOf = (cell: Cell): number => (cell instanceof Date ? daysOfDate(cell) : isMissing(cell) ? Number.NaN : (cell as number))
    return { ...date, values: Float64Array.from(cells, numberOf) }
  }
  // `é` may be one character, or an `e` and a mark: both are the same category.
  const textOf = (cell: Cell): string => (cell instanceof Date ? cell.toISOString() : String(cell).normalize())
  const words = [...new Set(cells.filter((cell) => !isMissing(cell)).map(textOf))].sort()
  const numbers = new Map(words.map((word, number) => [word, number]))
  return { words, values: Float64Array.from(cells, (cell) => (isMissing(cell) ? Number.NaN : numbers.get(textOf(cell))!)) }
}

const placeNames = (width: number): string[] => Array.from({ length: width }, (_, at) => `x${at}`)

/** Columns of one name would be one: the second `a` becomes `a.1`. */
export const uniqueNames = remembered((names: readonly string[]): readonly string[] => {
  const taken = new Set<string>()
  const next = new Map<string, number>()
  return names.map((name) => {
    let unique = name
    let i = next.get(name) ?? 1
    for (; taken.has(unique); i++) unique = `${name}.${i}`
    taken.add(unique)
    next.set(name, i)
    return unique
  })
})

/**
 * The columns of other rows, as these rows have them: found by name (by place, where one side has no names), words numbered alike. New words get the numbers
 * behind the known ones. Columns that nobody asks for are left out.
 * @param needed - Places of the columns that must be there (default: all)
 * @throws {DataError} naming a column that is not there, or a word where numbers are expected, with its row
 */
export function matchColumns(table: Table, like: Pick<Table, 'columns' | 'isNamed'>, needed?: ReadonlySet<number>): Table {
  const named = table.columns.map(({ name }, at) => [name, at] as const)
  // A name may have two Unicode forms; the same form comes first.
  const placesByName = new Map([...named.map(([name, at]) => [name.normalize(), at] as const), ...named])
  const byNames = like.columns.map(({ name }) => placesByName.get(name) ?? placesByName.get(name.normalize()) ?? -1)
  const byName = table.isNamed && (like.isNamed || !byNames.includes(-1))
  const places = byName ? byNames : like.columns.map((_, at) => at)
  const absent = like.columns.filter((_, at) => places[at] === -1 && needed?.has(at) !== false)
  if (absent.length > 0) {
    const asked = like.columns.filter((_, at) => needed?.has(at) !== false)
    const [expected, got] = [asked, table.columns].map((columns) => listed(columns.map(({ name }) => name)))
    const which = `${absent.length === 1 ? 'column' : 'columns'} ${listed(absent.map(({ name }) => name))}`
    const nearest = nearestName(absent[0].name, placesByName.keys())
    const mend = nearest === undefined ? 'name the columns as in training' : `rename ${nearest} to ${absent[0].name}`
    throw new DataError(faultText(`data: ${table.name} lacks ${which}`, expected, got, mend))
  }
  if (!byName && table.columns.length !== like.columns.length) {
    const what = `data: ${table.name} has other columns than were learned`
    throw new ShapeError(faultText(what, like.columns.length, table.columns.length, 'columns without names go by their places'))
  }
  const readers = like.columns.map((column, at) => {
    const own = (needed?.has(at) === false ? undefined : table.columns[places[at]]) ?? { name: column.name }
    return {
      ...column,
      ...(column.words ? asWords(own, column.words, missingTexts([column])) : { translate: asNumbers(table.name, own, column) }),
    }
  })
  return {
    ...table,
    isNamed: like.isNamed,
    ...(table.floats && {
      floats: { ...table.floats, places: readers.map(({ translate }, at) => (translate ? undefined : table.floats!.places[places[at]])) },
    }),
    columns: readers.map(({ translate: _, ...info }) => info),
    read(column, start, end, into) {
      const values = table.read(places[column], start, end, into)
      const translate = readers[column].translate
      return translate ? values.map((value, i) => (Number.isNaN(value) ? value : translate(value, start + i))) : values
    },
  }
}

type Translate = (value: number, row: number) => number

/** Texts that stand for a missing value in some columns, as a file has them: a word that one of the columns knows does not. */
export function missingTexts(columns: readonly ColumnInfo[]): string[] {
  const texts = [...missingWords, ...columns.flatMap(({ missing = [] }) => missing)]
  return [...new Set(texts)].filter((text) => !columns.some(({ words }) => words && numbersOfWords(words).has(text)))
}

const numbersOfWords = remembered(
  (words: readonly string[]): ReadonlyMap<string, number> => new Map(words.map((word, number) => [word, number])),
)

function asWords(
  own: ColumnInfo,
  known: readonly string[],
  missing: readonly string[],
): { readonly words: readonly string[]; readonly translate?: Translate } {
  const words = [...known]
  const numbers = numbersOfWords(known)
  const others = new Map(missing.map((text) => [text, Number.NaN]))
  const has = (word: string): boolean => numbers.has(word) || others.has(word)
  const numberOf = (word: string): number => {
    const spelling = findSpelling(word, has)
    if (spelling !== undefined) return numbers.get(spelling) ?? others.get(spelling)!
    others.set(word, words.push(word) - 1)
    return words.length - 1
  }
  if (!own.words) {
    // A file may hold nothing but numbers where the others had words: `01` came as 1, 0.1 as the nearest float32, and a date as its day.
    const byValue = new Map(known.map((word) => [Math.fround(meaningOf(word, own)), word]))
    const wordOf = (value: number): string => (has(String(value)) ? undefined : byValue.get(Math.fround(value))) ?? String(value)
    return { words, translate: (value) => numberOf(wordOf(value)) }
  }
  const translated = own.words.map(numberOf)
  return translated.every((number, code) => number === code) ? { words } : { words, translate: (code) => translated[code] }
}

/** Whether one column has dates and the other has times of day, whose numbers cannot be compared. */
export function isOtherMoment({ date: a }: ColumnInfo, { date: b }: ColumnInfo): boolean {
  return a !== undefined && b !== undefined && (a === 'time') !== (b === 'time')
}

function asNumbers(table: string, own: ColumnInfo, column: ColumnInfo): Translate | undefined {
  const { name, words } = own
  const missing = missingTexts([column])
  if (isOtherMoment(own, column)) {
    const [expected, got] = [column, own].map(({ date }) => dateExamples[date!])
    const what = `data: column ${name} of ${table} does not fit`
    return (_, row) => {
      throw new DataError(faultText(what, `${expected}, as in training`, `${got} in row ${row}`, 'give what the model learned'), {
        row,
        column: name,
      })
    }
  }
  if (!words) {
    // What the reader of these rows knew to be missing has no number there.
    const gaps = numbersIn(column.missing?.filter((text) => !own.missing?.includes(text)))
    return gaps.length === 0 ? undefined : (value) => (gaps.includes(value) ? Number.NaN : value)
  }
  const numbers = words.map((word) => (word.trim() === '' || missing.includes(word) ? Number.NaN : meaningOf(word, column)))
  return (code, row) => {
    const value = numbers[code]
    if (!Number.isNaN(value) || missing.includes(words[code])) return value
    const [what, expected] = column.date ? ['a text that cannot be read', dateExamples[column.date]] : ['a word', 'numbers']
    const got = `'${words[code]}' in row ${row}`
    throw new DataError(
      faultText(`data: column ${name} of ${table} holds ${what}`, `${expected}, as in training`, got, 'mend it, or leave the field empty'),
      {
        row,
        column: name,
      },
    )
  }
}

/** The number that a word stands for, NaN where it is none. */
function meaningOf(word: string, { date, isAmount = false, decimal }: Pick<ColumnInfo, 'date' | 'isAmount' | 'decimal'>): number {
  if (date) return daysInColumn(word, date)
  // Programs also write numbers with a point where the file had a comma.
  const value = decimal ? (isAmount ? amountOf : numberOf)(word, decimal) : Number.NaN
  if (!Number.isNaN(value)) return value
  return isAmount ? amountOf(word, '.') : (truthOf(word) ?? Number(word))
}

/** Those of some texts that are numbers, also as float32 has them. */
export function numbersIn(texts: readonly string[] = []): number[] {
  const numbers = texts.filter((text) => text.trim() !== '').map(Number)
  return [...new Set(numbers.flatMap((value) => (Number.isFinite(value) ? [value, Math.fround(value)] : [])))]
}
