/** New rows in the columns of the training rows. A block is plain data, so it can be sent to a worker. */
import type { F64 } from '../../base/memory/dtype.ts'
import type { Dataset } from '../dataset.ts'
import { ifAny, makeDataset } from '../make-dataset.ts'
import { remembered } from './remembered.ts'
import type { Part } from './rule.ts'
import { matchColumns, type Table, type TableRows, tableOf } from './table.ts'

/** The columns of the training rows. Keep this object, because the lookups for its columns are cached. */
export interface TrainedColumns extends Pick<Table, 'columns' | 'isNamed'> {
  /** The preprocessing. If it is present, the model reads only the columns that its parts list. */
  readonly parts?: readonly Part[]
  /** The positions of the columns that had missing values. If it is present, a new row must name all other columns that are used. */
  readonly gaps?: readonly number[]
  /** Another layout of a row that is a list: its length, and the position of each column in it. */
  readonly fields?: { readonly length: number; readonly places: readonly number[] }
}

/** The training columns of a model without preprocessing. */
export const namedColumns = remembered((columns: Table['columns']): TrainedColumns => ({ columns, isNamed: true }))

/** The training columns of a model whose preprocessing is not visible. It takes raw values in all of them. */
export function rawColumns(columns: Table['columns'], isNamed: boolean): TrainedColumns {
  return { columns, isNamed, parts: [{ name: 'all', columns: [...columns.keys()], steps: [] }] }
}

/** `columns` are those of training, with any new categories after the known ones. */
export interface ColumnBlock extends Pick<Table, 'name' | 'rows' | 'columns' | 'isNamed' | 'dtype'> {
  /** The numbers and category codes, `[columns, rows]`. NaN is a missing value, and unused columns have zeros. */
  readonly byColumn: F64
}

export const isColumnBlock = (rows: unknown): rows is ColumnBlock =>
  (rows as Partial<ColumnBlock> | undefined)?.byColumn instanceof Float64Array

/** The positions of the columns that a model reads, in ascending order. */
export const usedColumns = remembered(
  ({ columns, parts }: TrainedColumns): ReadonlySet<number> =>
    new Set(parts ? parts.flatMap((part) => part.columns).sort((a, b) => a - b) : columns.keys()),
)

/** The positions of the columns that new rows must have. Columns without names are matched by position, so none may be left out. */
export const askedColumns = remembered((like: TrainedColumns): readonly number[] => [
  ...(like.isNamed ? usedColumns(like) : like.columns.keys()),
])

/** A view of any rows in the training columns. A block already has those. @throws {DataError} as `matchColumns` does */
export function matchedTable(rows: TableRows | Table | ColumnBlock, like: TrainedColumns, needed?: ReadonlySet<number>): Table {
  return isColumnBlock(rows) ? tableOfBlock(rows) : matchColumns(isTable(rows) ? rows : tableOf(rows), like, needed)
}

const isTable = (rows: TableRows | Table): rows is Table => typeof (rows as Partial<Table> | undefined)?.read === 'function'

export function tableOfBlock({ name, rows, columns, isNamed, dtype, byColumn }: ColumnBlock): Table {
  const read: Table['read'] = (column, start, end, into = new Float64Array(end - start)) => {
    if (end - start === 1) into[0] = byColumn[column * rows + start]
    else into.set(byColumn.subarray(column * rows + start, column * rows + end))
    return into
  }
  return { name, rows, columns, isNamed, dtype, read }
}

/** Copies the columns that a model reads. @throws {DataError} for a missing column, or for text in a numeric column */
export function blockOfDataset(dataset: Dataset, like: TrainedColumns): ColumnBlock {
  const used = usedColumns(like)
  const { name, rows, columns, isNamed, dtype, read } = matchedTable(dataset, like, used)
  const byColumn = new Float64Array(columns.length * rows)
  const scratch = new Float64Array(rows)
  for (const at of used) byColumn.set(read(at, 0, rows, scratch), at * rows)
  return { name, rows, columns, isNamed, dtype, byColumn }
}

/** Converts a block for code that reads row by row. */
export function datasetOfBlock({ name, rows, columns: all, isNamed, dtype, byColumn }: ColumnBlock, like: TrainedColumns): Dataset {
  const places = askedColumns(like)
  const width = places.length
  const values = new (dtype === 'float32' ? Float32Array : Float64Array)(rows * width)
  for (let at = 0; at < width; at++) for (let row = 0; row < rows; row++) values[row * width + at] = byColumn[places[at] * rows + row]
  const columns = places.map((at) => all[at])
  return makeDataset({
    name,
    features: { dtype, shape: [rows, width], values } as Dataset['features'],
    featureNames: isNamed ? columns.map((column) => column.name) : undefined,
    categories: ifAny(columns.map(({ words }) => words ?? null)),
    dates: ifAny(columns.map(({ date }) => date ?? null)),
  })
}
