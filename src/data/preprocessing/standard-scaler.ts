import { kinds } from '../../base/option-checks.ts'
import { learnSpread } from './passes/learn-column.ts'
import { numberOf, requireNumbers, type Rule } from './rule.ts'
import { shiftAndDivide } from './shift-and-divide.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link StandardScaler}. */
export interface StandardScalerOptions {
  /** Whether to subtract the mean (default: true). */
  readonly withMean?: boolean
  /** Whether to divide by the standard deviation (default: true). */
  readonly withStd?: boolean
}

/** The mean and population variance of the values that are not missing, and the divisor for scaling. */
interface Moments {
  readonly mean: number
  readonly variance: number
  readonly scale: number
}

const scaling: Rule<StandardScalerOptions, Moments> = {
  kind: 'StandardScaler',

  *learn(column) {
    requireNumbers('StandardScaler', column)
    const { count, mean, squares } = yield* learnSpread(column)
    // A column without any value has no mean, so all its later values become missing values.
    if (count === 0) return { mean: Number.NaN, variance: Number.NaN, scale: Number.NaN }
    const variance = squares / count
    // Rounding leaves a tiny variance in a constant column, which must count as 0.
    const isConstant = variance <= count * Number.EPSILON * variance + (count * mean * Number.EPSILON) ** 2
    return { mean, variance, scale: isConstant ? 1 : Math.sqrt(variance) }
  },

  ...shiftAndDivide<StandardScalerOptions, Moments>(({ mean, scale }, { withMean = true, withStd = true }) => ({
    shift: withMean ? numberOf(mean) : 0,
    divisor: withStd ? numberOf(scale) : 1,
  })),
}

/**
 * Scales each column to mean 0 and standard deviation 1, as in scikit-learn. Missing values are ignored and stay missing. Constant columns
 * become 0.
 * @example
 * ```ts
 * const scaler = new StandardScaler().fit(trainingRows)
 * const scaled = scaler.transform(otherRows)      // uses the means of the training rows
 * ```
 */
export class StandardScaler extends Transformer {
  constructor(options: StandardScalerOptions = {}) {
    super([{ rule: scaling, options }], { withMean: kinds.flag, withStd: kinds.flag })
  }

  /** Mean of each column. */
  get mean_(): readonly number[] {
    return this.facts<Moments>().map(({ mean }) => numberOf(mean))
  }

  /** Variance of each column (divisor n). */
  get var_(): readonly number[] {
    return this.facts<Moments>().map(({ variance }) => numberOf(variance))
  }

  /** The divisor of each column: its standard deviation, or 1 if it is constant. */
  get scale_(): readonly number[] {
    return this.facts<Moments>().map(({ scale }) => numberOf(scale))
  }
}
