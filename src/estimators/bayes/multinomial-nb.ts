import type { Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { addCounts } from '../../systems/bayes/parts/add-rows.ts'
import type { ClassScores } from '../../systems/bayes/parts/class-scores.ts'
import { cannotContinue } from '../partial-fit.ts'
import { kinds } from '../../base/option-checks.ts'
import { NaiveBayes, priorFor } from './naive-bayes.ts'

/** Options of {@link MultinomialNB}, with scikit-learn's names and meanings. */
export interface MultinomialNBOptions {
  /** Smoothing that is added to the count of each feature in each class; values below 1e-10 are raised to it (default: 1). */
  readonly alpha?: number
  /** Whether to learn the class priors from the training rows, instead of using uniform priors (default: true). */
  readonly fitPrior?: boolean
  /** Prior probability of each class. It overrides `fitPrior`. */
  readonly classPrior?: readonly number[]
}

const leastAlpha = 1e-10

/** Multinomial naive Bayes, for counts such as word counts. Sparse rows stay sparse. */
export class MultinomialNB extends NaiveBayes<MultinomialNBOptions> {
  override readonly takes = 'shares'

  constructor(options: Given<MultinomialNBOptions> = {}) {
    const known = { alpha: kinds.notNegative, fitPrior: kinds.flag, classPrior: kinds.array }
    super({ alpha: 1, fitPrior: true, classPrior: [] }, options, { known })
  }

  protected plan({ classes }: Dataset): Plan {
    const { alpha, fitPrior, classPrior } = this.options
    const systemOptions = { likelihood: 'multinomial', smoothing: Math.max(alpha, leastAlpha), fitPrior }
    return { system: 'nb-sums', systemOptions, maxSteps: 1, ...priorFor('MultinomialNB', 'classPrior', classPrior, classes?.length) }
  }

  protected afterBlock(data: Dataset, before: ClassScores | undefined, sampleWeight?: ArrayLike<number>): ClassScores {
    if (before && !before.totals) throw cannotContinue('MultinomialNB')
    const { alpha, fitPrior, classPrior } = this.options
    const prior = priorFor('MultinomialNB', 'classPrior', classPrior, data.classes?.length).input?.prior ?? []
    return addCounts(data, before, { smoothing: Math.max(alpha, leastAlpha), prior, sampleWeight }, fitPrior)
  }

  /** Log probability of each feature given a class, `[classes, d]`. */
  get featureLogProb_(): Float64Array {
    return this.model.slope
  }

  /** Log prior probability of each class. */
  get classLogPrior_(): Float64Array {
    return this.model.offset
  }
}
