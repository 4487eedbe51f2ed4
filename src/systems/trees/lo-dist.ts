import { classRows } from './parts/class-rows.ts'
import { type ClassMemory, layOutClasses, openClasses } from './parts/class-site.ts'
import { committeeFrom, GrowingCommittee, groupShares } from './parts/committee.ts'
import { Mislabels } from './parts/mislabels.ts'
import { decodeTrees, encodeTree } from './parts/tree.ts'
import { defineRoleSystem } from '../define.ts'
import { committeeSystem, depth, learningRate } from './parts/vote-options.ts'

/**
 * Use this system to boost a classifier if the workers should exchange trees instead of rows. It runs AdaBoost.M2 on the union of the rows.
 *
 *   D(i, y) = 1/(n(K−1)), y ≠ y_i
 *   repeat:  L_j ← tree on the rows of worker j, weighted by Σ_y D(i, y)        each worker separately
 *            {L_1 … L_M} to all;  h(x, y) = Σ_j L_j(x, y) / Σ_j,y L_j(x, y)      all-gather of trees
 *            ε = ½ Σ D(i, y)·(1 − h(x_i, y_i) + h(x_i, y));  β = ε/(1−ε)         one sum
 *            D(i, y) ← D(i, y)·β^(½(1 + h(x_i, y_i) − h(x_i, y))) / Z            one sum
 *   H(x) = argmax_y Σ_t ln(1/β_t)·h_t(x, y)
 */
export const boostLoDist = defineRoleSystem({
  ...committeeSystem,
  id: 'boost-lo-dist',
  title: 'Distributed boosting',
  module: import.meta.url,
  summary: 'AdaBoost without sharing rows. In each round, workers exchange the trees that they trained.',
  reference: {
    authors: 'Lazarevic, Obradovic',
    title: 'Boosting algorithms for parallel and distributed learning',
    venue: 'Distributed and Parallel Databases 11',
    year: 2002,
  },
  isFromAbstract: true,
  rung: 'metric',
  evaluates: 'the weighted error of the trees of the last round',
  bytesPerStep: '(12 + 16(L−1) + 4KL)·(p−1) for trees with L leaves and K classes, plus two scalar sums',
  workloads: ['boosting/waveform', 'boosting/covtype'],
  deviations: [
    'Workers sum the pseudo-loss and the normaliser, so D is exactly that of AdaBoost.M2 on all rows. The paper estimates it from the sums of the weights.',
    'Trees are trained on weighted rows, not on weighted samples. A leaf predicts the weight of each class, so a worker has little influence in regions where it has few rows.',
  ],
  tuning:
    'Raise `depth` if the pseudo-loss of the first rounds is near 0.5. Lower it if the pseudo-loss falls below 0.1 within a few rounds, because nothing is then left to boost. ' +
    'Workers with very different rows need more rounds.',
  replicated: true,
  takesWeights: true,
  options: {
    depth,
    learningRate: learningRate,
  },
  metric: { name: 'pseudo-loss', better: 'lower' },
  layOut: (shape, allocate): ClassMemory => layOutClasses(shape, allocate),
  roles: {
    *site(site) {
      const { data, range, width: d, classes: K, options, memory } = site
      const grow = openClasses(site)
      const { x, labels } = classRows(site)
      const weightOf = (row: number) => data.weight?.[range.start + row] ?? 1
      const n = site.blocks.reduce((sum, { weight }) => sum + weight, 0)
      const D = new Mislabels(labels, K, (row) => weightOf(row) / (n * (K - 1)))
      const h = new Float64Array((range.end - range.start) * K)
      const committee = new GrowingCommittee()
      const before = site.resumed ? [...committeeFrom(site.resumed).groups] : []
      for (let goesOn = site.firstStep < site.maxSteps; before.length > 0 || goesOn;) {
        const known = before.shift()
        D.ofRows(memory.growth.weights)
        const group = known ?? (yield* site.gather(encodeTree(grow(options.depth)))).flatMap(decodeTrees)
        groupShares(group, x, d, h)
        const epsilon = Math.min(Math.max(yield* site.sumOf(D.pseudoLoss(h)), 1e-10), 1 - 1e-10)
        const beta = (epsilon / (1 - epsilon)) ** options.learningRate
        D.divide(yield* site.sumOf(D.reweigh(beta, h)))
        committee.add(group, -Math.log(beta))
        site.endIf(!(epsilon < 0.5))
        if (known === undefined) goesOn = yield* site.step(epsilon, () => committee.state)
      }
      return { state: committee.state }
    },
  },
})
