import type { Dataset, Tensor } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { takeOf } from '../../data/rows/take.ts'
import { columnKinds } from '../../data/preprocessing/column-kinds.ts'
import { type Column, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { word } from '../../base/rng.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import type { Split } from '../../data/splits/over-splits.ts'
import { lazyWeightsOf } from '../../data/rows/lazy-weights.ts'
import { RememberedPass } from '../../data/splits/remembered-pass.ts'
import { ownedTable } from '../../data/preprocessing/persons.ts'
import { foldRuleOf, setFoldRule } from '../../data/rows/fold-rule.ts'

const sampleStream = 42

/** Draws at most `most` row numbers: one from each of `most` equal ranges. */
export function evenRows(rows: number, most: number): Int32Array {
  const count = Math.min(most, rows)
  const startOf = (at: number): number => Math.floor((at * rows) / count)
  return new Int32Array(count).map((_, at) => startOf(at) + (word(1, sampleStream, at, 0) % (startOf(at + 1) - startOf(at))))
}

/** The number of rows that a split adds to a sample with this share of all rows. */
export const quotaOf = ({ first, rows }: Split, share: number): number =>
  Math.round(share * (first + rows.rows)) - Math.round(share * first)

/** The weights that belong to the rows of {@link evenSample}. Those of a large table are not loaded. */
export function evenWeights(weights: ArrayLike<number>, most: number): Float64Array {
  const lazy = lazyWeightsOf(weights)
  return lazy ? takeOf(lazy, evenRows(weights.length, most)).values : evenValues(weights, most)
}

/** The values that belong to the rows of {@link evenSample}. */
export const evenValues = (values: ArrayLike<number>, most: number): Float64Array =>
  Float64Array.from(evenRows(values.length, most), (row) => values[row])

/** Copies the rows of {@link evenRows} into memory, in their order. */
export const evenSample = (data: Dataset, most: number): Dataset => sampleAt(data, evenRows(data.rows, most))

/** Copies some rows into memory. */
export function sampleAt(data: Dataset, rows: Int32Array): Dataset {
  return withGroupsOf(
    data,
    rows,
    withRows(data, { features: takeOf(data.features, rows), target: data.target && takeOf(data.target, rows) }),
  )
}

/** The groups of a split show which values belong to one person. */
const withGroupsOf = (data: Dataset, rows: Int32Array, sample: Dataset): Dataset =>
  setFoldRule(
    sample,
    foldRuleOf(
      data,
      () => rows,
      (tensor) => takeOf(tensor, rows),
    ),
  )

const withRows = (data: Dataset, { features, target }: Readonly<{ features: Dataset['features']; target: Dataset['target'] }>): Dataset =>
  changeDataset(data, { features, target, source: undefined, test: undefined })

/** A feature column with the values of a sample of the rows. */
export interface SampledColumn extends Column {
  /** The position among the features. */
  readonly at: number
  /** The name for messages. Without a header, it is `column 3`. */
  readonly label: string
  /** The name for flags. Without a header, it is `3`. */
  readonly key: string
}

const [mostColumns, mostValues, fewestRows, mostRows] = [2000, 2 ** 18, 500, 5000]

/** The number of rows that the checks sample from a table with `width` columns. */
export const checkedRows = (width: number): number => Math.max(fewestRows, Math.min(mostRows, Math.floor(mostValues / width)))

/** The driver receives this share of the rows of a large table, but at least `rows`, and at most {@link checkedRows}. */
const received = { share: 5e-4, rows: 2000 } as const
const samples = new RememberedPass<Tensor>()

function sharedSample<T extends Tensor>(tensor: T, count: number): T {
  const known = samples.get(tensor)
  return (known?.shape[0] === count ? known : samples.set(tensor, takeOf(tensor, evenRows(tensor.shape[0], count)))) as T
}

/** The rows that the driver may look at: a table in memory itself, or one sample of a large table, which all callers share. */
export function rowsAtHand(data: Dataset): Dataset {
  if (!lazyOf(data.features)) return data
  const count = Math.min(data.rows, checkedRows(widthOf(data)), Math.max(received.rows, Math.floor(received.share * data.rows)))
  const sample = withRows(data, { features: sharedSample(data.features, count), target: data.target && sharedSample(data.target, count) })
  return setFoldRule(
    sample,
    foldRuleOf(
      data,
      () => evenRows(data.rows, count),
      (tensor) => sharedSample(tensor, count),
    ),
  )
}

/** Whether the columns of a dataset can be checked. Images, token ids, sparse rows and very wide tables cannot. */
export function isCheckable({ features }: Dataset): boolean {
  return features.shape.length === 2 && features.dtype !== 'int32' && !isSparse(features) && features.shape[1] <= mostColumns
}

/** Samples the rows of a table, and returns their targets and all columns except those that only identify the rows. */
export function sampleColumns(data: Dataset): {
  readonly columns: readonly SampledColumn[]
  readonly target?: ArrayLike<number>
  readonly table?: Table
} {
  if (!isCheckable(data)) return { columns: [] }
  const some = evenSample(rowsAtHand(data), checkedRows(widthOf(data)))
  const table = tableOf(some)
  const kinds = columnKinds(tableOf(data))
  const columns = table.columns.flatMap((column, at) => {
    if (kinds[at].kind === 'id' && column.declared !== 'serial') return []
    const number = table.isNamed ? undefined : (data.columnNumbers?.[at] ?? at)
    const names = number === undefined ? { label: column.name, key: column.name } : { label: `column ${number}`, key: String(number) }
    return [{ ...column, ...names, at, values: table.read(at, 0, some.rows) }]
  })
  return { columns, table: ownedTable(some), ...(some.target?.shape.length === 1 && { target: some.target.values }) }
}
