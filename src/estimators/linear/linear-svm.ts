import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import { mostProducts, outputsOf } from '../../systems/linear/parts/design.ts'
import { readConfig } from '../../engine/records/run-folder.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import type { ClassWeight } from '../class-weight.ts'
import { isLargeOnProcesses, LinearClassifier, LinearRegressor } from './linear-model.ts'
import { findSystem } from '../../systems/index.ts'
import { builtInOf } from '../chosen-system.ts'
import { type ColumnLimits, forPenalty, type UnitLimits } from '../warn-of-units.ts'
import { classCounts } from '../classifier.ts'
import { sumWeights } from '../../data/rows/lazy-weights.ts'
import { factsOf, hasRecipe } from '../../data/facts/tensor-facts.ts'
import { sumOf } from '../../base/sums.ts'

interface LinearSVMOptions {
  /** Inverse strength of the penalty: a larger value fits the training rows more closely (default: 1). */
  readonly C?: number
  /** Whether to learn an intercept (default: true). */
  readonly fitIntercept?: boolean
  /**
   * The intercept is penalised like the weight of a constant feature with this value. Raise it to penalise the intercept less (default: 1).
   */
  readonly interceptScaling?: number
  /** Stop when the gradient has fallen to this fraction of its initial size (default: 1e-4). */
  readonly tol?: number
  /** Maximum number of iterations (default: 1000). */
  readonly maxIter?: number
  /**
   * Seed of the order in which `LinearSVC` visits few or sparse rows with more than 1024 features. Other fits use no random numbers (default: 1).
   */
  readonly seed?: number
}

/** Options of {@link LinearSVC}, with scikit-learn's names and meanings. */
export interface LinearSVCOptions extends LinearSVMOptions {
  /** The loss of a row that violates its margin: the distance (`hinge`) or its square (default: `squaredHinge`). */
  readonly loss?: 'squaredHinge' | 'hinge'
  /** `l2` penalises the squared weights. `l1` penalises their absolute values, which makes many of them 0 (default: `l2`). */
  readonly penalty?: 'l2' | 'l1'
  /** A weight for each class name, or `balanced` to give all classes the same total weight (default: `none`). */
  readonly classWeight?: ClassWeight
}

/** Options of {@link LinearSVR}, with scikit-learn's names and meanings. */
export interface LinearSVROptions extends LinearSVMOptions {
  /** Errors up to this size have no loss (default: 0). */
  readonly epsilon?: number
  /** The loss of an error beyond `epsilon`: its size or its square (default: `epsilonInsensitive`). */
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

/** The intercept is penalised too, so it cannot make up for a column far from 0. */
function featureLimits({ C, interceptScaling }: Required<LinearSVMOptions>): ColumnLimits {
  return { ...forPenalty(1 / C), maxOffset: 50 * Math.max(1, interceptScaling * Math.sqrt(C)) }
}

function planOf({ C, fitIntercept, interceptScaling, maxIter: maxSteps }: Required<LinearSVMOptions>, more: Record<string, unknown>): Plan {
  const systemOptions = { l2: 1 / C, fitIntercept, interceptL2: 1 / (C * interceptScaling ** 2), relative: true, ...more }
  return { system: 'lin-lbfgs', maxSteps, systemOptions }
}

/** Uses Newton-CG if there are too many columns to store the Hessian. */
function withColumns(plan: Plan, data: Dataset): Plan {
  return widthOf(data) > mostProducts ? { ...plan, system: 'lin-newton-cg' } : plan
}

/**
 * If C times the mean row weight exceeds this, or if columns are far from 0, L-BFGS can stop far from the optimum, unlike Newton's method.
 * The cost of a Newton step grows with the square of the columns, so other large tables keep L-BFGS.
 */
const heavyRows = 100

/** A Hessian with this many multiplications, over all rows and classes, takes a few hundredths of a second. */
const fewProducts = 2 ** 26

/** Switches to Newton's method if it is more reliable or no slower. */
function withNewton(plan: Plan, data: Dataset, C: number, sampleWeight: ArrayLike<number> = []): Plan {
  // Only L-BFGS has the option `bend`. The other solvers already use Newton's method.
  if (!('bend' in findSystem(plan.system).options)) return plan
  const isHeavy = C * (sampleWeight.length > 0 ? sumWeights(sampleWeight).total / data.rows : 1) > heavyRows
  const { outputs } = outputsOf({ classes: data.classes?.length ?? 0 })
  if (!isHeavy && data.rows * widthOf(data) ** 2 * outputs > fewProducts) return plan
  // The tolerance is tightened, because the gradient of a column far from 0 dominates the others. This costs only a few more steps.
  const { tol } = plan.systemOptions as { readonly tol: number }
  return { ...plan, system: 'lin-newton', systemOptions: { ...plan.systemOptions, tol: 1e-6 * tol } }
}

/** A loss with a kink needs the full Hessian. With too many columns, the plan keeps L-BFGS, which smooths the kink slightly. */
function withCorners(plan: Plan, data: Dataset): Plan {
  return widthOf(data) > mostProducts ? plan : { ...plan, system: 'lin-newton' }
}

/**
 * Limits of the dual solver. Up to `mostEntries` non-zero values, one worker is as fast as several that synchronise. Up to a mean squared
 * row length of `longestRows` / C, few epochs are enough.
 */
const [mostEntries, longestRows] = [2 ** 25, 1000]

/** Number of values that are sampled from each block to estimate the length of the rows. */
const looks = 4096

/** Whether dual coordinate descent, which visits one row at a time, is the better solver. */
function suitsDual(data: Dataset, C: number, interceptScaling: number): boolean {
  const hasFewRows = data.rows <= widthOf(data)
  if (!(isSparse(data.features) || hasFewRows) || widthOf(data) <= mostProducts) return false
  if (hasRecipe(data.features) && sumOf(factsOf(data.features, data.normalize).map((split) => split.entries)) > mostEntries) return false
  let [entries, squares] = [0, 0]
  for (const values of storedValues(data.features)) {
    entries += values.length
    if (entries > mostEntries) return false
    const stride = Math.ceil(values.length / looks)
    for (let at = 0; at < values.length; at += stride) squares += stride * values[at] ** 2
  }
  // Rows of many scaled columns are long, but nearly orthogonal if they are few. Newton's method would take fifty times as long.
  if (hasFewRows && C * (squares + data.rows * interceptScaling ** 2) <= 2 * entries) return true
  return C * (squares / data.rows + interceptScaling ** 2) <= longestRows
}

const dividesRows = (how: FitOptions): boolean => how.systemOptions?.['parallel'] === 'rows'
const isDualSolver = (how: FitOptions): boolean => builtInOf(how)?.solvesDual === true

/** Every process of `lin-dual` loads all rows. A run that began with it must resume with it. */
function allowsDual(data: Dataset, how: FitOptions): boolean {
  const first = how.resume === undefined ? undefined : readConfig(how.resume)
  return first ? isDualSolver({ system: first.system }) : !how.passes && !isLargeOnProcesses(data, how)
}

/** A linear support vector classifier. More than two classes are fitted one-vs-rest. @see Fan et al., LIBLINEAR, JMLR 9, 2008 */
export class LinearSVC extends LinearClassifier<LinearSVCOptions> {
  constructor(options: Given<LinearSVCOptions> = {}) {
    super({ ...defaults, loss: 'squaredHinge', penalty: 'l2', classWeight: 'none' }, options, {
      known: { ...known, loss: oneOf('squaredHinge', 'hinge'), penalty: oneOf('l2', 'l1') },
    })
  }

