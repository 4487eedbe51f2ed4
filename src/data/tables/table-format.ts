const formats = {
  csv: 'csv',
  tsv: 'tsv',
  tab: 'tsv',
  json: 'json',
  jsonl: 'jsonl',
  ndjson: 'jsonl',
  parquet: 'parquet',
  pq: 'parquet',
  xlsx: 'xlsx',
} as const

/** The endings of the tables that commands write, for help texts. */
export const tableEndings = '.csv, .tsv, .json, .jsonl (each also .gz), .parquet or .xlsx'

/** The endings of well-known formats that no command writes. */
export const unwrittenEnding = /\.(arrow|feather|xls[mb]?|ods|np[yz]|zip|zst|bz2|xz)$/i

/** The format that the name of a file says, before any `.gz`. */
export function tableFormat(path: string) {
  const name = path.toLowerCase().replace(/\.gz$/, '')
  return Object.entries(formats).find(([ending]) => name.endsWith(`.${ending}`))?.[1]
}

/** How a table is encoded. */
export interface TableForm {
  readonly format: (typeof formats)[keyof typeof formats]
  /** Whether it is compressed with gzip (default: false). */
  readonly isPacked?: boolean
  /** The options for CSV: `exact` protects no cell, and `isPrinted` removes control characters. */
  readonly exact?: boolean | undefined
  readonly isPrinted?: boolean
  readonly hasHeader?: boolean
}

/** The form that the name of a file says, or else CSV. */
export function formOfName(path: string, exact: boolean | undefined): TableForm {
  return { format: tableFormat(path) ?? 'csv', isPacked: /\.gz$/i.test(path), exact, isPrinted: path.startsWith('/dev/') }
}

/** Whether a format tells numbers from texts. */
export const isTyped = ({ format }: TableForm): boolean => format !== 'csv' && format !== 'tsv'
