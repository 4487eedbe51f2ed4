import { changeDataset } from '../data/make-dataset.ts'
import { type TableRows, tableOf } from '../data/preprocessing/table.ts'
import { type Rows, rowsAsDataset } from './matrix.ts'
import type { RawRows } from './pipeline.ts'
import { columnFields, valuesIn } from './seen.ts'

/** Converts a table to a dataset, and keeps numeric rows. Texts become categories, and the keys of plain objects become the names of the columns. */
export function numericRows(x: RawRows): Rows {
  const isNumeric = (row: unknown): boolean =>
    ArrayBuffer.isView(row) || typeof row === 'number' || (Array.isArray(row) && row.every((cell) => typeof cell === 'number'))
  if (!Array.isArray(x) || x.every(isNumeric)) return x as Rows
  const table = tableOf(x as TableRows)
  return changeDataset(rowsAsDataset({ values: valuesIn(table), rows: table.rows }), columnFields(table))
}
