/**
 * Reads tensors in blocks of consecutive rows, whether they are lazy or in memory. A block is in memory, and the next
 * block may overwrite it.
 */
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { sortByKey } from '../rows/order.ts'
import { countOf, partOf, type RowNumbers, type RowRange, spanOf } from '../rows/row-numbers.ts'
import { copySparse, denseBlocks, sparseOf, type SparseRows, takeSparse, withoutZeros } from '../sparse.ts'
import { holderOf } from '../splits/holders.ts'
import { cutRange, emptyArray, lazyOf, type LazyRows, requireLoadable, rowLength } from './lazy-tensor.ts'

/** All rows of a tensor. A tensor in memory is one block. `first` is the number of the first row of a block. */
export function* tensorBlocks<T extends Tensor>(tensor: T): Generator<{ readonly first: number; readonly block: T }> {
  const lazy = lazyOf(tensor)
  if (!lazy) return yield { first: 0, block: tensor }
  for (const { start, end } of cutRange({ start: 0, end: tensor.shape[0] }, lazy.blockRows))
    yield { first: start, block: lazy.read(start, end) as T }
}

/** The stored values of a tensor in blocks of whole rows. Sparse rows leave out their zeros. */
export function* storedValues(tensor: Tensor): Generator<NumericArray> {
  for (const { block } of tensorBlocks(tensor)) yield (sparseOf(block as Dataset['features']) ?? block).values as NumericArray
}

/** All values of a tensor in blocks of whole rows, zeros included. */
export function* denseValues(tensor: Tensor): Generator<NumericArray> {
  for (const { block } of tensorBlocks(tensor)) {
    const sparse = sparseOf(block as Dataset['features'])
    yield* sparse ? (denseBlocks(sparse, rowLength(tensor)) as Generator<NumericArray>) : [block.values]
  }
}

/** Copies rows of any tensor into an array, and makes sparse rows dense. @param first - Number of the tensor's first row */
export function copyTensor(tensor: Tensor, numbers: RowNumbers, into: NumericArray, first = 0): void {
  const lazy = lazyOf(tensor)
  const sparse = lazy ? undefined : sparseOf(tensor as Dataset['features'])
  if (lazy) copyLazy(lazy, numbers, into, first)
  else if (sparse) copySparse(sparse, rowLength(tensor), numbers, into, first)
  else copyDense(tensor.values, rowLength(tensor), numbers, into, first)
}

/** {@link copyTensor} for the rows behind a lazy tensor. Reads each block at most once, regardless of the order of `numbers`. */
export function copyLazy(lazy: LazyRows, numbers: RowNumbers, into: NumericArray, first = 0): void {
  const picked = first === 0 && pickedByWorkers(lazy, numbers)
  if (picked) return copyTensor(picked.rows, picked.numbers, into)
  const width = rowLength(lazy)
  const { rising, places } = numbers instanceof Int32Array ? sorted(numbers) : { rising: numbers, places: undefined }
  let from = 0
  for (const { span, some } of piecesOf(rising, lazy.blockRows)) {
    const count = countOf(some)
    const part = into.subarray(from * width, (from + count) * width)
    const rows = places ? part.slice() : part
    if (lazy.copyFew && first === 0 && some instanceof Int32Array && 64 * count < countOf(span)) lazy.copyFew(some, rows)
    else copyTensor(lazy.read(span.start - first, span.end - first), some, rows, span.start)
    for (let i = 0; places && i < count; i++) into.set(rows.subarray(i * width, (i + 1) * width), places[from + i] * width)
    from += count
  }
}

/** Lets the workers of a tensor collect scattered rows, if that is worth a round. @returns these rows, and their order */
function pickedByWorkers({ recipe, blockRows }: LazyRows, numbers: RowNumbers): { rows: Tensor; numbers: RowNumbers } | undefined {
  const { pick, workers } = holderOf(recipe) ?? {}
  if (!pick || !(numbers instanceof Int32Array) || numbers.length === 0) return undefined
  const span = countOf(spanOf(numbers))
  const [areFew, areFar] = [2 * numbers.length < span, span > Math.min(32 * blockRows, 2 ** 18)]
  if (!(workers?.isLocal ? areFew && areFar : areFew || areFar)) return undefined
  const { rising, places } = sorted(numbers)
  const order = new Int32Array(numbers.length)
  for (let at = 0; at < order.length; at++) order[places?.[at] ?? at] = at
  return { rows: pick(recipe!, rising), numbers: order }
}

