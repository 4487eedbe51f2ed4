import { suitsKernel, widenByKernel } from '../../base/kernels/row-steps.ts'
import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { widthOf } from '../../data/sparse.ts'
import { overSplits, type SplitTask } from '../../data/splits/over-splits.ts'
import { RememberedPass } from '../../data/splits/remembered-pass.ts'

/** The smallest and the largest finite stored value of each column. */
type Limits = [least: Float64Array, most: Float64Array]

const noLimits = (width: number): Limits => [
  new Float64Array(width).fill(Number.POSITIVE_INFINITY),
  new Float64Array(width).fill(Number.NEGATIVE_INFINITY),
]

/** Visits 128 rows at a time, column by column, so that the limits stay in registers. */
function widenRanges(values: ArrayLike<number>, least: Float64Array, most: Float64Array): void {
  if (suitsKernel(values, least.length)) return widenByKernel(values, least, most)
  for (let first = 0, width = least.length; first < values.length; first += 128 * width)
    for (let column = 0, end = Math.min(values.length, first + 128 * width); column < width; column++)
      for (let at = first + column, low = least[column], high = most[column]; at < end; at += width) {
        const value = values[at]
        if (value < low && Number.isFinite(value)) least[column] = low = value
        if (value > high && Number.isFinite(value)) most[column] = high = value
      }
}

function limitsOf(blocks: Iterable<ArrayLike<number>>, width: number): Limits {
  const limits = noLimits(width)
  for (const values of blocks) widenRanges(values, ...limits)
  return limits
}

export const findLimits: SplitTask<undefined, Limits> = {
  module: import.meta.url,
  name: 'findLimits',
  start: () => (split) => limitsOf(storedValues(split.rows.features), widthOf(split.rows)),
}

const known = new RememberedPass<Limits>()

/** The smallest and the largest finite value of each column of dense rows. All rows are read, because a sample would miss the extremes. */
export function columnRanges(data: Dataset): (readonly [low: number, high: number])[] {
  const find = (): Limits => limitsOf([...overSplits(data, findLimits, undefined)].flat(), widthOf(data))
  const [least, most] = known.get(data.features) ?? known.set(data.features, find())
  const { scale, shift } = data.normalize
  return Array.from(least, (value, at) => [value * scale + shift, most[at] * scale + shift])
}
