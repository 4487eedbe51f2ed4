/** The metrics by which `autofit` can rank models. They score stored predictions, so that an ensemble is scored without any fit. */
import { alignClasses } from '../../data/rows/align-classes.ts'
import type { Dataset } from '../../data/dataset.ts'
import { withTargetInMemory } from '../matrix.ts'
import type { Pipeline } from '../pipeline.ts'
import { ConfigError } from '../../base/errors.ts'
import { highestClass } from '../../systems/shared/highest-class.ts'
import * as metrics from '../../data/metrics/index.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { mean } from '../../base/statistics.ts'
import { listed } from '../../base/text/fault-text.ts'
import { isNumber } from '../../data/preprocessing/table.ts'
import type { Scores } from '../trust/held-out-scores.ts'
import { classCounts } from '../classifier.ts'
import { evenSample, evenWeights } from '../trust/sample.ts'
import { many } from './fit-costs.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'

/** `positive` is the number of the class to score, if there are two. */
type Scoring = Readonly<{ classes: number; positive: number; sampleWeight: Float64Array | undefined }>

/** @param predictions - One value per row, or the probabilities `[rows, classes]` */
type Score = (truth: Float64Array, predictions: Float64Array, scoring: Scoring) => number

/** A metric, with the name that users see. */
export interface SearchMetric {
  readonly name: string
  readonly better: 'higher' | 'lower'
  readonly task: 'classes' | 'values'
  readonly score: Score
}

const labelsOf = (truth: Float64Array): Int32Array => Int32Array.from(truth)

const ofClasses = (name: string, score: (truth: Int32Array, predicted: Int32Array, scoring: Scoring) => number): SearchMetric => ({
  name,
  better: 'higher',
  task: 'classes',
  score: (truth, probabilities, scoring) => score(labelsOf(truth), highestClass(probabilities, scoring.classes), scoring),
})

/** A ranking metric is undefined for rows that lack a class. With many classes, it is the mean of those that have rows. */
const ofRanking = (name: string, score: typeof metrics.rocAucScore): SearchMetric => ({
  name,
  better: 'higher',
  task: 'classes',
  score(truth, probabilities, { classes, positive, sampleWeight }) {
    const present = [...new Set(sampleWeight ? truth.filter((_, row) => sampleWeight[row] > 0) : truth)].sort((a, b) => a - b)
    if (present.length < (classes > many.classes ? 2 : classes)) return Number.NaN
    const ofClass = (label: number): number => {
      const isOfClass = labelsOf(truth).map((own) => Number(own === label))
      const column = truth.map((_, row) => probabilities[row * classes + label])
      return score(isOfClass, column, { sampleWeight })
    }
    return classes === 2 ? ofClass(positive) : mean(present.map(ofClass))
  },
})

const ofValues = (name: string, better: SearchMetric['better'], score: Score): SearchMetric => ({ name, better, task: 'values', score })

function logLoss(truth: Float64Array, probabilities: Float64Array, { classes, sampleWeight }: Scoring): number {
  let [sum, total] = [0, 0]
  for (let row = 0; row < truth.length; row++) {
    const weight = sampleWeight ? sampleWeight[row] : 1
    sum -= weight * Math.log(Math.max(Number.EPSILON, probabilities[row * classes + truth[row]]))
    total += weight
  }
  return sum / total
}

export const searchMetrics = {
  logLoss: { name: 'log loss', better: 'lower', task: 'classes', score: logLoss },
  accuracy: ofClasses('accuracy', (truth, predicted, { sampleWeight }) => metrics.accuracyScore(truth, predicted, { sampleWeight })),
  balancedAccuracy: ofClasses('balanced accuracy', (truth, predicted, { sampleWeight }) =>
    metrics.balancedAccuracyScore(truth, predicted, { sampleWeight }),
  ),
  f1: ofClasses('F1', (truth, predicted, { classes, positive, sampleWeight }) =>
    metrics.f1Score(truth, predicted, { sampleWeight, ...(classes > 2 ? { average: 'macro' } : { posLabel: positive }) }),
  ),
  rocAuc: ofRanking('ROC AUC', metrics.rocAucScore),
  averagePrecision: ofRanking('average precision', metrics.averagePrecisionScore),
  rmse: ofValues('RMSE', 'lower', (truth, values, { sampleWeight }) => metrics.rootMeanSquaredError(truth, values, { sampleWeight })),
  mae: ofValues('MAE', 'lower', (truth, values, { sampleWeight }) => metrics.meanAbsoluteError(truth, values, { sampleWeight })),
  r2: ofValues('R²', 'higher', (truth, values, { sampleWeight }) =>
    truth.length < 2 ? Number.NaN : metrics.r2Score(truth, values, { sampleWeight }),
  ),
} as const satisfies Readonly<Record<string, SearchMetric>>

/** The id of a metric of `autofit`. */
export type MetricId = keyof typeof searchMetrics

