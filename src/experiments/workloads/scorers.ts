/** The functions with which classical workloads score the model of any system. */
import { scoreMixture } from '../../base/kernels/mixture.ts'
import { concatenate } from '../../base/memory/concatenate.ts'
import { sumOf } from '../../base/sums.ts'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import type { Dataset } from '../../data/dataset.ts'
import { accuracyScore } from '../../data/metrics/classification.ts'
import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import { rocAucScore } from '../../data/metrics/ranking.ts'
import { rootMeanSquaredError } from '../../data/metrics/regression.ts'
import { workbench } from '../../data/metrics/workbench.ts'
import { widthOf } from '../../data/sparse.ts'
import type { State } from '../../engine/roles/role.ts'
import { runFit } from '../../run/fit.ts'
import { blockRows, factorMixture, isDiagonal, layOutMixture } from '../../systems/clustering/parts/mixture.ts'
import type { AnySystem } from '../../systems/define.ts'
import { trialOfBest } from '../../systems/search/cv.ts'
import { isSearchSystem } from '../../systems/search/parts/define-search.ts'
import {
  isolationScores,
  learnedCentres,
  learnedMixture,
  mapBlocks,
  predictLearned,
  rowsPerBlock,
} from '../../systems/shared/predict-learned.ts'
import type { StreamTask } from '../../systems/streams/parts/block.ts'
import { isStreamSystem } from '../../systems/streams/parts/define-stream.ts'
import { PreparedBlock } from '../../systems/streams/parts/prepared-block.ts'
import type { ScoreName } from './workload.ts'

/** The result of a run, and the rows that it learned from. */
export interface Learned {
  readonly system: AnySystem
  readonly options: Readonly<Record<string, unknown>>
  readonly state: State
  readonly data: Dataset
}

interface Scorer {
  readonly better: 'higher' | 'lower'
  /** Returns undefined for a kind of model that this metric cannot measure. */
  score(learned: Learned, test: Dataset): number | undefined | Promise<number | undefined>
}

export const scorers: Readonly<Record<ScoreName, Scorer>> = {
  accuracy: { better: 'higher', score: accuracy },
  rmse: { better: 'lower', score: rmse },
  auc: { better: 'higher', score: anomalyAuc },
  inertiaPerRow: { better: 'lower', score: inertiaPerRow },
  logLikelihood: { better: 'higher', score: logLikelihood },
  explainedVariance: { better: 'higher', score: explainedVariance },
}

async function accuracy(learned: Learned, test: Dataset): Promise<number | undefined> {
  if (isSearchSystem(learned.system)) return await accuracyOfBest(learned, test)
  const predictions = predict(learned, test, 'classification')
  return predictions && accuracyScore(test.target!.values, predictions)
}

function rmse(learned: Learned, test: Dataset): number | undefined {
  const predictions = predict(learned, test, 'regression')
  return predictions && rootMeanSquaredError(test.target!.values, predictions)
}

function anomalyAuc(learned: Learned, test: Dataset): number | undefined {
  const scores = predict(learned, test, 'anomalies')
  return scores && rocAucScore(test.target!.values, scores)
}

function predict({ system, options, state }: Learned, test: Dataset, task: StreamTask): ArrayLike<number> | undefined {
  if (!isStreamSystem(system)) return task === 'anomalies' ? isolationScores(state, test) : predictLearned(state, test)
  const { stream } = system
  if (!stream.tasks.includes(task)) return undefined
  const categories = Array.from({ length: widthOf(test) }, (_, column) => test.categories?.[column]?.length ?? 0)
  const block = new PreparedBlock({ task, categories }, stream.takes, options, rowsPerBlock)
  block.preparation.state.set(state['stream:preparation']!.values)
  block.classes = state['stream:classes']!.values[0]!
  return mapBlocks(test, (x, d) => {
    const rows = x.length / d
    block.fill({ rows, features: x.slice(), targets: new Float64Array(rows) }, 0, rows, false)
    stream.predict(state, block, block.shape)
    block.restoreUnits()
    return block.predictions.slice(0, rows)
  })
}

/** A search returns options and no model. So its best candidate is fitted again, in one fold that holds out the test rows. */
async function accuracyOfBest({ state, data }: Learned, test: Dataset): Promise<number | undefined> {
  const numbers = Int32Array.from({ length: data.rows + test.rows }, (_, row) => row)
  const trial = trialOfBest(state, numbers.slice(0, data.rows), numbers.slice(data.rows))
  if (trial === undefined) return undefined
  const both = fromArrays({
    features: concatenate(Float64Array, [mapBlocks(data, (x) => x), mapBlocks(test, (x) => x)]),
    shape: [numbers.length, widthOf(data)],
    target: Int32Array.from([...data.target!.values, ...test.target!.values]),
    classes: data.classes!,
  })
  return (await runFit({ ...trial, data: both })).summary.finalMetric
}

/** The mean squared distance of the rows from the nearest of the points `[k, d]`. */
function meanNearestSquare(points: ArrayLike<number>, test: Dataset): number {
  const nearest = (x: Float64Array, d: number, row: number): number => {
    let least = Number.POSITIVE_INFINITY
    for (let first = 0; first < points.length; first += d) {
      let square = 0
      for (let j = 0; j < d; j++) square += (x[row * d + j]! - points[first + j]!) ** 2
      least = Math.min(least, square)
    }
    return least
  }
  return sumOf(mapBlocks(test, (x, d) => new Float64Array(x.length / d).map((_, row) => nearest(x, d, row)))) / test.rows
}

function inertiaPerRow({ system, options, state }: Learned, test: Dataset): number | undefined {
  // The centres of a stream have the units of its preprocessing.
  if (isStreamSystem(system) && options['prepare'] !== false) return undefined
  const centres = learnedCentres(state)
  return centres && meanNearestSquare(centres, test)
}

function logLikelihood({ state }: Learned, test: Dataset): number | undefined {
  const mixture = learnedMixture(state)
  if (mixture === undefined) return undefined
  const memory = workbench((allocate) => layOutMixture(mixture.type, mixture.weights.length, widthOf(test), allocate))
  memory.means.set(mixture.means)
  factorMixture(mixture, memory)
  const scoreBlock = (x: Float64Array, d: number): Float64Array => {
    memory.block.set(x)
    scoreMixture(memory, x.length / d, isDiagonal(mixture.type), Number.POSITIVE_INFINITY)
    return memory.scores.slice(0, x.length / d)
  }
  const scores = mapBlocks(test, scoreBlock, blockRows)
  return sumOf(scores) / test.rows
}

/** The fraction of the variance of the rows that their projections on the components keep. */
function explainedVariance({ state: { components } }: Learned, test: Dataset): number | undefined {
  if (components === undefined) return undefined
  const d = widthOf(test)
  const mean = new Float64Array(d)
  const x = mapBlocks(test, (block) => block)
  for (let at = 0; at < x.length; at++) mean[at % d]! += x[at]! / test.rows
  const projections = multiplyRows(test, components.values, new Float64Array(components.values.length / d), mean)
  return sumOf(projections.map((value) => value ** 2)) / test.rows / meanNearestSquare(mean, test)
}
