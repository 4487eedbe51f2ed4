import { DataError, ShapeError } from '../../base/errors.ts'
import { kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import { mean } from '../../base/statistics.ts'
import { upTo } from '../../base/up-to.ts'

type Lists = readonly ArrayLike<number>[]

const lists = {
  expected: 'one list of numbers for each query',
  fits: (value: unknown) => Array.isArray(value) && value.length > 0 && value.every(kinds.array.fits),
}

/**
 * The mean normalised discounted cumulative gain of some queries, from 0 to 1. Rows with equal scores share their gains, and a query
 * without any gain scores 0. Unlike in scikit-learn, the queries may have different lengths.
 * @param gains - For each query, the true gain of each of its rows
 * @param options - `k` is the number of ranks that count (default: all)
 * @throws {ShapeError} if the lengths differ; {@link DataError} for a negative gain, or a value that is not finite
 */
export function ndcgScore(gains: Lists, scores: Lists, options: { readonly k?: number } = {}): number {
  requireOptions('ndcgScore', options, { k: kinds.count })
  requireKind('ndcgScore', 'gains', lists, gains)
  requireKind('ndcgScore', 'scores', lists, scores)
  if (gains.length !== scores.length || gains.some((own, query) => own.length !== scores[query].length))
    throw new ShapeError('ndcgScore: the lists have different lengths — expected one score for each gain')
  return mean(gains.map((own, query) => ndcgOfQuery(own, scores[query], options.k)))
}

export function ndcgOfQuery(gains: ArrayLike<number>, scores: ArrayLike<number>, k = gains.length): number {
  for (let row = 0; row < gains.length; row++)
    if (gains[row] < 0 || !Number.isFinite(gains[row]) || !Number.isFinite(scores[row]))
      throw new DataError(`ndcgScore: a row is invalid — expected a gain of at least 0 and a score, got ${gains[row]} and ${scores[row]}`)
  const best = discountedGain(gains, gains, k)
  return best === 0 ? 0 : discountedGain(gains, scores, k) / best
}

function discountedGain(gains: ArrayLike<number>, scores: ArrayLike<number>, k: number): number {
  const order = upTo(gains.length).sort((a, b) => scores[b] - scores[a])
  let total = 0
  for (let start = 0, end = 0; start < Math.min(k, order.length); start = end) {
    let [gain, discount] = [0, 0]
    for (; end < order.length && scores[order[end]] === scores[order[start]]; end++) {
      gain += gains[order[end]]
      if (end < k) discount += 1 / Math.log2(end + 2)
    }
    total += (gain * discount) / (end - start)
  }
  return total
}
