import { type Kind, kinds } from '../option-checks.ts'
import { numberOf, requireNumbers, resultOf, type Rule } from './rule.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link MinMaxScaler}. */
export interface MinMaxScalerOptions {
  /** Where the least and the largest value come to lie (default `[0, 1]`). */
  readonly featureRange?: readonly [least: number, largest: number]
  /** Keep new rows within it (default false). */
  readonly clip?: boolean
}

/** Least and largest value of a column. */
interface Range {
  readonly min: number
  readonly max: number
}

/** 1 for a constant column. */
function rangeOf({ min, max }: Range): number {
  const range = numberOf(max) - numberOf(min)
  return range === 0 ? 1 : range
}

const fitting: Rule<MinMaxScalerOptions, Range> = {
  kind: 'MinMaxScaler',

  *learn(column) {
    let [min, max] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]
    requireNumbers('MinMaxScaler', column)
    yield (values) => {
      for (let i = 0; i < values.length; i++) {
        if (values[i] < min) min = values[i]
        if (values[i] > max) max = values[i]
      }
    }
    // Nothing is known of a column without any value, so its later values are missing, too.
    return min > max ? { min: Number.NaN, max: Number.NaN } : { min, max }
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

  lower(x, { onnx, dtype, facts, options: { featureRange: [least, largest] = [0, 1], clip = false } }) {
    const node = (op: string, inputs: readonly string[]): string => onnx.node(op, inputs, {}, 1)[0]
    const row = (values: readonly number[]): string => onnx.constant(values, [1, values.length], dtype)
    const [from, factors] = [facts.map(({ min }) => numberOf(min)), facts.map((fact) => (largest - least) / rangeOf(fact))]
    const scaled = node('Add', [node('Mul', [node('Sub', [x, row(from)]), row(factors)]), row([least])])
    return clip ? node('Clip', [scaled, onnx.constant([least], [], dtype), onnx.constant([largest], [], dtype)]) : scaled
  },
}

const range: Kind = {
  expected: 'two rising numbers, such as [0, 1]',
  fits: (value) => Array.isArray(value) && value.length === 2 && value.every(kinds.number.fits) && value[0] < value[1],
}

/** Numbers from 0 to 1, column by column, as scikit-learn's of the same name: missing values do not count and stay, constant columns become 0. */
export class MinMaxScaler extends Transformer {
  constructor(options: MinMaxScalerOptions = {}) {
    super([{ rule: fitting, options }], { featureRange: range, clip: kinds.flag })
  }

  /** Least value of each column. */
  get dataMin_(): readonly number[] {
    return this.facts<Range>().map(({ min }) => numberOf(min))
  }

  /** Largest value of each column. */
  get dataMax_(): readonly number[] {
    return this.facts<Range>().map(({ max }) => numberOf(max))
  }
}
