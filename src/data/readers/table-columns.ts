import { ConfigError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import type { Assumption } from '../assumption.ts'
import type { DeclaredType } from '../dataset.ts'
import { faultText, shownText } from '../../base/text/fault-text.ts'
import { excerpt, type FileFault, fileFault } from '../files/file-fault.ts'
import { type DateOrder, daysInColumn } from '../dates/date-text.ts'
import { truthOf } from '../spellings.ts'
import { areMostlyDates, dateColumn, hasTime, timeColumn } from './date-column.ts'
import { amountOf, boundOf, type DecimalPoint, isAmount, numberOf } from './number-text.ts'
import { areTypesKnown, type SelectingOptions, type TableOptions } from './table-options.ts'
import { longIntegers } from './long-integers.ts'
import { repairOf } from './repaired-numbers.ts'
import { measureOf, unitNote } from './units.ts'
import type { ColumnRole, LiteralKind, PlainColumns, StrayRule } from './detected.ts'
import { emptyLastColumns, isBookedNegative, isFlag, isPercent, isWord, measureAmong, ordinaryText, percent } from './field-forms.ts'
import { isInfinite, isTemporal, type SourceTypes } from './source-types.ts'
import { areCodes, areLevels, currencyOf, doubt, manyStrays, strayRule } from './mixed-column.ts'
import { timeCount } from '../dates/time-counts.ts'

/** The texts that mark a missing value, unless `missingValues` is set. */
export const missingWords: readonly string[] = [
  ...['', '?', 'NA', 'N/A', 'n/a', '#N/A', '#NA', '<NA>', 'NaN', 'nan', '-NaN', '-nan', 'NaT', 'null', 'NULL', 'Null', 'None'],
  ...['#DIV/0!', '#VALUE!', '#REF!', '#NAME?', '#NUM!', '#NULL!'],
]

/** The texts that mark a missing target. `None` is not among them, because it can be a class. */
export const missingLabels: readonly string[] = ['', '?', 'NA', 'N/A', 'NaN', 'nan', 'null']

/** For a format with date and time types: the order of each column whose numbers are days. */
export type DayColumns = readonly (DateOrder | undefined)[]

/** The names and the first rows of a table, from which its column types are detected. */
export interface TableSample {
  readonly area: string
  readonly path: string
  readonly width: number
  readonly names: readonly string[] | undefined
  /** The first rows, as trimmed text. */
  readonly rows: readonly (readonly string[])[]
  /** Replaces `rows`. All columns but the first may leave out fields that do not affect their type. */
  readonly columns?: readonly (readonly string[])[]
  /** The line of one of these rows, for messages. */
  readonly lineOf: (row: number) => number
  readonly point: DecimalPoint
  readonly days?: DayColumns | undefined
  readonly types?: SourceTypes | undefined
}

/** Columns of a table and what they are read as. */
export interface TableColumns extends Pick<TableSample, 'area' | 'path' | 'names' | 'point' | 'types'> {
  readonly roles: readonly ColumnRole[]
  readonly literals: ReadonlyMap<number, LiteralKind>
  /** Numeric columns whose numbers have extra characters, such as `$1,200`. */
  readonly amounts: ReadonlySet<number>
  /** Columns that were detected as numeric because all their values are percentages. */
  readonly percents: ReadonlySet<number>
  /** Numeric columns in which `true` and `false` mean 1 and 0. */
  readonly flags?: ReadonlySet<number>
  /** The date columns, with the order of their parts. */
  readonly dates: ReadonlyMap<number, DateOrder>
  /** Text columns whose sampled values are mostly dates. The decision is made after all rows have been read. */
  readonly perhapsDates: ReadonlySet<number>
  /** The columns of numbers or dates in which a text is not an error. */
  readonly strays: ReadonlyMap<number, StrayRule>
  /** The unit or the currency sign of each column that was detected to have one. */
  readonly units: ReadonlyMap<number, string>
  /** Whether `<10` in a column of numbers is 10. */
  readonly readsBounds?: boolean | undefined
  /** Replaces the default dtype, because float32 would round times to three minutes, or merge long integers. */
  readonly dtype?: 'float64'
  readonly assumed: readonly Assumption[]
}

/** Restores the columns that were detected from other files, to read this file in the same way. */
export function settledColumns(area: string, path: string, plain: PlainColumns): TableColumns {
  const sets = { amounts: new Set(plain.amounts), percents: new Set(plain.percents), dates: new Map(plain.dates) }
  // The first reading has already rejected booleans in other columns.
  const flags = new Set(plain.roles.flatMap((role, column) => (role === 'numeric' ? [column] : [])))
  const rules = { strays: new Map(plain.strays), literals: new Map(plain.literals), units: new Map(plain.units) }
  return { ...plain, ...sets, ...rules, area, path, flags, perhapsDates: new Set(), assumed: [] }
}

/** Parses a text according to the type of its column. Returns NaN if it is not a valid value. */
export function valueIn(
  { roles, amounts, percents, flags, dates, point, units, readsBounds }: TableColumns,
  column: number,
  text: string,
): number {
  const order = dates.get(column)
  if (order) return daysInColumn(text, order)
  if (percents.has(column)) return isPercent(text) ? numberOf(text.replace(percent, ''), point) : Number.NaN
  if (units.has(column)) return measureOf(text, units.get(column)!, point)
  const value = (amounts.has(column) ? amountOf : numberOf)(text, point)
  if (!Number.isNaN(value)) return value
  return (flags?.has(column) ? truthOf(text) : undefined) ?? (readsBounds && roles[column] === 'numeric' ? boundOf(text, point) : value)
}

/** Whether a column has percentages or dates, in which a plain number is invalid. For example, `12` could mean 12% or 1200%. */
export function refusesNumbers({ percents, dates }: TableColumns, column: number): boolean {
  return percents.has(column) || dates.has(column)
}

/** The error for a field that is not a percentage, in a column of percentages. */
export function percentFault(
  { names, point }: Pick<TableColumns, 'names' | 'point'>,
  column: number,
  text: string,
  example: string,
  otherwise: string,
): Pick<FileFault, 'what' | 'expected' | 'got' | 'mend'> {
  const value = numberOf(text, point)
  const mend = Number.isNaN(value)
    ? `correct the field, or list it in missingValues, ${otherwise}`
    : `add the percent sign, or numeric: [${named(names, column)}] reads the field as ${value}`
  const what = `${nameOfColumn(names, column)} has percentages, but not in this line`
  return { what, expected: `a field such as ${example}`, got: excerpt(text), mend }
}

/** Whether a first column with this name is an index, provided that its values are unique. */
export function mayBeIndex(name: string): boolean {
  return /^(Unnamed: 0)?$/.test(name)
}

const saveAsDates = "To have them read as dates, save them as 2024-12-31 (pandas: to_json(date_format='iso'))"

/** Whether `NA` is among codes such as `DE`, although missing values are empty. It may then be Namibia or North America. */
const hasCodeNa = (texts: readonly string[]): boolean =>
  texts.includes('NA') && texts.includes('') && texts.every((text) => /^([A-Z]{2,5})?$/.test(text)) && new Set(texts).size > 2

/** A number that needs no note, because it has no leading zeros. */
const ordinaryNumber = /^-?(?:0|[1-9]\d{0,11})(?:\.\d+)?$/

/**
 * Decides the role of each column from the first rows and the options.
 * @throws {ConfigError} if an option names an unknown column
 * @throws {DataError} if the type of a column is ambiguous
 */
export function findColumns(sample: TableSample, options: SelectingOptions): TableColumns {
  const { area, path, width, names, rows, point, days, types } = sample
  // The last column may be a target, which needs no name.
  if (names && names.length < width - 1)
    throw new ConfigError(faultText(`${area}: columns has too few names`, width, names.length, 'name every column of the file'))
  const selected = options.select?.(width, names)
  if (selected) {
    const roles = Array.from({ length: width }, (_, column): ColumnRole => (selected.includes(column) ? 'categorical' : 'ignored'))
    return settledColumns(area, path, { names, point, roles, amounts: [], percents: [], dates: [] })
  }
  const assumed: Assumption[] = []
  const missing = new Set([...(options.missingValues ?? missingWords), ...(options.markers ?? [])])
  const columnOf = (column: string | number): number => columnIndex(area, column, width, names)
  const listed = (columns: readonly (string | number)[] | undefined): ReadonlySet<number> => new Set((columns ?? []).map(columnOf))
  const columns = sample.columns ?? Array.from({ length: width }, (_, column) => rows.map((row) => row[column] ?? ''))
  const dropped = new Set(emptyLastColumns(columns, names))
  const namedLabel = typeof options.target === 'number' ? columnOf(options.target) : undefined
  const { categorical = 'auto' } = options
  const literals = new Map<number, LiteralKind>(options.keys?.map((name) => [columnOf(name), 'key']))
  const words = new Set([...literals.keys(), ...listed(categorical === 'auto' ? [] : categorical), ...listed(options.text)])
  const numeric = listed(options.numeric)
  const twice = [...(options.text ?? []), ...(options.keys ?? [])].find((name) => numeric.has(columnOf(name)))
  if (twice !== undefined)
    throw new ConfigError(faultText(`${area}: column ${twice} has two types`, 'numeric or text', 'both', 'choose one'))
  const isClosed = areTypesKnown(options)
  const isIndex = names !== undefined && mayBeIndex(names[0]) && width - dropped.size > 1 && new Set(columns[0]).size === columns[0].length
  if (isIndex && namedLabel !== 0 && !words.has(0) && !numeric.has(0)) {
    dropped.add(0)
    assumed.push({ kind: 'index', column: 0, text: 'the first column has no name and unique values: it was left out as an index' })
  }
  const kept = columns.map((_, column) => column).filter((column) => !dropped.has(column))
  const label = labelColumn(options.target, kept, columnOf)
  const ignored = listed(options.ignore)
  if (ignored.has(label))
    throw new ConfigError(
      faultText(`${area}: column ${label} is both the target and ignored`, 'one of the two', 'both', 'change target or ignore'),
    )
  const nameOf = (column: number): string => nameOfColumn(names, column)
  const note = (kind: Assumption['kind'], column: number, text: string, example?: string): void => {
    assumed.push({ kind, column, text: `${nameOf(column)} ${text}`, ...(example !== undefined && { example }) })
  }
  if (options.target === undefined && kept.length > 1)
    note('label', label, 'is the target, because it is the last (target names another, or none)')
  const percents = new Set<number>()
  const arePercents = (column: number, present: readonly string[]): boolean => {
    if (present.length === 0 || !present.every(isPercent) || numeric.has(column) || words.has(column)) return false
    percents.add(column)
    note('numbers', column, `has percentages: ${present[0]} is read as ${amountOf(present[0], point)}`)
    return true
  }
  const units = new Map<number, string>()
  const arePrices = (column: number, present: readonly string[]): boolean => {
    const prices = present.filter(isAmount)
    const sign = prices.length * 2 > present.length && !numeric.has(column) ? currencyOf(prices) : undefined
    if (sign === undefined || prices.some((text) => Number.isNaN(amountOf(text, point)))) return false
    units.set(column, sign)
    note('numbers', column, `has amounts: ${prices[0]} is read as ${amountOf(prices[0], point)}`)
    return true
  }
  const booked = new Set<number>()
  // A model that has learned a bound as a missing value keeps doing so.
  const readsBounds = !options.lenient && !options.markers?.some((text) => !Number.isNaN(boundOf(text, point)))
  /** Whether a column has numbers with one unit, with brackets or with bounds. @throws {DataError} for several units */
  const areMeasures = (column: number, present: readonly string[]): boolean => {
    const found = options.lenient ? undefined : repairOf(present, point)
    if (found && 'units' in found && found.units.length > 1) {
      const mend = `convert them, or keep the texts with categorical: [${named(names, column)}]`
      throw fileFault({ area, path, what: `${nameOf(column)} has several units`, expected: 'one', got: found.units.join(' and '), mend })
    }
    if (!found || (found.kind === 'bounds' && !readsBounds)) return false
    if ('units' in found) units.set(column, found.units[0])
    else if (found.kind === 'negative numbers') booked.add(column)
    note('numbers', column, `has ${found.kind}: ${found.example} is read as ${found.value}`)
    return true
  }
  const strays = new Map<number, StrayRule>()
  /** Sets the rule for the texts in a column, from its sampled values and other texts. */
  const asNumbers = (column: number, present: readonly string[], others: readonly string[] = []): ColumnRole => {
    if (isClosed) return 'numeric'
    const mayBeText = !numeric.has(column) && (present.length === 0 || areCodes(present, names?.[column]))
    const rule = mayBeText ? 'text' : strayRule(present.length - others.length, others, options)
    if (rule) strays.set(column, rule)
    return 'numeric'
  }
  const asCodes = (column: number, what: string): ColumnRole => {
    note('numbers', column, `has ${what}: it is read as categories; numeric: [${named(names, column)}] reads numbers`)
    return 'categorical'
  }
  /** Throws for the first field that is not a percentage, if most fields are. */
  const requirePercents = (column: number, present: readonly string[], otherwise: string): void => {
    const examples = present.filter(isPercent)
    if (examples.length * 2 <= present.length) return
    const row = columns[column].findIndex((text) => !missing.has(text) && !isPercent(text))
    throw fileFault({ area, path, line: sample.lineOf(row), ...percentFault(sample, column, columns[column][row], examples[0], otherwise) })
  }
  const noteUnits = (column: number, present: readonly string[]): void => {
    const negative = numeric.has(column) ? undefined : present.find(isBookedNegative)
    if (negative !== undefined && present.every((text) => isBookedNegative(text) || !Number.isNaN(numberOf(text, point))))
      note('numbers', column, `has texts such as ${excerpt(negative)}: numeric: [${named(names, column)}] reads them as negative numbers`)
    const advice = unitNote(present, column === label ? 'classes' : 'categories')
    if (advice) note('numbers', column, advice)
  }
  const dates = new Map<number, DateOrder>()
  const perhapsDates = new Set<number>()
  const flags = new Set<number>()
  const isFull = options.detect === 'full'
  const told = typeof options.dates === 'object' ? [...options.dates] : undefined
  const categories = [...(options.categories ?? [])]
  const long = columns.map((texts, column) => (isFull ? longIntegers(texts, names?.[column]) : undefined))
  const needs = names && options.needs?.(names, types)
  /** Declared text stays text. Dates are the exception, because many tables store them as text. */
  const staysText = (column: number, present: readonly string[]): boolean => {
    if (literals.has(column)) return true
    if (types?.[column] !== 'text' || options.guessTypes || isClosed || numeric.has(column)) return false
    const isOpen = !words.has(column)
    if (isOpen && (long[column] === 'dates' || areMostlyDates(present, options))) return false
    literals.set(column, isOpen && present.length === 0 ? 'late text' : 'text')
    const measure = isOpen ? measureAmong(present) : undefined
    if (measure)
      note('numbers', column, `is stored as text, so ${excerpt(measure)} is a name; numeric: [${named(names, column)}] reads numbers`)
    return true
  }
  const roles = columns.map((texts, column): ColumnRole => {
    const type = types?.[column]
    const present = texts.filter((text) => !missing.has(text) && !isInfinite(type, text))
    const times = type === 'time' && present.length > 0 ? timeColumn(present) : undefined
    if (column === label) {
      if (options.task !== 'regression' && staysText(column, present)) return 'label'
      const isClass = options.classes !== undefined || options.task === 'classification' || words.has(column)
      if (!isClass && (times || areMostlyDates(present, options))) {
        const { order, note: otherwise } = times ?? dateColumn(present, { ...options, zones: 'utc' }, names?.[column])
        if (order) dates.set(column, order)
        const text = "has dates: the target is days since 1970-01-01; task: 'classification' reads them as classes"
        note('dates', column, order && !times ? text : otherwise)
        return 'label'
      }
      if (!isClass && arePercents(column, present)) return 'label'
      if (!isClass && present.every((text) => !Number.isNaN(amountOf(text, point))) && arePrices(column, present)) return 'label'
      const isSettled = options.classes !== undefined || (options.task ?? 'auto') !== 'auto' || numeric.has(column) || words.has(column)
      const otherwise = "task: 'classification' reads them as classes"
      if (!isSettled) requirePercents(column, present, otherwise)
      const fault = isSettled ? undefined : doubt(texts, point, named(names, column), otherwise)
      if (fault) throw fileFault({ area, path, what: `${nameOf(column)} can be read as values or as classes`, ...fault })
      if (!isClass) noteUnits(column, present)
      return 'label'
    }
    if (ignored.has(column) || dropped.has(column) || needs?.[column] === 'nothing') return 'ignored'
    const declared = type === 'time' ? type : type === 'date' && present.length === 0 ? 'year' : undefined
    const typed = words.has(column) ? undefined : (days?.[column] ?? declared)
    const order = told?.shift() ?? typed
    const isText = needs?.[column] === 'text' || (!order && staysText(column, present))
    // The given categories also apply if this file has only those that look like numbers.
    if (categories.shift() || isText) return 'categorical'
    if (!options.lenient && !options.missingValues && !isClosed && hasCodeNa(texts)) {
      const mend = `categorical: [${named(names, column)}] reads a code, and missingValues: ['NA'] a missing value`
      const what = `NA in ${nameOf(column)} may be a code`
      if (!words.has(column))
        throw fileFault({ area, path, what, expected: 'one way to write a missing value', got: 'NA and empty fields', mend })
      literals.set(column, 'key')
    }
    const isMixed = options.mixed?.includes(column)
    const guess = told || words.has(column) || numeric.has(column) || isClosed ? undefined : long[column]
    if (guess === 'codes') return asCodes(column, `long codes such as ${present[0]}`)
    if (guess === 'dates' && !isMixed && !present.some(isWord)) {
      const text = `has dates such as ${present[0]}: they are read as days since 1970-01-01; numeric: [${named(names, column)}] reads numbers`
      note('dates', column, text, present[0])
      dates.set(column, 'year')
      // A later field that is no date, such as 99999999, makes the reader start again and keep the numbers.
      strays.set(column, 'text')
      return 'numeric'
    }
    if (isMixed && long[column] !== 'dates' && !areMostlyDates(present, options))
      return present.length > 0 ? asCodes(column, 'texts in later rows') : 'categorical'
    if (order) {
      if (isFull) asNumbers(column, present, present.filter(isWord))
      dates.set(column, order)
      if (!told && present.length > 0) note('dates', column, (times ?? dateColumn(present, options)).note)
      return 'numeric'
    }
    const unit = words.has(column) || numeric.has(column) || isClosed ? undefined : timeCount(present, names?.[column])
    if (unit) note('dates', column, `has numbers such as ${present[0]}, which may be ${unit}: they stay numbers. ${saveAsDates}`)
    if (present.every(isFlag)) flags.add(column)
    // Most columns are like this, and one test is cheaper than all that follow.
    if (!words.has(column) && point === '.' && present.every((text) => ordinaryNumber.test(text))) return asNumbers(column, present)
    if (!told && !words.has(column) && areMostlyDates(present, options)) {
      perhapsDates.add(column)
      if (isFull && !isMixed) asNumbers(column, present, present.filter(isWord))
      return 'categorical'
    }
    if (numeric.has(column))
      return asNumbers(
        column,
        present,
        present.filter((text) => Number.isNaN(amountOf(text, point))),
      )
    if (!isClosed && present.length > 0 && [...new Set(present)].every((text) => ordinaryText.test(text))) return 'categorical'
    const [values, markers] = [present.filter((text) => !isWord(text)), present.filter(isWord)]
    const hasMarkers = values.length > markers.length && !isClosed && strayRule(values.length, markers, options)
    if (arePercents(column, hasMarkers ? values : present)) return asNumbers(column, present, markers)
    if (words.has(column)) return 'categorical'
    if (isClosed) return 'numeric'
    if (arePrices(column, present) || areMeasures(column, hasMarkers ? values : present)) return asNumbers(column, present, markers)
    const others = present.filter((text) => Number.isNaN(numberOf(text, point)))
    if (others.length * 2 <= present.length) {
      const numbers = present.filter((text) => !Number.isNaN(numberOf(text, point)))
      const hasCodes = areCodes(numbers, names?.[column])
      const hasLevels = !flags.has(column) && areLevels(numbers, others)
      if (new Set(others).size >= manyStrays || hasLevels || (hasCodes && others.length > 0 && !flags.has(column)))
        return asCodes(column, `numbers and codes such as ${excerpt(others[0])}`)
      const padded = present.find((text) => /^0\d+$/.test(text))
      if (padded !== undefined) {
        if (hasCodes && (isFull || area === 'stream')) return asCodes(column, `codes with leading zeros, such as ${padded}`)
        const text = `has numbers with leading zeros, such as ${padded}: the zeros are dropped; categorical: [${named(names, column)}] keeps them`
        note('numbers', column, text)
      }
      return asNumbers(column, present, others)
    }
    const otherwise = 'categorical lists the text columns'
    requirePercents(column, present, otherwise)
    const fault = doubt(present, point, named(names, column), otherwise)
    if (fault) throw fileFault({ area, path, what: `${nameOf(column)} can be read as numbers or as text`, ...fault })
    noteUnits(column, present)
    return 'categorical'
  })
  for (const column of [...dates.keys(), ...perhapsDates]) if (isTemporal(types?.[column])) strays.set(column, 'missing')
  // A worker that gets the options `dates` and `categories` must choose the same dtype.
  const isFeature = (column: number): boolean => column !== label && roles[column] !== 'ignored' && !words.has(column)
  const isLong = (column: number): boolean => long[column] !== undefined && roles[column] === 'numeric' && !dates.has(column)
  const isExact = isFull && columns.some((texts, column) => isFeature(column) && (isLong(column) || texts.some(hasTime)))
  const amounts = new Set([...numeric, ...percents, ...booked, ...units.keys()])
  const found = { roles, literals, amounts, percents, units, readsBounds, flags, dates, perhapsDates, strays }
  return { area, path, names, point, types, ...found, ...(isExact && { dtype: 'float64' }), assumed }
}

/** The columns whose type the options set. */
export function declaredTypes(
  { area, width, names }: Pick<TableSample, 'area' | 'width' | 'names'>,
  options: TableOptions,
): ReadonlyMap<number, DeclaredType> {
  const declared = new Map<number, DeclaredType>(options.keys?.map((name) => [columnIndex(area, name, width, names), 'categorical']))
  for (const type of ['categorical', 'text', 'numeric'] as const)
    for (const name of options[type] === 'auto' ? [] : (options[type] ?? [])) declared.set(columnIndex(area, name, width, names), type)
  return declared
}

/** Describes a column for a message, such as `column 3 (price)`. */
export function nameOfColumn(names: readonly string[] | undefined, column: number): string {
  const name = names?.[column]
  return name === undefined ? `column ${column}` : `column ${column} (${name})`
}

/** The note for a column that only identifies rows. */
export function idNote(names: readonly string[] | undefined, column: number): Assumption {
  const text = `${nameOfColumn(names, column)} is different in every row, like an id: leave it out with ignore: [${named(names, column)}]`
  return { kind: 'id', column, text }
}

/** Formats a column as the user would write it in an option. */
export function named(names: readonly string[] | undefined, column: number): string {
  return names?.[column] === undefined ? String(column) : `'${names[column]}'`
}

function labelColumn(label: TableOptions['target'], kept: readonly number[], columnOf: (column: string | number) => number): number {
  if (label === undefined || label === 'last') return kept.at(-1)!
  if (label === 'first') return kept[0]
  if (label === 'none') return -1
  return columnOf(label)
}

/** Resolves a column name or number to its position. @throws {ConfigError} if there is no such column */
export function columnIndex(area: string, column: string | number, width: number, names: readonly string[] | undefined): number {
  if (typeof column === 'number') {
    const index = column < 0 ? column + width : column
    if (Number.isInteger(index) && index >= 0 && index < width) return index
    throw new ConfigError(faultText(`${area}: unknown column ${column}`, `0 to ${width - 1}`, column, 'columns are counted from 0'))
  }
  const name = column.normalize('NFC')
  const index = names?.indexOf(name) ?? -1
  if (index >= 0 && index === names?.lastIndexOf(name)) return index
  if (index >= 0)
    throw new ConfigError(faultText(`${area}: several columns are called '${column}'`, 'one', `${index} and others`, 'give its number'))
  if (/^-?\d+$/.test(name)) return columnIndex(area, Number(name), width, names)
  const expected = names ? `one of ${names.slice(0, 20).join(', ')}` : 'a number, because the file has no header'
  const nearest = nearestName(column, names ?? [])
  const mend = nearest ? `did you mean '${nearest}'?` : 'columns are counted from 0'
  throw new ConfigError(shownText(`${area}: unknown column '${column}' — expected ${expected} (${mend})`))
}
