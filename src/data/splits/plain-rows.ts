import type { Dataset, Tensor } from '../dataset.ts'
import { copiedRows, sparseBlocks } from '../disk/blocks.ts'
import { emptyArray, rowLength, type TensorType } from '../disk/lazy-tensor.ts'
import type { RowNumbers } from '../rows/row-numbers.ts'
import { isSparse, joinSparse, type SparseRows, sparseFeatures } from '../sparse.ts'

/** Dense or sparse rows in a form that can be sent. */
export type PlainRows = Tensor | { readonly sparse: SparseRows; readonly width: number }

/** Copies the selected rows of any tensor. */
export function plainRows(tensor: Tensor, numbers: RowNumbers): PlainRows {
  const features = tensor as Dataset['features']
  if (!isSparse(features)) return copiedRows(tensor, numbers)
  return { sparse: joinSparse(sparseBlocks(features, numbers), tensor.dtype as 'float32'), width: rowLength(tensor) }
}

export const tensorOf = (rows: PlainRows): Tensor => ('width' in rows ? sparseFeatures(rows.sparse, rows.width, 'these rows') : rows)

/** Concatenates at least one piece. */
export function joinPlain(pieces: readonly PlainRows[], { dtype, shape }: TensorType): Tensor {
  const sparse = pieces.flatMap((piece) => ('width' in piece ? piece.sparse : []))
  if (sparse.length > 0) return sparseFeatures(joinSparse(sparse, dtype as 'float32'), rowLength({ shape }), 'these rows')
  const values = emptyArray(dtype, shape[0] * rowLength({ shape }))
  let at = 0
  for (const piece of pieces as readonly Tensor[]) {
    values.set(piece.values, at)
    at += piece.values.length
  }
  return { dtype, shape, values }
}

/** Reads ranges of any length from a tensor. @param first - The row of the tensor that counts as row 0 */
export function tensorReader(tensor: Tensor, first = 0): (start: number, end: number) => Tensor {
  return (start, end) => tensorOf(plainRows(tensor, { start: first + start, end: first + end }))
}
