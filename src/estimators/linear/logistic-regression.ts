import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { classShares } from '../../systems/shared/class-shares.ts'
import { dense } from '../../nn/layers/index.ts'
import { model } from '../../nn/model.ts'
import { optim } from '../../nn/optim.ts'
import { init } from '../../nn/parameter.ts'
import { schedule } from '../../nn/schedule.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import type { FitRun } from '../../run/fit.ts'
import type { ClassWeight } from '../class-weight.ts'
import { federatedFit, isFederated } from '../federated.ts'
import type { Rows } from '../matrix.ts'
import { LinearClassifier, penaltyNames, strength } from './linear-model.ts'
import { forPenalty, type UnitLimits } from '../warn-of-units.ts'

/** Options of {@link LogisticRegression}, with scikit-learn's names and meanings. */
export interface LogisticRegressionOptions {
  /**
   * The penalty on the weights. `l1` makes many weights 0, and `elasticnet` mixes both by `l1Ratio` (default: `l2`, which also applies
   * `l1Ratio`).
   */
  readonly penalty?: 'l2' | 'l1' | 'elasticnet' | 'none'
  /** Inverse strength of the penalty: a larger value fits the training rows more closely (default: 1). */
  readonly C?: number
  /** Fraction of the penalty that is L1, 0 to 1 (default: 0). */
  readonly l1Ratio?: number
  /** Whether to learn an intercept (default: true). */
  readonly fitIntercept?: boolean
  /** A weight for each class name, or `balanced` to give all classes the same total weight (default: `none`). */
  readonly classWeight?: ClassWeight
  /** Stop when no element of the gradient of the mean loss is larger than this, and the loss has stopped falling (default: 1e-4). */
  readonly tol?: number
  /** Maximum number of iterations (default: 100). */
  readonly maxIter?: number
  /**
   * Has an effect only with a system that uses random numbers. It is also accepted as `randomState` (default: 1).
   */
  readonly seed?: number
}

const known = {
  penalty: oneOf(...penaltyNames),
  C: strength,
  l1Ratio: kinds.share,
  fitIntercept: kinds.flag,
  tol: kinds.notNegative,
  maxIter: kinds.count,
  seed: kinds.wholeNumber,
}

/** The SGD of federated clients. It suits scaled columns. */
const clientSgd = { learningRate: 0.1, batchSize: 32 } as const

/**
 * Logistic regression. With more than two classes, it is multinomial (softmax).
 *
 * @example
 * ```ts
 * const model = await new LogisticRegression().fit(await data.load('a9a'), { workers: 2 })
 * ```
 */
export class LogisticRegression extends LinearClassifier<LogisticRegressionOptions> {
  protected override readonly hasShares = true
  protected override readonly isOneAgainstRest = false

  constructor(options: Given<LogisticRegressionOptions> = {}) {
    const defaults = { penalty: 'l2', C: 1, l1Ratio: 0, fitIntercept: true, classWeight: 'none', tol: 1e-4, maxIter: 100, seed: 1 } as const
    super(defaults, options, { known })
  }

  protected override unitLimits(): UnitLimits {
    const { penalty, C } = this.options
    return penalty === 'none' ? {} : { features: forPenalty(1 / C) }
  }

  protected plan(): Plan {
    const { penalty, C, l1Ratio, fitIntercept, tol, maxIter: maxSteps } = this.options
    const share = { l2: l1Ratio, l1: 1, elasticnet: l1Ratio, none: 0 }[penalty]
    const l2 = penalty === 'none' ? 0 : (1 - share) / C
    if (share === 0) return { system: 'lin-lbfgs', maxSteps, systemOptions: { l2, fitIntercept, tol } }
    return { system: 'lin-newton', maxSteps, systemOptions: { l1: share / C, l2, fitIntercept, tol } }
  }

  /** A federated system trains the model as a network of one layer. */
  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    if (!isFederated(how)) return super.learn(data, plan, how)
    const { l1, l2 } = plan.systemOptions as { readonly l1?: number; readonly l2: number }
    if (l1) throw new ConfigError('LogisticRegression: a federated system has no L1 penalty — expected penalty l2 or none, and l1Ratio 0')
    const { fitIntercept: bias, seed } = this.options
    const outputs = data.classes!.length > 2 ? data.classes!.length : 1
    const training = {
      lacks: ['classWeight', 'tol'],
      model: model('logistic', { x: [widthOf(data)] }, ({ x }) => dense(x, outputs, { name: 'd1', init: init.zeros(), bias })),
      optimizer: optim.sgd({ learningRate: clientSgd.learningRate, weightDecay: l2 / data.rows }),
      schedule: schedule.cosine(),
      batchSize: clientSgd.batchSize,
    }
    const run = await super.learn(data, ...federatedFit(this, training, data, { ...plan, seed: how.seed ?? seed }, how))
    const { shape, values } = run.state['d1.weight']
    const intercept = { shape: [outputs], values: bias ? Float64Array.from(run.state['d1.bias'].values) : new Float64Array(outputs) }
    return { ...run, state: { coef: { shape, values: Float64Array.from(values) }, intercept } }
  }

  /** Probability of every class, float64 `[rows, classes]`. */
  predictProba(x: Rows): Float64Array {
    return classShares(this.decisionFunction(x), this.classes_.length)
  }
}
