/** Measures whether related rows, such as those of one patient or one week, have more similar targets than any two rows. */
import { sumOf } from '../../base/sums.ts'
import { scrambled } from '../../data/rows/fold-plan.ts'

/** The likeness of the targets of two rows. Its mean is 0 for unrelated rows, and 1 for a row and itself. */
export type Likeness = (row: number, other: number) => number

/** Values count by their ranks, so that a few extreme ones do not decide. */
export function likenessOf(target: ArrayLike<number>, areClasses: boolean): Likeness {
  const counts = new Map<number, number>()
  for (const value of Float64Array.from(target).sort()) counts.set(value, (counts.get(value) ?? 0) + 1)
  const shareOf = (row: number): number => counts.get(target[row])! / target.length
  if (areClasses) {
    const byChance = sumOf([...counts.values()].map((count) => (count / target.length) ** 2))
    return (row, other) => (Number(target[row] === target[other]) - shareOf(row) - shareOf(other) + byChance) / (1 - byChance) || 0
  }
  const rankOf = new Map<number, number>()
  let below = 0
  for (const [value, count] of counts) {
    rankOf.set(value, (below + count / 2) / target.length - 0.5)
    below += count
  }
  const ranks = Float64Array.from(target, (value) => rankOf.get(value)!)
  const variance = sumOf(ranks.map((rank) => rank ** 2)) / ranks.length
  return (row, other) => (ranks[row] * ranks[other]) / variance || 0
}

/** Chance gives this many standard errors in fewer than one of 10,000 columns. */
const clearLead = 4

/** Adds up the likeness of some pairs of rows. */
export class Pairs {
  readonly #likeness: Likeness
  #sum = 0
  #squares = 0
  #ofSame = 0

  constructor(likeness: Likeness) {
    this.#likeness = likeness
  }

  add(row: number, other: number): void {
    const likeness = this.#likeness(row, other)
    this.#sum += likeness
    this.#squares += likeness ** 2
    this.#ofSame += (this.#likeness(row, row) + this.#likeness(other, other)) / 2
  }

  /** The correlation of the targets within the pairs, up to 1. It is 0 unless it is clearly more than chance. */
  get correlation(): number {
    return this.#sum > clearLead * Math.sqrt(this.#squares) ? this.#sum / this.#ofSame : 0
  }
}

/** The correlation of each row with the next few ones in an order. */
export function correlationAlong(order: readonly number[], likeness: Likeness, reach: number): number {
  const pairs = new Pairs(likeness)
  for (const [at, row] of order.entries()) for (const other of order.slice(at + 1, at + 1 + reach)) pairs.add(row, other)
  return pairs.correlation
}

/** A few frequent values, such as 0, must not speak for a whole column. */
const mostPairsOfKey = 10

/** The correlation of random pairs of some rows that have the same key. Neighbours would be alike in any file that is sorted by its target. */
export function correlationWithin(rows: readonly number[], keys: Float64Array, likeness: Likeness): number {
  const pairs = new Pairs(likeness)
  for (const group of repeatedKeys(rows, keys)) {
    const some = group.toSorted((a, b) => scrambled(a, 1) - scrambled(b, 1)).slice(0, mostPairsOfKey + 1)
    for (let at = 1; at < some.length; at++) pairs.add(some[at - 1], some[at])
  }
  return pairs.correlation
}

/** The rows of each key that several of them have. */
export function repeatedKeys(rows: readonly number[], keys: Float64Array): number[][] {
  return [...Map.groupBy(rows, (row) => keys[row])].flatMap(([key, group]) => (group.length > 1 && !Number.isNaN(key) ? [group] : []))
}

/** One of the rows for each key. Rows without a key are all kept. */
export function onePerKey(rows: readonly number[], keys: Float64Array): number[] {
  const seen = new Set<number>()
  return rows.filter((row) => Number.isNaN(keys[row]) || (!seen.has(keys[row]) && seen.add(keys[row])))
}
