import type { Given } from '../given.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../errors.ts'
import { kinds, oneOf } from '../../option-checks.ts'
import { mostProducts, outputsOf } from '../../learners/linear/design.ts'
import { readConfig } from '../../records/run-folder.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import type { ClassWeight } from '../class-weight.ts'
import type { FitOptions, Plan } from '../estimator.ts'
import { isLargeOnProcesses, LinearClassifier, LinearRegressor } from './linear-model.ts'

interface LinearSVMOptions {
  /** What the rows count against the penalty (default 1). */
  readonly C?: number
  /** Default true. */
  readonly fitIntercept?: boolean
  /** The intercept is penalised as the weight of a column of this value: raise it for less (default 1). */
  readonly interceptScaling?: number
  /** Stop when the gradient is a smaller share of that at the start (default 1e-4). */
  readonly tol?: number
  /** Most steps (default 1000). */
  readonly maxIter?: number
  /** Order in which `LinearSVC` visits sparse rows of more than 1024 columns; other fits use no random numbers (default 1). */
  readonly seed?: number
}

/** Options of {@link LinearSVC}, with scikit-learn's names and meanings. */
export interface LinearSVCOptions extends LinearSVMOptions {
  /** Of rows on the wrong side of their margin: how far they are off, or its square (default `squaredHinge`). */
  readonly loss?: 'squaredHinge' | 'hinge'
  /** On the squares of the weights, or on their sizes, which makes many of them 0 (default `l2`). */
  readonly penalty?: 'l2' | 'l1'
  /** Weight of the rows of each class: by label, or `balanced` (default `none`). */
  readonly classWeight?: ClassWeight
}

/** Options of {@link LinearSVR}, with scikit-learn's names and meanings. */
export interface LinearSVROptions extends LinearSVMOptions {
  /** How far off costs nothing (default 0). */
  readonly epsilon?: number
  /** Of what is further off: how far, or its square (default `epsilonInsensitive`). */
  readonly loss?: 'epsilonInsensitive' | 'squaredEpsilonInsensitive'
}

const defaults = { C: 1, fitIntercept: true, interceptScaling: 1, tol: 1e-4, maxIter: 1000, seed: 1 }
const known = {
  C: kinds.positive,
  fitIntercept: kinds.flag,
  interceptScaling: kinds.positive,
  tol: kinds.notNegative,
  maxIter: kinds.count,
  seed: kinds.wholeNumber,
}

function planOf({ C, fitIntercept, interceptScaling, maxIter: maxSteps }: Required<LinearSVMOptions>, more: Record<string, unknown>): Plan {
  const systemOptions = { l2: 1 / C, fitIntercept, interceptL2: 1 / (C * interceptScaling ** 2), relative: true, ...more }
  return { system: 'lin-lbfgs', maxSteps, systemOptions }
}

/** Of many columns the curvature is too large to be written down. */
function withColumns(plan: Plan, data: Dataset): Plan {
  return widthOf(data) > mostProducts ? { ...plan, system: 'lin-newton-cg' } : plan
}

/**
 * Where the weights of the rows, C times their mean, exceed this, or columns are far from 0, L-BFGS can stop far from the optimum, and Newton steps do not. They cost the
 * square of the columns, so other large tables keep L-BFGS.
 */
const heavyRows = 100

/** Products of columns, over all rows and classes, that are summed in some hundredths of a second. */
const fewProducts = 2 ** 26

/** The plan with Newton steps where they are safer or take no longer. */
function withNewton(plan: Plan, data: Dataset, C: number, sampleWeight: ArrayLike<number> = []): Plan {
  if (plan.system !== 'lin-lbfgs') return plan
  let sum = 0
  for (let row = 0; row < sampleWeight.length; row++) sum += sampleWeight[row]
  const isHeavy = C * (sampleWeight.length > 0 ? sum / data.rows : 1) > heavyRows
  const { outputs } = outputsOf({ classes: data.classes?.length ?? 0 })
  if (!isHeavy && data.rows * widthOf(data) ** 2 * outputs > fewProducts) return plan
  // The gradient of a column far from 0 hides those of the others, and the last steps are few.
  const { tol } = plan.systemOptions as { readonly tol: number }
  return { ...plan, system: 'lin-newton', systemOptions: { ...plan.systemOptions, tol: 1e-6 * tol } }
}

/** Corners need products of all columns; of too many they are rounded a little. */
function withCorners(plan: Plan, data: Dataset): Plan {
  return widthOf(data) > mostProducts ? plan : { ...plan, system: 'lin-newton' }
}

