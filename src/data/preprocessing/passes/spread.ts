import type { ColumnSums } from '../../../base/kernels/scale-columns.ts'

/** The number of values that are not missing, their mean, and the sum of their squared distances from it. */
export type Spread = Readonly<Record<'count' | 'mean' | 'squares', number>>

export const noSpread: Spread = { count: 0, mean: 0, squares: 0 }

/** Adds x − origin of the values that are not missing. */
export function addSums(sums: ColumnSums, values: Float64Array, origin: number): ColumnSums {
  let { count, sum, squares } = sums
  for (let i = 0; i < values.length; i++) {
    const distance = values[i] - origin
    if (Number.isNaN(distance)) continue
    count++
    sum += distance
    squares += distance * distance
  }
  return { count, sum, squares }
}

export const noSums: ColumnSums = { count: 0, sum: 0, squares: 0 }

/** @param origin - One of the values. An origin far from all of them would cancel the digits of the squares. */
export function spreadOfSums({ count, sum, squares }: ColumnSums, origin: number): Spread {
  return count === 0 ? noSpread : { count, mean: origin + sum / count, squares: Math.max(0, squares - sum ** 2 / count) }
}

/** A copy of the values that are not missing. */
export function withoutMissing(values: Float64Array): Float64Array {
  const present = new Float64Array(values.length)
  let count = 0
  for (let i = 0; i < values.length; i++) if (!Number.isNaN(values[i])) present[count++] = values[i]
  return present.subarray(0, count)
}

export const firstPresent = (values: Float64Array): number | undefined => values.find((value) => !Number.isNaN(value))

/** @see Chan, Golub and LeVeque, Updating formulae and a pairwise algorithm for computing sample variances, 1979 */
export function joinSpreads(a: Spread, b: Spread): Spread {
  if (a.count === 0) return b
  const count = a.count + b.count
  const distance = b.mean - a.mean
  const share = b.count / count
  return { count, mean: a.mean + distance * share, squares: a.squares + b.squares + distance ** 2 * a.count * share }
}
