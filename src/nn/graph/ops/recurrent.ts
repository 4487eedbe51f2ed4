/**
 * Helpers for the recurrent operators. Sequences are time-major, `[steps, batch, features]`, so each step is contiguous in memory. The
 * input projection of all steps is one matrix product before the loop. The loop contains only the recurrent product and the gates, and is
 * unrolled into a few ONNX nodes per step.
 */
import { ShapeError } from '../../../base/errors.ts'
import { type Dim, formatShape, type TensorType } from '../graph.ts'
import { requireFloat } from './elementwise.ts'
import { requireNumber, requireRank, requireSameShape } from './require-shape.ts'
import type { LowerContext, ReferenceTensor } from './rule.ts'

/** The dimensions of a recurrent operator. */
export interface RecurrentShape {
  readonly steps: number
  readonly batch: Dim
  readonly hidden: number
}

/**
 * Checks the inputs projected `[steps, batch, gates·hidden]` and recurrent `[gates·hidden, hidden]`.
 * @throws {ShapeError} SHAPE naming the layer
 */
export function requireRecurrent(inputs: readonly TensorType[], gates: number, layer: string): RecurrentShape {
  requireFloat(inputs, layer)
  const [projected, recurrent] = inputs
  requireRank(3, projected.shape, layer, `steps, batch, ${gates}·hidden`)
  requireRank(2, recurrent.shape, layer, `${gates}·hidden, hidden`)
  const [steps, batch] = projected.shape as [Dim, Dim]
  const hidden = requireNumber(recurrent.shape[1], layer, 'the hidden size')
  requireSameShape([gates * hidden, hidden], recurrent.shape, layer)
  if (projected.shape[2] !== gates * hidden) {
    throw new ShapeError(
      `${layer}: the projected inputs do not fit the hidden size ${hidden} — expected [steps, batch, ${gates * hidden}], got ${formatShape(projected.shape)}`,
    )
  }
  return { steps: requireNumber(steps, layer, 'the number of steps'), batch, hidden }
}

/**
 * Checks the inputs of a backward operator: gates `[4, steps, batch, hidden]` and recurrent `[products·hidden, hidden]`.
 * @param products - Number of gates in the recurrent product
 * @throws {ShapeError} SHAPE naming the layer
 */
export function requireGates(inputs: readonly TensorType[], products: number, layer: string): RecurrentShape {
  requireFloat(inputs, layer)
  const [gates, recurrent] = inputs
  requireRank(4, gates.shape, layer, 'gates, steps, batch, hidden')
  const [, steps, batch] = gates.shape as [Dim, Dim, Dim]
  const hidden = requireNumber(gates.shape[3], layer, 'the hidden size')
  requireSameShape([4, steps, batch, hidden], gates.shape, layer)
  requireSameShape([products * hidden, hidden], recurrent.shape, layer)
  return { steps: requireNumber(steps, layer, 'the number of steps'), batch, hidden }
}

/** Emits ONNX nodes on matrices. Every tensor is treated as a list of rows along its last dimension. */
export class Rows {
  readonly #context: LowerContext<unknown>

  constructor(context: LowerContext<unknown>) {
    this.#context = context
  }

  /** Merges all dimensions except the last. */
  flat(name: string, width: number): string {
    return this.#context.reshape(name, [-1, width])
  }

  /** Splits the rows into `count` equal blocks. */
  blocks(name: string, count: number): string[] {
    return count === 1 ? [name] : this.#context.emitMany('Split', [name], { axis: 0 }, count)
  }

  /** Splits the columns into blocks of these widths. */
  columns(name: string, widths: readonly number[]): string[] {
    return this.#context.emitMany('Split', [name, this.#context.integers(widths)], { axis: 1 }, widths.length)
  }

  /** Concatenates matrices by rows (axis 0) or by columns (axis 1). */
  join(names: readonly string[], axis: 0 | 1): string {
    return names.length === 1 ? names[0] : this.#context.emit('Concat', names, { axis })
  }

  readonly mul = (a: string, b: string): string => this.#context.emit('Mul', [a, b])
  readonly add = (a: string, b: string): string => this.#context.emit('Add', [a, b])
  readonly sub = (a: string, b: string): string => this.#context.emit('Sub', [a, b])

  /** 1 − a */
  complement(a: string): string {
    return this.sub(this.#context.scalar(1), a)
  }

  /** 1 − a² */
  complementOfSquare(a: string): string {
    return this.complement(this.mul(a, a))
  }

  /** a·(1 − a) */
  bump(a: string): string {
    return this.mul(a, this.complement(a))
  }

  /** x·Wᵀ + c */
  product(x: string, weight: string, c?: string): string {
    return this.#context.emit('Gemm', c === undefined ? [x, weight] : [x, weight, c], { transB: 1 })
  }

  /**
   * {@link product} for several steps at once, bit-identical to one product per step. Single rows are not combined, because ONNX Runtime
   * uses a different kernel for them.
   * @param c - One row per row of the steps, or a single row for all
   */
  productOfSteps(steps: readonly string[], weight: string, c: string, batch: number, isOneRow = false): string {
    if (batch > 1) return this.product(this.join(steps, 0), weight, c)
    const own = isOneRow ? steps.map(() => c) : this.blocks(c, steps.length)
    return this.join(
      steps.map((step, t) => this.product(step, weight, own[t])),
      0,
    )
  }

  /** dy·W + c: the gradient of {@link product} with respect to x, plus c. */
  productBack(dy: string, weight: string, c?: string): string {
    return this.#context.emit('Gemm', c === undefined ? [dy, weight] : [dy, weight, c])
  }

  /** A matrix of zeros. The batch size must be bound. */
  zeros(rows: number, columns: number): string {
    return this.#context.constant(new Array<number>(rows * columns).fill(0), [rows, columns], 'float32')
  }
}

/** Adds dy·R to the gradient of the state. `dy` has one row of gate gradients for each row of the state. */
export function addProductBack(state: Float64Array, dy: Float64Array, { data, shape: [rows, hidden] }: ReferenceTensor): void {
  for (let e = 0; e < state.length; e++) {
    for (let k = 0; k < rows; k++) state[e] += dy[Math.floor(e / hidden) * rows + k] * data[k * hidden + (e % hidden)]
  }
}

/** The dot product of row `row` of `matrix`, which has `width` columns, and the elements of `vector` that start at `offset`. */
export function dot(matrix: Float64Array, row: number, width: number, vector: Float64Array, offset: number): number {
  let sum = 0
  for (let j = 0; j < width; j++) sum += matrix[row * width + j] * vector[offset + j]
  return sum
}
