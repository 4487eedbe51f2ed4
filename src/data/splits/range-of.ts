import type { Tensor } from '../dataset.ts'
import { type LazyRows, lazyOf, lazyTensor } from '../disk/lazy-tensor.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { tensorReader } from './plain-rows.ts'

/** Consecutive rows of a tensor. Lazy rows stay lazy, but have no recipe. */
export function rangeOf<T extends Tensor>(tensor: T, { start, end }: RowRange): T {
  const lazy = lazyOf(tensor)
  if (!lazy) return end - start === tensor.shape[0] ? tensor : (tensorReader(tensor)(start, end) as T)
  const { dtype, blockRows, isSparse = false, copyFew: copy } = lazy
  const moved = (row: number): number => start + row
  const copyFew: LazyRows['copyFew'] = copy && ((numbers, into) => copy(numbers.map(moved), into))
  const read = (from: number, to: number): Tensor => lazy.read(moved(from), moved(to))
  return lazyTensor<T>({ dtype, shape: [end - start, ...tensor.shape.slice(1)], blockRows, isSparse, copyFew, read })
}
