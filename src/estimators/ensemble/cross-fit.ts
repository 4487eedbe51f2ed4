/** Predicts each row with a model that was fitted on other rows. */
import type { Dataset } from '../../data/dataset.ts'
import { consecutiveFolds, rowsBy, rowsOfFolds, stratifiedFolds } from '../../data/rows/fold-numbers.ts'
import { take } from '../../data/rows/take.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Kind, kinds } from '../../base/option-checks.ts'
import { choosesWorkers } from '../../run/launch/auto-workers.ts'
import { fitSize } from '../../systems/job-sizes.ts'
import { Estimator, type FitOptions } from '../estimator.ts'
import { inLanes } from '../model-selection/in-lanes.ts'
import { type Member, MetaEstimator } from '../meta-estimator.ts'
import type { Label } from '../../data/metrics/labels.ts'
import { warn } from '../../base/warn.ts'
import { unseenClasses } from '../model-selection/fold-classes.ts'
import { type Fold, GroupKFold, KFold } from '../model-selection/folds.ts'
import type { GroupedFitOptions } from '../model-selection/groups.ts'
import { requireWeights } from '../partial-fit.ts'
import { ask, fitMember, type Method } from './members.ts'
import { fabricOf } from '../../fabric/host-choice.ts'

type Folds = readonly Fold[]

/** A number of folds, which keep the class proportions for a classifier, or a splitter such as `new KFold({ shuffle: true })`. */
export type Splitting = number | { split(x: Dataset, y?: ArrayLike<Label>, groups?: ArrayLike<Label>): Folds }

/** The check of the option `cv`. A saved file does not restore a splitter, so only {@link foldsOf} requires its method. */
export const splitting: Kind = {
  expected: 'an integer of at least 2, or a splitter such as new KFold()',
  fits: (value) => kinds.object.fits(value) || (kinds.count.fits(value) && value !== 1),
}

/** If the models of the folds have never seen the class of more than this fraction of the rows, their answers are useless. */
const mostUnseen = 0.25

/**
 * @param data - Rows with their target in memory
 * @throws {ConfigError} if there are too few rows, or the weights are invalid
 */
export function foldsOf(who: string, cv: Splitting, data: Dataset, { sampleWeight: weights, groups }: GroupedFitOptions): Folds {
  if (weights !== undefined) requireWeights(who, weights, data.rows)
  const folds = splitRows(who, cv, data, groups)
  const classes = { labels: data.target!.values, names: data.classes, weights }
  const unseen = data.classes && unseenClasses(who, classes, folds)
  if (!unseen) return folds
  // Other splitters may keep groups or times apart, which stratified folds would mix.
  if (unseen.share > mostUnseen && cv.constructor === KFold) {
    const stratified = rowsOfFolds(stratifiedFolds([...rowsBy<number>(classes.labels).values()], folds.length), folds.length)
    const remaining = unseenClasses(who, classes, stratified)
    if ((remaining?.share ?? 0) < unseen.share) {
      warn(`${who}: KFold leaves a class out of the training rows of a fold, so stratified folds are used instead (use StratifiedKFold)`)
      if (remaining) warn(remaining.message)
      return stratified
    }
  }
  warn(unseen.message)
  return folds
}

function splitRows(who: string, cv: Splitting, data: Dataset, groups: GroupedFitOptions['groups']): Folds {
  if (typeof cv === 'object') {
    if (typeof cv.split === 'function') return cv.split(data, data.target!.values, groups)
    throw new ConfigError(`${who}: cv has no method split — expected ${splitting.expected} (saved files do not keep a splitter)`)
  }
  if (groups) return new GroupKFold({ nSplits: cv }).split(data, undefined, groups)
  const byClass = data.classes && [...rowsBy<number>(data.target!.values).values()]
  const most = byClass ? byClass.reduce((largest, { length }) => Math.max(largest, length), 0) : data.rows
  if (most < cv)
    throw new ConfigError(
      `${who}: ${most} rows${byClass ? ' of the largest class' : ''} are too few for ${cv} folds — expected a smaller cv`,
    )
  return rowsOfFolds(byClass ? stratifiedFolds(byClass, cv) : consecutiveFolds(data.rows, cv), cv)
}

const shortFitSeconds = 0.1

/** Fits a member on each set of rows. If the first fit was too short to repay several workers, the others get one worker each. */
export async function fitEach(
  member: Member,
  data: Dataset,
  how: FitOptions,
  sets: readonly (Int32Array | undefined)[],
): Promise<Member[]> {
  const fitted = [await fitMember(member, data, how, sets[0])]
  const lanes = lanesAfter(fitted[0], data, how)
  await inLanes(sets.slice(1), { lanes, signal: how.signal }, async (rows, signal, at) => {
    fitted[at + 1] = await fitMember(member, data, lanes > 1 ? { ...how, workers: 1, signal } : how, rows)
  })
  return fitted
}

function lanesAfter(first: Member, data: Dataset, how: FitOptions): number {
  const { workers, system, memory } = how
  const run = first instanceof Estimator && !(first instanceof MetaEstimator) && first.lastRun
  if (!run || typeof workers !== 'number' || workers === 1 || fabricOf(how) !== 'threads' || system || memory) return 1
  // A system has a size only if its result does not depend on the workers.
  const size = choosesWorkers({ ...how, workers: 'auto' }) && fitSize({ ...run.config, data, maxSteps: run.summary.steps })
  return size && size.seconds < shortFitSeconds ? workers : 1
}

/**
 * The answers for all rows, `[rows, n]`, each from the model of the fold that holds the row out.
 * @throws {ConfigError} unless each row is held out exactly once
 */
export async function heldOutAnswers(
  who: string,
  { member, method, data, folds }: { readonly member: Member; readonly method: Method; readonly data: Dataset; readonly folds: Folds },
  how: FitOptions,
): Promise<Float64Array> {
  const times = new Int32Array(data.rows)
  for (const [, test] of folds) for (const row of test) times[row]++
  if (times.some((count) => count !== 1))
    throw new ConfigError(`${who}: cv does not test each row exactly once — expected a splitter that does, such as KFold`)
  let all: Float64Array | undefined
  for (const [train, test] of folds) {
    const answers = await ask(await fitMember(member, data, how, train), method, take(data, test))
    const width = answers.length / test.length
    all ??= new Float64Array(data.rows * width)
    for (let i = 0; i < test.length; i++) for (let j = 0; j < width; j++) all[test[i] * width + j] = answers[i * width + j]
  }
  return all!
}
