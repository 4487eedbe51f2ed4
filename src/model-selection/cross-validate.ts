import { isDataset } from '../data/dataset.ts'
import { ConfigError } from '../errors.ts'
import { afterRows, type FitOptions } from '../estimators/estimator.ts'
import type { Target } from '../estimators/matrix.ts'
import { Pipeline, type RawRows } from '../estimators/pipeline.ts'
import type { Label } from '../metrics/labels.ts'
import { type Fold, type FoldMaker, KFold, StratifiedKFold } from './folds.ts'
import { type FoldScore, scoreFolds } from './score-folds.ts'
import type { AnyEstimator } from '../estimators/table.ts'
import { type AnyModel, type Scoring, scorersOf } from './scoring.ts'

/** Options of {@link crossValidate}, beside those of `fit`, whose `workers` are those of all folds together. */
export interface CrossValidateOptions {
  /** Folds: how many, or who cuts them, such as `new GroupKFold()` (default 5, of which each has all classes where there are some). */
  readonly cv?: number | FoldMaker
  /** What belongs together, one a row, for `GroupKFold`. */
  readonly groups?: ArrayLike<Label>
  /** What models are scored by, such as `'rocAuc'`, a function of your own, or several (default: their own `score`). */
  readonly scoring?: Scoring | readonly Scoring[]
  /** Score them on the rows that they have learned from, too (default false). */
  readonly returnTrainScore?: boolean
  /** Called after each fold with its score, how many are done, and how many there are. */
  readonly onFold?: (score: FoldScore, done: number, all: number) => void
}

/** What came out of every fold, in their order. */
export interface CrossValidation {
  /** By the first scoring. */
  readonly testScore: Float64Array
  /** By the name of each scoring. */
  readonly testScores: Readonly<Record<string, Float64Array>>
  readonly trainScores?: Readonly<Record<string, Float64Array>>
  readonly fitSeconds: Float64Array
  readonly scoreSeconds: Float64Array
  /** The models that have learned. */
  readonly estimators: readonly AnyModel[]
}

type How = CrossValidateOptions & Omit<FitOptions, 'out' | 'overwrite' | 'resume'>

/**
 * Scores an estimator or a pipeline on rows that it has not seen: each fold by a clone that has learned from the others.
 * @example
 * ```ts
 * const { testScore } = await crossValidate(new Pipeline(['auto', new GradientBoostingClassifier()]), adult, { workers: 2, scoring: 'rocAuc' })
 * ```
 * @throws {ConfigError} for a `scoring` of values where the model answers with classes, and the reverse
 * @throws The reason of an aborted `signal`, or what the first fold that failed has thrown
 */
export function crossValidate(model: AnyModel, x: RawRows, how?: How): Promise<CrossValidation>
export function crossValidate(model: AnyModel, x: RawRows, y: Target | undefined, how?: How): Promise<CrossValidation>
export async function crossValidate(model: AnyModel, x: RawRows, second?: Target | How, third?: How): Promise<CrossValidation> {
  const { y, how: given } = afterRows(second, third)
  const { cv, groups, scoring, returnTrainScore = false, onFold, ...how } = given
  const scorers = scorersOf(model, scoring)
  const folds = foldsOf(model, x, y, cv, groups)
  const [scores] = (await scoreFolds({ models: [model], x, y, folds, scorers, returnTrainScore, how, onFold })) as [FoldScore[]]
  const columns = (of: (score: FoldScore) => Readonly<Record<string, number>>): Record<string, Float64Array> =>
    Object.fromEntries([...scorers.keys()].map((name) => [name, Float64Array.from(scores, (score) => of(score)[name])]))
  const testScores = columns((score) => score.testScores)
  return {
    testScore: Object.values(testScores)[0],
    testScores,
    ...(returnTrainScore && { trainScores: columns((score) => score.trainScores!) }),
    fitSeconds: Float64Array.from(scores, ({ fitSeconds }) => fitSeconds),
    scoreSeconds: Float64Array.from(scores, ({ scoreSeconds }) => scoreSeconds),
    estimators: scores.map(({ estimator }) => estimator),
  }
}

/** The scores of {@link crossValidate} alone, one for each fold. */
export function crossValScore(model: AnyModel, x: RawRows, how?: How): Promise<Float64Array>
export function crossValScore(model: AnyModel, x: RawRows, y: Target | undefined, how?: How): Promise<Float64Array>
export async function crossValScore(model: AnyModel, x: RawRows, second?: Target | How, third?: How): Promise<Float64Array> {
  const { y, how } = afterRows(second, third)
  return (await crossValidate(model, x, y, how)).testScore
}

/** The folds of some rows: with all classes in each, where the model learns classes. */
export function foldsOf(
  model: AnyModel,
  x: RawRows,
  y: Target | undefined,
  cv: CrossValidateOptions['cv'] = 5,
  groups?: ArrayLike<Label>,
): readonly Fold[] {
  const isClassifier = 'classes_' in (model instanceof Pipeline ? (model.steps.at(-1) as AnyEstimator) : model)
  if (isClassifier && y === undefined && !(isDataset(x) && x.classes))
    throw new ConfigError('crossValidate: the rows have no classes — expected them as y, one a row')
  const Kind = isClassifier ? StratifiedKFold : KFold
  return (typeof cv === 'number' ? new Kind({ nSplits: cv }) : cv).split(x, y, groups)
}
