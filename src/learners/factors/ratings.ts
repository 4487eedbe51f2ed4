import { DataError } from '../../errors.ts'
import type { F64, I32 } from '../../memory/dtype.ts'
import type { Site, Task } from '../../train/roles/role.ts'

/** Ratings by user, or by item. */
export interface Grouped {
  /** Where those of each start, and behind the last where they end. */
  readonly starts: Int32Array
  /** The item of each, or its user. */
  readonly other: Int32Array
  readonly value: Float32Array
  /** What each counts (absent: 1). */
  readonly weight?: Float32Array
}

/** The ratings of a site, item by item, and what is known of all. */
export interface Ratings {
  /** Numbers of users and items, from 0, end before these. */
  readonly users: number
  readonly items: number
  /** Of all ratings. */
  readonly mean: number
  /** Ratings of each item on all sites. */
  readonly ofItem: F64
  /** Where the own ratings of each item start, and behind the last where they end. */
  readonly starts: Int32Array
  readonly user: Int32Array
  readonly value: Float32Array
  /** What each counts, on average over all 1 (absent: all 1). None is 0. */
  readonly weight?: Float32Array
}

/** Tables have a row for each number up to the largest, and float32 must hold it. */
const mostNumbers = 2 ** 24

/**
 * What a site knows of its rows `[user, item] → rating`: ends of the numbers of users and of items, the sum of the ratings, and what they weigh together.
 * @throws {DataError} for rows that are no ratings
 */
export function countRatings({ data, range, width }: Pick<Site, 'data' | 'range' | 'width'>): F64 {
  const { features, targets, targetWidth, weight } = data
  if (width !== 2 || targetWidth !== 1)
    throw new DataError(`ratings: expected rows of a user and an item with one rating, got ${width} columns and ${targetWidth} targets`)
  const [users, items] = [endOf(features, range, 0), endOf(features, range, 1)]
  let [total, all] = [0, 0]
  for (let row = range.start; row < range.end; row++) {
    const own = weight ? weight[row] : 1
    total += own * targets[row]
    all += own
  }
  return Float64Array.of(users, items, total, all)
}

/** One more than the largest number of a column. */
function endOf(features: ArrayLike<number>, range: Site['range'], column: 0 | 1): number {
  let largest = -1
  for (let at = 2 * range.start + column; at < 2 * range.end; at += 2) {
    const number = features[at]
    if ((number | 0) !== number || number < 0 || number >= mostNumbers)
      throw new DataError(
        `ratings: users and items are numbers — expected whole ones from 0 to ${mostNumbers - 1}, got ${number} in row ${at >> 1}`,
      )
    if (number > largest) largest = number
  }
  return largest + 1
}

/** Where the ratings of each user (column 0) or item (column 1) would start, and behind the last where they end. @param groups - Their number */
export function startsOf({ features }: Pick<Site['data'], 'features'>, { start, end }: Site['range'], column: 0 | 1, groups: number): I32 {
  const starts = new Int32Array(groups + 1)
  for (let at = 2 * start + column; at < 2 * end; at += 2) starts[features[at] + 1]++
  for (let group = 0; group < groups; group++) starts[group + 1] += starts[group]
  return starts
}

/**
 * Sorts rows by user (column 0) or by item (column 1).
 * @param all - Of {@link startsOf}
 * @param own - Only the ratings of these; the others have none
 */
export function groupRatings(
  { features, targets, weight }: Pick<Site['data'], 'features' | 'targets' | 'weight'>,
  { start, end }: Site['range'],
  column: 0 | 1,
  all: I32,
  own: Site['range'] = { start: 0, end: all.length - 1 },
): Grouped {
  const [first, last] = [all[own.start], all[own.end]]
  const starts = all.map((at) => Math.min(last, Math.max(first, at)) - first)
  const [next, other, value] = [starts.slice(), new Int32Array(last - first), new Float32Array(last - first)]
  const weights = weight && new Float32Array(last - first)
  for (let row = start; row < end; row++) {
    const group = features[2 * row + column]
    if (group < own.start || group >= own.end) continue
    const at = next[group]++
    other[at] = features[2 * row + 1 - column]
    value[at] = targets[row]
    if (weights) weights[at] = weight[row]
  }
  return { starts, other, value, ...(weights && { weight: weights }) }
}

/**
 * One implicit rating for each pair of a user and an item, so that a row for each purchase says the same as one row with their number: the sum of its ratings, each times its
 * weight. `weight` is the sum of the weights.
 * @param others - How many items there are, or users
 */
export function sumOfPairs({ starts, other, value, weight }: Grouped, others: number): Grouped {
  const merged = {
    starts: new Int32Array(starts.length),
    other: other.slice(),
    value: value.slice(),
    weight: new Float32Array(value.length),
  }
  /** Where the last entry of each item lies. */
  const places = new Int32Array(others).fill(-1)
  let end = 0
  for (let group = 0; group + 1 < starts.length; group++) {
    const first = end
    for (let from = starts[group]; from < starts[group + 1]; from++) {
      const own = weight ? weight[from] : 1
      const isNew = places[other[from]] < first
      const at = isNew ? end++ : places[other[from]]
      places[other[from]] = at
      merged.other[at] = other[from]
      merged.value[at] = (isNew ? 0 : merged.value[at]) + own * value[from]
      merged.weight[at] += own
    }
    merged.starts[group + 1] = end
  }
  if (!weight && end === other.length) return { starts, other, value }
  return {
    starts: merged.starts,
    other: merged.other.subarray(0, end),
    value: merged.value.subarray(0, end),
    weight: merged.weight.subarray(0, end),
  }
}

/**
 * Sorts the own rows `[user, item] → rating` by item.
 * @throws {DataError} for rows that are no ratings, and for a user whose ratings lie on several ranks
 */
export function* ratingsByItem(site: Site): Task<Ratings> {
  const { data, range, gather, sum } = site
  let [users, items, total, rows] = [0, 0, 0, 0]
  for (const { buffer } of yield* gather(new Uint8Array(countRatings(site).buffer))) {
    const [u = 0, i = 0, t = 0, n = 0] = new Float64Array(buffer)
    ;[users, items, total, rows] = [Math.max(users, u), Math.max(items, i), total + t, rows + n]
  }
  const { starts, other: user, value, weight } = counted(groupRatings(data, range, 1, startsOf(data, range, 1, items)))
  const ranksOf = new Int32Array(users)
  for (const each of user) ranksOf[each] = 1
  const ofItem = Float64Array.from({ length: items }, (_, item) => starts[item + 1] - starts[item])
  yield* sum(ofItem)
  yield* sum(ranksOf)
  const torn = ranksOf.findIndex((ranks) => ranks > 1)
  if (torn >= 0)
    throw new DataError(
      `ratings: users stay where they are — expected those of user ${torn} on one rank, got ${ranksOf[torn]} (partition byGroup, column 0)`,
    )
  const each = rows / ofItem.reduce((sum, count) => sum + count, 0)
  return { users, items, mean: total / rows, ofItem, starts, user, value, ...(weight && { weight: weight.map((w) => w / each) }) }
}

/** Without ratings that count nothing. */
function counted(all: Grouped): Grouped {
  const { starts, other, value, weight } = all
  if (!weight?.includes(0)) return all
  const counts = (_: number, at: number): boolean => weight[at] > 0
  const before = new Int32Array(weight.length + 1)
  for (const [at, w] of weight.entries()) before[at + 1] = before[at] + Number(w > 0)
  const kept = { other: other.filter(counts), value: value.filter(counts), weight: weight.filter(counts) }
  return { starts: starts.map((at) => before[at]), ...kept }
}
