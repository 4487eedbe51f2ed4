/** Finds the queries of datasets and of plain rows. */
import { DataError } from '../../base/errors.ts'
import { kinds } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { firstBlurred } from '../../data/needs-float64.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { libsvmQueries } from '../../data/readers/libsvm-queries.ts'
import { NameCodes } from '../../data/name-codes.ts'
import type { Queries } from '../../data/rows/queries.ts'
import { columnOf } from '../../data/rows/views.ts'
import { textOf } from '../../data/tables/columns.ts'

/** The name of the queries of a LIBSVM file. */
export const qid = 'qid'

export function noQuery(within: string, row: number, table = 'the input'): DataError {
  const what = `ranking: row ${row} of ${table}, counted from 0, has no query`
  return new DataError(faultText(what, `a value of ${within}`, 'none', 'fill it in, or remove the row'))
}

export const oneQueryNote = (within: string): string => `the rows have no ${within}, so they are ranked as one query`

/** The position of the column of the queries, or −1. Its name is matched like that of a feature. */
export function queryPlace(names: readonly string[], within: string): number {
  const columns = names.map((name) => ({ name }))
  return columnPlaces(columns, [{ name: within }])[0]
}

/** @throws {DataError} if a row has no query, or float32 may have merged some */
export function queriesInColumn({ features, categories, name }: Dataset, column: number, within: string): Queries {
  const words = categories?.[column]
  const queries = new NameCodes()
  let row = 0
  for (const values of storedValues(columnOf(features, column)))
    for (const value of values) {
      if (Number.isNaN(value)) throw noQuery(within, row, name)
      if (features.dtype === 'float32' && Math.abs(value) >= firstBlurred)
        throw new DataError(`ranking: the numbers of ${within} are too long for float32 (read the table with keys: ['${within}'])`)
      queries.add(words?.[value] ?? String(value))
      row++
    }
  return queries.finish()
}

/** Undefined if no row names its query. @throws {DataError} if only some do */
export function queriesOfRows(rows: unknown, within: string): ArrayLike<unknown> | undefined {
  if (isDataset(rows)) {
    const column = queryPlace(rows.featureNames ?? [], within)
    return (column < 0 ? libsvmQueries(rows) : queriesInColumn(rows, column, within))?.codes
  }
  const names = Array.isArray(rows) ? rows.map((row) => queryOf(row, within)) : []
  if (names.every((name) => name === '')) return undefined
  if (names.includes('')) throw noQuery(within, names.indexOf(''))
  return names
}

function queryOf(row: unknown, within: string): string {
  if (!kinds.object.fits(row) || ArrayBuffer.isView(row)) return ''
  const cells = row as Readonly<Record<string, unknown>>
  return textOf(Object.hasOwn(cells, within) ? cells[within] : Object.values(cells)[queryPlace(Object.keys(cells), within)]).trim()
}