/** Entries of sparse rows that one worker visits as fast as several meet; and how long rows may be for their penalty, so that few visits are enough. */
const [mostEntries, longestRows] = [2 ** 25, 1000]

/** Entries of each block that are looked at to find out how long rows are. */
const looks = 4096

/** Whether rows are better learned one by one, by their dual. */
function suitsDual(data: Dataset, C: number, interceptScaling: number): boolean {
  if (!isSparse(data.features) || widthOf(data) <= mostProducts) return false
  let [entries, squares] = [0, 0]
  for (const values of storedValues(data.features)) {
    entries += values.length
    if (entries > mostEntries) return false
    const stride = Math.ceil(values.length / looks)
    for (let at = 0; at < values.length; at += stride) squares += stride * values[at] ** 2
  }
  return C * (squares / data.rows + interceptScaling ** 2) <= longestRows
}

/** Every process of `lin-dual` loads all rows. A run that began with it must resume with it. */
function allowsDual(data: Dataset, how: FitOptions): boolean {
  const first = how.resume === undefined ? undefined : readConfig(how.resume)
  return first ? first.system === 'lin-dual' : !how.passes && !isLargeOnProcesses(data, how)
}

/** Classes by a linear support vector machine: of more than two, each against all others. @see Fan et al., LIBLINEAR, JMLR 9, 2008 */
export class LinearSVC extends LinearClassifier<LinearSVCOptions> {
  constructor(options: Given<LinearSVCOptions> = {}) {
    super({ ...defaults, loss: 'squaredHinge', penalty: 'l2', classWeight: 'none' }, options, {
      known: { ...known, loss: oneOf('squaredHinge', 'hinge'), penalty: oneOf('l2', 'l1') },
    })
  }

  protected plan(data: Dataset): Plan {
    const { loss, penalty, C, tol } = this.options
    if (penalty === 'l1' && loss === 'hinge')
      throw new ConfigError('LinearSVC: penalty l1 goes with squaredHinge alone — expected loss squaredHinge, got hinge')
    // As in LIBLINEAR: few rows of a class say little at the start.
    const counts = new Int32Array(data.classes!.length)
    for (const labels of storedValues(data.target!)) for (const each of labels) counts[each]++
    const plan = planOf(this.options, { loss, tol: (tol * Math.max(1, Math.min(...counts))) / data.rows })
    if (penalty === 'l1') {
      const systemOptions = { ...plan.systemOptions, l1: 1 / C, l2: 0, interceptL2: 0 }
      return { ...plan, system: 'lin-newton', systemOptions }
    }
    return loss === 'hinge' ? withCorners(plan, data) : withColumns(plan, data)
  }

  /** A class is learned row by row on one worker: more than there are classes to learn would wait. */
  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const { C, penalty, interceptScaling } = this.options
    const isDual = how.system
      ? how.system === 'lin-dual'
      : penalty === 'l2' && allowsDual(data, how) && suitsDual(data, C, interceptScaling)
    if (!isDual) return super.learn(data, withNewton(plan, data, C, how.sampleWeight), how)
    const { outputs } = outputsOf({ classes: data.classes!.length })
    // Slopes of single rows do not grow with their number.
    const systemOptions = { ...plan.systemOptions, tol: this.options.tol }
    return super.learn(
      data,
      { ...plan, system: 'lin-dual', systemOptions, seed: how.seed ?? this.options.seed },
      atMostWorkers(outputs, how),
    )
  }
}

/** Values by a linear support vector machine. Its default loss bears with rows that are far off. */
export class LinearSVR extends LinearRegressor<LinearSVROptions> {
  constructor(options: Given<LinearSVROptions> = {}) {
    super({ ...defaults, epsilon: 0, loss: 'epsilonInsensitive' }, options, {
      known: { ...known, epsilon: kinds.notNegative, loss: oneOf('epsilonInsensitive', 'squaredEpsilonInsensitive') },
    })
  }

  protected plan(data: Dataset): Plan {
    const { loss, epsilon, tol } = this.options
    const isSquared = loss === 'squaredEpsilonInsensitive'
    const plan = planOf(this.options, { loss: isSquared ? 'squaredEpsilon' : 'epsilon', epsilon, tol })
    return isSquared ? withColumns(plan, data) : withCorners(plan, data)
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, withNewton(plan, data, this.options.C, how.sampleWeight), how)
  }
}
