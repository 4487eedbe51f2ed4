import { type ClassRows, classesOf, classRows } from './parts/class-rows.ts'
import { type ClassMemory, layOutClasses, treeLearner } from './parts/class-site.ts'
import { committeeFrom, GrowingCommittee } from './parts/committee.ts'
import { joinSamples, mergeSamples, pickRows, type RowSample, sampleFields } from './parts/row-sample.ts'
import { noBetterThanGuessing, samme } from './parts/samme.ts'
import { Tally } from './parts/tally.ts'
import { decodeTrees, encodeTree } from './parts/tree.ts'
import type { RoleShape, Site, State } from '../../engine/roles/role.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { concatenate } from '../../base/memory/concatenate.ts'
import { upTo } from '../../base/up-to.ts'
import { rankTree } from '../../engine/roles/rank-tree.ts'
import { defineRoleSystem, option, type OptionValues } from '../define.ts'
import { committeeSystem, depth, learningRate, localRounds } from './parts/vote-options.ts'

const messages = defineMessages({ sample: sampleFields, bundle: { alphas: 'float64[]', trees: 'uint8[]' } })

/** The workers only score the trees, so they get several at once. The bundles double up to this size. */
const mostTrees = 32

const options = {
  depth,
  learningRate,
  localRounds,
  share: option.number({
    default: 0,
    min: 0,
    max: 1,
    doc: 's, fraction of its rows that a worker sends; 0: 1/p, as many in total as one worker has',
  }),
  sampling: option.choice(['adaptive', 'uniform'], { default: 'adaptive', doc: 'choose the rows by local boosting, or at random' }),
}
type Options = OptionValues<typeof options>

const shareOf = ({ options, worldSize }: RoleShape<Options>): number => options.share || 1 / worldSize

/** The number of windows of rows that a worker tries. */
const windows = 8

/**
 * Use this system to boost a classifier with little communication, if workers may send some of their rows. Each worker sends the rows that
 * matter most, once, and rank 0 boosts on them.
 *
 *   worker j:  run AdaBoost on its own rows, and sort them by their mean weight      hard rows first
 *              S_j ← the s·n_j consecutive rows on which AdaBoost learns the         the very hardest rows are
 *                    classifier with the lowest error on all rows of worker j        often noise
 *              S_j to rank 0
 *   rank 0:    H ← AdaBoost on S_1 ∪ … ∪ S_p;  bundles of trees to all workers, which score the vote on their rows
 */
export const boostAdasampling = defineRoleSystem({
  ...committeeSystem,
  id: 'boost-adasampling',
  title: 'AdaSampling',
  module: import.meta.url,
  summary: 'Workers boost alone to find their most informative rows. One worker then boosts on these rows.',
  reference: {
    authors: 'Cooper, Reyzin',
    title: 'Improved algorithms for distributed boosting',
    venue: 'Allerton Conference on Communication, Control, and Computing',
    year: 2017,
    place: 'the second algorithm',
  },
  isFromAbstract: true,
  rung: 'metric',
  evaluates: 'the error of the vote on the rows of all workers',
  bytesPerStep:
    'about (36 + 16(L−1) + 4KL)·(p−1)/p for trees with L leaves and K classes; once before, (16 + m·(4d + 4))·(p−1)/p for samples of m float32 rows, and more if workers pass them on',
  recovery: { fixedWorkers: 'each worker has chosen a sample of its rows' },
  workloads: ['boosting/twonorm', 'boosting/waveform', 'boosting/covtype'],
  deviations: [
    'The abstract only says that the final classifier learns from a subsample. The choice of the rows is our reading, and it tries eight windows.',
    'For more than two classes, the votes are those of SAMME.',
    'With more than five workers, some pass on the samples and the trees of others, so that rank 0 has only four neighbours.',
  ],
  tuning:
    'Raise `share` if the error is higher than that of `boost-adaboost`. With very noisy labels, compare with `sampling` set to `uniform`.',
  takesWeights: true,
  options,
  metric: { name: 'error', better: 'lower' },
  layOut: (shape, allocate): ClassMemory => layOutClasses(shape, allocate),
  // Only rank 0 uses these arrays, for the samples of all workers.
  layOutShared: (shape, allocate) =>
    layOutClasses({ ...shape, ownRows: Math.ceil(shareOf(shape) * shape.rows) + shape.worldSize }, allocate),
  roles: {
    *site(site) {
      const { rank, resumed } = site
      const { send, receive } = messages.on(site)
      const { parent, children } = rankTree(site)
      const rows = classRows(site)
      const chosen = (resumed?.['chosen'].values as Int32Array<ArrayBuffer> | undefined) ?? chooseRows(site, rows)
      const samples: RowSample[] = [pickRows(site.data, site.range.start, chosen)]
      for (const child of children) samples.push(yield* receive('sample', child.start))
      if (parent !== undefined) yield* send(parent, 'sample', mergeSamples(samples))
      const centre = rank === 0 ? boostOn(site, samples) : undefined

      const before = resumed && committeeFrom(resumed)
      const [committee, tally] = [new GrowingCommittee(before), Tally.of(rows, before)]
      const predicted = new Int32Array(rows.labels.length)
      const state = (): State => ({ ...committee.state, ...centre?.state, chosen: { shape: [chosen.length], values: chosen } })
      for (let goesOn = site.firstStep < site.maxSteps; goesOn;) {
        const count = site.worldSize === 1 ? 1 : Math.min(mostTrees, committee.size + 1, site.maxSteps - committee.size)
        const bundle = centre ? centre.next(count) : yield* receive('bundle', parent)
        for (const child of children) yield* send(child.start, 'bundle', bundle)
        if (bundle.alphas.length === 0) break
        const errors = new Float64Array(bundle.alphas.length)
        for (const [at, tree] of decodeTrees(bundle.trees).entries()) {
          committee.add([tree], bundle.alphas[at])
          tally.add(classesOf(tree, rows, predicted), bundle.alphas[at])
          errors[at] = tally.error
        }
        yield* site.sum(errors)
        for (const error of errors.subarray(0, -1)) site.passStep(error)
        goesOn = yield* site.step(errors.at(-1)!, state)
      }
      if (committee.size === 0) throw noBetterThanGuessing('boost-adasampling')
      const sent = new Int32Array(predicted.length)
      for (const row of chosen) sent[row] = 1
      return { state: committee.state, ofRows: { sent } }
    },
  },
})

