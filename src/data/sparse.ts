/**
 * Compressed sparse rows, for data that is mostly zeros, such as word counts.
 *
 *     0 5 0 0        starts   0 1 1 3
 *     0 0 0 0        columns  1 0 3
 *     2 0 0 7        values   5 2 7
 *
 * A sparse dataset has `features` like any other. Reading `features.values` makes a dense copy, so code that supports sparse rows uses
 * {@link sparseOf} instead.
 */
import { MemoryError } from '../base/errors.ts'
import { arrayConstructor, bytesPerElement, type NumericArray, type F32, type F64 } from '../base/memory/dtype.ts'
import { memoryFor } from '../base/memory/machine.ts'
import { formatBytes } from '../base/text/format.ts'
import type { Dataset, Tensor } from './dataset.ts'
import { GrowableArray } from './growable-array.ts'
import { countOf, numberAt, type RowNumbers } from './rows/row-numbers.ts'

/** The non-zero values of each row, by ascending column. −0 counts as non-zero. */
export interface SparseRows {
  /** The offset of each row in `columns` and `values`, followed by their length: `[rows + 1]`. */
  readonly starts: Int32Array
  readonly columns: Int32Array
  readonly values: Float32Array | Float64Array
}

type SparseDType = 'float32' | 'float64'

/** Maximum size of an array of dense rows, in bytes. */
export const largestDenseBytes = 2 ** 32 - 2 ** 16

/** Sparse features. `values` and `sparse` are getters on the prototype, so that a spread copies neither. */
class SparseTensor implements Tensor<SparseDType> {
  readonly dtype: SparseDType
  readonly shape: readonly number[]
  readonly #name: string
  readonly #sparse: SparseRows
  #dense: F32 | F64 | undefined

  constructor(sparse: SparseRows, width: number, name: string) {
    this.dtype = sparse.values instanceof Float64Array ? 'float64' : 'float32'
    this.shape = [sparse.starts.length - 1, width]
    this.#sparse = sparse
    this.#name = name
  }

  get sparse(): SparseRows {
    return this.#sparse
  }

