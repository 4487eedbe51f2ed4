/** The parts that all selectors share. `kept` has the ascending positions of the selected columns. */
import type { Dataset } from '../../dataset.ts'
import { denseRows, emptyArray, lazyOf, lazyTensor } from '../../disk/lazy-tensor.ts'
import { changeDataset } from '../../make-dataset.ts'
import { type SparseRows, sparseFeatures, sparseOf, widthOf } from '../../sparse.ts'
import type { NumericArray } from '../../../base/memory/dtype.ts'
import { withHugePages } from '../../../base/memory/pages.ts'
import { kinds, requireOptions } from '../../../base/option-checks.ts'
import type { OnnxBuilder } from '../../../base/files/onnx.ts'
import { remembered } from '../remembered.ts'
import { floatsLike } from '../row-block.ts'

type Features = Dataset['features']

/** Options of `getSupport`. */
export interface SupportOptions {
  /** Whether to return the positions of the kept columns instead of one boolean per column (default: false). */
  readonly indices?: boolean
}

/** Implements `getSupport`. */
export function supportOf(kept: readonly number[], width: number, options: SupportOptions): boolean[] | number[] {
  requireOptions('getSupport', options, { indices: kinds.flag })
  if (options.indices) return [...kept]
  const mask = Array<boolean>(width).fill(false)
  for (const column of kept) mask[column] = true
  return mask
}

/** Adds the node that selects the columns. */
export function lowerKept(onnx: OnnxBuilder, x: string, kept: readonly number[]): string {
  return onnx.node('Gather', [x, onnx.constant(kept, [kept.length], 'int64')], { axis: 1 }, 1)[0]
}

/** The dataset with only the kept columns, and without test rows. */
export function keepColumns(rows: Dataset, kept: readonly number[]): Dataset {
  const some = <T>(list: readonly T[] | undefined): T[] | undefined => list && kept.map((at) => list[at])
  return changeDataset(rows, {
    features: keepFeatures(rows.features, kept, rows.name),
    featureNames: some(rows.featureNames),
    columnNumbers: some(rows.columnNumbers),
    categories: some(rows.categories),
    dates: some(rows.dates),
    amounts: some(rows.amounts),
    declared: some(rows.declared),
    scaled: rows.scaled && { mean: some(rows.scaled.mean)!, std: some(rows.scaled.std)! },
    source: undefined,
    test: undefined,
  })
}

/** The kept columns of features. Sparse rows stay sparse, and rows on the disk stay there. @param name - Dataset name for error messages */
export function keepFeatures(features: Features, kept: readonly number[], name: string): Features {
  const [lazy, width] = [lazyOf(features), widthOf({ features })]
  const type = { dtype: features.dtype, shape: [features.shape[0], kept.length] }
  if (lazy?.isSparse) {
    const read = (start: number, end: number): Features => keepFeatures(lazy.read(start, end) as Features, kept, name)
    return lazyTensor({ ...type, blockRows: lazy.blockRows, isSparse: true, read })
  }
  if (lazy) {
    const rows = denseRows(type, (start, end, into) => copyKept(lazy.read(start, end).values, width, kept, into))
    return lazyTensor({ ...rows, blockRows: Math.min(rows.blockRows, lazy.blockRows) })
  }
  const sparse = sparseOf(features)
  if (sparse) return sparseFeatures(keepSparse(sparse, kept), kept.length, name)
  const values = withHugePages(emptyArray(type.dtype, type.shape[0] * kept.length))
  copyKept(features.values, width, kept, values)
  return { ...type, values } as Features
}

function copyKept(from: NumericArray, width: number, kept: readonly number[], into: NumericArray): void {
  for (let start = 0, to = 0; start < from.length; start += width)
    for (let at = 0; at < kept.length; at++) into[to++] = from[start + kept[at]]
}

/** The new position of each column up to the last kept one, or −1. */
const placesOf = remembered((kept: readonly number[]): Int32Array => {
  const places = new Int32Array(kept.at(-1)! + 1).fill(-1)
  for (const [place, column] of kept.entries()) places[column] = place
  return places
})

function keepSparse(rows: SparseRows, kept: readonly number[]): SparseRows {
  const places = placesOf(kept)
  const [starts, columns] = [new Int32Array(rows.starts.length), new Int32Array(rows.columns.length)]
  const values = floatsLike(rows.values, columns.length)
  const { starts: ends, columns: from, values: given } = rows
  let count = 0
  for (let row = 1; row < starts.length; row++) {
    // Every value is written, but only the kept ones count, because the processor could not predict a branch.
    for (let at = ends[row - 1], end = ends[row]; at < end && from[at] < places.length; at++) {
      const place = places[from[at]]
      columns[count] = place
      values[count] = given[at]
      count += 1 + (place >> 31)
    }
    starts[row] = count
  }
  return { starts, columns: columns.slice(0, count), values: values.slice(0, count) }
}
