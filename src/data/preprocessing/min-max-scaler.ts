import { type Kind, kinds } from '../../base/option-checks.ts'
import { summaryOf } from './passes/pass.ts'
import { numberOf, requireNumbers, resultOf, type Rule } from './rule.ts'
import { Transformer } from './transformer.ts'
import { coarseRange } from './private-values.ts'

/** Options of {@link MinMaxScaler}. */
export interface MinMaxScalerOptions {
  /** The range to which the minimum and the maximum are mapped (default: `[0, 1]`). */
  readonly featureRange?: readonly [least: number, largest: number]
  /** Whether to clip the values of new rows to `featureRange` (default: false). */
  readonly clip?: boolean
  /** Whether to round the minimum down and the maximum up, so that they are no row's exact values (default: false). */
  readonly hideExtremes?: boolean
}

/** The minimum and the maximum of a column. */
interface Range {
  readonly min: number
  readonly max: number
}

/** The width of the range, or 1 for a constant column. */
function rangeOf({ min, max }: Range): number {
  const range = numberOf(max) - numberOf(min)
  return range === 0 ? 1 : range
}

const fitting: Rule<MinMaxScalerOptions, Range> = {
  kind: 'MinMaxScaler',

  *learn(column, { hideExtremes }) {
    requireNumbers('MinMaxScaler', column)
    const { min, max } = yield* summaryOf({ kind: 'range' })
    // A column without any value has no range, so all its later values become missing values.
    if (min > max) return { min: Number.NaN, max: Number.NaN }
    const [low, high] = hideExtremes ? coarseRange(min, max) : [min, max]
    return { min: low, max: high }
  },

  apply(column, { min, max }, { featureRange: [least, largest] = [0, 1], clip = false }) {
    const [from, factor] = [numberOf(min), (largest - least) / rangeOf({ min, max })]
    const result = resultOf(column)
    const [values, into] = [column.values, result.values]
    for (let i = 0; i < values.length; i++) {
      const scaled = (values[i] - from) * factor + least
      into[i] = clip ? Math.min(largest, Math.max(least, scaled)) : scaled
    }
    return [result]
  },

  invert([values], column, fact, { featureRange: [least, largest] = [0, 1] }) {
    const [from, factor] = [numberOf(fact.min), (largest - least) / rangeOf(fact)]
    return { ...column, values: values.map((value) => (value - least) / factor + from) }
  },

  lower(x, { onnx, dtype, facts, options: { featureRange: [least, largest] = [0, 1], clip = false } }) {
    const row = (values: readonly number[]): string => onnx.constant(values, [1, values.length], dtype)
    const [from, factors] = [facts.map(({ min }) => numberOf(min)), facts.map((fact) => (largest - least) / rangeOf(fact))]
    const scaled = onnx.emit('Add', [onnx.emit('Mul', [onnx.emit('Sub', [x, row(from)]), row(factors)]), row([least])])
    return clip ? onnx.emit('Clip', [scaled, onnx.constant([least], [], dtype), onnx.constant([largest], [], dtype)]) : scaled
  },
}

const range: Kind = {
  expected: 'two ascending numbers, such as [0, 1]',
  fits: (value) => Array.isArray(value) && value.length === 2 && value.every(kinds.number.fits) && value[0] < value[1],
}

/** Scales each column to the range 0 to 1, as in scikit-learn. Missing values are ignored and stay missing. Constant columns become 0. */
export class MinMaxScaler extends Transformer {
  constructor(options: MinMaxScalerOptions = {}) {
    super([{ rule: fitting, options }], { featureRange: range, clip: kinds.flag, hideExtremes: kinds.flag })
  }

  /** The minimum of each column. */
  get dataMin_(): readonly number[] {
    return this.facts<Range>().map(({ min }) => numberOf(min))
  }

  /** The maximum of each column. */
  get dataMax_(): readonly number[] {
    return this.facts<Range>().map(({ max }) => numberOf(max))
  }
}
