import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Assumption } from '../assumption.ts'
import { isDate } from '../dates/date-text.ts'
import type { CsvOptions } from './csv-options.ts'
import type { TextHead } from './csv-cells.ts'
import { countNotes, findHeader } from './csv-header.ts'
import type { CsvLayout, TextRecord } from './detected.ts'
import { findPoint, hasTwoReadings, notationFault, numberOf } from './number-text.ts'
import { areValues, isUsualRow, withoutCopies } from './repeated-header.ts'
import { isQueryResult, queryTypes, type SourceTypes } from './source-types.ts'
import { areTypesKnown, type SelectingOptions } from './table-options.ts'
import { startsWithUnits } from './unit-line.ts'
import { remembered } from '../preprocessing/remembered.ts'
import { upTo } from '../../base/up-to.ts'

/** In order of preference, in case several delimiters fit equally well. */
const delimiters = ['\t', ';', '|', ',', ' '] as const
const comparedRecords = 50
const comparedBytes = 2 ** 16
/** Number of rows from which the decimal separator is detected. */
const comparedRows = 200
const sampledRecords = 1000
/** Limits the sample, so that very wide tables are not read twice. */
const sampledFields = { usual: 200_000, withKnownTypes: 50_000 } as const

/** The delimiters that were found in a head, by the options that they depend on. */
const delimitersOf = remembered((_head: TextHead) => new Map<string, string>())

/** Detects the delimiter, the first row and the column names from the beginning of a file. Returns undefined if it has no records. */
export function findLayout(head: TextHead, asked: CsvOptions): CsvLayout | undefined {
  const { bytes } = head
  const types = queryTypes(bytes)
  if (types) return layoutOfQuery(head, types, asked)
  const isKnown = isQueryResult(bytes)
  const options: CsvOptions = isKnown ? { ...asked, delimiter: ',', headerRow: 2 } : asked
  const { headerRow = 0 } = options
  // An editor may have added one LF to the end of a file whose lines end with CR.
  const hasLineFeeds = bytes.subarray(0, bytes.at(-2) === 13 ? undefined : -1).includes(10)
  const newline = hasLineFeeds || !bytes.includes(13) ? '\n' : '\r'
  const assumed: Assumption[] = []
  const declared = /^"?sep=(.)"?[\r\n]/.exec(Buffer.from(bytes.subarray(0, 16)).toString('latin1'))?.[1]
  const given = options.delimiter === 'auto' ? undefined : options.delimiter
  const quote = isKnown ? '"' : quoteOf(head, given ?? declared)
  const delimiter =
    given ??
    declared ??
    delimitersOf(head).getOrInsertComputed(`${quote} ${headerRow}`, () => findDelimiter(head, newline, quote, headerRow))
  const syntax = { newline, delimiter, quote, point: '.' }
  const first = head.records(syntax, comparedRecords + headerRow).filter(({ line }) => line >= headerRow)
  if (headerRow > 0 && (first.length > 0 || head.isWhole) && (first[0]?.line !== headerRow || options.header === false)) {
    const got = options.header === false ? 'a table without a header' : first.length > 0 ? 'an empty line' : 'the end of the table'
    throw new ConfigError(faultText(`csv: headerRow cannot be ${headerRow}`, 'the line with the column names', got, 'count from 1'))
  }
  if (first.length === 0) return undefined
  const width = usualWidth(first.map(({ fields }) => fields))
  const records = head.records(syntax, sampledRows({ width, skip: 0 }, options) + headerRow)
  const plainTitles = countTitles(records, width, declared !== undefined)
  const titles =
    headerRow > 0
      ? records.findIndex(({ line }) => line === headerRow)
      : plainTitles + countNotes(records.slice(plainTitles), width, options)
  if (headerRow === 0 && titles > (declared === undefined ? 0 : 1))
    assumed.push({
      kind: 'rows',
      text: `the table begins after line ${records[titles].line - 1}; the lines before it were skipped as a title (headerRow sets the line of the header)`,
    })
  const body = records.slice(titles)
  const { point, notes } = settlePoint(body, delimiter, options)
  const others = withoutCopies(body[0].fields, body.slice(1))
  let header = findHeader([body[0], ...others], width, point, options)
  if (header.assumed !== undefined && isUsualRow(body.length - others.length, others)) header = findHeader(body, width, point, options)
  if (header.assumed !== undefined) assumed.push({ kind: 'header', text: header.assumed })
  const units = header.isThere && !options.lenient && startsWithUnits(others, point) ? others[0] : undefined
  if (units) assumed.push({ kind: 'rows', text: `line ${units.line} has the units of the columns, so it is left out` })
  const sample = header.isThere ? others.slice(units ? 1 : 0) : body
  const ambiguous = header.isThere && areValues(body[0].fields, others) && { areNamesValues: true as const }
  const skip = titles + (header.isThere ? 1 : 0) + (units ? 1 : 0)
  const above = { skip, skipLines: records[skip - 1]?.line ?? 0, header: header.isThere ? body[0].fields : undefined }
  return {
    ...syntax,
    ...above,
    ...ambiguous,
    ...(units && { units: units.fields }),
    point,
    width,
    names: options.columns ?? header.names,
    sample,
    assumed: [...assumed, ...notes],
  }
}

