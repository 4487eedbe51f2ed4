import { sortByScore } from '../../../data/rows/order.ts'

/** A rising function, which is linear between its points and constant outside them. */
export interface Isotonic {
  readonly x: readonly number[]
  readonly y: readonly number[]
}

/** Scores that are closer than this count as equal, as in scikit-learn. */
const resolution = 1e-15

/** Fits the rising function with the least squared error, by pooling adjacent violators. */
export function fitIsotonic(scores: Float64Array, targets: ArrayLike<number>, weights?: ArrayLike<number>): Isotonic {
  const all = new Int32Array(scores.length)
  for (let row = 0; row < all.length; row++) all[row] = row
  const order = sortByScore(scores, weights ? all.filter((row) => weights[row] > 0) : all)
  const pools: { first: number; last: number; sum: number; weight: number }[] = []
  for (let at = 0; at < order.length;) {
    const score = scores[order[at]]
    const pool = { first: score, last: score, sum: 0, weight: 0 }
    for (; at < order.length && !(scores[order[at]] - score >= resolution); at++) {
      const weight = weights ? weights[order[at]] : 1
      pool.sum += weight * targets[order[at]]
      pool.weight += weight
    }
    for (let before = pools.at(-1); before && before.sum / before.weight >= pool.sum / pool.weight; before = pools.at(-1)) {
      pool.first = before.first
      pool.sum += before.sum
      pool.weight += before.weight
      pools.pop()
    }
    pools.push(pool)
  }
  const points = pools.flatMap(({ first, last, sum, weight }) => [...new Set([first, last])].map((x) => ({ x, y: sum / weight })))
  return { x: points.map(({ x }) => x), y: points.map(({ y }) => y) }
}

/** The value of the function at a score. */
export function isotonicAt({ x, y }: Isotonic, score: number): number {
  let low = 0
  let high = x.length - 1
  if (score <= x[low]) return y[low]
  if (score >= x[high]) return y[high]
  while (high - low > 1) {
    const middle = (low + high) >> 1
    if (x[middle] <= score) low = middle
    else high = middle
  }
  return y[low] + ((y[high] - y[low]) * (score - x[low])) / (x[high] - x[low])
}
