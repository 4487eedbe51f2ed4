/** A view computes its rows from those of one or two other tensors. It has their splits, and a recipe if they have one. */
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { copiedRows } from '../disk/blocks.ts'
import { cutRange, denseRows, emptyArray, lazyOf, type LazyRows, lazyTensor, rowLength, type TensorType } from '../disk/lazy-tensor.ts'
import type { Recipe } from '../disk/recipe.ts'
import { sparseFeatures, withoutZeros } from '../sparse.ts'
import { hashRows } from './hash-rows.ts'
import type { RowRange } from './row-numbers.ts'
import { rangeAround, selectedRows, type Selection } from './selected-rows.ts'

type View = Selection | { readonly kind: 'without zeros'; readonly scale: number } | Mapping

/**
 * - `columns` keeps the listed columns.
 * - `hash` gives a few bits that depend on all listed columns. So a list of all its values stays short.
 * - `lookup` replaces each code that is in the table, and multiplies it by the value of the other tensor.
 * - `rescale` subtracts one number from all values, and divides them by another.
 * - `standardise` normalises the rows, and rescales each column with its own numbers.
 * - `append` normalises the rows, and adds the other tensor as a column, after a lookup.
 */
type Mapping =
  | { readonly kind: 'columns'; readonly columns: readonly number[] }
  | { readonly kind: 'hash'; readonly columns: readonly number[]; readonly bits: number }
  | { readonly kind: 'lookup'; readonly table: readonly number[] }
  | { readonly kind: 'rescale'; readonly centre: number; readonly divisor: number }
  | ({ readonly kind: 'standardise'; readonly centres: readonly number[]; readonly divisors: readonly number[] } & Dataset['normalize'])
  | ({ readonly kind: 'append'; readonly table: readonly number[] | undefined } & Dataset['normalize'])

export interface ViewRecipe {
  readonly kind: 'view'
  readonly view: View
  readonly of: Recipe
  /** Has one value for each row of `of`. */
  readonly other?: Recipe | undefined
}

type TypedView = TensorType & Pick<ViewRecipe, 'view'>

/** The rows of its inputs that a view needs to compute a range. */
export const inputRange = ({ view }: ViewRecipe, range: RowRange): RowRange =>
  view.kind === 'selection' ? rangeAround(view, range) : range

/** Builds a view from the rows of its inputs. */
export function viewRows({ dtype, shape, view }: TypedView, of: LazyRows, other?: LazyRows): LazyRows {
  const width = rowLength({ shape })
  if (view.kind === 'selection') return selectedRows({ dtype, shape }, view, of, other)
  if (view.kind === 'without zeros') {
    const read = (start: number, end: number): Tensor =>
      sparseFeatures(withoutZeros(of.read(start, end) as Dataset['features'], view.scale), width, 'these rows')
    return { dtype, shape, blockRows: of.blockRows, isSparse: true, read }
  }
  const second = other && lazyTensor(other)
  return denseRows({ dtype, shape }, (start, end, into) => {
    for (const some of cutRange({ start, end }, of.blockRows)) {
      const others = second && copiedRows(second, some).values
      mapRows(view, of.read(some.start, some.end), others, into.subarray((some.start - start) * width))
    }
  })
}

/** Makes a view of a lazy tensor. */
export function lazyView<T extends Tensor>(typed: TypedView, of: LazyRows, other?: Tensor): T {
  const second = other && (lazyOf(other) ?? denseRows(other, (start, end, into) => into.set(other.values.subarray(start, end))))
  const recipe = of.recipe && (!second || second.recipe) && { ...typed, kind: 'view' as const, of: of.recipe, other: second?.recipe }
  return lazyTensor<T>({ ...viewRows(typed, of, second), recipe })
}

/** Maps any tensor. Rows in memory are computed at once, and sparse rows become dense. */
export function mapped<T extends Tensor = Dataset['features']>({ dtype, shape }: TensorType, view: Mapping, of: Tensor, other?: Tensor): T {
  const lazy = lazyOf(of)
  if (lazy) return lazyView({ dtype, shape, view }, lazy, other)
  const values = emptyArray(dtype, shape[0] * rowLength({ shape }))
  mapRows(view, of, other?.values, values)
  return { dtype, shape, values } as T
}

/** The stored values of one column, with the shape `[rows]`. */
export function columnOf(tensor: Tensor, column: number): Tensor<'float64'> {
  return mapped({ dtype: 'float64', shape: [tensor.shape[0]] }, { kind: 'columns', columns: [column] }, tensor)
}

function mapRows(view: Mapping, block: Tensor, others: NumericArray | undefined, into: NumericArray): void {
  const [{ values }, width] = [block, rowLength(block)]
  if (view.kind === 'columns') {
    const { columns } = view
    for (let at = 0, to = 0; at < values.length; at += width) for (let j = 0; j < columns.length; j++) into[to++] = values[at + columns[j]]
  } else if (view.kind === 'hash') {
    const hashes = hashRows(values, width, view.columns)
    for (let row = 0; row < hashes.length; row++) into[row] = hashes[row] >>> (32 - view.bits)
  } else if (view.kind === 'lookup') {
    for (let at = 0; at < values.length; at++) into[at] = (view.table[values[at]] ?? values[at]) * (others ? others[at] : 1)
  } else if (view.kind === 'rescale') {
    for (let at = 0; at < values.length; at++) into[at] = (values[at] - view.centre) / view.divisor
  } else if (view.kind === 'standardise') {
    const { scale, shift, centres, divisors } = view
    for (let at = 0; at < values.length; at += width)
      for (let j = 0; j < width; j++) into[at + j] = (values[at + j] * scale + shift - centres[j]) / divisors[j]
  } else {
    for (let row = 0, to = 0; row < block.shape[0]; row++) {
      for (let at = row * width; at < (row + 1) * width; at++) into[to++] = values[at] * view.scale + view.shift
      into[to++] = view.table?.[others![row]] ?? others![row]
    }
  }
}
