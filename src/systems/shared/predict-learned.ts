/**
 * Predicts rows from the learned arrays of a run, for workloads and claims. The names of the arrays identify the kind of model, so this
 * also works for a custom system that uses the same names.
 */
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { concatenate } from '../../base/memory/concatenate.ts'
import type { Dataset } from '../../data/dataset.ts'
import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import { widthOf } from '../../data/sparse.ts'
import type { State } from '../../engine/roles/role.ts'
import { classScoresFrom, curvedScores } from '../bayes/parts/class-scores.ts'
import { type Mixture, mixtureFrom } from '../clustering/parts/mixture.ts'
import { clusterVotes, treeClustersFrom } from '../clustering/parts/tree-clusters.ts'
import { outputsOf } from '../networks/parts/fitted-perceptron.ts'
import { factorsFrom, ratingsOf } from '../recommendation/parts/factors.ts'
import { deciderOf, machineFrom, sayOf } from '../svm/parts/kernel-machine.ts'
import { readRows } from '../svm/parts/kernel.ts'
import { spatialFrom, voterOf } from '../svm/parts/spatial-machine.ts'
import { boostedTreesFrom, scoresOf } from '../trees/parts/boosted-trees.ts'
import { committeeFrom, committeeMedians, committeeShares } from '../trees/parts/committee.ts'
import { forestFrom, forestMeans } from '../trees/parts/forest.ts'
import { highestClass } from './highest-class.ts'

/** The default number of rows that {@link mapBlocks} passes at a time. */
export const rowsPerBlock = 256

/** Applies a function to blocks of dense, normalised rows `[n, d]`, and joins its results. */
export function mapBlocks(data: Dataset, apply: (x: Float64Array, d: number) => Float64Array, blockRows = rowsPerBlock): Float64Array {
  const numbers = Int32Array.from({ length: data.rows }, (_, row) => row)
  const blocks = [...cutRange({ start: 0, end: data.rows }, blockRows)]
  const results = blocks.map(({ start, end }) => apply(readRows(data, numbers.subarray(start, end)), widthOf(data)))
  return concatenate(Float64Array, results)
}

/** The class of each row, or its value if the dataset has no classes. Undefined if the arrays are no model that predicts this target. */
export function predictLearned(state: State, data: Dataset): ArrayLike<number> | undefined {
  const classes = data.classes?.length ?? 0
  const outputs = rawOutputs(state, data, classes)
  // With two classes, a single output is the score of the second class.
  if (classes === 2 && outputs?.length === data.rows) return outputs.map((score) => (score > 0 ? 1 : 0))
  if (outputs?.length !== data.rows * Math.max(1, classes)) return undefined
  return classes === 0 ? outputs : highestClass(outputs, classes)
}

const isIsolationForest = (state: State): boolean => 'trees' in state && 'samples' in state

/** The negative path lengths in an isolation forest, which are highest for anomalies. Undefined for other models. */
export function isolationScores(state: State, data: Dataset): Float64Array | undefined {
  if (!isIsolationForest(state)) return undefined
  const forest = forestFrom(state)
  return mapBlocks(data, (x, d) => forestMeans(forest, x, d)).map((length) => -length)
}

/** The Gaussian mixture in the arrays. Undefined for other models. */
export function learnedMixture(state: State): Mixture | undefined {
  return 'covarianceType' in state ? mixtureFrom(state) : undefined
}

/** The centres `[k, d]` of a clustering or a mixture. Undefined for other models. */
export function learnedCentres(state: State): ArrayLike<number> | undefined {
  return ('covariances' in state ? state['means'] : (state['exactCenters'] ?? state['centers']))?.values
}

function rawOutputs(state: State, data: Dataset, classes: number): Float64Array | undefined {
  const has = (...names: string[]): boolean => names.every((name) => name in state)
  const using = <Model>(model: Model, apply: (model: Model, x: Float64Array, d: number) => Float64Array): Float64Array =>
    mapBlocks(data, (x, d) => apply(model, x, d))
  if (has('kernel', 'grid')) return mapBlocks(data, voterOf(spatialFrom(state)))
  if (has('kernel', 'vectors')) {
    const decisions = mapBlocks(data, deciderOf(machineFrom(state)))
    return classes === 0 ? decisions : sayOf(decisions, classes, 'votes')
  }
  if (has('coef')) {
    const outputs = state['coef'].values.length / widthOf(data)
    if (!Number.isInteger(outputs)) return undefined
    return multiplyRows(data, state['coef'].values, state['intercept']?.values ?? new Float64Array(outputs))
  }
  if (has('trees', 'votes')) return using(committeeFrom(state), classes === 0 ? committeeMedians : committeeShares)
  if (has('trees', 'prior')) {
    const model = boostedTreesFrom(state)
    const scores = using(model, scoresOf)
    return model.isLog ? scores.map(Math.exp) : scores
  }
  if (has('trees', 'databases')) return using(treeClustersFrom(state), clusterVotes)
  if (has('trees', 'importances') && !isIsolationForest(state)) return using(forestFrom(state), forestMeans)
  if (has('slope', 'curve')) {
    const model = classScoresFrom(state)
    return model.slope.length > 0 ? multiplyRows(data, model.slope, model.offset) : using(model, curvedScores)
  }
  if (has('users', 'items')) return using(factorsFrom(state), ratingsOf)
  return has('d1.weight', 'activation') ? outputsOf(state, data) : undefined
}
