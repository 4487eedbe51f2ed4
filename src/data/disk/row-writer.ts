import { MemoryError } from '../../base/errors.ts'
import { arrayConstructor, bytesPerElement, type DType, type NumericArray } from '../../base/memory/dtype.ts'
import { memoryFor } from '../../base/memory/machine.ts'
import type { Dataset, DatasetSource, Tensor } from '../dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { GrowableArray } from '../growable-array.ts'
import { changeDataset } from '../make-dataset.ts'
import { largestDenseBytes } from '../sparse.ts'
import { denseRows, emptyArray, type LazyRows, lazyOf, lazyTensor, requireLoadable, rowLength, type TensorType } from './lazy-tensor.ts'
import { freeScratchBytes, requireScratch, ScratchFile } from './scratch-file.ts'
import { readQids } from '../readers/libsvm-queries.ts'

/** Row numbers are int32. */
export const mostRows = 2 ** 31 - 1

/** Number of bytes that are buffered for one write. */
const writeBytes = 2 ** 18
const mostLentBytes = 2 ** 26

/** Features above this size go to a scratch file. `TUTTI_SCRATCH_ABOVE` sets it, in bytes (default: 16 MiB). */
export function mostBytesInMemory(): number {
  const given = Number(process.env['TUTTI_SCRATCH_ABOVE'] || Number.NaN)
  return given >= 0 ? given : 2 ** 24
}

/** Collects the values of a tensor in memory, and moves them to a scratch file when they exceed a limit. */
export class RowWriter<D extends DType> {
  readonly dtype: D
  #pending: GrowableArray<D>
  /** `#pending` is written to the file when it reaches this length. */
  #limit: number
  #file: ScratchFile | undefined
  #written = 0
  #isLent = false

  /**
   * @param expected - Estimated number of values
   * @param part - Targets are smaller than their features, so they go to the disk earlier
   */
  constructor(dtype: D, expected = 1024, part: 'features' | 'target' = 'features') {
    this.dtype = dtype
    const size = bytesPerElement(dtype)
    const most = mostBytesInMemory() / (part === 'target' ? 8 : 1) / size
    this.#limit = expected > 2 * most ? Math.min(most, writeBytes / size) : most
    this.#pending = new GrowableArray(dtype, Math.ceil(Math.min(expected, this.#limit, 2 ** 28)))
  }

  /** A writer for one split, which reuses memory because new pages are slow. Its tensor is valid until `room` is used again. */
  static within<D extends DType>(room: GrowableArray<D>): RowWriter<D> {
    const writer = new RowWriter(room.dtype, 0)
    room.truncate(0)
    writer.#pending = room
    writer.#limit = mostLentBytes / bytesPerElement(room.dtype)
    writer.#isLent = true
    return writer
  }

  get length(): number {
    return this.#written + this.#pending.length
  }

