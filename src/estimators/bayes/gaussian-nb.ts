import type { Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { addMeasures } from '../../systems/bayes/parts/add-rows.ts'
import type { ClassScores } from '../../systems/bayes/parts/class-scores.ts'
import { cannotContinue } from '../partial-fit.ts'
import { kinds } from '../../base/option-checks.ts'
import { requireSquares } from '../require-squares.ts'
import { NaiveBayes, priorFor } from './naive-bayes.ts'
import type { UnitLimits } from '../warn-of-units.ts'

/** Options of {@link GaussianNB}, with scikit-learn's names and meanings. */
export interface GaussianNBOptions {
  /** Prior probability of each class (default: the class frequencies in the training rows). */
  readonly priors?: readonly number[]
  /** Fraction of the largest feature variance that is added to all variances, for stability (default: 1e-9). */
  readonly varSmoothing?: number
}

/**
 * Gaussian naive Bayes, for continuous features. It assumes that the features are independent and normal within each class.
 *
 * @example
 * ```ts
 * const model = await new GaussianNB().fit(flowers)
 * console.log(model.predict([[5.1, 3.5, 1.4, 0.2]]))
 * ```
 */
export class GaussianNB extends NaiveBayes<GaussianNBOptions> {
  constructor(options: Given<GaussianNBOptions> = {}) {
    super({ priors: [], varSmoothing: 1e-9 }, options, { known: { priors: kinds.array, varSmoothing: kinds.notNegative } })
  }

  protected override unitLimits(): UnitLimits {
    return {
      features: { maxRatio: Math.max(200, 0.3 / Math.sqrt(this.options.varSmoothing)), fix: 'use StandardScaler, or lower varSmoothing' },
    }
  }

  protected plan(data: Dataset): Plan {
    const { classes } = data
    requireSquares('GaussianNB', data)
    const { priors, varSmoothing: smoothing } = this.options
    const systemOptions = { likelihood: 'gaussian', smoothing }
    return { system: 'nb-sums', systemOptions, maxSteps: 1, ...priorFor('GaussianNB', 'priors', priors, classes?.length) }
  }

  protected afterBlock(data: Dataset, before: ClassScores | undefined, sampleWeight?: ArrayLike<number>): ClassScores {
    if (before?.curve.length === 0) throw cannotContinue('GaussianNB')
    requireSquares('GaussianNB', data)
    const { priors, varSmoothing: smoothing } = this.options
    const prior = priorFor('GaussianNB', 'priors', priors, data.classes?.length).input?.prior ?? []
    return addMeasures(data, before, { smoothing, prior, sampleWeight })
  }

  /** Mean of each feature in each class, `[classes, d]`. */
  get theta_(): Float64Array {
    return this.model.center
  }

  /** Smoothed variance of each feature in each class, `[classes, d]`. */
  get var_(): Float64Array {
    return this.model.curve.map((curve) => 1 / (2 * curve))
  }

  /** Prior probability of each class. */
  get classPrior_(): Float64Array {
    return this.model.prior
  }
}
