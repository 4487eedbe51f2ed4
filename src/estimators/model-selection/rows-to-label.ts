import { throwIfAborted } from '../../base/abort.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { classNumbers, rowsThatAre, unlabelled } from '../../data/rows/unlabelled.ts'
import { lastStep } from '../ensemble/members.ts'
import { classesFound, partlyLabelled } from '../few-labels/partly-labelled.ts'
import { withProbabilities } from '../few-labels/self-training.ts'
import { blocksOf, numericRows, type PartialTarget, rowsAsDataset } from '../matrix.ts'
import type { Member } from '../meta-estimator.ts'
import { Pipeline, type RawRows } from '../pipeline.ts'
import { recipeOf } from '../recipe.ts'
import { type Strategy, strategies } from '../../systems/few-labels/parts/uncertainty.ts'
import { kinds, oneOf, requireKind, requireOptions } from '../../base/option-checks.ts'
import { inputOf } from '../preparation-for.ts'
import { automaticPreparation } from '../../data/preprocessing/automatic.ts'
import { runFit } from '../../run/fit.ts'
import { fitOptions } from '../../run/options/known-options.ts'
import type { RunOptions, SpreadOptions } from '../../run/options/spec.ts'
import { rowNamesOf } from './site-rows.ts'
import { take } from '../../data/rows/take.ts'
import { KMeans } from '../clustering/k-means.ts'
import { permutation } from '../../base/rng.ts'
import { warningScope } from '../../base/warn.ts'

const sampleStream = 6140
/** Larger tables are clustered on a sample, and more rows than `clusters` are chosen at random. */
const most = { rows: 10_000, clusters: 200 } as const

/** Options of {@link rowsToLabel}, including those for the workers. */
export interface RowsToLabelOptions extends Omit<SpreadOptions, 'system' | 'systemOptions'>, RunOptions {
  /** Number of rows to name (default: 10). */
  readonly count?: number
  /**
   * Which rows come first (default: `margin`).
   *
   * - `margin`: the two likeliest classes are closest.
   * - `least-confidence`: the likeliest class has the lowest probability.
   * - `entropy`: the probabilities are most even.
   * - `committee`: five models, fitted on bootstrap samples, disagree most.
   * - `random`: any rows.
   */
  readonly strategy?: Strategy
  /** The labels, with −1 or null for unlabelled rows, unless the rows are a dataset that contains them. */
  readonly y?: PartialTarget
}

/** A row to label next. */
export interface RowToLabel {
  /** The row number, from 0. */
  readonly row: number
  /** The class that the model predicts, and its probability. Both are absent until two classes have a label. */
  readonly guess?: number | string
  readonly certainty?: number
}

const { system, systemOptions, data: _, maxSteps, input, sampleWeight, partition, ...ofWorkers } = fitOptions
const known = { ...ofWorkers, count: kinds.count, strategy: oneOf(...strategies), y: kinds.array }

/**
 * Names the unlabelled rows whose labels would help a classifier most, best first. It fits a copy of `model` on the labelled rows. Until
 * two classes have a label, it names rows that cover the table instead. The result does not depend on the number of workers.
 * @returns at most `count` rows; none if all rows have a label
 * @throws {ConfigError} if the model has no probabilities
 */
export async function rowsToLabel(model: Member, x: RawRows, options: RowsToLabelOptions = {}): Promise<RowToLabel[]> {
  using _warnings = warningScope()
  requireKind('rowsToLabel', 'model', withProbabilities, model)
  requireOptions('rowsToLabel', options, known)
  const { count = 10, strategy = 'margin', y, ...how } = options
  throwIfAborted(how.signal)
  const rows = rowsAsDataset(numericRows(x))
  const { data, labels: numbers } = y === undefined && !rows.target ? { data: rows } : partlyLabelled('rowsToLabel', rows, y)
  const labels = classNumbers(data)
  if (!labels.includes(unlabelled)) return []
  if (classesFound(labels).length < 2) return (await typicalRows(data, labels, count, how.seed ?? 1, how.signal)).map((row) => ({ row }))
  const [rest, prepared] = preparedOnAll(model, changeDataset(data, { test: undefined, assumed: undefined }))
  const task = { model: recipeOf(rest), names: rowNamesOf(prepared) }
  const { state } = await runFit(
    { ...how, system: 'al-pool', systemOptions: { strategy, count }, input: task, data: prepared, maxSteps: 1 },
    how,
  )
  throwIfAborted(how.signal)
  const classes = numbers ?? data.classes!
  const { rows: asked, guesses, certainties } = state
  return Array.from(asked.values, (row, i) => ({ row, guess: classes[guesses.values[i]], certainty: certainties.values[i] }))
}

/** Applies a first step `auto`. It needs no labels, and a few labelled rows would not show all categories and scales. */
function preparedOnAll(model: Member, data: Dataset): readonly [Member, Dataset] {
  if (!(model instanceof Pipeline) || model.steps[0] !== 'auto') return [model, data]
  const rest = new Pipeline(model.steps.slice(1) as unknown as Pipeline['steps'])
  return [rest, automaticPreparation(data, inputOf(lastStep(model)), undefined, null).fitTransform(data)]
}

/**
 * Chooses unlabelled rows that cover the table, without a model. It clusters the rows, and takes the row nearest to each centre. Clusters
 * without a labelled row come first, and then the larger ones.
 */
async function typicalRows(data: Dataset, labels: Int32Array, count: number, seed: number, signal?: AbortSignal): Promise<number[]> {
  const open = rowsThatAre('unlabelled', labels)
  const shuffled = permutation(seed, sampleStream, open.length).map((at) => open[at])
  const known = rowsThatAre('labelled', labels).subarray(0, most.rows)
  const sample = [...shuffled.subarray(0, most.rows), ...known]
  const raw = changeDataset(take(data, sample), { target: undefined, classes: undefined, test: undefined, assumed: undefined })
  const rows = raw.features.shape.length === 2 ? automaticPreparation(raw).fitTransform(raw) : raw
  const k = Math.min(count + Math.min(count, known.length), most.clusters, sample.length)
  const model = await new KMeans({ k, seed }).fit(rows, { ...(signal && { signal }) })
  const [centres, clusterOf, width] = [model.clusterCenters_, model.predict(rows), model.nFeaturesIn_]
  const clusters = Array.from({ length: k }, () => ({ size: 0, hasLabel: false, row: -1, distance: Number.POSITIVE_INFINITY }))
  for (const { first, values } of blocksOf(rows))
    for (let i = first, at = 0; at < values.length; i++) {
      const cluster = clusters[clusterOf[i]]
      let distance = 0
      for (let j = 0; j < width; j++) distance += (values[at++] - centres[clusterOf[i] * width + j]) ** 2
      cluster.size++
      if (labels[sample[i]] !== unlabelled) cluster.hasLabel = true
      else if (distance < cluster.distance) Object.assign(cluster, { row: sample[i], distance })
    }
  const ranked = clusters.filter(({ row }) => row >= 0).sort((a, b) => Number(a.hasLabel) - Number(b.hasLabel) || b.size - a.size)
  return [...new Set([...ranked.map(({ row }) => row), ...shuffled.subarray(0, count)])].slice(0, count)
}
