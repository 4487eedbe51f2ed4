import { normalizeRows, suitsKernel } from '../../base/kernels/row-steps.ts'
import { oneOf } from '../../base/option-checks.ts'
import { remembered } from './remembered.ts'
import { type Floats, floatsLike, valuesOf } from './row-block.ts'
import type { LearnedRows, RowRule } from './row-rule.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link Normalizer}. */
export interface NormalizerOptions {
  /** The length of a row: Euclidean (`l2`), the sum of the absolute values (`l1`), or the largest of them (`max`) (default: `l2`). */
  readonly norm?: 'l1' | 'l2' | 'max'
}

/** The length of `values[start, end)` in each norm. A comparison with NaN is false, so missing values are skipped. */
const lengths = {
  l1(values: Floats, start: number, end: number): number {
    let sum = 0
    for (let at = start; at < end; at++) if (Math.abs(values[at]) >= 0) sum += Math.abs(values[at])
    return sum
  },
  l2(values: Floats, start: number, end: number): number {
    let sum = 0
    for (let at = start; at < end; at++) {
      const square = values[at] * values[at]
      if (square >= 0) sum += square
    }
    return Math.sqrt(sum)
  },
  max(values: Floats, start: number, end: number): number {
    let largest = 0
    for (let at = start; at < end; at++) if (Math.abs(values[at]) > largest) largest = Math.abs(values[at])
    return largest
  },
} as const

function scaleRows(from: Floats, starts: Int32Array | undefined, width: number, lengthOf: typeof lengths.l2, into: Floats): void {
  for (let row = 1, at = 0; at < from.length; row++) {
    const end = starts ? starts[row] : at + width
    const factor = 1 / (lengthOf(from, at, end) || 1)
    for (; at < end; at++) into[at] = from[at] * factor
  }
}

const namesOf = remembered((columns: LearnedRows['columns']) => columns.map(({ name }) => name))

const normalizing: RowRule<NormalizerOptions> = {
  kind: 'Normalizer',
  takesSparse: true,

  learn: ({ columns }) => ({ names: namesOf(columns) }),

  transform(block, _, { norm = 'l2' }) {
    const [from, { starts, width }] = [valuesOf(block), block]
    const values = floatsLike(from, from.length)
    const isDone = norm === 'l2' && suitsKernel(from, starts ? 1 : width) && normalizeRows(from, width, starts, values)
    if (!isDone) scaleRows(from, starts, width, lengths[norm], values)
    return block.starts ? { ...block, values } : { width: block.width, matrix: values }
  },

  lower(x, { onnx, dtype, options: { norm = 'l2' } }) {
    const [zero, one] = [0, 1].map((value) => onnx.constant([value], [1], dtype))
    const sizes = onnx.emit('Where', [onnx.emit('IsNaN', [x]), zero, onnx.emit('Abs', [x])])
    const length = onnx.emit({ l1: 'ReduceL1', l2: 'ReduceL2', max: 'ReduceMax' }[norm], [sizes], { axes: [1], keepdims: 1 })
    return onnx.emit('Div', [x, onnx.emit('Where', [onnx.emit('Greater', [length, zero]), length, one])])
  },
}

/** Scales each row to length 1, as in scikit-learn. Rows of zeros stay zeros, and missing values are ignored and stay missing. */
export class Normalizer extends Transformer {
  constructor(options: NormalizerOptions = {}) {
    super([{ rule: normalizing, options }], { norm: oneOf('l1', 'l2', 'max') })
  }
}