/** Negates the score of a metric for which lower is better. Applying it twice gives the score back. */
export const signed = (metric: MetricId, score: number): number => (searchMetrics[metric].better === 'lower' ? -score : score)

/** The metrics that every leaderboard shows. The first one is the default, because it is the least noisy. */
export const shownMetrics = { classes: ['logLoss', 'accuracy'], values: ['rmse', 'r2'] } as const

/** Whether a metric scores only one of two classes. */
export const hasPositive = (metric: MetricId): boolean => metric === 'f1' || metric === 'averagePrecision'

/** The class to score, if there are two: the given one, or else the rarer one. @throws {ConfigError} if it is not one of two classes */
export function positiveClass(data: Dataset, given: metrics.Label | undefined): string | undefined {
  const { classes = [], targetName = 'the target' } = data
  if (given === undefined) {
    if (classes.length !== 2) return undefined
    const [first, second] = classCounts(data)
    return classes[first < second ? 0 : 1]
  }
  const details = { option: 'positive' }
  if (classes.length !== 2) {
    const got = classes.length > 0 ? `${classes.length} classes` : 'values'
    throw new ConfigError(
      `positive: ${targetName} has no positive class — expected two classes, got ${got} (leave out the option)`,
      details,
    )
  }
  const name = String(given)
  if (classes.includes(name)) return name
  throw new ConfigError(`positive: unknown class '${name}' — expected one of ${listed(classes)}${didYouMean(name, classes)}`, details)
}

/** With many classes, the metrics of probabilities use a sample of the rows that has at most this many probabilities. */
const mostProbabilities = 2 ** 21
/** The most rows of that sample for a large table. */
const mostRows = 100_000

/** The scores of a fitted model on some rows, for every metric of its task. @param known - The result of `scoreRows` for these rows */
export async function scoresOn(
  model: Pipeline,
  rows: Dataset,
  known: Scores,
  positive?: string,
  weights?: ArrayLike<number>,
): Promise<Record<string, number>> {
  const isLarge = lazyOf(rows.features) !== undefined
  if (!isLarge && (rows.classes?.length ?? 0) <= many.classes)
    return allScores(model, rows, positive, weights && Float64Array.from(weights))
  if (known.task === 'values') return { rmse: known.rootMeanSquaredError, mae: known.meanAbsoluteError, r2: known.r2 }
  const { cells, classes, accuracy } = known
  const [truth, predicted, sampleWeight] = (['truth', 'predicted', 'rows'] as const).map((key) => cells.map((cell) => cell[key]))
  const size = Math.min(mostRows, Math.ceil(mostProbabilities / classes.length))
  const scored = classes.length > 2 ? ({ average: 'macro' } as const) : { posLabel: positive === classes[0] ? 0 : 1 }
  return {
    ...(await allScores(model, evenSample(rows, size), positive, weights && evenWeights(weights, size))),
    accuracy,
    balancedAccuracy: metrics.balancedAccuracyScore(truth, predicted, { sampleWeight }),
    f1: metrics.f1Score(truth, predicted, { sampleWeight, ...scored }),
  }
}

async function allScores(model: Pipeline, rows: Dataset, positive?: string, sampleWeight?: Float64Array): Promise<Record<string, number>> {
  const classes = rows.classes && model.classes_.map(String)
  const known = withTargetInMemory(rows)
  const truth = Float64Array.from((classes ? alignClasses(known, { name: 'the training rows', classes }) : known).target!.values)
  const predictions = Float64Array.from(await (classes ? model.predictProba(rows) : model.predict(rows)))
  const own = Object.entries(searchMetrics).filter(([, { task }]) => task === (classes ? 'classes' : 'values'))
  const scoring = { classes: classes?.length ?? 0, positive: positive === classes?.[0] ? 0 : 1, sampleWeight }
  return Object.fromEntries(own.map(([id, { score }]) => [id, score(truth, predictions, scoring)]))
}

/** @throws {ConfigError} for an unknown metric, or one of the other task */
export function requireMetric(id: string, data: Dataset): asserts id is MetricId {
  const task = data.classes ? 'classes' : 'values'
  const ids = Object.entries(searchMetrics).flatMap(([each, metric]) => (metric.task === task ? [each] : []))
  if (ids.includes(id)) return
  const [what, fix] = Object.hasOwn(searchMetrics, id)
    ? [`${id} does not score ${task}`, otherTask(data)]
    : [`unknown metric '${id}'`, didYouMean(id, ids)]
  throw new ConfigError(`metric: ${what} — expected one of ${ids.join(', ')}${fix}`, { option: 'metric' })
}

/** The end of an error about the wrong task. It is empty unless the target has numbers, which can be read as classes or as values. */
export function otherTask({ classes, source, targetName = 'the target' }: Dataset): string {
  if (source?.kind === 'registry' || classes?.every(isNumber) === false) return ''
  return classes
    ? ` (--task values learns the numbers of ${targetName})`
    : ` (--task classes learns each value of ${targetName} as a class)`
}