/** Nothing is guessed in the result of a query. A decimal comma can apply only to its texts, so no other column may have a point. */
function layoutOfQuery(head: TextHead, types: SourceTypes, options: CsvOptions): CsvLayout | undefined {
  const hasPoints = types.includes('number')
  if (hasPoints && options.decimal === ',')
    throw new ConfigError("postgres: decimal: ',' would change the numbers of the result (convert texts such as 1,5 in the query)")
  if (options.header === false) throw new ConfigError('postgres: the result of a query always has a header (leave out that option)')
  const point = hasPoints ? '.' : (options.decimal ?? options.usualDecimal ?? '.')
  const [syntax, width] = [{ newline: '\n', delimiter: ',', quote: '"', point } as const, types.length]
  const [, first, ...sample] = head.records(syntax, sampledRows({ width, skip: 0 }, options) + 2)
  if (!first) return undefined
  const above = { skip: 2, skipLines: 2, header: first.fields, areNamesValues: true } as const
  return { ...syntax, ...above, width, names: options.columns ?? first.fields, types, sample, assumed: [] }
}

/** The number of rows from which the column types are detected. */
export function sampledRows({ width, skip }: Pick<CsvLayout, 'width' | 'skip'>, options: SelectingOptions): number {
  const fields = sampledFields[areTypesKnown(options) ? 'withKnownTypes' : 'usual']
  return Math.max(20, Math.min(sampledRecords + 1, Math.floor(fields / width))) - skip
}

/** Replaces the sample of a layout with a longer one, which may reveal a different decimal separator. */
export function withSample(layout: CsvLayout, records: readonly TextRecord[], options: CsvOptions): CsvLayout {
  const sample = withoutCopies(layout.header ?? [], records)
  const { point, notes } = settlePoint(sample, layout.delimiter, options)
  return { ...layout, point, sample, assumed: [...layout.assumed.filter(({ kind }) => kind !== 'numbers'), ...notes] }
}

function settlePoint(
  rows: readonly TextRecord[],
  delimiter: string,
  { decimal, usualDecimal, numberColumns, select }: CsvOptions & SelectingOptions,
): { readonly point: '.' | ','; readonly notes: readonly Assumption[] } {
  if (decimal) return { point: decimal, notes: [] }
  const trained = usualDecimal ?? '.'
  // Whole numbers do not show a notation, so that of the model applies.
  if (numberColumns?.every((column) => rows.every(({ fields }) => !/[.,]/.test(fields[column] ?? '')))) return { point: trained, notes: [] }
  const { point, example } = pointIn(
    rows,
    (usualDecimal ?? (delimiter === ';' || (!numberColumns && seemGrouped(rows, delimiter)) ? ',' : '.')) === ',',
    numberColumns,
  )
  const contradicts = numberColumns && point !== trained && !(usualDecimal && example)
  const unclear = contradicts
    ? rows.flatMap(({ fields }) => numberColumns.map((column) => fields[column] ?? '')).find(hasTwoReadings)
    : undefined
  if (unclear !== undefined) throw notationFault(unclear, trained)
  if (example === undefined) return { point, notes: [] }
  if (usualDecimal) return { point: usualDecimal, notes: [] }
  const other = point === '.' ? ',' : '.'
  const text = `${example} is read as ${numberOf(example, point)}: decimal: '${other}' reads it as ${numberOf(example, other)}`
  // Between commas, a number has a comma only if a program has grouped its thousands.
  if (delimiter === ',' || select) return { point, notes: [{ kind: 'numbers', text }] }
  const readings = (['.', ','] as const).map((each) => `decimal: '${each}' reads ${numberOf(example, each)}`).join(', and ')
  const doubt = faultText(
    'csv: the decimal separator is unclear',
    'a number that shows it, such as 0,5 or 0.5',
    `only numbers such as ${example}`,
    readings,
  )
  return { point, notes: [{ kind: 'numbers', text, doubt }] }
}

