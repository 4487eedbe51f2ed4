import type { CpuPrecision } from '../choice/driver-plan.ts'
import type { Declare, NativeFunction } from './library.ts'
import type { Operation, Pooled, Window } from './operations.ts'

/** Maximum number of dimensions in a descriptor. */
const maximumRank = 12

/** `dnnl_dims_t`. */
export function dims(extents: readonly number[]): BigInt64Array {
  const all = new BigInt64Array(maximumRank)
  extents.forEach((extent, d) => {
    all[d] = BigInt(extent)
  })
  return all
}

/** The number formats of tensors, whose codes are the same in all versions. */
export const dataTypes = { float32: 3, bfloat16: 2 } as const satisfies Record<CpuPrecision, number>

/** The format tag that lets the kernel choose the layout. */
export const anyLayout = 1

/** The window arguments of a convolution, in the order of the C interface. */
export function windowOf(op: Window): BigInt64Array[] {
  return [dims(op.stride), dims(op.dilation), dims(op.padding), dims(op.padding)]
}

/** The window arguments of a pooling, in the order of the C interface. */
export function poolOf(op: Pooled): BigInt64Array[] {
  return [dims(op.stride), dims(op.kernel), dims(op.dilation), dims(op.padding), dims(op.padding)]
}

/** The C parameters that {@link windowOf} and {@link poolOf} fill. */
export const windowParameters = 'void *strides, void *dilates, void *before, void *after'
export const poolParameters = 'void *strides, void *kernel, void *dilates, void *before, void *after'

/** For each kind of operation, its name in the C interface and its own parameters. */
export type Signatures = Readonly<Record<Operation['kind'], readonly [name: string, parameters: string]>>

/** Looks up the function of each kind of operation. */
export function declareAll(declare: Declare, signatures: Signatures, declarationOf: (name: string, parameters: string) => string) {
  const entries = Object.entries(signatures).map(([kind, signature]) => [kind, declare(declarationOf(...signature))])
  return Object.fromEntries(entries) as Readonly<Record<Operation['kind'], NativeFunction>>
}
