import { blockRange } from '../../base/block-range.ts'
import { countOf } from '../../data/rows/row-numbers.ts'
import { unlabelled } from '../../data/rows/unlabelled.ts'
import { DataError } from '../../base/errors.ts'
import { hideLabels, labelsPerClass } from './parts/hide-labels.ts'
import { buildGraph, layOutGraph } from './parts/label-graph.ts'
import { ownAllReduce } from '../../engine/program/parts.ts'
import type { State } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { fewLabelsSystem } from './parts/few-labels-system.ts'

/** A score takes about as long as a step with `knn`, so later steps are scored only at this interval. */
const scoreEvery = 20

/**
 * Use this system to label many rows from a few, if similar rows usually have the same class.
 *
 *   W ← the weights between similar rows;  F ← Y, the one-hot labels, 0 for unlabelled rows       each worker stores some rows of W
 *   propagation:  F ← W·F;  scale each row of F to sum 1;  reset the labelled rows to Y
 *   spreading:    F ← α·D^−½·W·D^−½·F + (1 − α)·Y                                                 D: the degrees; W has no diagonal
 *   after each step, all workers get all rows of F;  stop when Σ|F − previous F| < tol
 */
export const labelprop = defineRoleSystem({
  ...fewLabelsSystem,
  id: 'ssl-labelprop',
  title: 'Label propagation and label spreading',
  module: import.meta.url,
  learns: 'label distributions',
  summary: 'Labels flow along a graph of similar rows. Each worker updates the label distributions of its rows.',
  reference: {
    authors: 'Zhou, Bousquet, Lal, Weston, Schölkopf',
    title: 'Learning with Local and Global Consistency',
    venue: 'NeurIPS',
    year: 2003,
    place: 'section 2; propagation is from Zhu and Ghahramani 2002',
  },
  rung: '1e-9',
  evaluates: 'the accuracy on the hidden labels; without `labelsPerClass`, the mean probability of the likeliest class',
  bytesPerStep: '8·r·c·(p−1)/p for r rows and c classes',
  workloads: ['labelprop/pendigits', 'labelprop/waveform'],
  deviations: ['The graph of `knn` is not symmetric, as in scikit-learn. So a row gets labels only from its own neighbours.'],
  tuning: 'If labels do not reach all rows, raise `neighbours` or lower `gamma`. Raise `alpha` to let labels flow further.',
  outboxBytes: 0,
  options: {
    method: option.choice(['propagation', 'spreading'], { default: 'spreading', doc: 'only spreading can change the given labels' }),
    kernel: option.choice(['knn', 'rbf'], { default: 'knn', doc: 'connect each row with its nearest rows, or with all rows' }),
    neighbours: option.integer({ default: 7, min: 1, doc: 'number of neighbours for knn, including the row itself' }),
    gamma: option.number({ default: 20, min: 0, doc: 'γ of the weights exp(−γ·|x − y|²) for rbf' }),
    alpha: option.number({ default: 0.2, min: 0, max: 1, doc: 'α, the fraction that a row takes from its neighbours in spreading' }),
    tol: option.number({ default: 1e-3, min: 0, doc: 'stop when a step changes the distributions by less than this in total' }),
    labelsPerClass,
  },
  metric: { name: 'score', better: 'higher' },
  statisticLength: () => 1,
  layOut({ options, rows, worldSize, width, classes }, allocate) {
    if (classes === 0) throw new DataError('ssl-labelprop: the rows have no classes — expected a class for some rows')
    const graph = layOutGraph(options, rows, Math.ceil(rows / worldSize), width, allocate)
    const [F, next, scaled] = ['distributions', 'next distributions', 'scaled distributions'].map((name) =>
      allocate('float64', rows * classes, name),
    )
    return { graph, F, next, scaled }
  },
  roles: {
    *site(site) {
      const { data, options, rows: n, classes: K, statistic } = site
      const { alpha: α, tol } = options
      const spreads = options.method === 'spreading'
      const labels = hideLabels(data.targets, K, options.labelsPerClass, site.seed)
      const { start, end } = blockRange(n, site.worldSize, site.rank)
      const { graph, F, next, scaled } = site.memory
      const factor = spreads ? scaled : F
      F.fill(0)
      if (site.resumed) F.set(site.resumed['scores'].values)
      else for (let row = 0; row < n; row++) if (labels[row] !== unlabelled) F[row * K + labels[row]] = 1
      const state: State = { scores: { shape: [n, K], values: F } }
      if (site.firstStep >= site.maxSteps) return { state }

      const own = next.subarray(start * K, end * K)
      using W = buildGraph(data, options, graph, { start, end, factor, into: own, hasLoops: !spreads })
      const scales = new Float64Array(n)
      if (spreads) {
        W.addColumns(scales)
        yield* site.sum(scales)
      }
      for (let row = 0; row < n; row++) scales[row] = scales[row] > 0 ? scales[row] ** -0.5 : 1

      const lengths = site.blocks.map((_, rank) => K * countOf(blockRange(n, site.worldSize, rank)))
      let score = 0
      for (let step = site.firstStep; step < site.maxSteps; step++) {
        if (spreads) scaleRows(F, K, scales, factor)
        W.multiply()
        if (spreads) spread(next, K, start, end, labels, scales, α)
        else propagate(next, K, start, end, labels)
        statistic[0] = changeUpTo(tol, F.subarray(start * K, end * K), own)
        F.set(own, start * K)
        yield* site.gatherBlocks(F, lengths)
        yield* site.sumStatistic(ownAllReduce(site.reproducible))
        const hasConverged = statistic[0] < tol
        const isScored = step < scoreEvery || step % scoreEvery === 0 || step + 1 === site.maxSteps || hasConverged
        if (isScored && site.rank === 0) score = scoreOf(F, K, labels, data.targets)
        site.endIf(hasConverged)
        if (!(yield* site.step(score, state, isScored ? undefined : 'later'))) break
      }
      return { state }
    },
  },
})