/** Whether a column has both `876` and `1.353`. Between commas, only a point can be the decimal separator. */
function seemGrouped(rows: readonly TextRecord[], delimiter: string): boolean {
  const has = (column: number, form: RegExp): boolean => rows.some(({ fields }) => form.test(fields[column] ?? ''))
  const width = delimiter === ',' ? 0 : (rows[0]?.fields.length ?? 0)
  return upTo(width).some((column) => has(column, /^[1-9]\d\d$/) && has(column, /^[1-9]\.\d{3}$/))
}

/** Detects the decimal separator. If the first rows are ambiguous, it looks at all given rows. */
function pointIn(rows: readonly TextRecord[], isCommaUsual: boolean, columns?: readonly number[]): ReturnType<typeof findPoint> {
  const fieldsOf = (some: readonly TextRecord[]): string[] => some.flatMap(({ fields }) => columns?.map((at) => fields[at] ?? '') ?? fields)
  const found = findPoint(fieldsOf(rows.slice(0, comparedRows)), isCommaUsual)
  return found.example === undefined ? found : findPoint(fieldsOf(rows), isCommaUsual)
}

/**
 * Finds the delimiter that splits the first records into a constant number of fields, at least two. If several do, it prefers the one that
 * gives the most numbers, then the most fields. Returns a comma for a single column.
 */
function findDelimiter(head: TextHead, newline: string, quote: string, headerRow: number): string {
  const commas = (): string[] => Buffer.from(head.bytes.subarray(0, comparedBytes)).toString('latin1').match(/.?,.?/g) ?? []
  let best = { delimiter: ',', numbers: -1, fields: 0, isSteady: false }
  for (const delimiter of delimiters) {
    const records = head
      .records({ newline, delimiter, quote, point: '.' }, comparedRecords + headerRow, comparedBytes)
      .filter(({ line }) => line >= headerRow)
      .map(({ fields }) => fields)
    const fields = usualWidth(records)
    if (fields < 2 || (delimiter === ',' && best.isSteady && best.fields > 1 && areDecimal(commas()))) continue
    // A header of tabs above lists such as `0,1,0`, as in the graphs of PyTorch Geometric.
    if (delimiter === ',' && records[0].length !== fields && hasSteadyTabs(records)) continue
    const rows = records.slice(records.findIndex((record) => record.length === fields))
    const isSteady = rows.filter((row) => row.length === fields).length * 10 >= rows.length * 9
    // The file has a single column whose values contain the delimiter. A tab leaves them intact.
    if (best.fields === 0 && isInsideValues(records, delimiter)) return '\t'
    const cells = rows.flat()
    const isNumber = (cell: string): boolean => !Number.isNaN(numberOf(cell)) || !Number.isNaN(numberOf(cell, ',')) || isDate(cell)
    const numbers = cells.filter(isNumber).length / cells.length
    // Spaces also occur in text and as thousands separators. They win over a consistent delimiter only if that is a tab among
    // space-separated numbers.
    const isBehindTabs = best.delimiter === '\t' && best.numbers === 0 && numbers > 0.5
    if (delimiter === ' ' && (!isSteady || numbers === 0 || (best.isSteady && !isBehindTabs))) continue
    const order = Number(isSteady) - Number(best.isSteady) || numbers - best.numbers || fields - best.fields
    if (order > 0) best = { delimiter, numbers, fields, isSteady }
  }
  return best.delimiter
}

function hasSteadyTabs(records: readonly (readonly string[])[]): boolean {
  const counts = new Set(records.map((fields) => fields.join().split('\t').length))
  return counts.size === 1 && !counts.has(1)
}

/**
 * Whether a space or a comma belongs to the values of a single column, such as `3 kg`, `12 mars 2024`, `1 200` or `3,50`. The signs are a
 * header with one name, or the same unit in all rows. A real table has a higher fraction of numbers.
 */
