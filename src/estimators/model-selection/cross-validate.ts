import { type Kind, kinds, requireKind } from '../../base/option-checks.ts'
import { warn, warningScope } from '../../base/warn.ts'
import { requireWeights } from '../partial-fit.ts'
import { upTo } from '../../base/up-to.ts'
import { classCounts } from '../../data/rows/class-counts.ts'
import { classesIn, unseenClasses, unseenInViews } from './fold-classes.ts'
import { type FoldView, foldViews } from './fold-views.ts'
import { checkGroups, splitLike, splittersIn } from './groups.ts'
import { countRows } from './rows.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { afterRows, type FitOptions } from '../estimator.ts'
import { requireLength, type Target, withTargetInMemory } from '../matrix.ts'
import type { RawRows } from '../pipeline.ts'
import type { Label } from '../../data/metrics/labels.ts'
import { type Fold, type FoldMaker, GroupKFold, KFold, StratifiedKFold } from './folds.ts'
import { type FoldRun, type FoldScore, scoreFolds } from './score-folds.ts'
import { type AnyModel, type Scoring, scorersOf, warnOfFrequentPositive, warnOfUnweighted } from './scoring.ts'
import { lastStep } from '../ensemble/members.ts'
import { shareOutPasses } from '../../run/prepare/use-workers.ts'
import { withListeners } from '../../base/callbacks.ts'

/** Options of {@link crossValidate}, in addition to those of `fit`. `workers` is the total for all folds. */
export interface CrossValidateOptions {
  /** Number of folds, or a splitter such as `new GroupKFold()` (default: 5, stratified for classifiers). */
  readonly cv?: number | FoldMaker
  /** The group of each row. The folds keep each group together, also those of the model itself. */
  readonly groups?: ArrayLike<Label>
  /** The metric, such as `'rocAuc'`, your own function, or a list of these (default: the `score` of the model). */
  readonly scoring?: Scoring | readonly Scoring[]
  /** Whether to also score each model on its training rows (default: false). */
  readonly returnTrainScore?: boolean
  /** Called after each fold with its result, the number of finished folds, and the total number of folds. */
  readonly onFold?: (score: FoldScore, done: number, all: number) => void
}

/** The results of all folds, in order. */
export interface CrossValidation {
  /** The score of each fold for the first metric of `scoring`. */
  readonly testScore: Float64Array
  /** The scores of each fold, keyed by the name of the metric. */
  readonly testScores: Readonly<Record<string, Float64Array>>
  readonly trainScores?: Readonly<Record<string, Float64Array>>
  readonly fitSeconds: Float64Array
  readonly scoreSeconds: Float64Array
  /** The fitted model of each fold. */
  readonly estimators: readonly AnyModel[]
}

type How = CrossValidateOptions & Omit<FitOptions, 'out' | 'overwrite' | 'resume'>

/**
 * Scores an estimator or a pipeline by cross-validation. Each fold is scored by a clone that was fitted on the other folds.
 * @example
 * ```ts
 * const model = new Pipeline(['auto', new GradientBoostingClassifier()])
 * const { testScore } = await crossValidate(model, adult, { workers: 2, scoring: 'rocAuc' })
 * ```
 * @throws {ConfigError} for a regression metric with a classifier, or the reverse
 * @throws The reason of an aborted `signal`
 * @throws The error of the first fold that fails
 */
export function crossValidate(model: AnyModel, x: RawRows, how?: How): Promise<CrossValidation>
export function crossValidate(model: AnyModel, x: RawRows, y: Target | undefined, how?: How): Promise<CrossValidation>
export async function crossValidate(model: AnyModel, x: RawRows, second?: Target | How, third?: How): Promise<CrossValidation> {
  const { y, how } = afterRows(second, third)
  return await withListeners(how, (watched) => validate(model, x, y, watched))
}

