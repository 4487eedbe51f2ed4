import type { Given } from '../given.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isSparse } from '../../data/sparse.ts'
import { sgdBlock } from '../../learners/linear/sgd-block.ts'
import type { SgdOptions } from '../../learners/linear/sgd-models.ts'
import { resolveOptions } from '../../systems/define.ts'
import { linSgd } from '../../systems/linear/lin-sgd.ts'
import { schedules, sgdLosses } from '../../kernels/sgd-rows.ts'
import { classShares } from '../../learners/class-shares.ts'
import { ConfigError } from '../../errors.ts'
import { type Kind, kinds, oneOf, shown } from '../../option-checks.ts'
import { type ClassWeight, weightsOfLabels } from '../class-weight.ts'
import { requireTwoClasses } from '../classifier.ts'
import type { FitOptions, Plan } from '../estimator.ts'
import type { Rows, Target } from '../matrix.ts'
import { cannotContinue, type PartialFitOptions } from '../partial-fit.ts'
import { requireSquares } from '../require-squares.ts'
import { isLargeOnProcesses, type Linear, LinearClassifier, LinearRegressor, penaltyNames } from './linear-model.ts'

/** Options of {@link SGDRegressor}, with scikit-learn's names and meanings. */
export interface SGDRegressorOptions {
  /** Default `squaredError`; the others bear with rows that are far off. */
  readonly loss?: 'squaredError' | 'huber' | 'epsilonInsensitive' | 'squaredEpsilonInsensitive'
  /** On the squares of the weights, their sizes, both, or none (default `l2`). */
  readonly penalty?: 'l2' | 'l1' | 'elasticnet' | 'none'
  /** λ of the penalty beside the mean loss (default 1e-4). */
  readonly alpha?: number
  /** Share of `l1` in `elasticnet` (default 0.15). */
  readonly l1Ratio?: number
  /** Default true. */
  readonly fitIntercept?: boolean
  /** Most epochs (default 1000). */
  readonly maxIter?: number
  /** The objective must fall by more than this to count as better; `null` runs all epochs (default 1e-3). */
  readonly tol?: number | null
  /** Epochs without one that end the learning (default 5). */
  readonly nIterNoChange?: number
  /** Whether every epoch visits the rows in an order of its own (default true). */
  readonly shuffle?: boolean
  /** ε of `huber` and the ε-insensitive losses (default 0.1). */
  readonly epsilon?: number
  /** How steps grow smaller: `constant` eta0; `optimal` 1 / (α·(t₀ + t)); `invscaling` eta0 / t^powerT; `adaptive` a fifth when the loss no longer falls. Default `invscaling`, of classes `optimal`. */
  readonly learningRate?: (typeof schedules)[number]
  /** First step (default 0.01). */
  readonly eta0?: number
  /** Default 0.25, of classes 0.5. */
  readonly powerT?: number
  /** Whether the answer is the average of all weights; a number: from this step on (default false). */
  readonly average?: boolean | number
  /** Default 1. */
  readonly seed?: number
}

/** Options of {@link SGDClassifier}, with scikit-learn's names and meanings. */
export interface SGDClassifierOptions extends Omit<SGDRegressorOptions, 'loss'> {
  /** `hinge` (default) is a linear support vector machine, `logLoss` logistic regression, `perceptron` itself. */
  readonly loss?: 'hinge' | 'logLoss' | 'modifiedHuber' | 'squaredHinge' | 'perceptron' | Required<SGDRegressorOptions>['loss']
  /** Weight of the rows of each class: by label, or `balanced` (default `none`). */
  readonly classWeight?: ClassWeight
}

const defaults: Omit<Required<SGDRegressorOptions>, 'loss' | 'learningRate' | 'powerT'> = {
  penalty: 'l2',
  alpha: 1e-4,
  l1Ratio: 0.15,
  fitIntercept: true,
  maxIter: 1000,
  tol: 1e-3,
  nIterNoChange: 5,
  shuffle: true,
  epsilon: 0.1,
  eta0: 0.01,
  average: false,
  seed: 1,
}

/** Infinity stands for `null`. */
const tolerance: Kind = { expected: 'a number from 0 on, or null', fits: (value) => value === Infinity || kinds.notNegative.fits(value) }
const averaging: Kind = { expected: 'true, false or a step', fits: (value) => kinds.flag.fits(value) || kinds.wholeNumber.fits(value) }
const known = {
  penalty: oneOf(...penaltyNames),
  alpha: kinds.notNegative,
  l1Ratio: kinds.share,
  fitIntercept: kinds.flag,
  maxIter: kinds.count,
  tol: tolerance,
  nIterNoChange: kinds.count,
  shuffle: kinds.flag,
  epsilon: kinds.notNegative,
  learningRate: oneOf(...schedules),
  eta0: kinds.notNegative,
  powerT: kinds.number,
  average: averaging,
}

