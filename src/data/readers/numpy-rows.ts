/** Makes datasets of NumPy arrays whose elements are all features. */
import { basename } from 'node:path'
import { grouped } from '../../base/text/format.ts'
import { bytesPerElement } from '../../base/memory/dtype.ts'
import type { Dataset } from '../dataset.ts'
import { rowLength } from '../disk/lazy-tensor.ts'
import { requireRoomToStore, RowWriter } from '../disk/row-writer.ts'
import { excerpt, noRows } from '../files/file-fault.ts'
import { makeDataset } from '../make-dataset.ts'
import { hasBlurred, losesRange } from '../needs-float64.ts'
import { sparseFeatures, takeSparse } from '../sparse.ts'
import { extrapolate } from './estimate-lines.ts'
import { fault, labelsLike } from './numpy-labels.ts'
import type { ArchiveArrays, StoredMatrix } from './numpy-archive.ts'
import type { StoredArray } from './numpy-array.ts'
import { partFault, type Parts } from './parts.ts'
import type { ArrayOptions } from './table-options.ts'

/** Opens the arrays of one part. */
export type OpenArrays = (file: string) => Promise<ArchiveArrays & AsyncDisposable>

/** One or several files of dense arrays. */
export interface DenseSource {
  readonly path: string
  readonly parts: Parts
  readonly open: OpenArrays
  /** The arrays of the first file. All other files must have the same row shape and type. */
  readonly first: ArchiveArrays & { readonly rows: StoredArray }
}

/** Bytes stay bytes. Other numbers become float32; if that turns out to lose too much, they are read again as float64. */
export async function denseDataset(source: DenseSource, options: ArrayOptions, isExact = false): Promise<Dataset> {
  const { path, parts, open, first } = source
  const [row, width] = [first.rows.shape.slice(1), rowLength(first.rows)]
  const dtype = first.rows.elements[0].isByte ? 'uint8' : (options.dtype ?? (isExact ? 'float64' : 'float32'))
  let { rows: left = Number.POSITIVE_INFINITY, skipRows: skip = 0 } = options
  const all = await extrapolate(parts.files, async (name) => {
    await using file = await open(name)
    return file.rows.shape[0] ?? 0
  })
  const expected = Math.max(0, Math.min(left, all - skip))
  requireRoomToStore(expected, width * bytesPerElement(dtype), `${basename(path)}, ${grouped(expected)} rows × ${width}`)
  const writer = new RowWriter(dtype, expected * width)
  const labels = first.labels && labelsLike(first.labels, first.rows.shape[0] ?? 0, options)
  let extremes: readonly number[] = []
  parts.restart()
  for (const name of parts.files) {
    if (left === 0) break
    await using file = await open(name)
    const [rows = 0] = file.rows.shape
    if (rows === 0) continue
    if ('loadSparse' in file.rows || kindOf(file) !== kindOf(first)) throw partFault('numpy', name, kindOf(first), kindOf(file))
    const range = { start: Math.min(skip, rows), end: Math.min(skip + left, rows) }
    for await (const { values } of file.rows.blocks(range.start, range.end)) {
      if (typeof values[0] === 'string')
        throw fault(name, 'the rows are not numbers', 'an array of numbers', excerpt(values[0]), 'save numbers')
      if (values instanceof Float64Array && options.dtype === undefined && !isExact) {
        if (hasBlurred(values)) return await denseDataset(source, options, true)
        extremes = extremesOf(Float64Array.of(...extremes, ...extremesOf(values)))
      }
      writer.append(values as ArrayLike<number>)
    }
    if (file.labels) await labels?.add(name, file.labels, rows, range)
    parts.count(name, range.end - range.start, range.start)
    skip -= range.start
    left -= range.end - range.start
  }
  if (writer.length === 0) throw emptyArrayFault(path, first.rows.shape)
  if (losesRange(extremes)) return await denseDataset(source, options, true)
  return makeDataset({
    name: options.name ?? basename(path),
    features: writer.finish(row.length > 0 ? row : [1]),
    ...labels?.finish(),
    normalize: options.normalize ?? { scale: dtype === 'uint8' && row.length > 1 ? 1 / 255 : 1, shift: 0 },
    // A range of rows may not reveal that float32 loses too much, so the source records the dtype.
    source: isExact
      ? { kind: 'file', path, reader: 'numpy', options: { dtype, ...(first.labels && { labelsDtype: options.labelsDtype ?? 'float32' }) } }
      : undefined,
  })
}

/** Reads a SciPy sparse matrix, which must be loaded at once. */
export async function sparseDataset(
  path: string,
  matrix: StoredMatrix,
  labels: StoredArray | undefined,
  options: ArrayOptions,
): Promise<Dataset> {
  const { width, rows } = await matrix.loadSparse()
  const all = rows.starts.length - 1
  const { skipRows: start = 0, name = basename(path) } = options
  const end = Math.min(all, start + (options.rows ?? all))
  if (end <= start) throw emptyArrayFault(path, matrix.shape)
  const some = end - start === all ? rows : takeSparse(rows, { start, end })
  const column = labels && labelsLike(labels, all, options)
  if (labels) await column?.add(path, labels, all, { start, end })
  return makeDataset({
    name,
    features: sparseFeatures(options.dtype === 'float64' ? { ...some, values: Float64Array.from(some.values) } : some, width, name),
    ...column?.finish(),
    normalize: options.normalize,
  })
}

/** Describes the properties that all parts must share. */
function kindOf({ rows, labels }: ArchiveArrays): string {
  if ('loadSparse' in rows) return 'a sparse matrix'
  const elements = rows.names ? 'records' : rows.elements[0].isByte ? 'bytes' : 'numbers'
  return `rows of ${rows.shape.slice(1).join(' × ') || 1} ${elements} ${labels ? 'with' : 'without'} labels`
}

/** The minimum, the maximum, and the value that float32 rounds most. `losesRange` gives the same result for these as for all values. */
function extremesOf(values: Float64Array): readonly number[] {
  let [least, most, worst, largestError] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, Number.NaN, 0]
  for (let at = 0; at < values.length; at++) {
    const value = values[at]
    const error = Math.abs(value - Math.fround(value))
    if (value < least) least = value
    if (value > most) most = value
    if (error > largestError) [worst, largestError] = [value, error]
  }
  return least <= most ? [least, most, worst] : []
}

function emptyArrayFault(path: string, shape: readonly number[]): Error {
  return noRows({ area: 'numpy', path, byte: 0 }, `an array of ${shape.join(' × ') || 'no dims'}`, 'check the array and skipRows')
}
