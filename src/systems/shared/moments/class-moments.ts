/** The weight, mean and sum of squared deviations of every column, per class or for all rows. */
import { productKernels } from '../../../base/kernels/products.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, Task } from '../../../engine/roles/role.ts'
import { MomentSum, slotsOf } from './moment-sum.ts'
import { type Mean, mergedMean } from './merged-mean.ts'
import { setOrigin } from './origin.ts'
import { partsOf, visibleRows } from '../../../engine/rows/row-window.ts'

export type MomentMemory = ReturnType<typeof layOutMoments>

export function layOutMoments(shape: Pick<RoleShape, 'width' | 'worldSize' | 'owners'>, classes: number, allocate: Allocate) {
  const { width: d } = shape
  return {
    counts: allocate('float64', classes, 'weights of classes'),
    sums: allocate('float64', classes * d, 'sums by class'),
    squares: allocate('float64', classes * d, 'squares by class'),
    origin: allocate('float64', d, 'origins of columns'),
    /** See {@link MomentSum}. */
    statistic: allocate('float64', classes * d + slotsOf(shape) * classes * (d + 1), 'statistic'),
  }
}

/** The moments of every class. */
export interface ClassMoments {
  readonly all: readonly Mean[]
  /** The means of this worker's rows alone. */
  readonly own: readonly Mean[]
  /** Σ w·(x − m)², `[classes, d]`. */
  readonly squares: F64
}

/** @param classes - The targets of `visibleRows(data)` (default: all rows are of one class) */
export function* momentsOfAll(
  { data, range, width: d, rank, worldSize, sum, owners }: Pick<Site, 'data' | 'range' | 'width' | 'rank' | 'worldSize' | 'sum' | 'owners'>,
  { origin, statistic, ...moments }: MomentMemory,
  classes?: Int32Array,
): Task<ClassMoments> {
  const { counts, sums, squares } = moments
  const numClasses = counts.length
  setOrigin(data, d, range, origin)
  for (const array of [counts, sums, squares, statistic]) array.fill(0)
  const visible = visibleRows(data)
  const kernels = productKernels(visible)
  // The caller may have left out `data.weight`, although the window has weights.
  for (const { start, end } of partsOf(data, range)) kernels.moments(start, end, origin, data.weight && visible.weight, classes, moments)
  const own = Array.from(counts, (weight, c) => ({
    weight,
    mean: origin.map((value, j) => value + data.shift + (weight && sums[c * d + j] / weight)),
  }))
  const total = new MomentSum({ rank, worldSize, owners }, statistic, d, numClasses)
  for (const [c, { ownSlot }] of total.groups.entries()) {
    const { weight, mean } = own[c]
    if (weight === 0) continue
    for (let at = c * d; at < (c + 1) * d; at++) statistic[at] = Math.max(0, squares[at] - sums[at] ** 2 / weight)
    ownSlot[0] = weight
    ownSlot.set(mean, 1)
  }
  yield* total.run(sum)
  const all = total.groups.map(({ slots }, c) => {
    const merged = mergedMean(slots, d)
    for (let of = 0; of < slots.length; of += d + 1)
      for (let j = 0; j < d; j++) if (slots[of] > 0) statistic[c * d + j] += slots[of] * (slots[of + 1 + j] - merged.mean[j]) ** 2
    return merged
  })
  return { all, own, squares: statistic.subarray(0, numClasses * d) }
}