/** Cuts ascending row numbers into pieces that each span at most `blockRows` consecutive rows. */
function* piecesOf(rising: RowNumbers, blockRows: number): Generator<{ readonly span: RowRange; readonly some: RowNumbers }> {
  if (!(rising instanceof Int32Array)) {
    for (const span of cutRange(rising, blockRows)) yield { span, some: span }
    return
  }
  for (let from = 0, to = 0; from < rising.length; from = to) {
    const start = rising[from]
    while (to < rising.length && rising[to] < start + blockRows) to++
    yield { span: { start, end: rising[to - 1] + 1 }, some: rising.subarray(from, to) }
  }
}

/** Sorts row numbers in ascending order. `places` contains their original positions, unless they were already sorted. */
function sorted(numbers: Int32Array): { readonly rising: Int32Array; readonly places?: Int32Array } {
  let at = 1
  while (at < numbers.length && numbers[at - 1] <= numbers[at]) at++
  if (at >= numbers.length) return { rising: numbers }
  const places = numbers.map((_, i) => i)
  sortByKey(new Uint32Array(numbers), places)
  return { rising: places.map((place) => numbers[place]), places }
}

/** Below this number of elements, a loop copies faster than `set`. */
const shortRun = 32

/** {@link copyTensor} for an array with `width` elements in each row. */
export function copyDense(from: NumericArray, width: number, numbers: RowNumbers, into: NumericArray, first = 0): void {
  if (!(numbers instanceof Int32Array)) {
    into.set(from.subarray((numbers.start - first) * width, (numbers.end - first) * width))
    return
  }
  for (let i = 0, next = 1; i < numbers.length; i = next++) {
    while (next < numbers.length && numbers[next] === numbers[next - 1] + 1) next++
    const at = (numbers[i] - first) * width
    const length = (next - i) * width
    if (length < shortRun) for (let j = 0, to = i * width; j < length; j++) into[to + j] = from[at + j]
    else into.set(from.subarray(at, at + length), i * width)
  }
}

/** Reads single values of a dense tensor. Fast if the rows are visited in order. */
export function valueReader(tensor: Tensor): (row: number, column: number) => number {
  const [lazy, width] = [lazyOf(tensor), rowLength(tensor)]
  if (!lazy) return (row, column) => tensor.values[row * width + column]
  return (row, column) => {
    const start = row - (row % lazy.blockRows)
    return lazy.read(start, Math.min(start + lazy.blockRows, tensor.shape[0])).values[(row - start) * width + column]
  }
}

/** Yields the selected rows as sparse blocks, which may be views. If lazy rows are selected out of order, all rows are loaded first. */
export function* sparseBlocks(features: Dataset['features'], numbers: RowNumbers, first = 0): Generator<SparseRows> {
  const thin = (block: Dataset['features']): SparseRows => sparseOf(block) ?? withoutZeros(block)
  const lazy = lazyOf(features)
  const picked = lazy && first === 0 && pickedByWorkers(lazy, numbers)
  if (picked) return yield* sparseBlocks(picked.rows as Dataset['features'], picked.numbers)
  if (lazy && !(numbers instanceof Int32Array && sorted(numbers).places)) {
    for (const { span, some } of piecesOf(numbers, lazy.blockRows)) {
      const block = thin(lazy.read(span.start - first, span.end - first) as Dataset['features'])
      yield some === span ? block : takeSparse(block, some, span.start)
    }
    return
  }
  const all = thin(features)
  for (const range of cutRange({ start: 0, end: countOf(numbers) }, sparseBlockRows))
    yield takeSparse(all, partOf(numbers, range), first, 'subarray')
}

/** Yields the row lengths, columns and values of {@link sparseBlocks}. These three sequences do not depend on the block size. */
export function* sparseArrays(
  features: Dataset['features'],
  numbers: RowNumbers,
  first = 0,
): Generator<readonly [Int32Array, Int32Array, SparseRows['values']]> {
  for (const { starts, columns, values } of sparseBlocks(features, numbers, first))
    yield [starts.subarray(1).map((end, row) => end - starts[row]), columns, values]
}

/** Number of rows in a block of sparse rows. */
export const sparseBlockRows = 1024

/** Returns a dense copy of the selected rows. @throws {MemoryError} if the copy does not fit into memory */
export function copiedRows<T extends Tensor>(tensor: T, numbers: RowNumbers): T {
  const type = { dtype: tensor.dtype, shape: [countOf(numbers), ...tensor.shape.slice(1)] }
  requireLoadable(type)
  const values = emptyArray(tensor.dtype, countOf(numbers) * rowLength(tensor))
  copyTensor(tensor, numbers, values)
  return { ...type, values } as unknown as T
}