/** Chooses the rows that this worker sends. */
function chooseRows(site: Site<ClassMemory, Options>, rows: ClassRows): Int32Array<ArrayBuffer> {
  const { depth, learningRate, localRounds, sampling } = site.options
  const order = Int32Array.from(rows.labels.keys()).filter((row) => rows.weights[row] > 0)
  const m = Math.ceil(shareOf(site) * order.length)
  if (m === order.length) return order
  if (sampling === 'uniform') return site.rng(1).shuffle(order).slice(0, m)

  const learner = treeLearner(site, rows, depth)
  const [w, hardness] = [rows.weights.slice(), new Float64Array(rows.weights.length)]
  for (const _ of samme(learner, w, learningRate, localRounds)) for (const row of order) hardness[row] += w[row] / rows.weights[row]
  // Rows that are equally hard get a random order, because they may be sorted by class.
  site.rng(1).shuffle(order)
  order.sort((a, b) => hardness[b] - hardness[a])

  let best = { error: Number.POSITIVE_INFINITY, window: order }
  for (let at = 0; at < windows; at++) {
    // Most windows start among the hard rows.
    const start = Math.round((order.length - m) * (at / windows) ** 2)
    const window = order.slice(start, start + m)
    w.fill(0)
    for (const row of window) w[row] = rows.weights[row]
    const tally = new Tally(rows)
    for (const { predicted, alpha } of samme(learner, w, learningRate, localRounds)) tally.add(predicted, alpha)
    const { error } = tally
    if (error < best.error) best = { error, window }
  }
  return best.window
}

/** AdaBoost on the samples of all workers. */
function boostOn(site: Site<ClassMemory, Options>, samples: readonly RowSample[]) {
  const data = joinSamples(site.data, samples)
  const union = { ...site, data, range: { start: 0, end: data.rows }, memory: site.shared.memory as ClassMemory }
  const rows = classRows(union)
  const w = Float64Array.from((site.resumed?.['weights'].values as Float64Array | undefined) ?? rows.weights)
  const rounds = samme(treeLearner(union, rows, site.options.depth), w, site.options.learningRate)
  return {
    state: { weights: { shape: [w.length], values: w } },
    /** The bundle has fewer than `count` trees if boosting has ended. */
    next(count: number) {
      const found = upTo(count).flatMap(() => {
        const { value } = rounds.next()
        return value ? { alpha: value.alpha, tree: encodeTree(value.hypothesis) } : []
      })
      const trees = found.map(({ tree }) => tree)
      return { alphas: Float64Array.from(found, ({ alpha }) => alpha), trees: concatenate(Uint8Array, trees) }
    },
  }
}
