import { type AlternateOptions, openAlternation, shareOf } from '../../learners/factors/alternate.ts'
import { countRatings, type Grouped, groupRatings, startsOf, sumOfPairs } from '../../learners/factors/ratings.ts'
import { rng } from '../../rng.ts'
import type { State } from '../../train/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'

/**
 * Alternating least squares: with the factors of items held, those of each user are a ridge regression, and the other way round.
 *
 *   repeat:  u ← regression on its ratings        each rank its users;   sum U
 *            v ← regression on its ratings        each rank its items;   sum V
 */
export const als = defineRoleSystem({
  id: 'mf-als',
  title: 'Alternating least squares',
  family: 'recommendation',
  module: import.meta.url,
  learns: 'factors',
  summary: 'Every rank holds all ratings and solves for its users, then for its items; factors are summed after each half.',
  reference: {
    authors: 'Zhou, Wilkinson, Schreiber, Pan',
    title: 'Large-scale parallel collaborative filtering for the Netflix Prize',
    venue: 'AAIM',
    year: 2008,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'root of the mean squared error of the ratings learned from; of implicit ones, of how near to 1 they are',
  bytesPerStep: '4(f+1)(U+I)·2(p−1)/p for f factors, U users and I items',
  faultOutcome: 2,
  workloads: ['mf/movielens'],
  deviations: [
    'Ratings have a mean and biases beside the factors. Every rank holds all ratings, so that factors alone travel.',
    'Implicit factors take three steps of conjugate gradients towards their regression in each pass (Takács, Pilászy, Tikk 2011).',
  ],
  tuning:
    'Raise decay, or take fewer factors, when test ratings are much worse than those learned from. Time grows with ratings × factors², of implicit ones with ratings × factors.',
  rows: 'all',
  replicated: true,
  takesWeights: true,
  takesCodes: true,
  options: {
    factors: option.integer({ default: 10, min: 1, max: 1024, doc: 'f: numbers for each user and item' }),
    decay: option.number({ default: 0.1, min: 0, doc: 'λ: pull towards 0, of explicit ratings for each' }),
    implicit: option.boolean({ default: false, doc: 'ratings count how often something was taken, and what is not there was not' }),
    steps: option.integer({
      default: 3,
      min: 0,
      doc: 'of conjugate gradients, by which implicit factors come nearer to their regression in each pass; 0: all the way',
    }),
    confidence: option.number({ default: 1, min: 0, doc: 'α of implicit ratings r, which count 1 + α·r' }),
  },
  metric: { name: 'rmse', better: 'lower' },
  roles: {
    *site(site) {
      const { data, rank, worldSize: p, resumed, sum } = site
      const options = site.options as AlternateOptions
      const all = { start: 0, end: site.rows }
      const [users = 0, items = 0, total = 0, weight = 1] = countRatings({ data, range: all, width: site.width })
      const mean = options.implicit ? 0 : total / weight
      const [userStarts, itemStarts] = [startsOf(data, all, 0, users), startsOf(data, all, 1, items)]
      const [ownUsers, ownItems] = [shareOf(userStarts, p, rank), shareOf(itemStarts, p, rank)]
      const pairsOf = (ratings: Grouped, others: number): Grouped => (options.implicit ? sumOfPairs(ratings, others) : ratings)
      const byUser = pairsOf(groupRatings(data, all, 0, userStarts, ownUsers), items)
      const byItem = pairsOf(groupRatings(data, all, 1, itemStarts, ownItems), users)

      const n = options.factors + 1
      const alternation = openAlternation(byUser, byItem, mean, options)
      const { users: U, items: V } = alternation
      drawFactors(V, n, site.seed)
      if (resumed) U.set(resumed['users'].values as typeof U)
      if (resumed) V.set(resumed['items'].values as typeof V)
      const state = (): State => ({
        users: { shape: [users, n], values: U },
        items: { shape: [items, n], values: V },
        mean: { shape: [1], values: Float64Array.of(mean) },
      })
      for (let goesOn = site.firstStep < site.maxSteps; goesOn; ) {
        alternation.regress('users', ownUsers)
        yield* sum(U)
        const squares = alternation.regress('items', ownItems)
        yield* sum(V)
        goesOn = yield* site.step(Math.sqrt((yield* site.sumOf(squares)) / weight), state)
      }
      return { state: state() }
    },
  },
})

/** Small numbers for the factors of each row, and 0 for its bias. */
function drawFactors(table: Float32Array, n: number, seed: number): void {
  const random = rng(seed, 1)
  for (let at = 0; at < table.length; at++) table[at] = at % n < n - 1 ? 0.1 * random.normal() : 0
}
