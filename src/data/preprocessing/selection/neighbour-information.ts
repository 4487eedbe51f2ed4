/** Estimates mutual information, in nats, from the distances between neighbours. The values must not have ties. */
import { concatenate } from '../../../base/memory/concatenate.ts'
import { rowsBy } from '../../rows/fold-numbers.ts'
import { digamma } from '../distributions.ts'

const neighbours = 3

/** The number of sorted values that are closer than `radius` to `centre`, which is one of them. */
function countWithin(sorted: Float64Array, centre: number, radius: number): number {
  let [first, high] = [0, sorted.length]
  while (first < high) {
    const middle = (first + high) >> 1
    if (centre - sorted[middle] >= radius) first = middle + 1
    else high = middle
  }
  let end = first
  for (high = sorted.length; end < high;) {
    const middle = (end + high) >> 1
    if (sorted[middle] - centre < radius) end = middle + 1
    else high = middle
  }
  return Math.max(1, end - first)
}

/** @see Ross, Mutual information between discrete and continuous data sets, PLoS ONE 9, 2014 */
export function informationOfGroups(values: Float64Array, labels: ArrayLike<number>): number {
  const byLabel = [...rowsBy(labels).values()].filter(({ length }) => length > 1)
  const groups = byLabel.map((rows) => new Float64Array(rows.map((row) => values[row])).sort())
  const all = concatenate(Float64Array, groups).sort()
  if (all.length === 0) return 0
  let sum = 0
  for (const group of groups) {
    const k = Math.min(neighbours, group.length - 1)
    sum += group.length * (digamma(k) - digamma(group.length))
    for (let at = 0; at < group.length; at++) {
      // The k nearest neighbours and the value itself are k + 1 consecutive values.
      let radius = Number.POSITIVE_INFINITY
      for (let first = Math.max(0, at - k); first <= at && first + k < group.length; first++)
        radius = Math.min(radius, Math.max(group[at] - group[first], group[first + k] - group[at]))
      sum -= digamma(countWithin(all, group[at], radius))
    }
  }
  return Math.max(0, digamma(all.length) + sum / all.length)
}

/** @see Kraskov, Stögbauer and Grassberger, Estimating mutual information, Physical Review E 69, 2004 */
export function informationOfPairs(x: Float64Array, y: Float64Array): number {
  if (x.length <= neighbours) return 0
  const [tree, sortedX, sortedY] = [new PointTree(x, y), x.toSorted(), y.toSorted()]
  let sum = 0
  for (let row = 0; row < x.length; row++) {
    const radius = tree.radiusAround(x[row], y[row])
    sum += digamma(countWithin(sortedX, x[row], radius)) + digamma(countWithin(sortedY, y[row], radius))
  }
  return Math.max(0, digamma(x.length) + digamma(neighbours) - sum / x.length)
}

/** A k-d tree of points in the plane. The middle point of a range splits it along the axis on which the range is wider. */
class PointTree {
  readonly #axes: readonly [Float64Array, Float64Array]
  readonly #splits: Uint8Array
  /** The smallest distances of the current search, in ascending order. The first one is that of the point itself. */
  readonly #nearest = new Float64Array(neighbours + 1)

  constructor(x: Float64Array, y: Float64Array) {
    this.#axes = [x.slice(), y.slice()]
    this.#splits = new Uint8Array(x.length)
    this.#build(0, x.length)
  }

  /** The distance from a point of the tree to its last neighbour, in the maximum norm. */
  radiusAround(x: number, y: number): number {
    this.#nearest.fill(Number.POSITIVE_INFINITY)
    this.#search(0, this.#splits.length, x, y)
    return this.#nearest[neighbours]
  }

  #build(start: number, end: number): void {
    if (end - start < 2) return
    const axis = extent(this.#axes[0], start, end) >= extent(this.#axes[1], start, end) ? 0 : 1
    const middle = (start + end) >> 1
    partitionAt(this.#axes[axis], this.#axes[1 - axis], start, end - 1, middle)
    this.#splits[middle] = axis
    this.#build(start, middle)
    this.#build(middle + 1, end)
  }

  #search(start: number, end: number, x: number, y: number): void {
    if (start >= end) return
    const middle = (start + end) >> 1
    const nearest = this.#nearest
    const dx = x - this.#axes[0][middle]
    const dy = y - this.#axes[1][middle]
    const distance = Math.max(Math.abs(dx), Math.abs(dy))
    if (distance < nearest[neighbours]) {
      let at = neighbours
      for (; at > 0 && nearest[at - 1] > distance; at--) nearest[at] = nearest[at - 1]
      nearest[at] = distance
    }
    const offset = this.#splits[middle] === 0 ? dx : dy
    this.#search(offset < 0 ? start : middle + 1, offset < 0 ? middle : end, x, y)
    if (Math.abs(offset) < nearest[neighbours]) this.#search(offset < 0 ? middle + 1 : start, offset < 0 ? end : middle, x, y)
  }
}

function extent(values: Float64Array, start: number, end: number): number {
  let least = values[start]
  let most = least
  for (let at = start + 1; at < end; at++) {
    if (values[at] < least) least = values[at]
    if (values[at] > most) most = values[at]
  }
  return most - least
}

/** Reorders `keys[first, last]` and `others` alike, so that no key before `middle` is larger and no key after it is smaller. */
function partitionAt(keys: Float64Array, others: Float64Array, first: number, last: number, middle: number): void {
  for (let low = first, high = last; low < high;) {
    const pivot = keys[middle]
    let i = low
    let j = high
    while (i <= j) {
      while (keys[i] < pivot) i++
      while (keys[j] > pivot) j--
      if (i > j) break
      swap(keys, i, j)
      swap(others, i++, j--)
    }
    if (j < middle) low = i
    if (middle < i) high = j
  }
}

function swap(values: Float64Array, i: number, j: number): void {
  const value = values[i]
  values[i] = values[j]
  values[j] = value
}
