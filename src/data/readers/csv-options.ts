import { kinds, type KnownOptions, oneOf } from '../../base/option-checks.ts'
import { type TableOptions, tableOptions } from './table-options.ts'

/** Options for reading a CSV file. The defaults fit most files. */
export interface CsvOptions extends TableOptions {
  /** Whether the first line contains the column names (default: `auto`, which compares it with the lines below). */
  readonly header?: boolean | 'auto'
  /** The line or Excel row with the column names, from 1. Everything above it is skipped (default: detected). */
  readonly headerRow?: number
  /** One character; `' '` means any run of spaces and tabs (default: `auto`, which detects comma, tab, semicolon, bar or spaces). */
  readonly delimiter?: string
  /** The names of all columns, for a file without a header. */
  readonly columns?: readonly string[]
  /** The decimal separator. The other character may separate thousands (default: detected from the first rows). */
  readonly decimal?: '.' | ','
  /**
   * The decimal separator if the numbers are ambiguous, such as `1.200` (default: a comma if the delimiter is a semicolon, otherwise a
   * point).
   */
  readonly usualDecimal?: '.' | ','
  /** The text encoding, such as `windows-1250` or `shift_jis` (default: detects UTF-8, UTF-16 or Windows-1252). */
  readonly encoding?: string
}

/** {@link CsvOptions}, for `Reader.options`. */
export const csvOptions: KnownOptions = {
  ...tableOptions,
  header: { expected: "true, false or 'auto'", fits: (value) => typeof value === 'boolean' || value === 'auto' },
  headerRow: {
    expected: 'a line number from 1 to 1000',
    fits: (value) => Number.isInteger(value) && Number(value) >= 1 && Number(value) <= 1000,
  },
  delimiter: {
    expected: "one character, or 'auto'",
    fits: (value) => value === 'auto' || (typeof value === 'string' && /^[\t -~]$/.test(value)),
  },
  columns: kinds.array,
  decimal: oneOf('.', ','),
  usualDecimal: oneOf('.', ','),
  encoding: kinds.text,
}
