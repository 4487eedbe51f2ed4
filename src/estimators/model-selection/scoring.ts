import { formatShare } from '../../base/text/format.ts'
import { sumOf } from '../../base/sums.ts'
import { truthValues } from '../../data/metrics/labels.ts'
import { positive } from '../../data/metrics/precision-recall.ts'
import { warn } from '../../base/warn.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { lastStep } from '../ensemble/members.ts'
import { Recommender } from '../recommendation/recommender.ts'
import type { Rows, Target } from '../matrix.ts'
import { Pipeline, type RawRows } from '../pipeline.ts'
import { Regressor } from '../regressor.ts'
import type { AnyEstimator } from '../table.ts'
import * as metrics from '../../data/metrics/index.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { concatenate } from '../../base/memory/concatenate.ts'
import type { F64, I32 } from '../../base/memory/dtype.ts'
import { callOnSplits, type Predicting } from '../call-on-splits.ts'
import { Classifier } from '../classifier.ts'
import type { Eventually } from '../eventually.ts'

/** An estimator or a pipeline. */
export type AnyModel = AnyEstimator | Pipeline

/** Scores a fitted model on some rows. Higher is better. `weighted` has the weights of these rows, if the fit has any. */
export type Scorer = (model: AnyModel, x: RawRows, y: Target | undefined, weighted?: metrics.Weighted) => number | Promise<number>

type Options = Pick<metrics.ClassOptions, 'classes'>
type OfPredictions = (truth: metrics.Truth<never>, predictions: ArrayLike<never>, options: metrics.ClassOptions) => number

/** The last step of a model, the rows after all earlier steps, and the classes of the last step. */
function lastOf(model: AnyModel, x: RawRows): { readonly last: AnyEstimator; readonly rows: Rows; readonly options: Options } {
  const isPipeline = model instanceof Pipeline
  const last = isPipeline ? model.estimator_ : model
  const { classes_: classes } = last as { readonly classes_?: readonly metrics.Label[] }
  return { last, rows: isPipeline ? model.transform(x) : (x as Rows), options: { classes } }
}

/** Calls a method of the last step on its `rows`, unless a subclass of `Pipeline` overrides that method. */
function predictionsOf(model: AnyModel, method: Predicting, x: RawRows, rows: Rows): Eventually<ArrayLike<number>> {
  type Able = Readonly<Record<Predicting, (x: RawRows) => Eventually<ArrayLike<number>>>>
  if (model instanceof Pipeline && model[method] !== Pipeline.prototype[method]) return (model as Able)[method](x)
  const last: object = model instanceof Pipeline ? model.estimator_ : model
  const parts = last instanceof Classifier || last instanceof Regressor ? callOnSplits(last, method, rows) : undefined
  return parts ? concatenate<I32 | F64>(parts[0] instanceof Int32Array ? Int32Array : Float64Array, parts) : (last as Able)[method](rows)
}

const ofPredictions =
  (metric: OfPredictions, sign = 1, more: object = {}): Scorer =>
  async (model, x, y, weighted) => {
    const { rows, options } = lastOf(model, x)
    const predictions = await predictionsOf(model, 'predict', x, rows)
    return sign * metric((y ?? rows) as Dataset, predictions as ArrayLike<never>, { ...options, ...weighted, ...more })
  }

const ofScores =
  (
    metric: (truth: metrics.Truth, scores: ArrayLike<number>, options: Options) => number,
    sign = 1,
    methods: readonly Predicting[] = ['predictProba'],
  ): Scorer =>
  async (model, x, y, weighted) => {
    const { last, rows, options } = lastOf(model, x)
    const method = methods.find((name) => name in last)
    if (method === undefined)
      throw new ConfigError(
        `scoring: ${last.constructor.name} has no ${methods.join(' or ')} — expected a metric that uses only its predictions, such as accuracy`,
      )
    const scores = await predictionsOf(model, method, x, rows)
    return sign * metric((y ?? rows) as Dataset, scores, { ...options, ...weighted })
  }

/** The average precision of the class that `f1` and `recall` score. Of the classes 1 and 2, that is the first. */
function averagePrecision(truth: metrics.Truth, scores: ArrayLike<number>, options: Options): number {
  const { classes: labels = [] } = options
  if (labels.length !== 2 || positiveOf(labels) === labels[1]) return metrics.averagePrecisionScore(truth, scores, options)
  const isOfSecond = scores.length === truthValues('averagePrecision', truth).length
  const own = isOfSecond ? Float64Array.from(scores, (score) => -score) : scores
  return metrics.averagePrecisionScore(truth, own, { ...options, posLabel: labels[0] })
}

const positiveOf = (labels: readonly metrics.Label[]): metrics.Label => positive('scoring', { labels }, undefined, '')

const ranking = ['decisionFunction', 'predictProba'] as const
const { precisionScore, recallScore, f1Score } = metrics

const ofClasses = {
  accuracy: ofPredictions(metrics.accuracyScore),
  balancedAccuracy: ofPredictions(metrics.balancedAccuracyScore),
  precision: ofPredictions(precisionScore),
  precisionMacro: ofPredictions(precisionScore, 1, { average: 'macro' }),
  precisionWeighted: ofPredictions(precisionScore, 1, { average: 'weighted' }),
  recall: ofPredictions(recallScore),
  recallMacro: ofPredictions(recallScore, 1, { average: 'macro' }),
  recallWeighted: ofPredictions(recallScore, 1, { average: 'weighted' }),
  f1: ofPredictions(f1Score),
  f1Macro: ofPredictions(f1Score, 1, { average: 'macro' }),
  f1Micro: ofPredictions(f1Score, 1, { average: 'micro' }),
  f1Weighted: ofPredictions(f1Score, 1, { average: 'weighted' }),
  negLogLoss: ofScores(metrics.logLoss, -1),
  rocAuc: ofScores(metrics.rocAucScore, 1, ranking),
  averagePrecision: ofScores(averagePrecision, 1, ranking),
} as const

