import { DataError } from '../../../base/errors.ts'
import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F64, I32 } from '../../../base/memory/dtype.ts'
import { borrowWorkbench, workbench } from '../../../data/metrics/workbench.ts'
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'

/** Ratings grouped by user or by item. */
export interface Grouped {
  /** The offset of each group's ratings, followed by the total. */
  readonly starts: Int32Array
  /** The item of each rating if they are grouped by user, and otherwise its user. */
  readonly other: Int32Array
  readonly value: Float32Array
  /** The weight of each rating (default: 1). */
  readonly weight?: Float32Array
}

/** One worker's ratings grouped by item, and statistics over all workers. No weight is 0, and their mean over all workers is 1. */
export interface Ratings extends Omit<Grouped, 'other'> {
  /** One more than the largest user number, and than the largest item number. */
  readonly users: number
  readonly items: number
  /** The mean of all ratings. */
  readonly mean: number
  /** The number of ratings of each item, over all workers. */
  readonly ofItem: F64
  readonly user: Int32Array
  readonly ownUsers: ReadonlySet<number>
}

/** Limit for user and item numbers. The tables have a row for every number up to the largest, and float32 must represent it exactly. */
const mostNumbers = 2 ** 24

type Rows = Pick<Site['data'], 'features' | 'targets' | 'weight'>

/** Rows `[user, item] → rating`, which can be read several times. */
export interface RatingSource {
  readonly range: RowRange
  /** The result counts its rows from 0. */
  read(range: RowRange): Rows
}

/** The ratings in a range of loaded rows. */
export const ratingsIn = ({ features, targets, weight }: Rows, range: RowRange): RatingSource => ({
  range,
  read: ({ start, end }) => ({
    features: features.subarray(2 * start, 2 * end),
    targets: targets.subarray(start, end),
    ...(weight && { weight: weight.subarray(start, end) }),
  }),
})

/** The number of rows to read at a time, and to copy for a kernel. */
const [readRows, blockRows] = [2 ** 17, 4096]

/** Returns a function that copies one block of rows after the other for a kernel, and gives its size and addresses. */
function layOutBlocks(allocate: Allocate) {
  const [pairs, values, weights] = [2, 1, 1].map((width) => allocate('float64', width * blockRows, 'ratings').fill(1))
  return function* ({ range, read }: RatingSource) {
    for (let start = range.start; start < range.end; start += readRows) {
      const { features, targets, weight } = read({ start, end: Math.min(range.end, start + readRows) })
      for (let first = 0; first < targets.length; first += blockRows) {
        const last = Math.min(targets.length, first + blockRows)
        pairs.set(features.subarray(2 * first, 2 * last))
        values.set(targets.subarray(first, last))
        if (weight) weights.set(weight.subarray(first, last))
        yield { firstRow: start + first, pairs, block: [last - first, ...addressesOf(pairs, values, weights)] as const }
      }
    }
  }
}

/**
 * Summarises ratings as [users, items, weighted sum of the ratings, total weight].
 * @throws {DataError} for rows that are not ratings
 */
export function countRatings({ data: { targetWidth }, width }: Pick<Site, 'data' | 'width'>, source: RatingSource): F64 {
  if (width !== 2 || targetWidth !== 1)
    throw new DataError(`ratings: expected rows of a user and an item with one rating, got ${width} columns and ${targetWidth} targets`)
  const [blocksOf, totals] = workbench((allocate) => [layOutBlocks(allocate), allocate('float64', 4, 'totals').fill(0)] as const)
  for (const { firstRow, pairs, block } of blocksOf(source)) {
    const at = exportsOn(totals).surveyRatings(...block, mostNumbers, totals.byteOffset)
    if (at < 0) continue
    const got = `${pairs[at]} in row ${firstRow + (at >> 1)}`
    throw new DataError(`ratings: invalid user or item number — expected integers from 0 to ${mostNumbers - 1}, got ${got}`)
  }
  return totals.slice()
}

/** The offsets of the ratings when grouped by user, and when grouped by item. Each list ends with the total. A count of 0 skips its side. */
export function startsOf(source: RatingSource, users: number, items: number): I32[] {
  const { blocksOf, sides } = workbench((allocate) => ({
    blocksOf: layOutBlocks(allocate),
    sides: [users, items].map((groups) => allocate('int32', groups + 1, 'starts').fill(0)),
  }))
  for (const { block } of blocksOf(source))
    for (const [column, starts] of sides.entries())
      if (starts.length > 1) exportsOn(starts).placeRatings(...block, column, 0, starts.length - 1, starts.byteOffset + 4, 0, 0, 0)
  for (const starts of sides) for (let group = 1; group < starts.length; group++) starts[group] += starts[group - 1]
  return sides.map((starts) => starts.slice())
}

