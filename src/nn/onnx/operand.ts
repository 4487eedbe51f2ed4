import type { Value } from '../graph/builder.ts'
import { type BatchDim, elementCount } from '../graph/graph.ts'
import type { F32 } from '../../base/memory/dtype.ts'

/** One element of a static tensor: a number, or a multiple of the batch size. */
export type Element = number | BatchDim

/** A tensor that is known before the model runs: it is stored in the file, or computed from stored tensors and shapes. */
export interface Static {
  readonly kind: 'static'
  readonly dtype: 'float32' | 'int64' | 'bool'
  readonly shape: readonly number[]
  readonly data: ArrayLike<Element>
  /** The name of a trainable tensor in the file; it becomes a parameter when an operator uses it. Absent for a constant. */
  readonly weight?: string
}

/** A value that the model computes. */
export interface Computed {
  readonly kind: 'computed'
  readonly value: Value
}

/** An input or output of a node in the file. */
export type Operand = Static | Computed

/** The ONNX element types that become float32: float, float16, double and bfloat16. */
export const floatTypes: ReadonlySet<number> = new Set([1, 10, 11, 16])

/** Resolves a negative axis. */
export function axisOf(axis: number, rank: number): number {
  return axis < 0 ? axis + rank : axis
}

/** Resolves the start and the exclusive end of a slice. Negative indices count from the end, and indices out of range are clamped. */
export function rangeOf(start: number, end: number, extent: number, step = 1): [number, number] {
  const between = (place: number, low: number, high: number): number => Math.min(Math.max(axisOf(place, extent), low), high)
  if (step > 0) return [between(start, 0, extent), between(end, 0, extent)]
  return [between(start, 0, extent - 1), between(end, -1, extent - 1)]
}

/** Replaces infinity in a constant, because masks are applied as products, and 0 · ∞ is NaN. */
export function finite(value: number): number {
  return Math.min(Math.max(value, -3e38), 3e38)
}

/** Reverses {@link finite} for a float32 number. */
export function infinite(value: number): number {
  return Math.abs(value) === Math.fround(finite(Infinity)) ? value * Infinity : value
}

/** A constant. */
export function known(dtype: Static['dtype'], shape: readonly number[], data: ArrayLike<Element>): Static {
  return { kind: 'static', dtype, shape, data }
}

/** A constant list of integers or dimension sizes. */
export function knownList(data: readonly Element[]): Static {
  return known('int64', [data.length], data)
}

/** The elements as float32. They are copied only if they have another type. */
export function floatsOf({ data }: Static): F32 {
  return data instanceof Float32Array ? (data as F32) : Float32Array.from(data as ArrayLike<number>)
}

/** A value of the graph. */
export function computed(value: Value): Computed {
  return { kind: 'computed', value }
}

/** Whether the operand can be used in constant folding: it is static and not trainable. */
export function isFoldable(operand: Operand | undefined): operand is Static {
  return operand?.kind === 'static' && operand.weight === undefined
}

/** The only element of a static tensor. Undefined if the tensor has several elements or is not static. */
export function onlyElement(operand: Operand | undefined): number | undefined {
  if (operand?.kind !== 'static' || elementCount(operand.shape) !== 1) return undefined
  const element = operand.data[0]
  return typeof element === 'number' ? element : undefined
}
