import { type Kind, kinds } from '../../base/option-checks.ts'
import { ofUnsorted } from '../../base/quantile.ts'
import { normalQuantile } from './distributions.ts'
import { learnValues } from './passes/learn-column.ts'
import { numberOf, requireNumbers, type Rule } from './rule.ts'
import { shiftAndDivide } from './shift-and-divide.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link RobustScaler}. */
export interface RobustScalerOptions {
  /** Whether to subtract the median (default: true). */
  readonly withCentering?: boolean
  /** Whether to divide by the distance between the two quantiles (default: true). */
  readonly withScaling?: boolean
  /** The two quantiles, in percent (default: `[25, 75]`). */
  readonly quantileRange?: readonly [low: number, high: number]
  /** Whether to adjust the divisor so that normally distributed values get variance 1 (default: false). */
  readonly unitVariance?: boolean
}

/** The median of a column, and its divisor. */
interface Spread {
  readonly center: number
  readonly scale: number
}

const scaling: Rule<RobustScalerOptions, Spread> = {
  kind: 'RobustScaler',

  *learn(column, { quantileRange: [low, high] = [25, 75], unitVariance = false }) {
    const values = yield* learnValues(requireNumbers('RobustScaler', column))
    // A column without any value has no median, so all its later values become missing values.
    if (values.length === 0) return { center: Number.NaN, scale: Number.NaN }
    const center = ofUnsorted(values, 0.5)
    const range = ofHalves(values, high / 100) - ofHalves(values, low / 100)
    const ofNormal = unitVariance ? normalQuantile(high / 100) - normalQuantile(low / 100) : 1
    return { center, scale: (range === 0 ? 1 : range) / ofNormal }
  },

  ...shiftAndDivide<RobustScalerOptions, Spread>(({ center, scale }, { withCentering = true, withScaling = true }) => ({
    shift: withCentering ? numberOf(center) : 0,
    divisor: withScaling ? numberOf(scale) : 1,
  })),
}

/** A quantile of values that the search for the median has reordered, so that only one half must be searched. */
function ofHalves(values: Float64Array, share: number): number {
  const [middle, position] = [(values.length - 1) >> 1, (values.length - 1) * share]
  const [half, first] = position < middle ? [values.subarray(0, middle + 1), 0] : [values.subarray(middle), middle]
  return ofUnsorted(half, (position - first) / Math.max(1, half.length - 1))
}

const percents = (areEndsValid: boolean): Kind => ({
  expected: `two ascending numbers ${areEndsValid ? 'from 0 to 100' : 'above 0 and below 100'}, such as [25, 75]`,
  fits(value) {
    if (!Array.isArray(value) || value.length !== 2 || !value.every(kinds.number.fits) || value[0] >= value[1]) return false
    return areEndsValid ? value[0] >= 0 && value[1] <= 100 : value[0] > 0 && value[1] < 100
  },
})

/**
 * Scales each column by its median and its interquartile range, as in scikit-learn, so that outliers do not change the result. Missing
 * values are ignored and stay missing.
 */
export class RobustScaler extends Transformer {
  constructor(options: RobustScalerOptions = {}) {
    // The quantiles 0 and 100 of a normal distribution are infinite.
    const quantileRange = percents(options?.unitVariance !== true)
    super([{ rule: scaling, options }], { withCentering: kinds.flag, withScaling: kinds.flag, quantileRange, unitVariance: kinds.flag })
  }

  /** The median of each column. */
  get center_(): readonly number[] {
    return this.facts<Spread>().map(({ center }) => numberOf(center))
  }

  /** The divisor of each column. If the two quantiles are equal, their distance counts as 1. */
  get scale_(): readonly number[] {
    return this.facts<Spread>().map(({ scale }) => numberOf(scale))
  }
}
