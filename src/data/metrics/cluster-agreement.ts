/** Metrics for the agreement of two clusterings of the same rows. The names of the clusters do not matter. */
import { sumOf } from '../../base/sums.ts'
import { numberLabels } from '../rows/number-labels.ts'
import { type Label, type Truth, truthValues } from './labels.ts'
import { requireComparable } from './weights.ts'

/** A sparse contingency table: the size of each cluster, and of each non-empty intersection of two clusters. */
interface Overlap {
  readonly shared: readonly { readonly count: number; readonly own: number; readonly theirs: number }[]
  readonly own: readonly number[]
  readonly theirs: readonly number[]
  readonly rows: number
}

/** The adjusted Rand index: the agreement on all pairs of rows. It is 1 for identical clusterings and about 0 for random ones. */
export function adjustedRandScore(truth: Truth, clusters: ArrayLike<Label>): number {
  const { shared, own, theirs, rows } = overlapOf('adjustedRandScore', truth, clusters)
  const pairs = (counts: readonly number[]): number => sumOf(counts.map((count) => (count * (count - 1)) / 2))
  const [together, first, second] = [pairs(shared.map(({ count }) => count)), pairs(own), pairs(theirs)]
  const expected = (first * second) / Math.max(1, pairs([rows]))
  const most = (first + second) / 2
  return most === expected ? 1 : (together - expected) / (most - expected)
}

/** The mutual information of two clusterings, in nats. It is 0 if they are independent. */
export function mutualInfoScore(truth: Truth, clusters: ArrayLike<Label>): number {
  return informationOf(overlapOf('mutualInfoScore', truth, clusters))
}

/** The mutual information divided by the mean entropy of both clusterings. It is 1 for identical clusterings. */
export function normalizedMutualInfoScore(truth: Truth, clusters: ArrayLike<Label>): number {
  const overlap = overlapOf('normalizedMutualInfoScore', truth, clusters)
  const { own, theirs } = overlap
  if (own.length === 1 && theirs.length === 1) return 1
  const information = informationOf(overlap)
  return information === 0 ? 0 : information / ((entropyOf(own) + entropyOf(theirs)) / 2)
}

/**
 * The normalised mutual information, corrected for random agreement, which grows with the number of clusters. It is about 0 for random
 * clusterings.
 * @see Vinh, Epps, Bailey, Information theoretic measures for clusterings comparison, JMLR 2010
 */
export function adjustedMutualInfoScore(truth: Truth, clusters: ArrayLike<Label>): number {
  const overlap = overlapOf('adjustedMutualInfoScore', truth, clusters)
  const { own, theirs } = overlap
  if (own.length === 1 || theirs.length === 1) return own.length === theirs.length ? 1 : 0
  const expected = expectedInformation(overlap)
  const most = (entropyOf(own) + entropyOf(theirs)) / 2
  return awayFromZero(informationOf(overlap) - expected) / awayFromZero(most - expected)
}

/** Avoids 0 / 0. For identical clusterings, both terms of the quotient can be 0 up to rounding, and their signs then decide. */
const awayFromZero = (value: number): number => (value < 0 ? Math.min(value, -Number.EPSILON) : Math.max(value, Number.EPSILON))

function overlapOf(who: string, truth: Truth, clusters: ArrayLike<Label>): Overlap {
  const right = truthValues(who, truth)
  requireComparable(who, right, clusters, undefined)
  const [{ labels: first, sizes: own }, { labels: second, sizes: theirs }] = [numberLabels(right), numberLabels(clusters)]
  const width = theirs.length
  // There may be as many clusters as rows, so only pairs that occur are counted.
  const pairs = new Map<number, number>()
  for (let row = 0; row < right.length; row++) {
    const pair = first[row] * width + second[row]
    pairs.set(pair, (pairs.get(pair) ?? 0) + 1)
  }
  const shared = Array.from(pairs, ([pair, count]) => ({ count, own: own[Math.floor(pair / width)], theirs: theirs[pair % width] }))
  return { shared, own, theirs, rows: right.length }
}

function entropyOf(counts: readonly number[]): number {
  const rows = sumOf(counts)
  return -sumOf(counts.map((count) => (count / rows) * Math.log(count / rows)))
}

function informationOf({ shared, rows }: Overlap): number {
  const sum = sumOf(shared.map(({ count, own, theirs }) => (count / rows) * Math.log((count * rows) / (own * theirs))))
  return Math.abs(sum) < Number.EPSILON ? 0 : Math.max(0, sum)
}

/** The mean mutual information over all assignments of the rows to clusters of these sizes. */
function expectedInformation({ own, theirs, rows }: Overlap): number {
  // log n!
  const factorials = new Float64Array(rows + 1)
  for (let n = 2; n <= rows; n++) factorials[n] = factorials[n - 1] + Math.log(n)
  const f = (n: number): number => factorials[n]
  let sum = 0
  for (const a of own) {
    for (const b of theirs) {
      const fixed = f(a) + f(b) + f(rows - a) + f(rows - b) - f(rows)
      for (let n = Math.max(1, a + b - rows); n <= Math.min(a, b); n++) {
        const chance = Math.exp(fixed - f(n) - f(a - n) - f(b - n) - f(rows - a - b + n))
        sum += (n / rows) * Math.log((rows * n) / (a * b)) * chance
      }
    }
  }
  return sum
}
