/** The steps that only automatic preprocessing uses. They learn nothing from the rows. */
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import { kinds } from '../../base/option-checks.ts'
import { type Arithmetic, type DatePart, datePartOfAll, partOfDate } from '../dates/date-parts.ts'
import { valuesOf, zerosLike } from './row-block.ts'
import type { RowRule } from './row-rule.ts'
import type { Learning } from './passes/pass.ts'
import { elementKinds, resultOf, type Rule } from './rule.ts'
import { Transformer } from './transformer.ts'

function* learnNothing(): Learning<null> {
  yield* []
  return null
}

interface DateOptions {
  readonly parts?: readonly DatePart[]
  /** Whether the training rows were float32. New dates are then rounded in the same way (default: false). */
  readonly isRounded?: boolean
}

const splitting: Rule<DateOptions, null> = {
  kind: 'DateParts',
  learn: learnNothing,
  apply: ({ name, values }, _, { parts = [], isRounded }) =>
    parts.map((part) => ({ name: `${name}_${part}`, values: datePartOfAll(values, part, isRounded), isScratch: true })),
  lower(x, { onnx, dtype, options: { parts = [], isRounded = false } }) {
    const days = onnx.emit('Cast', [x], { to: elementKinds.float64 })
    const columns = parts.map((part) => partOfDate(onGraph(onnx), days, part, isRounded))
    return onnx.emit('Cast', [onnx.emit('Concat', columns, { axis: 1 })], { to: elementKinds[dtype] })
  },
}

function onGraph(onnx: OnnxBuilder): Arithmetic<string> {
  const constant = (value: number): string => onnx.constant([value], [1], 'float64')
  const times = (a: string, factor: number): string => (factor === 1 ? a : onnx.emit('Mul', [a, constant(factor)]))
  return {
    add: (a, b, factor = 1) => onnx.emit('Add', [a, typeof b === 'number' ? constant(factor * b) : times(b, factor)]),
    times,
    quotient: (a, divisor) => onnx.emit('Floor', [onnx.emit('Div', [a, constant(divisor)])]),
    abs: (a) => onnx.emit('Abs', [a]),
    sin: (a) => onnx.emit('Sin', [a]),
  }
}

/** Replaces one date column with some of its parts. */
export class DateParts extends Transformer {
  constructor(options: DateOptions = {}) {
    super([{ rule: splitting, options }], { parts: kinds.array, isRounded: kinds.flag })
  }
}

const subtracting: RowRule<DateOptions> = {
  kind: 'DateDifference',
  takesSparse: false,
  learn: ({ columns: [first, second] }) => ({ names: [`${second.name}_since_${first.name}`] }),
  transform(block, _, { isRounded }) {
    const [days, matrix] = [isRounded ? new Float32Array(valuesOf(block)) : valuesOf(block), zerosLike(block, 1)]
    for (let row = 0; row < matrix.length; row++) matrix[row] = days[2 * row + 1] - days[2 * row]
    return { width: 1, matrix }
  },
  lower: (x, { onnx }) => onnx.emit('Sub', onnx.node('Split', [x], { axis: 1 }, 2).toReversed()),
}

/** Replaces two date columns with the days from the first to the second. */
export class DateDifference extends Transformer {
  constructor(options: Pick<DateOptions, 'isRounded'> = {}) {
    super([{ rule: subtracting, options }], { isRounded: kinds.flag })
  }
}

const indicating: Rule<object, null> = {
  kind: 'MissingIndicator',
  learn: learnNothing,
  apply(column) {
    const [from, { values }] = [column.values, resultOf(column)]
    for (let i = 0; i < values.length; i++) values[i] = Number.isNaN(from[i]) ? 1 : 0
    return [{ name: `${column.name}_missing`, values, isScratch: true }]
  },
  lower: (x, { onnx, dtype }) => onnx.emit('Cast', [onnx.emit('IsNaN', [x])], { to: elementKinds[dtype] }),
}

/** Gives 1 for a missing value, and 0 for any other. */
export class MissingIndicator extends Transformer {
  constructor(options: object = {}) {
    super([{ rule: indicating, options }])
  }
}
