import type { Dataset } from '../dataset.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { changeDataset, ifAny } from '../make-dataset.ts'
import { DataError } from '../../base/errors.ts'
import { columnPlaces } from './column-places.ts'
import { matchedTable, type ColumnBlock } from './column-block.ts'
import { type ColumnInfo, isOtherMoment, type Table, type TableRows, tableOf } from './table.ts'
import { haveOtherRules } from '../dates/date-order.ts'

/**
 * Reorders the columns of `rows` and renumbers their categories to match `columns`, for models without preprocessing. Rows without column
 * names are returned unchanged.
 * @throws {DataError} for a missing column or an unknown category
 */
export function alignColumns(rows: Dataset, columns: readonly ColumnInfo[]): Dataset {
  const table = tableOf(rows)
  const isSame = columns.length === table.columns.length && columns.every((column, at) => isAlike(column, table.columns[at]))
  if (!table.isNamed || isSame) return rows
  const { scaled } = rows
  const places = columnPlaces(table.columns, columns)
  const inOrder = (values: readonly number[]): number[] => places.map((at) => values[at])
  return changeDataset(rows, {
    features: { dtype: table.dtype, shape: [rows.rows, columns.length], values: alignedValues(table, columns) } as Dataset['features'],
    featureNames: columns.map(({ name }) => name),
    categories: ifAny(columns.map(({ words }) => words ?? null)),
    dates: ifAny(columns.map(({ date }) => date ?? null)),
    amounts: ifAny(columns.map(({ unit, isAmount = false }) => unit ?? isAmount)),
    missingTexts: columns.find(({ missing }) => missing)?.missing,
    decimal: columns.find(({ decimal }) => decimal)?.decimal,
    normalize: { scale: 1, shift: 0 },
    scaled: scaled && { mean: inOrder(scaled.mean), std: inOrder(scaled.std) },
    source: undefined,
  })
}

/** The values that {@link alignColumns} returns, for any table or rows. */
export function alignedValues(given: Table | TableRows | ColumnBlock, columns: readonly ColumnInfo[]): Float32Array | Float64Array {
  const matched = matchedTable(given, { columns, isNamed: true })
  const { rows } = matched
  const values = matched.dtype === 'float64' ? new Float64Array(rows * columns.length) : new Float32Array(rows * columns.length)
  columns.forEach(({ name, words }, at) => {
    const column = matched.read(at, 0, rows)
    const unknown = words ? column.findIndex((code) => code >= words.length) : -1
    if (unknown >= 0) {
      const got = `'${matched.columns[at].words![column[unknown]]}' in row ${unknown}`
      const fix = 'to accept new categories, train with preprocessing: train({ prepare })'
      throw new DataError(faultText(`data: column ${name} of ${matched.name} has an unknown category`, listed(words!), got, fix), {
        row: unknown,
      })
    }
    for (let i = 0; i < column.length; i++) values[i * columns.length + at] = column[i]
  })
  return values
}

/**
 * Whether `b` needs no conversion to match `a`: its name, categories and kind of date or time are equal, and it has the missing texts of
 * `a`.
 */
export function isAlike(a: ColumnInfo, b: ColumnInfo): boolean {
  if (
    a.name !== b.name ||
    isOtherMoment(a, b) ||
    haveOtherRules(a.date, b.date) ||
    a.words?.length !== b.words?.length ||
    a.missing?.some((text) => !b.missing?.includes(text))
  )
    return false
  return a.words === b.words || a.words!.every((word, code) => word === b.words![code])
}
