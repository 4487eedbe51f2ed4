import { DataError } from '../base/errors.ts'
import { faultText } from '../base/text/fault-text.ts'

/** The error for one value of a table. The message names the row after `got`, and `details` has the row and the column. */
export function cellFault(
  row: number,
  column: string | number,
  what: string,
  expected: string,
  got: string | number,
  fix: string,
): DataError {
  return new DataError(faultText(what, expected, `${got} in row ${row}`, fix), { row, column })
}