/**
 * Sorts rows by user (column 0) or by item (column 1).
 * @param all - The result of {@link startsOf} for this column
 * @param own - The groups to fill; the others stay empty
 */
export function groupRatings(
  source: RatingSource,
  column: 0 | 1,
  all: I32,
  own: readonly RowRange[] = [{ start: 0, end: all.length - 1 }],
): Grouped {
  const starts = new Int32Array(all.length)
  for (const { start, end } of own) for (let group = start; group < end; group++) starts[group + 1] = all[group + 1] - all[group]
  for (let group = 1; group < starts.length; group++) starts[group] += starts[group - 1]
  const count = starts[all.length - 1]
  const isWeighted = source.read({ start: 0, end: 1 }).weight !== undefined
  const { memory, close } = borrowWorkbench((allocate) => ({
    blocksOf: layOutBlocks(allocate),
    next: allocate('int32', starts.length, 'places'),
    other: allocate('int32', count, 'users or items'),
    value: allocate('float32', count, 'ratings'),
    weight: isWeighted ? allocate('float32', count, 'weights') : undefined,
  }))
  using _ = { [Symbol.dispose]: close }
  const { blocksOf, next, other, value, weight } = memory
  next.set(starts)
  for (const { block } of blocksOf(source))
    for (const { start, end } of own) exportsOn(next).placeRatings(...block, column, start, end, ...addressesOf(next, other, value, weight))
  return { starts, other: other.slice(), value: value.slice(), ...(weight && { weight: weight.slice() }) }
}

/**
 * Merges the implicit ratings of each user–item pair into their weighted sum, so that one row per purchase equals one row with their count.
 * `weight` becomes the sum of the weights.
 * @param others - The number of items, or of users
 */
export function sumOfPairs({ starts, other, value, weight }: Grouped, others: number): Grouped {
  const merged = {
    starts: new Int32Array(starts.length),
    other: other.slice(),
    value: value.slice(),
    weight: new Float32Array(value.length),
  }
  /** The index of the latest entry of each item. */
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
 * Sorts this worker's rows `[user, item] → rating` by item.
 * @throws {DataError} for rows that are not ratings, and for a user whose ratings are on several workers
 */
export function* ratingsByItem(site: Site): Task<Ratings> {
  const { data, range, gather, sum } = site
  const own = ratingsIn(data, range)
  let [users, items, total, rows] = [0, 0, 0, 0]
  for (const { buffer } of yield* gather(new Uint8Array(countRatings(site, own).buffer))) {
    const [u = 0, i = 0, t = 0, n = 0] = new Float64Array(buffer)
    ;[users, items, total, rows] = [Math.max(users, u), Math.max(items, i), total + t, rows + n]
  }
  const { starts, other: user, value, weight } = counted(groupRatings(own, 1, startsOf(own, 0, items)[1]))
  const ranksOf = new Int32Array(users)
  const ownUsers = new Set(user)
  for (const each of ownUsers) ranksOf[each] = 1
  const ofItem = Float64Array.from({ length: items }, (_, item) => starts[item + 1] - starts[item])
  yield* sum(ofItem)
  yield* sum(ranksOf)
  const torn = ranksOf.findIndex((ranks) => ranks > 1)
  if (torn >= 0)
    throw new DataError(
      `ratings: a user is split across workers — expected the ratings of user ${torn} on one worker, got ${ranksOf[torn]} (partition byGroup, column 0)`,
    )
  const each = rows / ofItem.reduce((sum, count) => sum + count, 0)
  return { users, items, mean: total / rows, ofItem, starts, user, ownUsers, value, ...(weight && { weight: weight.map((w) => w / each) }) }
}

/** Removes ratings with weight 0. */
function counted(all: Grouped): Grouped {
  const { starts, other, value, weight } = all
  if (!weight?.includes(0)) return all
  const counts = (_: number, at: number): boolean => weight[at] > 0
  const before = new Int32Array(weight.length + 1)
  for (const [at, w] of weight.entries()) before[at + 1] = before[at] + Number(w > 0)
  const kept = { other: other.filter(counts), value: value.filter(counts), weight: weight.filter(counts) }
  return { starts: starts.map((at) => before[at]), ...kept }
}
