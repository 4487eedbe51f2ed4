import { openAlternation, solvingCost } from './parts/alternate.ts'
import { countRatings, type Grouped, groupRatings, startsOf, sumOfPairs } from './parts/ratings.ts'
import { stripesOf } from './parts/shares.ts'
import type { State } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { factorSystem } from './parts/factor-system.ts'

/**
 * Use this system first for recommendations from ratings or from implicit feedback, such as clicks.
 *
 * If the item factors are fixed, the factors of each user solve a ridge regression, and vice versa.
 *
 *   repeat:  u ← regression on its ratings        each worker for its users;   all-gather U
 *            v ← regression on its ratings        each worker for its items;   all-gather V
 */
export const als = defineRoleSystem({
  ...factorSystem,
  id: 'mf-als',
  title: 'Alternating least squares',
  module: import.meta.url,
  summary: 'Alternating least squares. Workers solve for their users, then for their items.',
  reference: {
    authors: 'Zhou, Wilkinson, Schreiber, Pan',
    title: 'Large-scale parallel collaborative filtering for the Netflix Prize',
    venue: 'AAIM',
    year: 2008,
  },
  rung: 'bit',
  evaluates: 'the RMSE of the training ratings; for implicit feedback, the error is the distance from 1',
  bytesPerStep: '4(f+1)(U+I)·(p−1)/p for f factors, U users and I items',
  faultOutcome: 2,
  deviations: [
    'The model has a global mean and biases in addition to the factors.',
    'Every worker reads through all ratings at the start, and keeps only those of its users and its items. It stores all factors.',
    'For implicit feedback, each regression is approximated by three steps of conjugate gradients (Takács, Pilászy, Tikk 2011).',
  ],
  tuning:
    'If the model overfits, raise `decay` or lower `factors`. The time grows with ratings × factors², or with ratings × factors for implicit feedback.',
  rows: 'splits',
  replicated: true,
  options: {
    factors: option.integer({ default: 10, min: 1, max: 1024, doc: 'f, number of factors per user and item' }),
    decay: option.number({ default: 0.1, min: 0, doc: 'λ, L2 penalty; for explicit ratings, it applies once per rating' }),
    implicit: option.boolean({ default: false, doc: 'treat ratings as counts of interactions, and missing pairs as no interaction' }),
    steps: option.integer({
      default: 3,
      min: 0,
      doc: 'for implicit feedback: steps of conjugate gradients per regression; 0: solve exactly',
    }),
    confidence: option.number({ default: 1, min: 0, doc: 'α, for implicit feedback: a count r has the weight 1 + α·r' }),
  },
  roles: {
    *site(site) {
      const { resumed, options } = site
      const all = { range: { start: 0, end: site.rows }, read: site.readSplit }
      const [users = 0, items = 0, total = 0, weight = 1] = countRatings(site, all)
      const mean = options.implicit ? 0 : total / weight
      const [userStarts, itemStarts] = startsOf(all, users, items)
      const [ofUsers, ofItems] = [userStarts, itemStarts].map((starts) => stripesOf(site, starts, solvingCost(options)))
      const pairsOf = (ratings: Grouped, others: number): Grouped => (options.implicit ? sumOfPairs(ratings, others) : ratings)
      const byUser = pairsOf(groupRatings(all, 0, userStarts, ofUsers.own), items)
      const byItem = pairsOf(groupRatings(all, 1, itemStarts, ofItems.own), users)

      const n = options.factors + 1
      const alternation = openAlternation(byUser, byItem, mean, options)
      const { users: U, items: V } = alternation
      const [gatherUsers, gatherItems] = [ofUsers.gatherer(U, n), ofItems.gatherer(V, n)]
      alternation.drawItems(site.seed)
      if (resumed) U.set(resumed['users'].values as typeof U)
      if (resumed) V.set(resumed['items'].values as typeof V)
      const state = (): State => ({
        users: { shape: [users, n], values: U },
        items: { shape: [items, n], values: V },
        mean: { shape: [1], values: Float64Array.of(mean) },
      })
      for (let goesOn = site.firstStep < site.maxSteps; goesOn;) {
        alternation.regress('users', ofUsers.own)
        yield* gatherUsers()
        const squares = alternation.regress('items', ofItems.own)
        yield* gatherItems()
        goesOn = yield* site.step(Math.sqrt((yield* site.sumOf(squares)) / weight), state)
      }
      return { state: state() }
    },
  },
})
