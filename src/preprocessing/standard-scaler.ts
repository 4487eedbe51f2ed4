import { kinds } from '../option-checks.ts'
import { learnMean, learnSums, numberOf, requireNumbers, resultOf, type Rule } from './rule.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link StandardScaler}. */
export interface StandardScalerOptions {
  /** Take the mean off (default true). */
  readonly withMean?: boolean
  /** Divide by the standard deviation (default true). */
  readonly withStd?: boolean
}

/** Mean and variance (divisor n) of the values that are there, and what they are divided by. */
interface Moments {
  readonly mean: number
  readonly variance: number
  readonly scale: number
}

const scaling: Rule<StandardScalerOptions, Moments> = {
  kind: 'StandardScaler',

  *learn(column) {
    requireNumbers('StandardScaler', column)
    const mean = yield* learnMean()
    // Nothing is known of a column without any value, so its later values are missing, too.
    if (mean === null) return { mean: Number.NaN, variance: Number.NaN, scale: Number.NaN }
    const { count, squares, sum: rest } = yield* learnSums(mean)
    const variance = (squares - rest ** 2 / count) / count
    // What rounding leaves in a constant column is no deviation.
    const isConstant = variance <= count * Number.EPSILON * variance + (count * mean * Number.EPSILON) ** 2
    return { mean, variance, scale: isConstant ? 1 : Math.sqrt(variance) }
  },

  scaling: ({ mean, scale }, { withMean = true, withStd = true }) => ({
    shift: withMean ? numberOf(mean) : 0,
    divisor: withStd ? numberOf(scale) : 1,
  }),

  apply(column, fact, options) {
    const { shift = 0, divisor = 1 } = this.scaling!(fact, options)!
    const result = resultOf(column)
    const [from, into] = [column.values, result.values]
    for (let i = 0; i < from.length; i++) into[i] = (from[i] - shift) / divisor
    return [result]
  },

  lower(x, { onnx, dtype, facts, options: { withMean = true, withStd = true } }) {
    const row = (values: readonly number[]): string => onnx.constant(values, [1, values.length], dtype)
    const less = (from: string, values: readonly number[]): string => onnx.node('Sub', [from, row(values)], {}, 1)[0]
    const means = facts.map(({ mean }) => numberOf(mean))
    // What float32 leaves of a large mean is much where the deviation is small: it is taken off apart.
    const rests = means.map((mean) => (dtype === 'float32' ? mean - Math.fround(mean) : 0))
    const areLarge = rests.some((rest, at) => Math.abs(rest) > 1e-6 * facts[at].scale)
    const near = withMean ? less(x, means) : x
    const centred = withMean && areLarge ? less(near, rests) : near
    return withStd ? onnx.node('Div', [centred, row(facts.map(({ scale }) => numberOf(scale)))], {}, 1)[0] : centred
  },
}

/**
 * Numbers with mean 0 and deviation 1, column by column, as scikit-learn's of the same name: missing values do not count and stay, constant columns become 0.
 * @example
 * ```ts
 * const scaler = new StandardScaler().fit(trainingRows)
 * const scaled = scaler.transform(otherRows)      // by the means of the training rows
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

  /** What each column is divided by: its deviation, or 1 where it is constant. */
  get scale_(): readonly number[] {
    return this.facts<Moments>().map(({ scale }) => numberOf(scale))
  }
}