  protected override unitLimits(): UnitLimits {
    return { features: featureLimits(this.options) }
  }

  protected plan(data: Dataset): Plan {
    const { loss, penalty, C, tol } = this.options
    if (penalty === 'l1' && loss === 'hinge')
      throw new ConfigError('LinearSVC: penalty l1 does not support this loss — expected loss squaredHinge, got hinge')
    // As in LIBLINEAR, the tolerance is scaled by the fraction of rows in the smallest class, which adds little to the initial gradient.
    const plan = planOf(this.options, { loss, tol: (tol * Math.max(1, Math.min(...classCounts(data)))) / data.rows })
    if (penalty === 'l1') {
      const systemOptions = { ...plan.systemOptions, l1: 1 / C, l2: 0, interceptL2: 0 }
      return { ...plan, system: 'lin-newton', systemOptions }
    }
    return loss === 'hinge' ? withCorners(plan, data) : withColumns(plan, data)
  }

  /** By default, the dual solver fits each class on one worker, so it uses at most one worker per class. */
  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const { C, penalty, interceptScaling } = this.options
    const isDual = how.system
      ? isDualSolver(how)
      : penalty === 'l2' && (dividesRows(how) || (allowsDual(data, how) && suitsDual(data, C, interceptScaling)))
    if (!isDual) return super.learn(data, withNewton(plan, data, C, how.sampleWeight), how)
    const { outputs } = outputsOf({ classes: data.classes!.length })
    // The dual solver tests the gradients of single rows, so its tolerance is not scaled by the number of rows.
    const systemOptions = { ...plan.systemOptions, tol: this.options.tol }
    const used = outputs === 1 ? 'one worker for two classes' : 'one worker per class'
    const why = `LinearSVC: the dual solver uses only ${used}, because each update needs the last one (the system lin-newton-cg uses all workers)`
    return super.learn(
      data,
      { ...plan, system: 'lin-dual', systemOptions, seed: how.seed ?? this.options.seed },
      dividesRows(how) ? how : atMostWorkers(outputs, how, why),
    )
  }
}

/** A linear support vector regressor. Its default loss is robust to outliers. */
export class LinearSVR extends LinearRegressor<LinearSVROptions> {
  constructor(options: Given<LinearSVROptions> = {}) {
    super({ ...defaults, epsilon: 0, loss: 'epsilonInsensitive' }, options, {
      known: { ...known, epsilon: kinds.notNegative, loss: oneOf('epsilonInsensitive', 'squaredEpsilonInsensitive') },
    })
  }

  protected override unitLimits({ rows }: Dataset): UnitLimits {
    const { C, epsilon, loss, interceptScaling } = this.options
    // With an absolute loss, each row adds at most C to a weight.
    const reach = loss === 'epsilonInsensitive' ? Math.max(20, C * rows) : Infinity
    return {
      features: featureLimits(this.options),
      target: { minSpan: 5 * epsilon, maxSpan: reach, maxOffset: Math.min(reach, 100 * Math.max(1, C)) * interceptScaling ** 2 },
    }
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
