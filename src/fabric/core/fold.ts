import { kernelsFor } from '../../base/kernels/load.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { Segment } from '../../base/memory/segment.ts'
import type { ReduceOp } from '../communicator.ts'

/** into[i] = a[i] (op) b[i]; `into` may be `a` or `b`. Uses a kernel if all three are in one segment, and otherwise a plain loop. */
export function fold(op: ReduceOp, a: NumericArray, b: NumericArray, into: NumericArray): void {
  const segment = a.buffer === b.buffer && a.buffer === into.buffer ? Segment.of(a) : undefined
  if (segment !== undefined) kernelsFor(segment).reduce(op, a, b, into)
  else foldOnHeap(op, a, b, into)
}

/** Copies `from` to `into`, unless they are the same memory. */
export function copy(from: NumericArray, into: NumericArray): void {
  if (from.buffer === into.buffer && from.byteOffset === into.byteOffset) return
  into.set(from as never)
}

/** One plain loop per operation, so that each stays monomorphic. int32 sums wrap around, as in the kernels and in MPI. */
function foldOnHeap(op: ReduceOp, a: NumericArray, b: NumericArray, into: NumericArray): void {
  const length = into.length
  if (op === 'sum') for (let i = 0; i < length; i++) into[i] = (a[i] as number) + (b[i] as number)
  else if (op === 'max') for (let i = 0; i < length; i++) into[i] = Math.max(a[i] as number, b[i] as number)
  else for (let i = 0; i < length; i++) into[i] = Math.min(a[i] as number, b[i] as number)
}