const ofValues = {
  r2: ofPredictions(metrics.r2Score),
  negMeanSquaredError: ofPredictions(metrics.meanSquaredError, -1),
  negRootMeanSquaredError: ofPredictions(metrics.rootMeanSquaredError, -1),
  negMeanAbsoluteError: ofPredictions(metrics.meanAbsoluteError, -1),
} as const

const ofGroups = {
  adjustedRandScore: ofPredictions(metrics.adjustedRandScore),
  adjustedMutualInfoScore: ofPredictions(metrics.adjustedMutualInfoScore),
} as const

/** The metrics for `scoring`, with scikit-learn's names. Errors are negated, so that higher is always better. */
export const scorers = { ...ofClasses, ...ofValues, ...ofGroups } as const satisfies Readonly<Record<string, Scorer>>

/** A name in {@link scorers}, or your own function. */
export type Scoring = keyof typeof scorers | Scorer

/**
 * Resolves `scoring` to scorers by name. The default is the `score` of the model.
 * @throws {ConfigError} for an unknown metric, or one that does not suit the task of the model
 */
export function scorersOf(model: AnyModel, scoring: Scoring | readonly Scoring[] = byItself): ReadonlyMap<string, Scorer> {
  const last = lastStep(model)
  const [predictions, fitting] =
    last instanceof Regressor ? ['values', ofValues] : 'classes_' in last ? ['classes', { ...ofClasses, ...ofGroups }] : ['groups', scorers]
  return withUniqueNames(
    [...new Set([scoring].flat())].map((each) => {
      if (typeof each === 'function') return [each.name === 'byItself' ? 'score' : each.name || 'score', each]
      const names = Object.keys(scorers)
      const nearest = nearestName(each, names)
      if (Object.hasOwn(fitting, each)) return [each, scorers[each]]
      if (Object.hasOwn(scorers, each)) {
        const expected = `expected one of ${Object.keys(fitting).join(', ')}, got ${each}`
        throw new ConfigError(`scoring: ${last.constructor.name} predicts ${predictions} — ${expected}`)
      }
      throw new ConfigError(
        `scoring: unknown metric '${each}' — expected one of ${names.join(', ')}${nearest ? ` (did you mean ${nearest}?)` : ''}`,
      )
    }),
  )
}

/** Numbers the scorers that have the same name, such as anonymous functions: `score`, `score2`. */
function withUniqueNames(named: readonly (readonly [string, Scorer])[]): Map<string, Scorer> {
  const unique = new Map<string, Scorer>()
  for (const [name, scorer] of named) {
    let free = name
    for (let number = 2; unique.has(free); number++) free = `${name}${number}`
    unique.set(free, scorer)
  }
  return unique
}

/** Warns about the scorers that cannot use `sampleWeight`. */
export function warnOfUnweighted(chosen: ReadonlyMap<string, Scorer>): void {
  for (const [name, scorer] of chosen) {
    const isWeighted = scorer.length >= 4 && !Object.values(ofGroups).includes(scorer)
    if (!isWeighted)
      warn(`scoring: ${name} ignores sampleWeight, so only the fits are weighted (pass a function of model, x, y and { sampleWeight })`)
  }
}

/** A positive class with more than this fraction of the rows is probably not the one to find. */
const frequentShare = 0.6

/** Names the positive class in a warning if it is the frequent one, because a model that never finds the other class then scores well. */
export function warnOfFrequentPositive(
  chosen: ReadonlyMap<string, Scorer>,
  countClasses: () => ReadonlyMap<metrics.Label, number>,
  names?: readonly string[],
): void {
  const metric = (['f1', 'precision', 'recall', 'averagePrecision'] as const).find((name) => chosen.get(name) === scorers[name])
  if (metric === undefined) return
  const counts = countClasses()
  if (counts.size !== 2) return
  const values = [...counts.keys()].sort((a, b) => (a < b ? -1 : 1))
  const classes = values.map((value) => names?.[Number(value)] ?? value)
  const scored = positiveOf(classes)
  const share = counts.get(values[classes.indexOf(scored)])! / sumOf([...counts.values()])
  // With the classes 0 and 1, the caller has chosen the positive one.
  if (share <= frequentShare || String(classes[1]) === '1') return
  const fix = 'to score the other class, pass a function that calls the metric with posLabel'
  warn(`scoring: ${metric} scores the class '${scored}', which has ${formatShare(share)} of the rows (${fix})`)
}

/** Whether a lower `score` is better, as for the RMSE of recommenders. Such a score must not rank candidates or columns. */
export const scoresByError = (model: object): boolean => lastStep(model as AnyModel) instanceof Recommender

/** The metric that ranks candidates if the caller names none. Undefined means the model's own `score`. */
export const rankingOf = (model: AnyModel): 'negRootMeanSquaredError' | undefined =>
  scoresByError(model) ? 'negRootMeanSquaredError' : undefined

const byItself: Scorer = (model, x, y, weighted) => {
  const { last, rows } = lastOf(model, x)
  if ('score' in last)
    return (last as { score(x: Rows, y?: Target, weighted?: metrics.Weighted): number | Promise<number> }).score(rows, y, weighted)
  throw new ConfigError(`scoring: ${last.constructor.name} has no method score — expected the option scoring, such as 'adjustedRandScore'`)
}