function planOf(who: string, options: Omit<Required<SGDRegressorOptions>, 'loss'> & { readonly loss: string }): Plan {
  const { penalty, alpha, l1Ratio, maxIter: maxSteps, nIterNoChange, tol, average, seed, ...systemOptions } = options
  if (alpha === 0 && options.learningRate === 'optimal')
    throw new ConfigError(`${who}: steps of learningRate optimal are 1 / alpha — expected alpha above 0, got 0 (or another learningRate)`)
  const penalties = { alpha, penalised: penalty !== 'none', l1Ratio: { l2: 0, l1: 1, elasticnet: l1Ratio, none: 0 }[penalty] }
  const stops = Number.isFinite(tol) ? { tol, patience: nIterNoChange } : { tol: 0, patience: Number.MAX_SAFE_INTEGER }
  return { system: 'lin-sgd', maxSteps, seed, systemOptions: { ...systemOptions, ...penalties, ...stops, average: Number(average) } }
}

/** Every process of `lin-sgd` visits all rows, so those of a large dataset stay on the disk. A resumed run reads its rows as before. */
function withPasses(data: Dataset, how: FitOptions): FitOptions {
  const isOpen = how.passes === undefined && how.resume === undefined && (how.system ?? linSgd.id) === linSgd.id
  return isOpen && isLargeOnProcesses(data, how) && !isSparse(data.features) ? { ...how, passes: true } : how
}

/** The model after one epoch over a block. */
function afterBlock(who: string, plan: Plan, data: Dataset, before: Linear | undefined, sampleWeight?: ArrayLike<number>): Linear {
  const { classWeight = 'none', ...given } = plan.systemOptions as { readonly classWeight?: ClassWeight }
  if (typeof classWeight === 'string' && classWeight !== 'none')
    throw new ConfigError(
      `${who}: partialFit cannot balance classes — expected a weight for each label as classWeight, got ${shown(classWeight)}`,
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
 * Classes by linear models that are learned row by row: quick on many rows whose columns have similar sizes. Of more than two, each against all others.
 * @see Bottou, Large-scale machine learning with stochastic gradient descent, COMPSTAT 2010
 */
export class SGDClassifier extends LinearClassifier<SGDClassifierOptions> {
  protected override readonly balances = 'rows'

  constructor(options: Given<SGDClassifierOptions> = {}) {
    super({ ...defaults, loss: 'hinge', learningRate: 'optimal', powerT: 0.5, classWeight: 'none' }, options, { known })
  }

  protected plan(): Plan {
    return planOf('SGDClassifier', this.options)
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, withPasses(data, how))
  }

  /** Runs one epoch over a block of rows, from the weights and the step size so far. The first call needs `classes`. */
  partialFit(x: Rows, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, y: Target | undefined, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, second?: Target | PartialFitOptions, third?: PartialFitOptions): Promise<this> {
    return this.learnBlock(x, second, third, (data, before, { sampleWeight }) => {
      requireTwoClasses('SGDClassifier', data)
      return { model: afterBlock('SGDClassifier', this.plan(), data, before, sampleWeight) }
    })
  }

  /** Probability of every class, float64 `[rows, classes]`. @throws {ConfigError} for another loss than `logLoss` */
  predictProba(x: Rows): Float64Array {
    const { loss } = this.options
    if (loss !== 'logLoss') throw new ConfigError(`SGDClassifier: ${loss} gives no probabilities — expected loss logLoss`)
    const scores = this.decisionFunction(x)
    const classes = this.classes_.length
    if (classes === 2) return classShares(scores, 2)
    // Each class against all others, made to sum to 1.
    const shares = scores.map((score) => 1 / (1 + Math.exp(-score)))
    for (let first = 0; first < shares.length; first += classes) {
      const own = shares.subarray(first, first + classes)
      const sum = own.reduce((a, b) => a + b)
      for (let k = 0; k < classes; k++) own[k] = sum === 0 ? 1 / classes : own[k] / sum
    }
    return shares
  }
}

/** Values by a linear model that is learned row by row, as {@link SGDClassifier}. */
export class SGDRegressor extends LinearRegressor<SGDRegressorOptions> {
  constructor(options: Given<SGDRegressorOptions> = {}) {
    super({ ...defaults, loss: 'squaredError', learningRate: 'invscaling', powerT: 0.25 }, options, { known })
  }

  protected plan(): Plan {
    return planOf('SGDRegressor', this.options)
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, withPasses(data, how))
  }

  /** Runs one epoch over a block of rows, from the weights and the step size so far. */
  partialFit(x: Rows, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, y: Target | undefined, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, second?: Target | PartialFitOptions, third?: PartialFitOptions): Promise<this> {
    return this.learnBlock(x, second, third, (data, before, { sampleWeight }) => ({
      model: afterBlock('SGDRegressor', this.plan(), data, before, sampleWeight),
    }))
  }
}