  /** Appends one value. */
  push(value: number): void {
    if (this.#pending.length >= this.#limit) this.#write()
    this.#pending.push(value)
  }

  /** Appends all elements of an array. */
  append(values: ArrayLike<number>): void {
    // A large array of the right type goes to the file without a copy.
    const isDirect = values.length > this.#limit / 4 && values instanceof arrayConstructor(this.dtype)
    if (this.#pending.length + values.length > this.#limit || (this.#file && isDirect)) this.#write()
    if (this.#file && isDirect) this.#write(values as NumericArray)
    else this.#pending.append(values)
  }

  /** Calls `change` on each block of the complete rows so far, to change it in place. @param width - Number of values in a row */
  change(width: number, change: (values: NumericArray) => void): void {
    if (this.#file) this.#write()
    const file = this.#file
    if (!file) return change(this.#pending.view())
    // One small block is reused, so that it stays in the processor's cache.
    const size = bytesPerElement(this.dtype)
    const block = emptyArray(this.dtype, width * Math.ceil(writeBytes / size / width))
    for (let at = 0; at < this.#written; at += block.length) {
      const values = block.subarray(0, this.#written - at)
      file.read(values, at * size)
      change(values)
      file.write(values, at * size)
    }
  }

  /**
   * Returns all values as a tensor, which is lazy if they are on the disk.
   * @param rowShape - Shape of one row
   * @param change - Called first on each block of complete rows, to change it in place
   */
  finish(rowShape: readonly number[], change?: (values: NumericArray) => void): Tensor<D> {
    const width = rowShape.reduce((a, b) => a * b, 1)
    const type = { dtype: this.dtype, shape: [this.length / width, ...rowShape] }
    requireRowCount(this.length / width, 'the data')
    if (change) this.change(width, change)
    if (this.#file) this.#write()
    if (this.#file) return lazyTensor<Tensor<D>>(storedRows(type, this.#file))
    return { ...type, values: this.#isLent ? this.#pending.view() : this.#pending.toArray() }
  }

  /** Writes the pending values to the file, or else `direct`, if none are pending. */
  #write(direct?: NumericArray): void {
    try {
      this.#file ??= ScratchFile.create()
      this.#file.write(direct ?? this.#pending.view())
    } catch (error) {
      if (direct) this.#pending.append(direct)
      this.#keepInMemory(error)
      return
    }
    const isFirst = this.#written === 0
    this.#written += (direct ?? this.#pending).length
    this.#limit = writeBytes / bytesPerElement(this.dtype)
    if (isFirst) this.#pending = new GrowableArray(this.dtype, this.#limit)
    else this.#pending.truncate(0)
  }

  /** If the disk cannot be written, this keeps the rows in memory, provided that they fit. */
  #keepInMemory(error: unknown): void {
    const size = bytesPerElement(this.dtype)
    if (!fitsInMemory(2 * this.length * size)) throw error
    const all = new GrowableArray(this.dtype, this.length)
    const block = emptyArray(this.dtype, writeBytes / size)
    for (let at = 0; at < this.#written; at += block.length) {
      const some = block.subarray(0, this.#written - at)
      this.#file?.read(some, at * size)
      all.append(some)
    }
    all.append(this.#pending.view())
    this.#file?.close()
    this.#file = undefined
    this.#pending = all
    this.#written = 0
    this.#limit = largestDenseBytes / size
  }
}

/** The rows in a scratch file. @param first - Number of the first row in the file; earlier rows cannot be read */
export function storedRows({ dtype, shape }: TensorType, file: ScratchFile, first = 0): LazyRows {
  const rowBytes = rowLength({ shape }) * bytesPerElement(dtype)
  const fill = (start: number, _: number, into: NumericArray): void => file.read(into, (start - first) * rowBytes)
  return denseRows({ dtype, shape }, fill, { kind: 'stored', dtype, shape, file: file.ref })
}

const mostSentWords = 100_000

/** Records the source of the stored rows of a dataset, so that workers on other hosts can read their rows from there. */
export function withOrigin(dataset: Dataset, source: DatasetSource): Dataset {
  const { features, target, classes, categories, dates } = dataset
  // Workers would need all categories to read the file. If those are very many, it costs less to send them their rows.
  if (categories?.some((words) => words && words.length > mostSentWords)) return dataset
  const names = { ...(classes && { classes }), ...(categories && { categories }), ...(dates && { dates }) }
  const known = { ...names, width: rowLength(features), targetDtype: target?.dtype }
  const noted = <T extends Tensor>(tensor: T, part: 'features' | 'target'): T => {
    const lazy = lazyOf(tensor)
    return lazy?.recipe?.kind === 'stored'
      ? lazyTensor<T>({ ...lazy, recipe: { ...lazy.recipe, origin: { source, known, part } } })
      : tensor
  }
  const changed = changeDataset(dataset, { features: noted(features, 'features'), target: target && noted(target, 'target') })
  if (readQids.has(features)) readQids.set(changed.features, readQids.get(features)!)
  return changed
}

/**
 * Rejects rows that a {@link RowWriter} could not hold, before they are read.
 * @param what - `sales.csv, 20,000,000 rows × 50`
 * @param slack - Factor by which an estimate of `rows` may be too high
 * @throws {MemoryError} if there are too many rows, or if they fit neither on the disk nor into memory
 */
export function requireRoomToStore(rows: number, rowBytes: number, what: string, slack = 1): void {
  requireRowCount(rows / slack, what)
  const bytes = (rows * rowBytes) / slack
  if (bytes <= mostBytesInMemory()) requireLoadable({ dtype: 'uint8', shape: [Math.floor(rows / slack), rowBytes] })
  else if (bytes > freeScratchBytes() && !fitsInMemory(bytes)) requireScratch(rows * rowBytes, what)
}

function fitsInMemory(bytes: number): boolean {
  return bytes <= largestDenseBytes && bytes <= memoryFor(bytes).freeBytes
}

export function requireRowCount(rows: number, what: string): void {
  if (rows <= mostRows) return
  const expected = `at most ${mostRows.toLocaleString('en')} rows`
  throw new MemoryError(faultText(`memory: ${what} does not fit`, expected, 'more', 'load fewer rows with the option rows'), { what })
}
