import { builtInOf } from '../chosen-system.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { deciderOf, type KernelMachine } from '../../systems/svm/parts/kernel-machine.ts'
import { type SpatialMachine, voterOf } from '../../systems/svm/parts/spatial-machine.ts'
import { kinds } from '../../base/option-checks.ts'
import type { Rows } from '../matrix.ts'
import { Regressor } from '../regressor.ts'
import { requireSquares } from '../require-squares.ts'
import { ofValues } from './kernel-form.ts'
import {
  kernelDefaults,
  type KernelOptions,
  kernelLimits,
  kernelPlan,
  knownKernelOptions,
  warnIfUnfinished,
  withGamma,
} from './kernel-options.ts'
import type { UnitLimits } from '../warn-of-units.ts'

/** Options of {@link SVR} in addition to {@link KernelOptions}, with scikit-learn's names and meanings. */
export interface SVROptions extends KernelOptions {
  /** Errors up to this size have no loss (default: 0.1). */
  readonly epsilon?: number
}

/** A kernel support vector regressor. @see Drucker et al., Support vector regression machines, NIPS 1996 */
export class SVR extends Regressor<SVROptions, KernelMachine | SpatialMachine> {
  /** @internal */
  override readonly keeps = 'training rows'
  protected readonly form = ofValues

  constructor(options: Given<SVROptions> = {}) {
    super({ ...kernelDefaults, epsilon: 0.1 }, options, { known: { ...knownKernelOptions, epsilon: kinds.notNegative } })
  }

  protected override unitLimits({ rows }: Dataset): UnitLimits {
    const { C, epsilon } = this.options
    // Each row adds at most C to a prediction.
    const maxSpan = Math.max(20, (C * rows) / 2)
    return { features: kernelLimits(this.options), target: { minSpan: 5 * epsilon, maxSpan } }
  }

  protected plan(): Plan {
    return kernelPlan(this.options, this.options.epsilon)
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    requireSquares(this.constructor.name, data)
    const { gamma } = this.options
    // The local SVRs of a grid standardise their rows, so both rules for γ give the default of the system.
    const isDefault = builtInOf(how)?.options.grid !== undefined && typeof gamma === 'string'
    const run = await super.learn(data, isDefault ? plan : withGamma(plan, data, gamma), how)
    return warnIfUnfinished(this.constructor.name, run)
  }

  predict(x: Rows): Float64Array {
    const { model } = this
    return this.floored(this.eachBlock(x, 1, 'locals' in model ? voterOf(model) : deciderOf(model)))
  }

  get #machine(): KernelMachine {
    const { model } = this
    if (!('locals' in model)) return model
    throw new ConfigError(
      `${this.constructor.name}: svm-spatial learned ${model.locals.length} local models — expected a single one (read their arrays from run_.state)`,
    )
  }

  /** The support vectors, `[vectors, d]`. */
  get supportVectors_(): Float32Array | Float64Array {
    return this.#machine.vectors
  }

  /** The coefficients of the support vectors, `[vectors]`. */
  get dualCoef_(): Float64Array {
    return this.#machine.coef
  }

  get intercept_(): number {
    return this.#machine.intercepts[0]
  }

  /** Number of iterations of the fit. */
  get nIter_(): number {
    return this.run_.summary.steps
  }
}
