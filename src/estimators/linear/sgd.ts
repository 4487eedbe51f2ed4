import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isSparse } from '../../data/sparse.ts'
import { sgdBlock } from '../../systems/linear/parts/sgd-block.ts'
import type { SgdOptions } from '../../systems/linear/parts/sgd-models.ts'
import { resolveOptions } from '../../systems/define.ts'
import { linSgd } from '../../systems/linear/lin-sgd.ts'
import { schedules, sgdLosses } from '../../base/kernels/sgd-rows.ts'
import { classShares } from '../../systems/shared/class-shares.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Kind, kinds, oneOf, shown } from '../../base/option-checks.ts'
import { type ClassWeight, weightsOfLabels } from '../class-weight.ts'
import { requireTwoClasses } from '../classifier.ts'
import type { Rows, Target } from '../matrix.ts'
import { cannotContinue, type PartialFitOptions } from '../partial-fit.ts'
import { requireSquares } from '../require-squares.ts'
import { isLargeOnProcesses, type Linear, LinearClassifier, LinearRegressor, penaltyNames } from './linear-model.ts'
import { forGradientSteps, type UnitLimits } from '../warn-of-units.ts'
import { optionTable } from '../read-options.ts'

/** Options of {@link SGDRegressor}, with scikit-learn's names and meanings. */
export interface SGDRegressorOptions {
  /** The loss function. `huber` and `epsilonInsensitive` are robust to outliers (default: `squaredError`). */
  readonly loss?: 'squaredError' | 'huber' | 'epsilonInsensitive' | 'squaredEpsilonInsensitive'
  /** The penalty on the weights. `l1` makes many weights 0, and `elasticnet` mixes both by `l1Ratio` (default: `l2`). */
  readonly penalty?: 'l2' | 'l1' | 'elasticnet' | 'none'
  /** Strength of the penalty, which is added to the mean loss (default: 1e-4). */
  readonly alpha?: number
  /** Fraction of the `elasticnet` penalty that is L1, 0 to 1 (default: 0.15). */
  readonly l1Ratio?: number
  /** Whether to learn an intercept (default: true). */
  readonly fitIntercept?: boolean
  /** Maximum number of epochs (default: 1000). */
  readonly maxIter?: number
  /** The objective must fall by more than this to count as an improvement; `null` runs all epochs (default: 1e-3). */
  readonly tol?: number | null
  /** Stop after this many epochs without an improvement (default: 5). */
  readonly nIterNoChange?: number
  /** Whether to shuffle the rows in every epoch (default: true). */
  readonly shuffle?: boolean
  /** The threshold ε of `huber` and the ε-insensitive losses (default: 0.1). */
  readonly epsilon?: number
  /**
   * The learning rate schedule. `constant` is eta0, `optimal` is 1 / (alpha·(t₀ + t)), and `invscaling` is eta0 / t^powerT. `adaptive`
   * divides the rate by 5 when the loss stops falling (default: `invscaling` for regression, `optimal` for classification).
   */
  readonly learningRate?: (typeof schedules)[number]
  /** Initial learning rate (default: 0.01). */
  readonly eta0?: number
  /** Exponent of the `invscaling` schedule (default: 0.25 for regression, 0.5 for classification). */
  readonly powerT?: number
  /** Whether to predict with the average of the weights over all steps. A number starts averaging at that step (default: false). */
  readonly average?: boolean | number
  /** Seed of the row order (default: 1). */
  readonly seed?: number
}

/** Options of {@link SGDClassifier}, with scikit-learn's names and meanings. */
export interface SGDClassifierOptions extends Omit<SGDRegressorOptions, 'loss'> {
  /** The loss function. `hinge` gives a linear SVM, `logLoss` logistic regression, and `perceptron` the perceptron (default: `hinge`). */
  readonly loss?: 'hinge' | 'logLoss' | 'modifiedHuber' | 'squaredHinge' | 'perceptron' | Required<SGDRegressorOptions>['loss']
  /** A weight for each class name, or `balanced` to give all classes the same total weight (default: `none`). */
  readonly classWeight?: ClassWeight
}

/** `null` has already been converted to Infinity here. */
const tolerance: Kind = {
  expected: 'a number of at least 0, or null',
  fits: (value) => value === Infinity || kinds.notNegative.fits(value),
}
const averaging: Kind = { expected: 'true, false or a step', fits: (value) => kinds.flag.fits(value) || kinds.wholeNumber.fits(value) }

const { defaults, known: sharedChecks } = optionTable<Omit<SGDRegressorOptions, 'loss' | 'learningRate' | 'powerT'>>({
  penalty: ['l2', oneOf(...penaltyNames)],
  alpha: [1e-4, kinds.notNegative],
  l1Ratio: [0.15, kinds.share],
  fitIntercept: [true, kinds.flag],
  maxIter: [1000, kinds.count],
  tol: [1e-3, tolerance],
  nIterNoChange: [5, kinds.count],
  shuffle: [true, kinds.flag],
  epsilon: [0.1, kinds.notNegative],
  eta0: [0.01, kinds.notNegative],
  average: [false, averaging],
  seed: [1],
})
const known = { ...sharedChecks, loss: oneOf(...sgdLosses, 'auto'), learningRate: oneOf(...schedules), powerT: kinds.number }

