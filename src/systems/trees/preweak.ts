import { classesOf, classRows } from './parts/class-rows.ts'
import { type ClassMemory, layOutClasses, treeLearner } from './parts/class-site.ts'
import { committeeFrom, GrowingCommittee } from './parts/committee.ts'
import { noBetterThanGuessing, reweigh, samme, voteOf } from './parts/samme.ts'
import { Tally } from './parts/tally.ts'
import { decodeTrees, encodeTree } from './parts/tree.ts'
import { TreeBytes } from './parts/tree-bytes.ts'
import type { State } from '../../engine/roles/role.ts'
import { defineRoleSystem } from '../define.ts'
import { committeeSystem, depth, learningRate, localRounds } from './parts/vote-options.ts'

/**
 * Use this system to boost a classifier if the workers should exchange trees instead of rows. All trees are grown first, and the rounds only
 * choose among them.
 *
 *   worker j:  h_j1 … h_jT ← AdaBoost on its own rows
 *   P = all trees of all workers                                     one all-gather
 *   repeat:  e(h) = Σ_i w_i·[h(x_i) ≠ y_i] for every h in P          one sum of |P| + 1 numbers
 *            h_t = argmin e;  α_t = η·(ln((1−e)/e) + ln(K−1))
 *            w_i ← w_i·e^α_t where h_t is wrong                      each worker for its rows
 *   H(x) = argmax_y Σ_t α_t·[h_t(x) = y]
 */
export const boostPreweak = defineRoleSystem({
  ...committeeSystem,
  id: 'boost-preweak',
  title: 'PreWeak',
  module: import.meta.url,
  summary: 'Workers boost alone and share their trees. AdaBoost on the rows of all workers then chooses among these trees.',
  reference: {
    authors: 'Cooper, Reyzin',
    title: 'Improved algorithms for distributed boosting',
    venue: 'Allerton Conference on Communication, Control, and Computing',
    year: 2017,
    place: 'the first algorithm',
  },
  isFromAbstract: true,
  rung: 'metric',
  evaluates: 'the error of the vote on the rows of all workers',
  bytesPerStep:
    '16(pT + 2)·(p−1)/p for T local rounds; once before, (4 + T·(12 + 16(L−1) + 4KL))·(p−1) for trees with L leaves and K classes',
  recovery: { fixedWorkers: 'each worker has the weights of its rows' },
  workloads: ['boosting/twonorm', 'boosting/waveform', 'boosting/covtype'],
  deviations: [
    'The steps are our reading of the abstract and of later descriptions. For more than two classes, the votes are those of SAMME.',
  ],
  tuning:
    'Raise `localRounds` if the error stops falling early, because the rounds then lack new trees. A worker with only one class grows useless trees, so the default partition is `iid`.',
  partition: { kind: 'iid' },
  takesWeights: true,
  options: { depth, learningRate, localRounds },
  metric: { name: 'error', better: 'lower' },
  layOut: (shape, allocate): ClassMemory => layOutClasses(shape, allocate),
  roles: {
    *site(site) {
      const { options, resumed } = site
      const rows = classRows(site)
      const pool = new TreeBytes()
      if (resumed) pool.add(resumed['pool'].values as Uint8Array)
      else {
        const own = new TreeBytes()
        const local = samme(treeLearner(site, rows, options.depth), rows.weights.slice(), options.learningRate, options.localRounds)
        for (const { hypothesis } of local) own.add(encodeTree(hypothesis))
        for (const trees of yield* site.gather(own.tensor.values)) pool.add(trees)
      }
      const P = decodeTrees(pool.tensor.values)
      const predicted = new Int32Array(rows.labels.length)
      const misses = P.map((tree) => missesOf(classesOf(tree, rows, predicted), rows.labels))

      const before = resumed && committeeFrom(resumed)
      const [committee, tally] = [new GrowingCommittee(before), Tally.of(rows, before)]
      const w = Float64Array.from((resumed?.['weights'].values as Float64Array | undefined) ?? rows.weights)
      const e = new Float64Array(P.length + 1)
      const learned = (): State => ({ ...committee.state, pool: pool.tensor })
      for (let goesOn = site.firstStep < site.maxSteps && P.length > 0; goesOn;) {
        for (let h = 0; h < P.length; h++) e[h] = weightOf(misses[h], w)
        e[P.length] = w.reduce((a, b) => a + b, 0)
        yield* site.sum(e)
        let best = 0
        for (let h = 1; h < P.length; h++) if (e[h] < e[best]) best = h
        const [wrong, all] = [e[best], e[P.length]]
        const alpha = all > 0 ? voteOf(wrong / all, site.classes, options.learningRate) : undefined
        if (alpha === undefined) break
        classesOf(P[best], rows, predicted)
        reweigh(w, (row) => predicted[row] !== rows.labels[row], alpha, [wrong, all])
        committee.add([P[best]], alpha)
        tally.add(predicted, alpha)
        goesOn = yield* site.step(yield* site.sumOf(tally.error), () => ({ ...learned(), weights: { shape: [w.length], values: w } }))
      }
      if (committee.size === 0) throw noBetterThanGuessing('boost-preweak')
      return { state: learned() }
    },
  },
})

/** The rows that a tree gets wrong, as one bit per row. @param predicted - The tree's class for each row */
function missesOf(predicted: Int32Array, labels: Int32Array): Int32Array {
  const bits = new Int32Array(Math.ceil(labels.length / 32))
  for (let row = 0; row < labels.length; row++) bits[row >> 5] |= Number(predicted[row] !== labels[row]) << (row & 31)
  return bits
}

/** The total weight of the rows in a set of bits. */
function weightOf(bits: Int32Array, weights: Float64Array): number {
  let sum = 0
  for (let word = 0; word < bits.length; word++)
    for (let left = bits[word]; left !== 0; left &= left - 1) sum += weights[32 * word + 31 - Math.clz32(left & -left)]
  return sum
}
