import { Segment } from '../memory/segment.ts'
import { exportsFor } from './load.ts'

/** The number of other rows in a block of kernel values, which is `[rows, lanes]`. */
export const lanes = 16

/** Maximum number of points in a working set. */
export const mostTogether = 256

/** They take addresses and numbers; see assembly/svm.ts and assembly/move-pairs.ts. */
export type SvmKernels = Readonly<
  Record<'multiplyBlock' | 'gaussianBlock' | 'storeBlock' | 'addKernelRows' | 'movePairs' | 'rankViolators', (...of: number[]) => number>
>

/** @param array - Any array in the segment that contains all arrays */
export const svmKernels = (array: ArrayBufferView): SvmKernels => exportsFor(Segment.of(array) as Segment) as unknown as SvmKernels
