import type { NumericArray } from '../../base/memory/dtype.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { sparseBlockRows } from '../disk/blocks.ts'
import { denseRows, type LazyRows, rowLength } from '../disk/lazy-tensor.ts'
import type { Recipe } from '../disk/recipe.ts'
import type { ScratchRef } from '../disk/scratch-file.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { joinSparse, sparseFeatures, sparseOf, withoutZeros } from '../sparse.ts'
import type { SplitReader } from './filed-rows.ts'
import type { FiledTensor, KeptRecipe } from './kept-split.ts'
import { recode } from './recode.ts'
import type { SplitStore } from './split-store.ts'

/** Some rows of a split, counted from its first row. `first` is the number of that row in the tensor. */
interface Piece extends RowRange {
  readonly index: number
  readonly first: number
}

const stores = new WeakMap<LazyRows, SplitStore>()
const knownStarts = new WeakMap<object, number[]>()

/** The first row of each split, and then the number of rows. */
export function keptStarts({ splits }: KeptRecipe): readonly number[] {
  if (!knownStarts.has(splits)) {
    const starts = [0]
    for (const [index, { rows }] of splits.entries()) starts.push(starts[index] + rows)
    knownStarts.set(splits, starts)
  }
  return knownStarts.get(splits)!
}

/** Cuts a range of rows where splits end. */
export function piecesIn(recipe: KeptRecipe, { start, end }: RowRange): Piece[] {
  const [starts, pieces] = [keptStarts(recipe), [] as Piece[]]
  let [index, last] = [0, starts.length - 1]
  while (index < last) {
    const middle = (index + last + 1) >> 1
    if (starts[middle] <= start) index = middle
    else last = middle - 1
  }
  for (; starts[index] < end; index++) {
    const first = starts[index]
    const piece = { index, first, start: Math.max(start, first) - first, end: Math.min(end, starts[index + 1]) - first }
    if (piece.end > piece.start) pieces.push(piece)
  }
  return pieces
}

/** The rows of kept splits. @param elsewhere - Reads a split that `store` cannot reach */
export function keptRows(recipe: Recipe & KeptRecipe, store: SplitStore, elsewhere: (piece: Piece) => SplitReader): LazyRows {
  const { splits, part } = recipe
  const readPiece: PieceReader = (piece, room) =>
    (store.reader(splits[piece.index], part) ?? elsewhere(piece))(piece.start, piece.end, room)
  const isSparse = part === 'features' && splits.some((split) => split.isSparse)
  const rows = (isSparse ? sparseKept : denseKept)(recipe, readPiece)
  stores.set(rows, store)
  return rows
}

/** Rows `[start, end)` of a tensor in a file that this process has open. */
export interface Extent extends RowRange {
  readonly file: ScratchRef
  readonly tensor: FiledTensor
}

/** Where a range of rows is on the disk. Undefined unless all are kept on this host, and need no conversion. */
export function extentsOf(rows: LazyRows, range: RowRange): Extent[] | undefined {
  const [store, { recipe, isSparse = false }] = [stores.get(rows), rows]
  if (!store || recipe?.kind !== 'kept') return undefined
  const found = piecesIn(recipe, range).map(({ index, start, end }) => {
    const { file, filed } = store.locate(recipe.splits[index]) ?? {}
    const tensor = filed?.[recipe.part]
    const isSame = tensor?.dtype === recipe.dtype && !recipe.recodings?.[index] && (tensor.sparse !== undefined) === isSparse
    return file && isSame ? { file: file.ref, tensor, start, end } : undefined
  })
  return found.every((extent) => extent !== undefined) ? found : undefined
}

type PieceReader = (piece: Piece, room?: NumericArray) => Tensor

function denseKept(recipe: Recipe & KeptRecipe, readPiece: PieceReader): LazyRows {
  const width = rowLength(recipe)
  const fill = (start: number, end: number, all: NumericArray): void => {
    for (const piece of piecesIn(recipe, { start, end })) {
      const [rows, at, recoding] = [piece.end - piece.start, piece.first + piece.start - start, recipe.recodings?.[piece.index]]
      const into = all.subarray(at * width, (at + rows) * width)
      recode(readPiece(piece, into).values, rows, recoding, into)
    }
  }
  const copyFew = (numbers: Int32Array, into: NumericArray): void => {
    for (const [at, row] of numbers.entries()) fill(row, row + 1, into.subarray(at * width))
  }
  return { ...denseRows(recipe, fill, recipe), copyFew }
}

function sparseKept(recipe: Recipe & KeptRecipe, readPiece: PieceReader): LazyRows {
  const { dtype, shape } = recipe
  const read = (start: number, end: number): Tensor => {
    const pieces = piecesIn(recipe, { start, end }).map((piece) => readPiece(piece) as Dataset['features'])
    const blocks = pieces.map((piece) => sparseOf(piece) ?? withoutZeros(piece))
    const isWhole = pieces.length === 1 && pieces[0].dtype === dtype
    return sparseFeatures(isWhole ? blocks[0] : joinSparse(blocks, dtype as 'float32'), rowLength(recipe), 'these rows')
  }
  return { dtype, shape, blockRows: sparseBlockRows, isSparse: true, recipe, read }
}
