/** The workers predict their own rows, and the driver adds up their tallies. */
import type { Dataset } from '../../data/dataset.ts'
import { classCounts } from '../../data/rows/class-counts.ts'
import { overSplits, overSplitsAsync, type Split, type SplitTask } from '../../data/splits/over-splits.ts'
import type { ItemTask } from '../../data/splits/task.ts'
import { splitWeights } from '../model-selection/row-weights.ts'
import type { Pipeline } from '../pipeline.ts'
import {
  type Constants,
  eachPrediction,
  emptyTally,
  type Scores,
  tallyRows,
  targetSums,
  usualOfSums,
  type WeightedRows,
} from './held-out-scores.ts'
import { joinSamples, type PredictedSample, predictSample, sampleKeeper, sampleSize } from './predicted-sample.ts'
import { labelledRows } from '../../data/rows/unlabelled.ts'
import type { HeldOut } from '../model-selection/hold-out.ts'
import { baselineRows, withDependence } from './dependence.ts'
import { quotaOf } from './sample.ts'
import { isSent, receivedModel, type SentModel, sentModel } from './sent-model.ts'

/** Separates the column of weights, if there is one. */
export const weightedRows = (rows: Dataset, weight: string | undefined): WeightedRows =>
  weight === undefined ? { rows } : splitWeights(rows, weight)

export const sumTargets: SplitTask<string | undefined, number[]> = {
  module: import.meta.url,
  name: 'sumTargets',
  start:
    (weight) =>
    ({ rows }) =>
      targetSums(rows, weightedRows(rows, weight).weights),
}

function usualIn(rows: Dataset, weight: string | undefined): number {
  const bySplit = rows.classes && weight === undefined ? [classCounts(rows).sizes] : [...overSplits(rows, sumTargets, weight)]
  const sums = bySplit.reduce((a, b) => a.map((sum, at) => sum + b[at]))
  return usualOfSums(rows, sums)
}

interface Scoring extends Constants {
  readonly model: SentModel
  readonly weight: string | undefined
  /** The fraction of the rows whose predictions are returned. */
  readonly share: number
}

export const scoreSplit: ItemTask<Scoring, Split, { readonly sums: unknown; readonly sample?: PredictedSample }> = {
  module: import.meta.url,
  name: 'scoreSplit',
  start(scoring) {
    const model = receivedModel(scoring.model)
    return async (split) => {
      const { rows, weights } = weightedRows(split.rows, scoring.weight)
      const size = quotaOf(split, scoring.share)
      const keeper = sampleKeeper(model, rows, size)
      const { sums } = await tallyRows(model, { rows, weights }, scoring, keeper)
      return size === 0 ? { sums } : { sums, sample: await predictSample(model, rows, { weights, size, kept: keeper?.values }) }
    }
  },
}

interface ScoreOptions {
  /** The column of both tables that has their weights. */
  readonly weight?: string | undefined
  /** Whether to return the predictions of a sample. */
  readonly isSampled?: boolean
  readonly signal?: AbortSignal | undefined
}

/** Scores a fitted pipeline on `rows`. @param train - The rows that define the baseline */
export async function scoreRows(
  model: Pipeline,
  rows: Dataset,
  train: Dataset,
  { weight, isSampled, signal }: ScoreOptions = {},
): Promise<{ readonly scores: Scores; readonly sample: PredictedSample | undefined }> {
  const usual = usualIn(train, weight)
  const mean = rows.classes || rows === train ? usual : usualIn(rows, weight)
  const share = isSampled ? sampleSize(rows.classes ? model.classes_.length : 0) / rows.rows : 0
  const scoring = { model: sentModel(model, rows), weight, usual, mean, share }
  const tally = emptyTally(rows, scoring)
  const samples: PredictedSample[] = []
  for await (const { sums, sample } of overSplitsAsync(rows, scoreSplit, scoring, { signal, isHere: !isSent(scoring.model) })) {
    tally.merge(sums)
    if (sample) samples.push(sample)
  }
  return { scores: tally.scores(), sample: isSampled ? joinSamples(samples) : undefined }
}

/** Scores a pipeline on the held-out rows, or else on its training rows. The uncertainty allows for their groups and periods. */
export async function scoreHeldOut(model: Pipeline, parts: Omit<HeldOut, 'folds'>, isSampled = false): ReturnType<typeof scoreRows> {
  const { tables = parts, column: weight } = parts.weights ?? {}
  const { train, test } = tables
  const rows = test ?? labelledRows(train)
  const { scores, sample } = await scoreRows(model, rows, test ? baselineRows(parts.rule, train, test) : train, { weight, isSampled })
  return { scores: test ? withDependence(scores, parts.rule, train, test) : scores, sample }
}

export const countInSplit: ItemTask<SentModel, Split, Map<number, number>> = {
  module: import.meta.url,
  name: 'countInSplit',
  start(sent) {
    const model = receivedModel(sent)
    return async ({ rows }) => {
      const sizes = new Map<number, number>()
      await eachPrediction(model, rows, (cluster) => sizes.set(cluster, (sizes.get(cluster) ?? 0) + 1))
      return sizes
    }
  },
}

/** The number of rows with each prediction, such as a cluster. */
export async function countPredictions(model: Pipeline, rows: Dataset): Promise<Map<number, number>> {
  const [sent, sizes] = [sentModel(model, rows), new Map<number, number>()]
  for await (const own of overSplitsAsync(rows, countInSplit, sent, { isHere: !isSent(sent) }))
    for (const [cluster, size] of own) sizes.set(cluster, (sizes.get(cluster) ?? 0) + size)
  return sizes
}