async function validate(model: AnyModel, x: RawRows, y: Target | undefined, given: How): Promise<CrossValidation> {
  using _warnings = warningScope()
  const { cv, scoring, returnTrainScore = false, onFold, ...how } = given
  using _passes = shareOutPasses(x, how)
  const scorers = scorersOf(model, scoring)
  const request = { model, x, y, scorers, how }
  const folds = viewsOf('crossValidate', request, cv) ?? foldsOf('crossValidate', request, cv)
  const scores = await scoreFolds({ model, x: splitLike(x, cv, how.groups), y, folds, scorers, returnTrainScore, how, onFold })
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

/** Like {@link crossValidate}, but returns only the test score of each fold. */
export function crossValScore(model: AnyModel, x: RawRows, how?: How): Promise<Float64Array>
export function crossValScore(model: AnyModel, x: RawRows, y: Target | undefined, how?: How): Promise<Float64Array>
export async function crossValScore(model: AnyModel, x: RawRows, second?: Target | How, third?: How): Promise<Float64Array> {
  const { y, how } = afterRows(second, third)
  if (!how.onFold && (how.returnTrainScore || [how.scoring].flat().length > 1))
    warn('crossValScore: returns only the test scores of the first metric (use crossValidate for returnTrainScore or several metrics)')
  return (await crossValidate(model, x, y, how)).testScore
}

/** The check of the option `cv`. */
export const cvKind: Kind = {
  expected: 'a number of folds or a splitter',
  fits: (value) => kinds.count.fits(value) || (kinds.object.fits(value) && 'split' in (value as object)),
}

/** Whether a fold has a test row with a weight above 0. */
export const hasWeight = ([, test]: Fold, weights: ArrayLike<number> | undefined): boolean =>
  !weights || test.some((row) => weights[row] > 0)

type FoldRequest = Pick<FoldRun, 'model' | 'x' | 'y' | 'scorers' | 'how'>

/** If `cv` is a number and the model is a classifier, the folds are stratified. */
function splitterOf(who: string, isClassifier: boolean, cv: CrossValidateOptions['cv'] = 5): FoldMaker {
  requireKind(who, 'cv', cvKind, cv)
  return typeof cv === 'number' ? new (isClassifier ? StratifiedKFold : KFold)({ nSplits: cv }) : cv
}

/** {@link foldsOf} for a large table. Undefined if the folds need row numbers, such as to select from the lists of the caller. */
function viewsOf(who: string, { model, x, y, scorers, how }: FoldRequest, cv: CrossValidateOptions['cv']): readonly FoldView[] | undefined {
  const isClassifier = 'classes_' in lastStep(model)
  if (y || how.sampleWeight || how.groups || !isDataset(x) || (isClassifier && !x.classes)) return undefined
  const views = foldViews(x, splitterOf(who, isClassifier, cv))
  if (!views || !isClassifier) return views
  const unseen = unseenInViews(who, x, views)
  if (unseen) warn(unseen.message)
  warnOfFrequentPositive(scorers, () => new Map([...classCounts(x).sizes.entries()].filter(([, size]) => size > 0)), x.classes)
  return views
}

/** Splits the rows into folds, and warns if their scores will mislead. */
export function foldsOf(who: string, { model, x, y, scorers, how }: FoldRequest, cv: CrossValidateOptions['cv']): readonly Fold[] {
  const { groups, sampleWeight: weights } = how
  const rows = countRows(x)
  const isClassifier = 'classes_' in lastStep(model)
  if (isClassifier && y === undefined && !(isDataset(x) && x.classes))
    throw new ConfigError(`${who}: the rows have no classes — expected classes as y, one per row`)
  if (y) requireLength(who, y, rows)
  const splitter = splitterOf(who, isClassifier, groups && typeof cv !== 'object' ? new GroupKFold({ nSplits: cv ?? 5 }) : cv)
  if (weights) {
    requireWeights(who, weights, rows)
    warnOfUnweighted(scorers)
  }
  checkGroups(who, groups, rows, [{ owner: who, cv }, ...splittersIn(model)])
  const folds = splitter.split(x, y, groups)
  if (!folds.every((fold) => hasWeight(fold, weights)))
    warn(`${who}: sampleWeight is 0 for all test rows of a fold, so that fold has no score (remove these rows, or shuffle the folds)`)
  if (isClassifier) {
    const data = x as Dataset
    const classes = y ? { labels: y, weights } : { labels: withTargetInMemory(data).target!.values, names: data.classes, weights }
    const unseen = unseenClasses(who, classes, folds)
    if (unseen) warn(unseen.message)
    const { labels, names } = classes
    warnOfFrequentPositive(scorers, () => classesIn({ labels }, upTo(labels.length)), names)
  }
  return folds
}
