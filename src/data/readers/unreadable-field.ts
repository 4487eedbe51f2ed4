import type { DataError } from '../../base/errors.ts'
import { dateExamples } from '../dates/date-text.ts'
import { excerpt, fileFault } from '../files/file-fault.ts'
import { numberOf } from './number-text.ts'
import { named, nameOfColumn, percentFault, type TableColumns } from './table-columns.ts'
import { unitOf } from './units.ts'

/** The error for a text that does not fit the type of its column. */
export function unreadableField(
  columns: TableColumns,
  column: number,
  text: string,
  place: { readonly path: string; readonly line: number },
): DataError {
  const { area, names, dates, percents, point } = columns
  const otherwise = `or read it as text with categorical: [${named(names, column)}]`
  if (percents.has(column)) return fileFault({ area, ...place, ...percentFault(columns, column, text, '30%', otherwise) })
  const order = dates.get(column)
  const [what, expected] = order ? ['cannot be read', dateExamples[order]] : ['is not a number', 'a number']
  const other = point === '.' ? ',' : '.'
  const value = order || area !== 'csv' ? Number.NaN : numberOf(text, other)
  const unit = order ? undefined : unitOf(text)
  const mend = Number.isNaN(value)
    ? `${unit ? `write the number without '${unit}'` : 'fix the field'}, or list it in missingValues, ${otherwise}`
    : `decimal: '${other}' reads it as ${value}, ${otherwise}`
  return fileFault({ area, ...place, column, what: `${nameOfColumn(names, column)} ${what}`, expected, got: excerpt(text), mend })
}
