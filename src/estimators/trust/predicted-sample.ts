import type { Dataset } from '../../data/dataset.ts'
import { mostDots } from '../charts/value-plots.ts'
import { labelsOf } from '../classifier.ts'
import { KNeighborsClassifier } from '../neighbours/k-neighbors.ts'
import type { Pipeline } from '../pipeline.ts'
import type { Predictor } from './held-out-scores.ts'
import { evenRows, evenSample, evenValues } from './sample.ts'
import { probabilitiesIfAny } from '../estimator-answers.ts'
import { concatenate } from '../../base/memory/concatenate.ts'

/** The outputs of a model for some of the scored rows. */
export interface PredictedSample {
  /** The targets. Classes are positions in the `classes` of the scores. */
  readonly truth: ArrayLike<number>
  readonly weights?: Float64Array | undefined
  /** For each row: its predicted value, a score for each of `classes`, or the score of the second of two. It is empty without scores. */
  readonly values: Float64Array
  /** The classes of the model. */
  readonly classes: readonly string[]
  readonly areProbabilities?: boolean
  /** Each element stands for as many rows as its weight, and all scored rows are among them. */
  readonly areCounts?: boolean
}

/** The maximum number of rows in a sample, for a model with this many classes. */
export const sampleSize = (classes: number): number => (classes === 0 ? mostDots : Math.min(10_000, Math.ceil(2 ** 19 / classes)))

/** For nearest neighbours, whose predictions are costly: a predictor for `scoreRows` that keeps the probabilities of the sample. */
export function sampleKeeper(
  { estimator_: last }: Pipeline,
  all: Dataset,
  size: number,
): (Predictor & { readonly values: Float64Array }) | undefined {
  if (!(last instanceof KNeighborsClassifier)) return undefined
  const width = last.classes_.length
  const rows = evenRows(all.rows, size)
  const values = new Float64Array(rows.length * width)
  let [first, kept] = [0, 0]
  const predict = async (x: Dataset): Promise<Int32Array> => {
    const shares = await last.predictProba(x)
    for (; rows[kept] < first + x.rows; kept++)
      for (let c = 0; c < width; c++) values[kept * width + c] = shares[(rows[kept] - first) * width + c]
    first += x.rows
    return labelsOf(shares, last.classes_)
  }
  return { predict, values }
}

interface SampleOptions {
  readonly weights?: Float64Array | undefined
  /** The maximum number of rows (default: {@link sampleSize}). */
  readonly size?: number
  /** Their probabilities, from a {@link sampleKeeper}. */
  readonly kept?: Float64Array | undefined
}

/** Joins the samples of consecutive splits. */
export function joinSamples(samples: readonly PredictedSample[]): PredictedSample {
  if (samples.length === 1) return samples[0]
  const joined = (key: 'truth' | 'weights' | 'values'): Float64Array =>
    concatenate(
      Float64Array,
      samples.map((sample) => new Float64Array(sample[key]!)),
    )
  return { ...samples[0], truth: joined('truth'), values: joined('values'), weights: samples[0].weights && joined('weights') }
}

/** Predicts a sample of the rows. */
export async function predictSample(model: Pipeline, all: Dataset, { weights, size, kept }: SampleOptions = {}): Promise<PredictedSample> {
  const classes = all.classes ? model.classes_.map(String) : []
  const rows = evenSample(all, size ?? sampleSize(classes.length))
  const known = kept && { values: kept, areProbabilities: true }
  const found = all.classes ? (known ?? (await classScoresOf(model, rows))) : { values: Float64Array.from(await model.predict(rows)) }
  return { truth: rows.target!.values, weights: weights && evenValues(weights, rows.rows), classes, values: new Float64Array(0), ...found }
}

/** The probabilities of the classes, or else the values of the decision function. Undefined if the model has neither. */
async function classScoresOf(model: Pipeline, rows: Dataset): Promise<{ values: Float64Array; areProbabilities: boolean } | undefined> {
  const last = model.estimator_ as { decisionFunction?(x: Dataset): Float64Array | Promise<Float64Array> }
  const x = model.transform(rows)
  const values = await probabilitiesIfAny(last, x)
  if (values) return { values, areProbabilities: true }
  return last.decisionFunction && { values: await last.decisionFunction(x), areProbabilities: false }
}
