import type { Given } from '../given.ts'
import type { Dataset } from '../../data/dataset.ts'
import { addCounts } from '../../learners/bayes/add-rows.ts'
import type { ClassScores } from '../../learners/bayes/class-scores.ts'
import { cannotContinue } from '../partial-fit.ts'
import { kinds } from '../../option-checks.ts'
import type { Plan } from '../estimator.ts'
import { NaiveBayes, priorFor } from './naive-bayes.ts'

/** Options of {@link MultinomialNB}, with scikit-learn's names and meanings. */
export interface MultinomialNBOptions {
  /** Added to the count of every column in every class (default 1; at least 1e-10). */
  readonly alpha?: number
  /** Classes are as frequent as in the rows (default true); else all alike. */
  readonly fitPrior?: boolean
  /** Share of each class, in place of that. */
  readonly classPrior?: readonly number[]
}

const leastAlpha = 1e-10

/** Naive Bayes for counts, such as those of words: sparse rows stay sparse. */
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
    const prior = priorFor('MultinomialNB', 'classPrior', classPrior, data.classes?.length).extra?.prior ?? []
    return addCounts(data, before, { smoothing: Math.max(alpha, leastAlpha), prior, sampleWeight }, fitPrior)
  }

  /** Logarithm of each column's share of a class, `[classes, d]`. */
  get featureLogProb_(): Float64Array {
    return this.model.slope
  }

  /** Logarithm of the share of each class. */
  get classLogPrior_(): Float64Array {
    return this.model.offset
  }
}
