import { DataError } from '../../base/errors.ts'
import { growthKernels } from '../../base/kernels/impurity.ts'
import { type ForestMemory, layOutForest } from './parts/forest-site.ts'
import { classRows } from './parts/class-rows.ts'
import { openClasses } from './parts/class-site.ts'
import { committeeFrom, GrowingCommittee, groupShares } from './parts/committee.ts'
import { drawByWeight, sharesOf } from './parts/grow-impurity.ts'
import { Mislabels } from './parts/mislabels.ts'
import { leastError, noBetterThanGuessing } from './parts/samme.ts'
import { decodeTrees, encodeTree, type Tree } from './parts/tree.ts'
import { Segment } from '../../base/memory/segment.ts'
import type { Task } from '../../engine/roles/role.ts'
import { defineRoleSystem } from '../define.ts'
import { committeeSystem, depth, learningRate } from './parts/vote-options.ts'

/** A tree that is no better than guessing has this confidence, so that a round of such trees is still defined. */
const leastConfidence = 1e-6

/**
 * Use this system to boost a classifier in fewer rounds, if every worker can read all rows. It runs AdaBoost.M2 with one tree per worker
 * in each round.
 *
 *   D(i, y) = 1/(n(K−1)), y ≠ y_i
 *   repeat:  L_j ← tree on n rows, drawn by Σ_y D(i, y)                         each worker draws its own sample
 *            {L_j} to all                                                       all-gather of trees
 *            c_j = ln((1−ε_j)/ε_j), ε_j the pseudo-loss of L_j                  from here on, each worker takes a block of rows
 *            h(x, y) = Σ_j c_j·L_j(x, y) / Σ_j c_j
 *            ε = ½ Σ D(i, y)·(1 − h(x_i, y_i) + h(x_i, y));  β = ε/(1−ε)
 *            D(i, y) ← D(i, y)·β^(½(1 + h(x_i, y_i) − h(x_i, y))) / Z            all-gather of Σ_y D(i, y)
 *   H(x) = argmax_y Σ_t ln(1/β_t)·h_t(x, y)
 */
export const boostLoPar = defineRoleSystem({
  ...committeeSystem,
  id: 'boost-lo-par',
  title: 'Parallel boosting',
  module: import.meta.url,
  summary: 'In each round, workers train trees on different samples of the same rows, and combine them by their confidence.',
  reference: {
    authors: 'Lazarevic, Obradovic',
    title: 'Boosting algorithms for parallel and distributed learning',
    venue: 'Distributed and Parallel Databases 11',
    year: 2002,
  },
  isFromAbstract: true,
  rung: 'metric',
  evaluates: 'the weighted error of the trees of the last round',
  bytesPerStep: '(32 + 16(L−1) + 4KL + (8n + 32)/p)·(p−1) for n rows, and trees with L leaves and K classes',
  workloads: ['boosting/waveform', 'boosting/led', 'boosting/covtype'],
  deviations: [
    'The abstract combines the classifiers by their confidence. The formula for the confidence is our reading.',
    'The classifiers are trees. The paper uses neural networks.',
  ],
  tuning:
    'More workers lower the number of rounds that you need. Each round sends a weight for each row, so prefer `boost-lo-dist` on slow links. Raise `depth` if the pseudo-loss of the first rounds is near 0.5.',
  replicated: true,
  takesWeights: true,
  rows: 'all',
  options: { depth, learningRate },
  metric: { name: 'pseudo-loss', better: 'lower' },
  layOutShared: (shape, allocate) => layOutForest(shape, allocate, 0, true),
  roles: {
    *site(site) {
      const { rank, range, rows: n, width: d, classes: K, options } = site
      const shared = site.shared.memory as ForestMemory
      const all = { ...site, range: { start: 0, end: n }, memory: { rows: shared.rows, growth: shared.growth[rank] } }
      const grow = openClasses(all)
      yield* site.sumOf(0) // Wait until all columns are encoded.
      const kernels = growthKernels(Segment.of(shared.rows.codes) as Segment)
      const { x, labels, weights } = classRows(site)
      if (K < 2) throw new DataError('boost-lo-par: all rows have the same class — expected at least two classes')
      const D = new Mislabels(labels, K, (row) => weights[row] / (K - 1))
      const [h, w] = [new Float64Array(labels.length * K), new Float64Array(n)]
      const blockRows = site.blocks.map(({ start, end }) => end - start)
      const committee = new GrowingCommittee()

      /** Computes h for these trees, and returns this block's part of its pseudo-loss. */
      function lossOf(group: readonly Tree[]): number {
        groupShares(group, x, d, h)
        return D.pseudoLoss(h)
      }
      function* boost(group: readonly Tree[]): Task<number> {
        const epsilon = Math.max(yield* site.sumOf(lossOf(group)), leastError)
        if (epsilon >= 0.5 - leastError) return 0.5
        const beta = (epsilon / (1 - epsilon)) ** options.learningRate
        D.divide(yield* site.sumOf(D.reweigh(beta, h)))
        committee.add(group, -Math.log(beta))
        return epsilon
      }

      for (const group of site.resumed ? committeeFrom(site.resumed).groups : []) yield* boost(group)
      for (let step = site.firstStep; step < site.maxSteps; step++) {
        const random = site.rng(1, step)
        D.ofRows(w.subarray(range.start, range.end))
        yield* site.gatherBlocks(w, blockRows)
        drawByWeight(kernels, w, shared.sums[rank], all.memory.growth, [random.integer(2 ** 31), random.integer(2 ** 31)])
        const trees = (yield* site.gather(encodeTree(sharesOf(grow(options.depth))))).flatMap(decodeTrees)
        const losses = Float64Array.from(trees, (L) => lossOf([L]))
        yield* site.sum(losses)
        const epsilon = yield* boost(trees.map((L, j) => timesConfidence(L, losses[j])))
        if (committee.size === 0) throw noBetterThanGuessing('boost-lo-par')
        site.endIf(epsilon <= leastError)
        if (!(yield* site.step(epsilon, () => committee.state))) break
      }
      return { state: committee.state }
    },
  },
})

function timesConfidence(tree: Tree, pseudoLoss: number): Tree {
  const confidence = Math.max(Math.log(1 / Math.max(pseudoLoss, leastError) - 1), leastConfidence)
  return { ...tree, leaves: tree.leaves.map((share) => confidence * share) }
}
