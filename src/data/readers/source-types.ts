/** The column types that Parquet, Arrow and PostgreSQL declare. */

/** A `date` may have a time, and a `time` may be a duration. Formats with typed values need to declare only `text`. */
export type SourceType = 'text' | 'integer' | 'number' | 'boolean' | 'date' | 'time'

export type SourceTypes = readonly (SourceType | undefined)[]

/** Starts the first line of the CSV file that tutti makes from a query. The types follow on that line, and the header on the next. */
export const queryMark = '#tutti:commas+header'

/** Parsers skip a row whose fields are all empty, so a query gives it this first field. Trimming makes it empty again. */
export const emptyRowField = '\r'

/** Whether these bytes start the result of a query. */
export const isQueryResult = (head: Uint8Array): boolean => Buffer.from(head.subarray(0, queryMark.length)).toString('latin1') === queryMark

/** The types in the first line of a query's result. Undefined for other files. */
export function queryTypes(head: Uint8Array): SourceTypes | undefined {
  if (!isQueryResult(head)) return undefined
  const line = Buffer.from(head.subarray(0, head.indexOf(10))).toString('latin1')
  const [, ...types] = line.split(' ')
  return types.length > 0 ? (types as SourceType[]) : undefined
}

export const isTemporal = (type: SourceType | undefined): boolean => type === 'date' || type === 'time'

/** PostgreSQL's texts for the ends of time. They have no number of days, so they count as missing. */
export const infinities: readonly string[] = ['infinity', '-infinity']

/** Whether a field is an infinite number or date. */
export const isInfinite = (type: SourceType | undefined, field: string): boolean =>
  (type === 'number' || isTemporal(type)) && infinities.includes(field.toLowerCase())