  /** @throws {MemoryError} if the dense rows do not fit into memory; the message states their size */
  get values(): F32 | F64 {
    if (this.#dense) return this.#dense
    const [rows = 0, width = 0] = this.shape
    const needBytes = rows * width * bytesPerElement(this.dtype)
    requireDense(this.#name, this.shape, needBytes)
    const dense = new (arrayConstructor(this.dtype))(rows * width)
    copySparse(this.#sparse, width, { start: 0, end: rows }, dense)
    this.#dense = dense
    return dense
  }
}

function requireDense(name: string, shape: readonly number[], askedBytes: number): void {
  const { freeBytes, totalBytes } = askedBytes > 2 ** 25 ? memoryFor(askedBytes) : { freeBytes: askedBytes, totalBytes: askedBytes }
  const most = Math.min(freeBytes, largestDenseBytes)
  if (askedBytes <= most) return
  throw new MemoryError(
    `data: the sparse rows of ${name} are too large to make dense — expected at most ${formatBytes(most)}, got ${shape.join(' × ')} values, ` +
      `${formatBytes(askedBytes)} (choose a system that supports sparse rows, or use fewer rows or columns)`,
    { what: name, askedBytes, usedBytes: totalBytes - freeBytes, freeBytes, totalBytes },
  )
}

/** Wraps sparse rows as the features of a dataset. @param width - Number of columns @param name - Dataset name for error messages */
export function sparseFeatures(sparse: SparseRows, width: number, name: string): Dataset['features'] {
  return new SparseTensor(sparse, width, name)
}

/** The sparse rows behind features, or undefined for dense features. It copies nothing, unless the rows must be loaded from the disk. */
export function sparseOf(features: Dataset['features']): SparseRows | undefined {
  return (features as Partial<SparseTensor>).sparse
}

/** Whether features are sparse. Never loads them. */
export function isSparse(features: Dataset['features']): boolean {
  return 'sparse' in features
}

/** Copies the starts of some rows, and counts them from the first. */
export function fromZero(starts: ArrayLike<number>): SparseRows['starts'] {
  const own = new Int32Array(starts)
  for (let row = own.length - 1, first = own[0]; row >= 0 && first !== 0; row--) own[row] -= first
  return own
}

/** Concatenates blocks of sparse rows. @param entries - The expected number of values; unused room takes no memory */
export function joinSparse(blocks: Iterable<SparseRows>, dtype: SparseDType, entries?: number): SparseRows {
  const [starts, columns, values] = [new GrowableArray('int32'), new GrowableArray('int32', entries), new GrowableArray(dtype, entries)]
  starts.push(0)
  for (const block of blocks) {
    for (let row = 1; row < block.starts.length; row++) starts.push(columns.length + block.starts[row])
    columns.append(block.columns)
    values.append(block.values)
  }
  if (entries) return { starts: starts.toArray(), columns: columns.view(), values: values.view() }
  return { starts: starts.toArray(), columns: columns.toArray(), values: values.toArray() }
}

/** Number of elements in one row. Unlike `values.length / rows`, this does not make a dense copy. */
export function widthOf({ features }: Pick<Dataset, 'features'>): number {
  return features.shape.slice(1).reduce((a, b) => a * b, 1)
}

/** Copies sparse rows, or views a range of them with `subarray`. @param first - Row number of the first row of the input */
export function takeSparse(
  { starts, columns, values }: SparseRows,
  numbers: RowNumbers,
  first = 0,
  cut: 'slice' | 'subarray' = 'slice',
): SparseRows {
  const rows = countOf(numbers)
  const at = numberAt(numbers)
  const numberOf = (i: number): number => at(i) - first
  const taken = new Int32Array(rows + 1)
  for (let i = 0; i < rows; i++) taken[i + 1] = taken[i] + starts[numberOf(i) + 1] - starts[numberOf(i)]
  if (!(numbers instanceof Int32Array) && rows > 0) {
    const [start, end] = [starts[numberOf(0)], starts[numberOf(rows)]]
    return { starts: taken, columns: columns[cut](start, end), values: values[cut](start, end) }
  }
  const Values = values.constructor as Float32ArrayConstructor
  const some = { starts: taken, columns: new Int32Array(taken[rows]), values: new Values(taken[rows]) }
  for (let i = 0; i < rows; i++) {
    const [start, end] = [starts[numberOf(i)], starts[numberOf(i) + 1]]
    some.columns.set(columns.subarray(start, end), taken[i])
    some.values.set(values.subarray(start, end), taken[i])
  }
  return some
}

/** Converts dense features to sparse rows. @param scale - Factor for the remaining values */
export function withoutZeros({ values, shape }: Dataset['features'], scale = 1): SparseRows {
  const width = shape.slice(1).reduce((a, b) => a * b, 1)
  const rows = shape[0]
  const isThere = (value: number): boolean => value !== 0 || Object.is(value, -0)
  const starts = new Int32Array(rows + 1)
  for (let row = 0, at = 0, count = 0; row < rows; row++) {
    for (const end = at + width; at < end; at++) if (isThere(values[at])) count++
    starts[row + 1] = count
  }
  const columns = new Int32Array(starts[rows])
  const isExact = values instanceof Float64Array || values instanceof Int32Array
  const filled = isExact ? new Float64Array(columns.length) : new Float32Array(columns.length)
  for (let row = 0, at = 0, entry = 0; row < rows; row++) {
    for (let column = 0; column < width; column++, at++) {
      const value = values[at]
      if (!isThere(value)) continue
      columns[entry] = column
      filled[entry++] = value * scale
    }
  }
  return { starts, columns, values: filled }
}

/** Yields all rows as dense blocks in a reused array, for callers that read them once. */
export function* denseBlocks(sparse: SparseRows, width: number): Generator<Float32Array | Float64Array> {
  const rows = sparse.starts.length - 1
  const Values = sparse.values.constructor as Float32ArrayConstructor
  const step = Math.max(1, Math.min(rows, Math.floor(2 ** 17 / width)))
  const block = new Values(step * width)
  for (let start = 0; start < rows; start += step) {
    const end = Math.min(rows, start + step)
    const part = block.subarray(0, (end - start) * width)
    copySparse(sparse, width, { start, end }, part)
    yield part
  }
}

/** Writes the selected rows in dense form. @param first - Row number of the first row of the input */
export function copySparse(
  { starts, columns, values }: SparseRows,
  width: number,
  numbers: RowNumbers,
  into: NumericArray,
  first = 0,
): void {
  into.fill(0)
  const rows = countOf(numbers)
  const numberOf = numberAt(numbers)
  for (let i = 0, offset = 0; i < rows; i++, offset += width) {
    const row = numberOf(i) - first
    for (let at = starts[row]; at < starts[row + 1]; at++) into[offset + columns[at]] = values[at]
  }
}
