import type { DType, ReduceOp } from '../memory/dtype.ts'
import type { KernelExports } from './exports.ts'

/** The number that the kernels use for each reduction. */
const opNumber: Readonly<Record<ReduceOp, number>> = { sum: 0, max: 1, min: 2 }

/**
 * a[i] = b[i] = a[i] (op) b[i], for float32, float64 or int32. It takes addresses, because reading them from arrays is too slow for a
 * collective of one microsecond.
 */
export function reduceBothAt(wasm: KernelExports, op: ReduceOp, dtype: DType, a: number, b: number, length: number): void {
  if (dtype === 'float32') wasm.reduceBothFloat32(opNumber[op], a, b, length)
  else if (dtype === 'float64') wasm.reduceBothFloat64(opNumber[op], a, b, length)
  else wasm.reduceBothInt32(opNumber[op], a, b, length)
}

/** into[i] = a[i] (op) b[i], by addresses like {@link reduceBothAt}. `into` may be `a`. */
export function reduceAt(wasm: KernelExports, op: ReduceOp, dtype: DType, a: number, b: number, into: number, length: number): void {
  if (dtype === 'float32') wasm.reduceFloat32(opNumber[op], a, b, into, length)
  else if (dtype === 'float64') wasm.reduceFloat64(opNumber[op], a, b, into, length)
  else wasm.reduceInt32(opNumber[op], a, b, into, length)
}