function planOf(who: string, options: Omit<Required<SGDRegressorOptions>, 'loss'> & { readonly loss: string }): Plan {
  const { penalty, alpha, l1Ratio, maxIter: maxSteps, nIterNoChange, tol, average, seed, ...systemOptions } = options
  if (alpha === 0 && options.learningRate === 'optimal')
    throw new ConfigError(
      `${who}: learningRate optimal divides by alpha — expected alpha above 0, got 0 (raise alpha, or choose another learningRate)`,
    )
  const penalties = { alpha, penalised: penalty !== 'none', l1Ratio: { l2: 0, l1: 1, elasticnet: l1Ratio, none: 0 }[penalty] }
  const stops = Number.isFinite(tol) ? { tol, patience: nIterNoChange } : { tol: 0, patience: Number.MAX_SAFE_INTEGER }
  return { system: 'lin-sgd', maxSteps, seed, systemOptions: { ...systemOptions, ...penalties, ...stops, average: Number(average) } }
}

/** If every process of `lin-sgd` visits all rows, a large dataset stays on the disk. A resumed run reads its rows as before. */
function withPasses(data: Dataset, how: FitOptions): FitOptions {
  if (how.systemOptions?.['parallel'] === 'rows') return how
  const isOpen = how.passes === undefined && how.resume === undefined && (how.system ?? linSgd.id) === linSgd.id
  return isOpen && isLargeOnProcesses(data, how) && !isSparse(data.features) ? { ...how, passes: true } : how
}

/** The model after one epoch over a block. */
function afterBlock(who: string, plan: Plan, data: Dataset, before: Linear | undefined, sampleWeight?: ArrayLike<number>): Linear {
  const { classWeight = 'none', ...given } = plan.systemOptions as { readonly classWeight?: ClassWeight }
  if (typeof classWeight === 'string' && classWeight !== 'none')
    throw new ConfigError(
      `${who}: partialFit cannot balance classes — expected a weight for each class as classWeight, got ${shown(classWeight)}`,
    )
  if (before && !before['nextStep']) throw cannotContinue(who)
  requireSquares(who, data)
  const options = resolveOptions(linSgd, given) as unknown as SgdOptions
  if (!sgdLosses.includes(options.loss))
    throw new ConfigError(`${who}: unknown loss ${shown(options.loss)} — expected ${sgdLosses.join(', ')}`)
  const classWeights = classWeight === 'none' ? undefined : weightsOfLabels(who, classWeight, data)
  return sgdBlock(data, before, { ...options, seed: plan.seed!, sampleWeight, classWeights }) as Linear
}

/**
 * A linear classifier that is fitted by stochastic gradient descent, one row at a time. It is fast on many rows, and needs features of
 * similar scale. More than two classes are fitted one-vs-rest.
 * @see Bottou, Large-scale machine learning with stochastic gradient descent, COMPSTAT 2010
 */
export class SGDClassifier extends LinearClassifier<SGDClassifierOptions> {
  protected override readonly balances = 'rows'

  constructor(options: Given<SGDClassifierOptions> = {}) {
    super({ ...defaults, loss: 'hinge', learningRate: 'optimal', powerT: 0.5, classWeight: 'none' }, options, { known })
  }

  protected override unitLimits(): UnitLimits {
    return { features: forGradientSteps }
  }

  protected plan(): Plan {
    return planOf('SGDClassifier', this.options)
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, withPasses(data, how))
  }

  /** Runs one epoch over a block of rows, continuing from the current weights and learning rate. The first call needs `classes`. */
  partialFit(x: Rows, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, y: Target | undefined, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, second?: Target | PartialFitOptions, third?: PartialFitOptions): Promise<this> {
    return this.learnBlock(x, second, third, (data, before, { sampleWeight }) => {
      requireTwoClasses('SGDClassifier', data)
      return { model: afterBlock('SGDClassifier', this.plan(), data, before, sampleWeight) }
    })
  }

  /** Probability of every class, float64 `[rows, classes]`. @throws {ConfigError} unless the loss is `logLoss` */
  predictProba(x: Rows): Float64Array {
    const { loss } = this.options
    if (loss !== 'logLoss') throw new ConfigError(`SGDClassifier: ${loss} gives no probabilities — expected loss logLoss`)
    const scores = this.decisionFunction(x)
    const classes = this.classes_.length
    if (classes === 2) return classShares(scores, 2)
    // The one-vs-rest probabilities are normalised to sum to 1.
    const shares = scores.map((score) => 1 / (1 + Math.exp(-score)))
    for (let first = 0; first < shares.length; first += classes) {
      const own = shares.subarray(first, first + classes)
      const sum = own.reduce((a, b) => a + b)
      for (let k = 0; k < classes; k++) own[k] = sum === 0 ? 1 / classes : own[k] / sum
    }
    return shares
  }
}

/** A linear regressor that is fitted by stochastic gradient descent, like {@link SGDClassifier}. */
export class SGDRegressor extends LinearRegressor<SGDRegressorOptions> {
  constructor(options: Given<SGDRegressorOptions> = {}) {
    super({ ...defaults, loss: 'squaredError', learningRate: 'invscaling', powerT: 0.25 }, options, { known })
  }

  protected override unitLimits(): UnitLimits {
    // The steps of a squared loss grow with the target.
    const isSquared = this.options.loss.startsWith('squared')
    return { features: forGradientSteps, target: isSquared ? { minSpan: 0.05, maxOffset: 1e6 } : forGradientSteps }
  }

  protected plan(): Plan {
    return planOf('SGDRegressor', this.options)
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, withPasses(data, how))
  }

  /** Runs one epoch over a block of rows, continuing from the current weights and learning rate. */
  partialFit(x: Rows, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, y: Target | undefined, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, second?: Target | PartialFitOptions, third?: PartialFitOptions): Promise<this> {
    return this.learnBlock(x, second, third, (data, before, { sampleWeight }) => ({
      model: afterBlock('SGDRegressor', this.plan(), data, before, sampleWeight),
    }))
  }
}
