/**
 * Rotary positions. After them, the product of a query and a key depends only on the distance between their positions.
 * @see Su et al., RoFormer: enhanced transformer with rotary position embedding, arXiv 2104.09864, 2021
 */
import { ShapeError } from '../../../base/errors.ts'
import type { NumericArray } from '../../../base/memory/dtype.ts'
import { formatShape } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { inferFirst } from './elementwise.ts'
import type { LowerContext, OpRule } from './rule.ts'

/** Input: `[…, steps, width]`. In step t, it turns the pair of elements i and i + width/2 by the angle t·`frequencies[i]`. */
export const rotary: OpRule<OpAttributes['rotary']> = {
  arity: [1, 1],
  infer(inputs, attrs, context) {
    const [{ shape }, width] = [inputs[0], 2 * attrs.frequencies.length]
    if (typeof shape.at(-2) === 'number' && shape.at(-1) === width) return inferFirst(inputs, attrs, context)
    throw new ShapeError(`${context.layer}: the rotary positions do not fit — expected […, steps, ${width}], got ${formatShape(shape)}`)
  },
  gradient: ({ add, upstream, attrs }) => [add('rotary', [upstream], { frequencies: attrs.frequencies.map((each) => -each) })],
  lower(context) {
    const { emit, scalar, reshape, shared, inputs, type, attrs } = context
    const steps = Number(type.shape.at(-2))
    const turn = shared(`rotary ${steps} ${attrs.frequencies.join()}`, () => {
      const positions = reshape(emit('Range', [scalar(0), scalar(steps), scalar(1)]), [steps, 1])
      return lowerRotation(context, positions, attrs.frequencies)
    })
    return turn(inputs[0])
  },
  evaluate({ inputs: [x], shape, attrs }) {
    const result = new Float64Array(x.data.length)
    rotate(x.data, rotationTable(shape.at(-2)!, attrs.frequencies), attrs.frequencies.length, result)
    return result
  },
}

/**
 * Emits the angles, and returns a function that turns a value by them.
 * @param positions - float32, with 1 as its last dimension
 */
export function lowerRotation(
  onnx: Pick<LowerContext<unknown>, 'emit' | 'constant'>,
  positions: string,
  frequencies: readonly number[],
): (x: string) => string {
  const { emit } = onnx
  const half = frequencies.length
  const angles = emit('Mul', [positions, onnx.constant([...frequencies.map((each) => -each), ...frequencies], [2 * half], 'float32')])
  const [cosines, sines] = [emit('Cos', [angles]), emit('Sin', [angles])]
  return (x) => {
    const halves = [half, 0].map((start) => emit('Slice', [x, ...[start, start + half, -1].map((at) => onnx.constant([at], [1], 'int64'))]))
    return emit('Add', [emit('Mul', [x, cosines]), emit('Mul', [emit('Concat', halves, { axis: -1 }), sines])])
  }
}

/** For each step, the cosines and then the sines. The angles are rounded to float32, as in transformers. */
export function rotationTable(steps: number, frequencies: readonly number[]): Float32Array {
  const half = frequencies.length
  const table = new Float32Array(steps * 2 * half)
  for (let step = 0; step < steps; step++) {
    for (let i = 0; i < half; i++) {
      const angle = Math.fround(step * Math.fround(frequencies[i]))
      table[2 * half * step + i] = Math.cos(angle)
      table[2 * half * step + half + i] = Math.sin(angle)
    }
  }
  return table
}

/** Turns rows of 2·`half` elements by a {@link rotationTable}. */
export function rotate(x: ArrayLike<number>, table: Float32Array, half: number, result: NumericArray): void {
  for (let row = 0; row < x.length; row += 2 * half) {
    const angles = row % table.length
    for (let i = 0; i < half; i++) {
      const cosine = table[angles + i]
      const sine = table[angles + half + i]
      const first = x[row + i]
      const second = x[row + half + i]
      result[row + i] = first * cosine - second * sine
      result[row + half + i] = second * cosine + first * sine
    }
  }
}