function isInsideValues(records: readonly (readonly string[])[], delimiter: string): boolean {
  if (delimiter !== ' ' && delimiter !== ',') return false
  const [first = [], ...others] = records
  const isNamed = first.length === 1
  const rows = isNamed ? others : records
  if (rows.length === 0) return false
  const isNumber = (text: string): boolean => !Number.isNaN(numberOf(text)) || !Number.isNaN(numberOf(text, ','))
  // R writes row numbers as a first column without a name.
  const areCounted = rows.every((row, i) => row[0] === String(i + 1))
  const values = rows.map((row) => row.join(delimiter))
  if (values.every((value) => isDate(value) || (isNamed && isNumber(value)))) return !areCounted
  if (delimiter === ',') return false
  const cells = rows.flat()
  const numbers = cells.filter((cell) => isNumber(cell) || isDate(cell)).length / cells.length
  const hasUnit = rows.length > 1 && rows.every((row) => row.length === 2 && row[1] === rows[0][1] && !isNumber(row[1]))
  return isNamed ? numbers < 0.75 : hasUnit
}

/** The parser needs a quote, and no field starts with this control character. */
const noQuote = '\x01'

function quoteOf(head: TextHead, delimiter = '\t'): string {
  if (areSingleQuoted(head)) return "'"
  return delimiter === '\t' && areQuotesText(head) ? noQuote : '"'
}

/**
 * Many programs write tabs and never quote, so a sentence may open a quote that it does not close. That is certain if every line is a
 * whole row, and some field starts with a quote without being quoted.
 */
function areQuotesText({ bytes, isWhole }: TextHead): boolean {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  if (!buffer.includes('\t') || !buffer.includes('"')) return false
  const lines = buffer.toString('latin1', 0, isWhole ? undefined : buffer.lastIndexOf('\n') + 1).match(/[^\n\r]+/g) ?? []
  const rows = lines.map((line) => line.split('\t'))
  const isStray = (field: string): boolean => field.startsWith('"') && !/^"[^"]*" *$/.test(`"${field.slice(1).replaceAll('""', '')}`)
  return rows.every(({ length }) => length > 1 && length === rows[0].length) && rows.some((fields) => fields.some(isStray))
}

/**
 * Whether the file uses 'single quotes'. There must be a quoted field for at least half of the lines, and every field that begins with a
 * quote must end with one. This keeps apostrophes and quoted titles as part of their text.
 */
function areSingleQuoted({ bytes }: TextHead): boolean {
  const text = Buffer.from(bytes.subarray(0, comparedBytes)).toString('latin1')
  const lines = text.slice(0, text.lastIndexOf('\n') + 1 || undefined)
  if (!/(^|[\n\r,;|\t ])'/.test(lines) || /(^|[\n\r,;|\t])"/.test(lines)) return false
  const begun = lines.match(/(?<=^|[\n\r,;|\t]) *'/g)?.length ?? 0
  const quoted = lines.match(/(?<=^|[\n\r,;|\t]) *'(?:[^'\n\r]|'')*' *(?=$|[\n\r,;|\t])/g)?.length ?? 0
  const rows = (lines.match(/[^\n\r]+/g)?.length ?? 0) - 1
  // Half of the lines are enough, because fields may be empty.
  return quoted === begun && quoted * 2 >= Math.max(1, rows)
}

/** Whether nearly all commas are between digits, as in `1,5`. If another delimiter fits, such commas are decimal separators. */
function areDecimal(commas: readonly string[]): boolean {
  return commas.filter((each) => /^\d,\d$/.test(each)).length >= 0.9 * commas.length
}

/** The most frequent number of fields in a record. In a tie, the first one wins. */
function usualWidth(records: readonly (readonly string[])[]): number {
  const counts = new Map<number, number>()
  for (const { length } of records) counts.set(length, (counts.get(length) ?? 0) + 1)
  let best = 0
  for (const [length, count] of counts) if (count > (counts.get(best) ?? 0)) best = length
  return best
}

/** Counts the title records above the header. A title has only one non-empty field, or fewer fields than the header that follows it. */
export function countTitles(records: readonly TextRecord[], width: number, isDeclared: boolean): number {
  const hasNumbers = ({ fields }: TextRecord): boolean => fields.some((field) => !Number.isNaN(numberOf(field)))
  const isTitle = (record: TextRecord, i: number): boolean => {
    const { fields } = record
    const filled = fields.filter((field) => field !== '').length
    if (width < 2 || hasNumbers(record)) return false
    if (fields.length === 1 || (width > 2 && filled === 1 && fields[0] !== '')) return true
    const names = records[i + 1]
    return fields.length < width && names?.fields.length === width && !hasNumbers(names) && records.slice(i + 2).some(hasNumbers)
  }
  const first = records.findIndex((record, i) => !(isDeclared && i === 0) && !isTitle(record, i))
  return Math.max(0, first)
}
