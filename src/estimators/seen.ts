import type { Dataset } from '../data/dataset.ts'
import { cutRange, denseRows, lazyOf, lazyTensor } from '../data/disk/lazy-tensor.ts'
import { fromArrays } from '../data/convert/from-arrays.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { ColumnRanges, rowsNeedFloat64 } from '../data/needs-float64.ts'
import { widthOf } from '../data/sparse.ts'
import { ConfigError, ShapeError } from '../base/errors.ts'
import type { NumericArray, F64 } from '../base/memory/dtype.ts'
import { isAlike } from '../data/preprocessing/align-columns.ts'
import { checkedRows } from '../data/preprocessing/read-columns.ts'
import { matchedTable, namedColumns } from '../data/preprocessing/column-block.ts'
import { type ColumnInfo, matchColumns, type Table, type TableRows, tableOf } from '../data/preprocessing/table.ts'
import type { Labelled, Task } from './matrix.ts'
import { remembered } from '../data/preprocessing/remembered.ts'
import { factsOf, hasRecipe } from '../data/facts/tensor-facts.ts'
import type { SplitFacts } from '../data/facts/split-facts.ts'

/** The facts about the training rows that an estimator keeps, as plain data. */
export interface Seen {
  readonly width: number
  /** The name or number of each class. */
  readonly classes: readonly (number | string)[]
  /** The names and categories of the columns, if they have names. */
  readonly columns?: readonly ColumnInfo[]
  /** Present if float32 would change the rows or the regression targets. */
  readonly dtype?: 'float64'
  /** For a regressor: lower predictions are raised to this value. */
  readonly floor?: number
}

export function seenOf({ data, labels }: Labelled, task: Task): Seen {
  const { target, classes } = data
  const isExact = needsFloat64(data) || (task === 'values' && target?.dtype === 'float64' && losesRanges(factsOf(target)))
  return {
    width: widthOf(data),
    classes: labels ?? classes ?? [],
    ...(data.featureNames && { columns: tableOf(data).columns }),
    ...(isExact && { dtype: 'float64' }),
  }
}

function needsFloat64({ features, normalize }: Dataset): boolean {
  if (!hasRecipe(features) || features.dtype === 'float32' || features.dtype === 'uint8') return rowsNeedFloat64({ features, normalize })
  const splits = factsOf(features, normalize)
  return splits.some(({ isBlurred }) => isBlurred) || losesRanges(splits)
}

function losesRanges(splits: readonly SplitFacts[]): boolean {
  const all = new ColumnRanges(splits[0]?.ranges?.errors.length ?? 0)
  for (const { ranges } of splits) if (ranges) all.merge(ranges)
  return all.areLost()
}

/**
 * Converts rows to the columns of the training rows. If both have names, columns are matched by name and categories are renumbered.
 * @throws {ShapeError} if the number of columns differs
 * @throws {DataError} if a named column is missing
 */
export function asSeen(who: string, rows: Dataset, { width, columns }: Seen): Dataset {
  if (columns && rows.featureNames) {
    if (!(rows.categories ?? rows.dates) && arePlainNames(columns)(rows.featureNames)) return rows
    const table = tableOf(rows)
    if (columns.length === table.columns.length && columns.every((column, at) => isAlike(column, table.columns[at]))) return rows
    const type = { dtype: 'float64', shape: [rows.rows, width] } as const
    const matched = matchColumns(table, { columns, isNamed: true })
    const features = lazyOf(rows.features) ? lazyTensor(denseRows(type, readerOf(matched))) : { ...type, values: valuesIn(matched) }
    return changeDataset(rows, {
      features,
      normalize: { scale: 1, shift: 0 },
      featureNames: undefined,
      categories: undefined,
      source: undefined,
    })
  }
  const given = widthOf(rows)
  if (given === width) return rows
  throw new ShapeError(`${who}: rows have ${given} columns — expected ${width}, as in fit`)
}

export const namesOfColumns = remembered((columns: readonly ColumnInfo[]): readonly string[] => columns.map(({ name }) => name))

/** Whether the columns are plain numbers with the given names. Preprocessing reuses its list of names, so a pipeline compares it once. */
const arePlainNames = remembered((columns: readonly ColumnInfo[]) =>
  remembered((names: readonly string[]) => names.length === columns.length && names.every((name, at) => isAlike(columns[at], { name }))),
)

/**
 * Converts plain rows such as `{ age: 39, job: 'clerk' }` by the names of the training columns.
 * @throws {ConfigError} if the training columns had no names
 */
export function plainAsSeen(who: string, rows: TableRows, { width, columns }: Seen): Dataset {
  if (!columns) throw new ConfigError(`${who}: the training columns had no names — expected rows as lists of numbers, got objects`)
  const like = namedColumns(columns)
  const table = matchedTable(checkedRows(rows, like), like)
  return fromArrays({ features: valuesIn(table), shape: [table.rows, width] })
}

/** The fields of a dataset that describe these columns. */
export function columnFields({ columns, isNamed }: Pick<Table, 'columns' | 'isNamed'>) {
  return {
    featureNames: isNamed ? columns.map(({ name }) => name) : undefined,
    categories: columns.some(({ words }) => words) ? columns.map(({ words }) => words ?? null) : undefined,
    dates: columns.some(({ date }) => date) ? columns.map(({ date }) => date ?? null) : undefined,
  }
}

/** The values of a table in row-major order. */
export function valuesIn(table: Table): F64 {
  const values = new Float64Array(table.rows * table.columns.length)
  readerOf(table)(0, table.rows, values)
  return values
}

/** Writes rows `[start, end)` of {@link valuesIn} into an array. */
function readerOf(table: Table): (start: number, end: number, into: NumericArray) => void {
  const width = table.columns.length
  return (start, end, into) => {
    for (const part of cutRange({ start, end }, table.blockRows ?? table.rows)) {
      const offset = (part.start - start) * width
      const stored = table.readRows?.(part.start, part.end)
      if (stored?.width === width && !stored.starts) into.set(stored.matrix, offset)
      else
        for (let column = 0; column < width; column++) {
          const some = table.read(column, part.start, part.end)
          for (let i = 0, at = offset + column; i < some.length; i++, at += width) into[at] = some[i]
        }
    }
  }
}
