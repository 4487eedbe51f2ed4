import { isDate } from '../dates/date-text.ts'
import type { CsvOptions } from './csv-options.ts'
import type { TextRecord } from './detected.ts'
import { type DecimalPoint, isAmount, numberOf } from './number-text.ts'
import { missingWords } from './table-columns.ts'

/** Whether the first record is a header, and the column names. */
export interface Header {
  readonly isThere: boolean
  readonly names: readonly string[] | undefined
  /** A note for the user, if the first record could also be a row. */
  readonly assumed?: string
}

/** Detects a header from the first records. The options `header` and `columns`, and a `target` given by name, take precedence. */
export function findHeader(records: readonly TextRecord[], width: number, point: DecimalPoint, options: CsvOptions): Header {
  const [first, ...rest] = records.map(({ fields }) => fields)
  const none: Header = { isThere: false, names: undefined }
  if (first === undefined || options.header === false) return none
  const names = namesOf(first, rest, width)
  const { target } = options
  const isCounted = names.length > 3 && names.every((name, i) => name === String(i))
  const isNamed = typeof target === 'string' && !/^(first|last|none)$/.test(target) && (isCounted || !/^-?\d+$/.test(target))
  if (options.header === true || options.headerRow !== undefined || (isNamed && !options.columns && isNameIn(target, names, rest)))
    return { isThere: true, names }
  if (options.columns) return none
  const evidence = evidenceOf(first, rest, point, new Set(options.missingValues ?? missingWords))
  if (evidence === 'none') return none
  if (evidence === 'sure') return { isThere: true, names }
  return { isThere: true, names, assumed: `line ${records[0].line} is read as the header; header: false reads it as a row` }
}

/** Whether `target` occurs in the first record as a column name, and not as an ordinary value of that column. */
function isNameIn(target: string, names: readonly string[], rest: readonly (readonly string[])[]): boolean {
  const column = names.indexOf(target.normalize('NFC'))
  return column >= 0 && (/^-?\d+$/.test(target) || !rest.some((row) => row[column] === names[column]))
}

/** The name of each column. The header may be one field short: R omits the name of the first column, or the rows end with a delimiter. */
function namesOf(record: readonly string[], rest: readonly (readonly string[])[], width: number): readonly string[] {
  // NumPy writes the header as a comment.
  const first =
    record[0] === '#' && record.length > width ? record.slice(1) : record.map((name, i) => (i === 0 ? name.replace(/^# +/, '') : name))
  if (first.length !== width - 1) return first.slice(0, width)
  return rest.every((row) => (row[width - 1] ?? '') === '') ? [...first, ''] : ['', ...first]
}

function evidenceOf(
  first: readonly string[],
  rest: readonly (readonly string[])[],
  point: DecimalPoint,
  missing: ReadonlySet<string>,
): 'none' | 'guess' | 'sure' {
  const isNumber = (field: string): boolean => !Number.isNaN(numberOf(field, point)) || isAmount(field) || isDate(field)
  const columns = first.map((field, column) => {
    let below: readonly string[] | undefined
    return {
      field,
      // The first column often decides alone.
      get below() {
        below ??= rest.map((row) => row[column] ?? '').filter((text) => !missing.has(text))
        return below
      },
    }
  })
  const recurs = (): boolean => columns.some(({ field, below }) => field !== '' && below.includes(field))
  // A date above plain numbers is a name, as the months of a wide table are.
  const isValue = (column: (typeof columns)[number]): boolean =>
    isDate(column.field) ? column.below.length === 0 || column.below.some(isDate) : isNumber(column.field)
  const numbers = columns.filter(isValue)
  const words = columns.filter((column) => !isValue(column) && column.field !== '' && !missing.has(column.field))
  const isOverNumbers = ({ below }: { readonly below: readonly string[] }): boolean =>
    below.length > 0 && below.filter(isNumber).length * 2 >= below.length
  if (numbers.length === 0) {
    if (words.length === 0) return 'none'
    if (words.some(isOverNumbers)) return words.length === first.filter((field) => field !== '').length ? 'sure' : 'none'
    // If all columns are text, the first record is a header unless one of its fields recurs below.
    return recurs() ? 'none' : 'guess'
  }
  if (rest.length === 0) return 'none'
  // The names may be the numbers 0, 1, 2, …, which can recur below. They count as a header above an index, or above fractions if there are
  // many.
  const isIndexed = first[0] === ''
  const counted = isIndexed ? first.slice(1) : first
  if (counted.every((field, i) => field === String(i))) {
    const hasFractions = rest.some((row) => row.some((field) => /^-?\d*[.,]\d+/.test(field)))
    if (isIndexed ? new Set(columns[0].below).size === rest.length : counted.length > 3 && hasFractions) return 'guess'
  }
  if (words.length > 0 && isSeries(first) && !rest.some(isSeries)) return 'guess'
  if (recurs()) return 'none'
  const years = numbers.every(({ field, below }) => isYear(field) && !below.some(isYear))
  if (years && words.length > 0 && (numbers.length > 1 || rest.length > 1)) return 'guess'
  const overNumbers = words.filter(isOverNumbers)
  return overNumbers.length > 0 && overNumbers.every(({ below }) => below.length > 1 && below.every(isNumber)) ? 'guess' : 'none'
}

/** Whether the integers of a record rise in equal steps, as the years or hours in the header of a wide table do. */
function isSeries(fields: readonly string[]): boolean {
  const integers = fields.filter((field) => /^\d+$/.test(field))
  const step = Number(integers[1]) - Number(integers[0])
  const isLong = integers.length >= (integers.every(isYear) ? 4 : 12)
  return isLong && step > 0 && integers.every((field, i) => Number(field) === Number(integers[0]) + i * step)
}

/** A header is looked for in this many records. */
const mostNotes = 30

/** Counts the records of notes above the header. The header has more names than each of them, and no row of numbers is above it. */
export function countNotes(records: readonly TextRecord[], width: number, options: CsvOptions): number {
  if (options.header === false || options.columns) return 0
  let [notes, most] = [0, 0]
  for (const [at, { fields }] of records.slice(0, Math.min(mostNotes, records.length - 1)).entries()) {
    const names = new Set(fields.filter((field) => field !== ''))
    const isFilled = 2 * names.size > width
    // Surveys have a line of answer options below their questions.
    const isSubheader = fields[0] === '' && most > 2 && records[at - 1].fields[0] !== ''
    if (at > 0 && !isSubheader && isFilled && names.size > most) {
      const point = options.decimal ?? '.'
      const evidence = evidenceOf(
        fields,
        records.slice(at + 1, at + 100).map((row) => row.fields),
        point,
        new Set(missingWords),
      )
      const isComplete = width > 2 && 2 * most <= width && names.size >= 0.9 * width
      if (evidence === 'sure' || (evidence === 'guess' && isComplete)) notes = at
    }
    const isRow = isFilled && fields.length >= width && fields.some((field) => !Number.isNaN(numberOf(field)))
    if (isRow || names.size >= width || names.has(String(options.target))) break
    most = Math.max(most, names.size)
  }
  return notes
}

function isYear(text: string): boolean {
  return /^(1[5-9]|20)\d\d$/.test(text)
}
