import type { Dataset } from '../data/dataset.ts'
import { ConfigError } from '../errors.ts'
import type { Rows, Target } from '../estimators/matrix.ts'
import { Pipeline, type RawRows } from '../estimators/pipeline.ts'
import { Regressor } from '../estimators/regressor.ts'
import type { AnyEstimator } from '../estimators/table.ts'
import * as metrics from '../metrics/index.ts'
import { nearestName } from '../nearest-name.ts'

/** An estimator, or a pipeline of some. */
export type AnyModel = AnyEstimator | Pipeline

/** Says how good a model that has learned is for some rows: the higher, the better. */
export type Scorer = (model: AnyModel, x: RawRows, y: Target | undefined) => number | Promise<number>

type Options = Pick<metrics.ClassOptions, 'classes'>
type OfAnswers = (truth: metrics.Truth<never>, answers: ArrayLike<never>, options: metrics.ClassOptions) => number

/** What the last step of a model sees, and what it has to say of classes. */
function lastOf(model: AnyModel, x: RawRows): { readonly last: AnyEstimator; readonly rows: Rows; readonly options: Options } {
  const isPipeline = model instanceof Pipeline
  const last = isPipeline ? model.estimator_ : model
  const { classes_: classes } = last as { readonly classes_?: readonly metrics.Label[] }
  return { last, rows: isPipeline ? model.transform(x) : (x as Rows), options: { classes } }
}

const ofAnswers =
  (metric: OfAnswers, sign = 1, more: object = {}): Scorer =>
  async (model, x, y) => {
    const { last, rows, options } = lastOf(model, x)
    return sign * metric((y ?? rows) as Dataset, (await last.predict(rows)) as ArrayLike<never>, { ...options, ...more })
  }

const ofScores =
  (metric: (truth: metrics.Truth, scores: ArrayLike<number>, options: Options) => number, sign = 1, methods = ['predictProba']): Scorer =>
  async (model, x, y) => {
    const { last, rows, options } = lastOf(model, x)
    const method = methods.find((name) => name in last)
    if (method === undefined)
      throw new ConfigError(
        `scoring: ${last.constructor.name} has no ${methods.join(' or ')} — expected a scoring of its answers, such as accuracy`,
      )
    const scores = await (last as unknown as Readonly<Record<string, (x: Rows) => ArrayLike<number> | Promise<ArrayLike<number>>>>)[method](
      rows,
    )
    return sign * metric((y ?? rows) as Dataset, scores, options)
  }

const ranking = ['decisionFunction', 'predictProba']
const { precisionScore, recallScore, f1Score } = metrics

const ofClasses = {
  accuracy: ofAnswers(metrics.accuracyScore),
  balancedAccuracy: ofAnswers(metrics.balancedAccuracyScore),
  precision: ofAnswers(precisionScore),
  precisionMacro: ofAnswers(precisionScore, 1, { average: 'macro' }),
  precisionWeighted: ofAnswers(precisionScore, 1, { average: 'weighted' }),
  recall: ofAnswers(recallScore),
  recallMacro: ofAnswers(recallScore, 1, { average: 'macro' }),
  recallWeighted: ofAnswers(recallScore, 1, { average: 'weighted' }),
  f1: ofAnswers(f1Score),
  f1Macro: ofAnswers(f1Score, 1, { average: 'macro' }),
  f1Micro: ofAnswers(f1Score, 1, { average: 'micro' }),
  f1Weighted: ofAnswers(f1Score, 1, { average: 'weighted' }),
  negLogLoss: ofScores(metrics.logLoss, -1),
  rocAuc: ofScores(metrics.rocAucScore, 1, ranking),
  averagePrecision: ofScores(metrics.averagePrecisionScore, 1, ranking),
} as const

const ofValues = {
  r2: ofAnswers(metrics.r2Score),
  negMeanSquaredError: ofAnswers(metrics.meanSquaredError, -1),
  negRootMeanSquaredError: ofAnswers(metrics.rootMeanSquaredError, -1),
  negMeanAbsoluteError: ofAnswers(metrics.meanAbsoluteError, -1),
} as const

const ofGroups = {
  adjustedRandScore: ofAnswers(metrics.adjustedRandScore),
  adjustedMutualInfoScore: ofAnswers(metrics.adjustedMutualInfoScore),
} as const

/** What a model can be scored by, with scikit-learn's names; errors have a minus, so that more is better. */
export const scorers = { ...ofClasses, ...ofValues, ...ofGroups } as const satisfies Readonly<Record<string, Scorer>>

/** A name of {@link scorers}, or a function of your own. */
export type Scoring = keyof typeof scorers | Scorer

/**
 * Scorers by their names. Without any: what `score` of the model says.
 * @throws {ConfigError} for a name that there is not, or that scores other answers than the model's
 */
export function scorersOf(model: AnyModel, scoring: Scoring | readonly Scoring[] = byItself): ReadonlyMap<string, Scorer> {
  const last = model instanceof Pipeline ? (model.steps.at(-1) as AnyEstimator) : model
  const [answers, fitting] =
    last instanceof Regressor ? ['values', ofValues] : 'classes_' in last ? ['classes', { ...ofClasses, ...ofGroups }] : ['groups', scorers]
  return new Map(
    [scoring].flat().map((each) => {
      if (typeof each === 'function') return [each.name === 'byItself' ? 'score' : each.name || 'score', each]
      const names = Object.keys(scorers)
      const nearest = nearestName(each, names)
      if (Object.hasOwn(fitting, each)) return [each, scorers[each]]
      if (Object.hasOwn(scorers, each)) {
        const expected = `expected one of ${Object.keys(fitting).join(', ')}, got ${each}`
        throw new ConfigError(`scoring: ${last.constructor.name} answers with ${answers} — ${expected}`)
      }
      throw new ConfigError(
        `scoring: there is no ${each} — expected one of ${names.join(', ')}${nearest ? ` (did you mean ${nearest}?)` : ''}`,
      )
    }),
  )
}

const byItself: Scorer = (model, x, y) => {
  const { last, rows } = lastOf(model, x)
  if ('score' in last) return (last as AnyEstimator & { score(x: Rows, y?: Target): number | Promise<number> }).score(rows, y)
  throw new ConfigError(`scoring: ${last.constructor.name} has no score of its own — expected scoring, such as 'adjustedRandScore'`)
}
