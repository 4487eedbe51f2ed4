/** One pass that copies some rows, and finds the range of each column. */
import type { Dataset } from '../../data/dataset.ts'
import { copyTensor, tensorBlocks } from '../../data/disk/blocks.ts'
import { emptyArray } from '../../data/disk/lazy-tensor.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { overSplits, type SplitTask } from '../../data/splits/over-splits.ts'
import { joinPlain, type PlainRows, plainRows } from '../../data/splits/plain-rows.ts'

/** The smallest and the largest finite stored value of each column. Sparse rows have none. */
type Limits = [least: Float64Array, most: Float64Array]

export interface Survey {
  readonly features: Dataset['features']
  readonly target: Dataset['target']
  readonly limits: Limits
}

const noLimits = (width: number): Limits => [
  new Float64Array(width).fill(Number.POSITIVE_INFINITY),
  new Float64Array(width).fill(Number.NEGATIVE_INFINITY),
]

/** Visits 128 rows at a time, column by column, so that the limits stay in registers. */
function widenRanges(values: ArrayLike<number>, least: Float64Array, most: Float64Array): void {
  for (let first = 0, width = least.length; first < values.length; first += 128 * width)
    for (let column = 0, end = Math.min(values.length, first + 128 * width); column < width; column++)
      for (let at = first + column, low = least[column], high = most[column]; at < end; at += width) {
        const value = values[at]
        if (value < low && Number.isFinite(value)) least[column] = low = value
        if (value > high && Number.isFinite(value)) most[column] = high = value
      }
}

/** Returns a function that cuts ascending row numbers by consecutive ranges. Each part is counted from the start of its range. */
function cutter(rising: Int32Array): (range: RowRange) => Int32Array {
  let to = 0
  return ({ start, end }) => {
    const from = to
    while (rising[to] < end) to++
    return rising.subarray(from, to).map((row) => row - start)
  }
}

function surveyDense({ features }: Dataset, numbers: Int32Array): { features: PlainRows; limits: Limits } {
  const { dtype, shape } = features
  const width = widthOf({ features })
  const [values, limits, next] = [emptyArray(dtype, numbers.length * width), noLimits(width), cutter(numbers)]
  let done = 0
  for (const { first, block } of tensorBlocks(features)) {
    widenRanges(block.values, ...limits)
    const own = next({ start: first, end: first + block.shape[0] })
    copyTensor(block, own, values.subarray(done * width))
    done += own.length
  }
  return { features: { dtype, shape: shape.with(0, done), values }, limits }
}

export const surveySplit: SplitTask<undefined, { features: PlainRows; target: PlainRows | undefined; limits?: Limits }, Int32Array> = {
  module: import.meta.url,
  name: 'surveySplit',
  start:
    () =>
    ({ rows, own }) => ({
      ...(isSparse(rows.features) ? { features: plainRows(rows.features, own) } : surveyDense(rows, own)),
      target: rows.target && plainRows(rows.target, own),
    }),
}

/** @param rising - The numbers of the rows to copy */
export function survey(data: Dataset, rising: Int32Array): Survey {
  const found = [...overSplits(data, surveySplit, undefined, { each: cutter(rising) })]
  const limits = noLimits(isSparse(data.features) ? 0 : widthOf(data))
  for (const values of found.flatMap((own) => own.limits ?? [])) widenRanges(values, ...limits)
  function joined<Part extends 'features' | 'target'>(part: Part): Dataset[Part] {
    const { dtype, shape } = data[part]!
    const pieces = found.map((own) => own[part]!)
    return joinPlain(pieces, { dtype, shape: shape.with(0, rising.length) }) as Dataset[Part]
  }
  return { features: joined('features'), target: data.target && joined('target'), limits }
}
