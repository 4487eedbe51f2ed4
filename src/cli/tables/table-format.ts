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
