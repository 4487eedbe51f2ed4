/**
 * A lazy tensor reads or computes its rows when they are needed, one block at a time. Large datasets consist of such tensors:
 *
 *     scratch file  →  some of its rows (split)  →  preprocessed rows
 *
 * A lazy tensor has `values` like any other. The first access loads all rows, and the tensor is an ordinary one from then on. So code
 * that must work on large data uses `blocks.ts` and `shape` instead.
 */
import { blockArray } from './block-arrays.ts'
import { MemoryError } from '../../base/errors.ts'
import { arrayConstructor, bytesPerElement, type DType, type NumericArray } from '../../base/memory/dtype.ts'
import { requireRowMemory } from '../../base/memory/machine.ts'
import { formatBytes, grouped } from '../../base/text/format.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { joinSparse, largestDenseBytes, type SparseRows, sparseFeatures, sparseOf } from '../sparse.ts'
import type { Recipe } from './recipe.ts'

/** The dtype and the shape of a tensor. */
export type TensorType = Pick<Tensor, 'dtype' | 'shape'>

/** The rows behind a lazy tensor. */
export interface LazyRows extends TensorType {
  /** Maximum number of rows in one `read`. */
  readonly blockRows: number
  /** Whether the blocks are sparse (default: false). */
  readonly isSparse?: boolean
  /** Whether the rows only stand for a table that is elsewhere (default: false). */
  readonly isStandIn?: boolean | undefined
  /** How another process gets the same rows. Without a recipe, they are first written to a scratch file. */
  readonly recipe?: Recipe | undefined
  /** Copies a few dense rows without building their blocks. */
  readonly copyFew?: ((numbers: Int32Array, into: NumericArray) => void) | undefined
  /** Returns rows `[start, end)` in memory. The next call may overwrite them. */
  read(start: number, end: number): Tensor
}

const lazyRows = new WeakMap<TensorType, LazyRows>()

/** A block of this size fits into the CPU cache. */
export const blockBytes = 2 ** 18

/** Makes a tensor of rows that are not in memory. */
export function lazyTensor<T extends Tensor = Dataset['features']>(rows: LazyRows): T {
  let whole: Tensor | undefined
  const loaded = (): Tensor => {
    whole ??= loadAll(lazyRows.get(tensor) ?? rows)
    // The caller may now change the values, so they are the only valid copy.
    lazyRows.delete(tensor)
    return whole
  }
  const tensor = { dtype: rows.dtype, shape: rows.shape }
  const enumerable = rows.isSparse !== true
  // A plain property replaces the accessors, because they would slow down loops over `features.values[i]`.
  const set = (value: NumericArray): NumericArray => {
    lazyRows.delete(tensor)
    Reflect.defineProperty(tensor, 'values', { value, writable: true, enumerable })
    return value
  }
  Object.defineProperty(tensor, 'values', { get: () => set(loaded().values), set, enumerable, configurable: true })
  if (rows.isSparse) Object.defineProperty(tensor, 'sparse', { get: () => sparseOf(loaded() as Dataset['features']) })
  lazyRows.set(tensor, rows)
  return tensor as T
}

/** The rows behind a lazy tensor; undefined for a tensor in memory. */
export function lazyOf(tensor: TensorType | undefined): LazyRows | undefined {
  return tensor && lazyRows.get(tensor)
}

/** Gives a lazy tensor another way to the same rows. */
export function replaceLazy(tensor: TensorType, rows: LazyRows): void {
  if (lazyRows.has(tensor)) lazyRows.set(tensor, rows)
}

/**
 * Dense lazy rows that share one array for all blocks. Reading the same block twice costs nothing.
 * @param fill - Writes rows `[start, end)`
 */
export function denseRows(
  { dtype, shape }: TensorType,
  fill: (start: number, end: number, into: NumericArray) => void,
  recipe?: Recipe,
): LazyRows {
  const [width, blockRows] = [rowLength({ shape }), blockRowsOf({ dtype, shape })]
  let buffer: NumericArray | undefined
  let held: RowRange | undefined
  const read = (start: number, end: number): Tensor => {
    buffer ??= blockArray(dtype, blockRows * width, () => (buffer = held = undefined))
    const values = buffer.subarray(0, (end - start) * width)
    if (held?.start !== start || held.end !== end) {
      held = undefined
      fill(start, end, values)
      held = { start, end }
    }
    return { dtype, shape: [end - start, ...shape.slice(1)], values }
  }
  return { dtype, shape, blockRows, recipe, read }
}

/** Number of elements in one row. */
export function rowLength({ shape }: Pick<Tensor, 'shape'>): number {
  return shape.slice(1).reduce((a, b) => a * b, 1)
}

/** Size of all rows in dense form, in bytes. */
export function denseBytes(tensor: TensorType): number {
  return tensor.shape[0] * rowLength(tensor) * bytesPerElement(tensor.dtype)
}

/** Number of rows in a block. Wide rows get larger blocks, because preprocessing has a fixed cost for each column of a block. */
export function blockRowsOf(tensor: TensorType): number {
  const rowBytes = Math.max(1, rowLength(tensor)) * bytesPerElement(tensor.dtype)
  return Math.max(1, Math.floor(blockBytes / rowBytes), Math.min(256, Math.floor((16 * blockBytes) / rowBytes)))
}

/** Cuts a range into consecutive ranges of at most `size` rows. */
export function* cutRange({ start, end }: RowRange, size: number): Generator<RowRange> {
  for (let at = start; at < end; at += size) yield { start: at, end: Math.min(end, at + size) }
}

/** An array of zeros. */
export function emptyArray(dtype: DType, length: number): NumericArray {
  return new (arrayConstructor(dtype))(length)
}

/** @throws {MemoryError} if a dense tensor of this type does not fit into memory */
export function requireLoadable(tensor: TensorType): void {
  const askedBytes = denseBytes(tensor)
  if (askedBytes <= 16 * blockBytes) return
  const what = `an array of ${grouped(tensor.shape[0])} rows × ${rowLength(tensor)}`
  requireRowMemory(askedBytes, what)
  if (askedBytes <= largestDenseBytes) return
  const fix = 'load fewer rows with the option rows'
  const text = faultText(`memory: ${what} does not fit`, `at most ${formatBytes(largestDenseBytes)}`, formatBytes(askedBytes), fix)
  throw new MemoryError(text, { what, askedBytes, freeBytes: largestDenseBytes })
}

function loadAll(rows: LazyRows): Tensor {
  const { dtype, shape } = rows
  const width = rowLength(rows)
  const ranges = cutRange({ start: 0, end: shape[0] }, rows.blockRows)
  if (rows.isSparse) {
    const blocks = function* (): Generator<SparseRows> {
      for (const { start, end } of ranges) yield sparseOf(rows.read(start, end) as Dataset['features'])!
    }
    return sparseFeatures(joinSparse(blocks(), dtype as 'float32'), width, 'these rows')
  }
  requireLoadable(rows)
  const values = emptyArray(dtype, shape[0] * width)
  for (const { start, end } of ranges) values.set(rows.read(start, end).values, start * width)
  return { dtype, shape, values }
}
