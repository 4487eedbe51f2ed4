/** Consecutive rows with all their columns, dense or sparse. Steps that combine several columns read and write such blocks. */
import type { Dataset } from '../dataset.ts'
import { requireLoadable } from '../disk/lazy-tensor.ts'
import { copySparse, type SparseRows, sparseFeatures, sparseOf, takeSparse, widthOf } from '../sparse.ts'
import type { F32, F64 } from '../../base/memory/dtype.ts'
import { withHugePages } from '../../base/memory/pages.ts'

export type Floats = Float32Array | Float64Array

/** Rows in row-major order. A missing value is NaN. */
export interface DenseBlock {
  readonly width: number
  readonly matrix: Floats
  readonly starts?: never
}

export type RowBlock = DenseBlock | (SparseRows & { readonly width: number })

export const countRows = (block: RowBlock): number => (block.starts ? block.starts.length - 1 : block.matrix.length / block.width)

/** The stored values, which exclude the zeros of sparse rows. */
export const valuesOf = (block: RowBlock): Floats => (block.starts ? block.values : block.matrix)

const dtypeOf = (block: RowBlock) => (valuesOf(block) instanceof Float64Array ? 'float64' : 'float32')

/** Zeros of the same dtype. */
export const floatsLike = (values: Floats, length: number): F32 | F64 =>
  withHugePages(values instanceof Float64Array ? new Float64Array(length) : new Float32Array(length))

/** Zeros for `width` columns of the rows of `block`, in its dtype. @throws {MemoryError} if they do not fit into memory */
export function zerosLike(block: RowBlock, width: number): F32 | F64 {
  const [dtype, rows] = [dtypeOf(block), countRows(block)] as const
  requireLoadable({ dtype, shape: [rows, width] })
  return floatsLike(valuesOf(block), rows * width)
}

export function asDense(block: RowBlock): DenseBlock {
  if (!block.starts) return block
  const matrix = zerosLike(block, block.width)
  copySparse(block, block.width, { start: 0, end: countRows(block) }, matrix)
  return { width: block.width, matrix }
}

/** Rows `[start, end)` of floating-point features in memory. Dense rows are not copied. */
export function blockOf(features: Dataset['features'], start = 0, end = features.shape[0]): RowBlock {
  const [width, sparse] = [widthOf({ features }), sparseOf(features)]
  if (!sparse) return { width, matrix: (features.values as Floats).subarray(start * width, end * width) }
  return { ...(end - start === features.shape[0] ? sparse : takeSparse(sparse, { start, end })), width }
}

/** The block as the features of a dataset. @param name - Dataset name for error messages */
export function featuresOf(block: RowBlock, name: string): Dataset['features'] {
  if (!block.starts) return { dtype: dtypeOf(block), shape: [countRows(block), block.width], values: block.matrix } as Dataset['features']
  const { width, ...sparse } = block
  return sparseFeatures(sparse, width, name)
}
