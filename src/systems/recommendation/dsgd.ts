import { DivergedError } from '../../base/errors.ts'
import { ratingSeconds } from './parts/factors.ts'
import { RatingBlocks } from './parts/rating-blocks.ts'
import { ratingsByItem } from './parts/ratings.ts'
import { rng } from '../../base/rng.ts'
import type { State } from '../../engine/roles/role.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { defineRoleSystem, option } from '../define.ts'
import { gatherRows } from '../shared/gather-rows.ts'
import { factorSystem } from './parts/factor-system.ts'

const messages = defineMessages({ items: { factors: 'float32[]' } })

/**
 * Use this system for matrix factorisation by SGD on several workers, if every run must give the same result.
 *
 * Each user belongs to one of the p workers, and each item to one of p blocks. In stratum s, worker j has block (j + s) mod p. No two
 * workers then share a user or an item, so the result equals that of one worker that takes the same steps.
 *
 *   each epoch:  for each stratum s, in random order:
 *                  worker j takes an SGD step on each of its ratings in block (j + s) mod p, in random order
 *                  it sends the factors of the block to the worker that needs them next
 *                η ← 1.05·η if the loss has fallen, and otherwise η/2             the "bold driver"
 */
export const dsgd = defineRoleSystem({
  ...factorSystem,
  id: 'mf-dsgd',
  title: 'Distributed stratified SGD (DSGD)',
  module: import.meta.url,
  summary:
    'Matrix factorisation without conflicts. Workers update blocks of the ratings that share no user and no item, and then swap items.',
  reference: {
    authors: 'Gemulla, Nijkamp, Haas, Sismanis',
    title: 'Large-scale matrix factorization with distributed stochastic gradient descent',
    venue: 'KDD',
    year: 2011,
    place: 'algorithm 2',
  },
  isFromAbstract: true,
  rung: 'statistical',
  evaluates: 'the RMSE of the training ratings, measured before each update',
  bytesPerStep: '4(f+1)·I for f factors and I items with a rating; an all-gather at the end collects all factors',
  recovery: { fixedWorkers: 'each worker has the factors of its users and items' },
  faultOutcome: 2,
  deviations: [
    'The model has a global mean and biases in addition to the factors, like that of `mf-nomad`.',
    'Workers keep their users and send the items to each other. In the paper, each stratum is a MapReduce job.',
    'The loss is the squared error during the epoch, which needs no further pass. The first rate is an option; the paper tries several on a sample.',
    'Stratum 0 comes first in every epoch, so that each worker saves its own block.',
  ],
  tuning:
    'Lower `rate` if the error rises in the first epochs. If the model overfits, raise `decay` or lower `factors`. ' +
    'Every stratum waits for its slowest worker, so use `mf-nomad` if the report shows that workers wait.',
  options: {
    factors: option.integer({ default: 100, min: 1, max: 4096, doc: 'f, number of factors per user and item' }),
    rate: option.number({ default: 0.012, min: 0, doc: 'η, learning rate of the first epoch' }),
    boldDriver: option.boolean({ default: true, doc: 'adapt the learning rate to the loss after each epoch' }),
    slowing: option.number({ default: 0, min: 0, doc: 'β; after t epochs, the learning rate is also divided by 1 + β·t^1.5' }),
    decay: option.number({ default: 0.05, min: 0, doc: 'λ, L2 penalty per rating' }),
  },
  partition: { kind: 'byGroup', column: 0 },
  outboxBytes: 2 ** 22,
  roles: {
    *worker(site) {
      const { rank: j, worldSize: p, options, resumed, seed } = site
      const { factors: f, slowing, decay } = options
      const { send, receive } = messages.on(site)
      site.advance(0)
      yield* site.startClock()
      const ratings = yield* ratingsByItem(site)
      const blocks = new RatingBlocks(ratings, p, seed)
      const count = ratings.ofItem.reduce((sum, each) => sum + each, 0)

      const U = new Float32Array(ratings.users * (f + 1))
      let V: Float32Array = new Float32Array(blocks.items[j].length * (f + 1))
      if (resumed) {
        U.set(resumed['users'].values)
        V.set(resumed['block'].values)
      } else {
        for (const user of ratings.ownUsers) drawFactors(U, user, f, seed, 2 * user)
        for (const [row, item] of blocks.items[j].entries()) drawFactors(V, row, f, seed, 2 * item + 1)
      }
      let [eta, lastLoss] = resumed?.['driver'].values ?? [options.rate, Number.NaN]
      const table = (values: Float32Array) => ({ shape: [values.length / (f + 1), f + 1], values })
      const saved = () => ({ users: table(U), block: table(V), driver: { shape: [2], values: Float64Array.of(eta, lastLoss) } }) as State

      for (let epoch = site.firstStep; epoch < site.maxSteps; epoch++) {
        const strata = Int32Array.from({ length: p }, (_, s) => s)
        site.sharedRng(1, epoch).shuffle(strata.subarray(1))
        const step = { factors: f, rate: eta / (1 + slowing * epoch ** 1.5), decay }
        const random = site.rng(2, epoch)
        let squares = 0
        for (const [at, s] of strata.entries()) {
          squares += blocks.learn((j + s) % p, U, V, step, random)
          site.advance(ratingSeconds(f) * blocks.sizeOf((j + s) % p))
          if (p === 1) break
          const shift = (strata[(at + 1) % p] - s + p) % p
          yield* send((j - shift + p) % p, 'items', { factors: V })
          V = (yield* receive('items', (j + shift) % p)).factors
        }
        const loss = (yield* site.sumOf(squares)) / count
        if (!Number.isFinite(loss))
          throw new DivergedError(
            `mf-dsgd: the error is ${loss} in epoch ${epoch + 1} — expected a finite number (lower the learning rate)`,
            {
              step: epoch + 1,
            },
          )
        if (options.boldDriver && epoch > 0) eta *= loss < lastLoss ? 1.05 : 0.5
        lastLoss = loss
        if (!(yield* site.step(Math.sqrt(loss), saved))) break
      }

      const items = new Float32Array(ratings.items * (f + 1))
      for (const [row, item] of blocks.items[j].entries()) items.set(V.subarray(row * (f + 1), (row + 1) * (f + 1)), item * (f + 1))
      yield* gatherRows(site, U, ratings.ownUsers, (user) => user * (f + 1))
      yield* gatherRows(site, items, blocks.items[j], (item) => item * (f + 1))
      return { state: { users: table(U), items: table(items), mean: { shape: [1], values: Float64Array.of(ratings.mean) } } as State }
    },
  },
})

/** Draws the factors of one row of a table. Each user and item has its own `stream`, so the start is the same for any number of workers. */
function drawFactors(table: Float32Array, row: number, f: number, seed: number, stream: number): void {
  const random = rng(seed, 2 ** 30 + stream)
  for (let j = 0; j < f; j++) table[row * (f + 1) + j] = 0.1 * random.normal()
}