/** Completes a step of spreading for the rows `[start, end)`, which contain W·D^−½·F. */
function spread(next: Float64Array, K: number, start: number, end: number, labels: Int32Array, scales: Float64Array, α: number): void {
  for (let row = start; row < end; row++) {
    for (let at = row * K; at < (row + 1) * K; at++) next[at] *= α * scales[row]
    if (labels[row] !== unlabelled) next[row * K + labels[row]] += 1 - α
  }
}

/** Completes a step of propagation for the rows `[start, end)`, which contain W·F. */
function propagate(next: Float64Array, K: number, start: number, end: number, labels: Int32Array): void {
  for (let row = start; row < end; row++) {
    const first = row * K
    let sum = 0
    for (let c = 0; c < K; c++) sum += next[first + c]
    if (labels[row] !== unlabelled) for (let c = 0; c < K; c++) next[first + c] = c === labels[row] ? 1 : 0
    else if (sum > 0) for (let c = 0; c < K; c++) next[first + c] /= sum
  }
}

function scaleRows(F: Float64Array, K: number, scales: Float64Array, into: Float64Array): void {
  for (let row = 0, at = 0; row < scales.length; row++) for (let c = 0; c < K; c++, at++) into[at] = scales[row] * F[at]
}

/** Σ|a − b|. The sum stops when it reaches `tol`. */
function changeUpTo(tol: number, a: Float64Array, b: Float64Array): number {
  let sum = 0
  for (let at = 0; at < a.length && sum < tol; at++) sum += Math.abs(a[at] - b[at])
  return sum
}

/** The accuracy on the rows whose labels are hidden, or else the mean certainty. A row that no label has reached counts as 0. */
function scoreOf(F: Float64Array, K: number, labels: Int32Array, truth: ArrayLike<number>): number {
  let hidden = 0
  let right = 0
  let certainty = 0
  for (let row = 0, first = 0; row < labels.length; row++, first += K) {
    let best = 0
    let sum = 0
    for (let c = 0; c < K; c++) {
      sum += F[first + c]
      if (F[first + c] > F[first + best]) best = c
    }
    if (sum > 0) certainty += F[first + best] / sum
    if (labels[row] === truth[row]) continue
    hidden++
    if (sum > 0 && best === truth[row]) right++
  }
  return hidden > 0 ? right / hidden : certainty / labels.length
}
