import type { F64 } from '../memory/dtype.ts'
import { exportsOn } from './kernel-memory.ts'

/** HAH = A − puᵀ − upᵀ, where H = 1 − uuᵀ/h with h = |u|²/2. */
export interface Reflection {
  readonly u: F64
  readonly p: F64
}

export type EigenKernels = ReturnType<typeof eigenKernels>

/** Kernels for finding eigenvectors. All arrays must be in the segment of `array`. */
export function eigenKernels(array: F64) {
  const wasm = exportsOn(array)
  return {
    /** Applies the reflection `before` to the lower triangle of the first `u.length` rows and columns of `a` `[n, n]`, and computes `p`. */
    reflectMatrix: (a: F64, n: number, before: Reflection, { u, p }: Reflection, h: number): void =>
      wasm.reflectMatrix(a.byteOffset, n, before.u.byteOffset, before.p.byteOffset, u.byteOffset, h, p.byteOffset, u.length),
    /** v ← Hv for the first `u.length` elements of all vectors `[count, n]`. */
    reflectVectors: (vectors: F64, n: number, u: F64, h: number): void =>
      wasm.reflectVectors(vectors.byteOffset, n, vectors.length / n, u.byteOffset, h, u.length),
    /** Subtracts from x its projections onto unit vectors `[count, x.length]`. */
    takeParts: (x: F64, vectors: F64): void => wasm.takeParts(x.byteOffset, vectors.byteOffset, vectors.length / x.length, x.length),
    /** Normalises x to length 1, unless it is 0. @returns its former length */
    unit: (x: F64): number => wasm.unitVector(x.byteOffset, x.length),
    /** y ← Σ partᵢ·vectorᵢ of `[parts.length, y.length]`. */
    combine: (parts: F64, vectors: F64, y: F64): void =>
      wasm.combine(parts.byteOffset, vectors.byteOffset, y.byteOffset, parts.length, y.length),
    /** y ← Ax for the lower triangle of a matrix `[x.length, x.length]`. */
    multiply: (a: F64, x: F64, y: F64): void => wasm.multiplySymmetric(a.byteOffset, x.byteOffset, y.byteOffset, x.length),
  }
}
