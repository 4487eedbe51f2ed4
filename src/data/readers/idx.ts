import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { grouped } from '../../base/text/format.ts'
import { bytesPerElement, type DType, type U8 } from '../../base/memory/dtype.ts'
import { kinds } from '../../base/option-checks.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { emptyArray } from '../disk/lazy-tensor.ts'
import { mostBytesInMemory, requireRoomToStore, RowWriter } from '../disk/row-writer.ts'
import { openByteStream } from '../files/byte-stream.ts'
import { faultAt } from '../files/file-fault.ts'
import { GrowableArray } from '../growable-array.ts'
import { makeDataset } from '../make-dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { LabelColumn } from './label-column.ts'
import { type Reader, type ReadOptions, readOptions } from './reader.ts'

/** Options for reading IDX files, the format of MNIST. */
export interface IdxOptions extends ReadOptions {
  /** The IDX file with the labels (default: `auto`, the same name with `labels` for `images` and `idx1` for `idx3`, if it exists). */
  readonly labels?: 'auto' | 'none' | (string & {})
}

/** The array of an IDX file, in a dtype that preserves its values exactly. */
export interface IdxArray extends Tensor<Exclude<DType, 'bool'>> {
  /** Size of one element in the file, in bytes. */
  readonly fileBytes: number
}

interface Element {
  readonly sizeBytes: number
  readonly dtype: IdxArray['dtype']
  readonly read: (view: DataView, byte: number) => number
}

/** The element types, keyed by the third byte of the file. All numbers are big-endian. */
const elements: Readonly<Record<number, Element>> = {
  8: { sizeBytes: 1, dtype: 'uint8', read: (view, byte) => view.getUint8(byte) },
  9: { sizeBytes: 1, dtype: 'int32', read: (view, byte) => view.getInt8(byte) },
  11: { sizeBytes: 2, dtype: 'int32', read: (view, byte) => view.getInt16(byte) },
  12: { sizeBytes: 4, dtype: 'int32', read: (view, byte) => view.getInt32(byte) },
  13: { sizeBytes: 4, dtype: 'float32', read: (view, byte) => view.getFloat32(byte) },
  14: { sizeBytes: 8, dtype: 'float64', read: (view, byte) => view.getFloat64(byte) },
}

const blockBytes = 2 ** 18

/**
 * Reads IDX images, or any IDX array of rows, with their labels from a second file. Bytes stay uint8.
 * @see Y. LeCun, C. Cortes, C. Burges, The MNIST database of handwritten digits (description of the format)
 */
export const idx: Reader<IdxOptions> = {
  id: 'idx',
  title: 'IDX arrays (MNIST), labels in a second file',
  extensions: ['-ubyte', '.idx', '.idx1', '.idx3'],
  options: { ...readOptions, labels: kinds.text },
  detect: (head) => head.length >= 4 && head[0] === 0 && head[1] === 0 && head[2] in elements && head[3] >= 1 && head[3] <= 8,
  read: readImages,
}

async function readImages(path: string, options: IdxOptions = {}, context: ReadContext = {}): Promise<Dataset> {
  const { tensor: images } = await readIdxTensor(path, options, context, 'float64')
  const labelPath = labelFile(path, options.labels ?? 'auto')
  const labels = labelPath === undefined ? undefined : await readLabels(labelPath, options, images.shape[0], context)
  // Only uint8 images are scaled to 0..1, because other integers have no natural range.
  const isImage = images.dtype === 'uint8' && images.shape.length >= 3
  return makeDataset({
    name: options.name ?? basename(path),
    features: images as Dataset['features'],
    target: labels?.target,
    classes: labels?.classes,
    normalize: options.normalize ?? { scale: isImage ? 1 / 255 : 1, shift: 0 },
  })
}

async function readLabels(
  path: string,
  options: IdxOptions,
  rows: number,
  context: ReadContext,
): Promise<ReturnType<LabelColumn['finish']>> {
  const { shape, values, fileBytes } = await readIdxArray(path, options, context)
  if (shape.length !== 1 || shape[0] !== rows) {
    const [got, mend] = [`an array of ${shape.join(' × ')}`, 'use the label file of the same dataset']
    throw faultAt({ area: 'idx', path, byte: 4 }, 'the labels do not match the images', `${rows} labels`, got, mend)
  }
  const column = new LabelColumn({ task: 'classification', ...options, dtype: 'float32' })
  for (let row = 0; row < rows; row++) {
    const expected = column.add(String(values[row]))
    if (expected === undefined) continue
    const place = { area: 'idx', path, byte: 8 + (row + (options.skipRows ?? 0)) * fileBytes }
    throw faultAt(place, `label ${row} cannot be used`, expected, `${values[row]}`, 'fetch the file again, or correct classes')
  }
  return column.finish()
}

function labelFile(path: string, labels: string): string | undefined {
  if (labels === 'none') return undefined
  if (labels !== 'auto') return labels
  const sibling = labelsBeside(path)
  return sibling !== undefined && existsSync(sibling) ? sibling : undefined
}

/** The usual path of the labels for a file of images. */
export function labelsBeside(path: string): string | undefined {
  const name = basename(path)
  return name.includes('images') ? path.slice(0, -name.length) + name.replace('images', 'labels').replace('idx3', 'idx1') : undefined
}

/**
 * Reads one IDX file as an array.
 * @throws {DataError} with the byte offset, if the magic number is wrong or the file length does not match the header
 */
export async function readIdxArray(
  path: string,
  options: Pick<ReadOptions, 'rows' | 'skipRows'> = {},
  context: ReadContext = {},
): Promise<IdxArray> {
  const { tensor, fileBytes } = await readIdxTensor(path, options, context, 'int32')
  return { ...tensor, fileBytes }
}

/** @param integers - The dtype for integers other than unsigned bytes */
async function readIdxTensor(
  path: string,
  options: Pick<ReadOptions, 'rows' | 'skipRows'>,
  context: ReadContext,
  integers: 'int32' | 'float64',
): Promise<{ readonly tensor: Tensor<IdxArray['dtype']>; readonly fileBytes: number }> {
  const stream = await openByteStream(path, context)
  const iterator = stream[Symbol.asyncIterator]()
  const fault = (byte: number, what: string, expected: string, got: string): Error =>
    faultAt({ area: 'idx', path, byte }, what, expected, got, 'check that the file is the right one and is complete')
  try {
    let pending: Uint8Array = new Uint8Array(0)
    let position = 0
    const fill = async (into: Uint8Array, what: string, wantedBytes = into.length): Promise<void> => {
      for (let filled = 0; filled < into.length;) {
        if (pending.length === 0) {
          const next = await iterator.next()
          if (next.done) throw fault(position, `the file ends inside ${what}`, `${wantedBytes - filled} more bytes`, 'the end of the file')
          pending = next.value
        }
        const piece = pending.subarray(0, into.length - filled)
        into.set(piece, filled)
        filled += piece.length
        position += piece.length
        pending = pending.subarray(piece.length)
      }
    }
    const magic = new Uint8Array(4)
    await fill(magic, 'its magic number')
    const element = elements[magic[2]]
    const rank = magic[3]
    if (magic[0] !== 0 || magic[1] !== 0 || !element || rank < 1 || rank > 8) {
      const got = `0x${Buffer.from(magic).toString('hex')}`
      throw fault(0, 'the magic number is wrong', '0x00000803 (images), 0x00000801 (labels) or another IDX type', got)
    }
    const header = new Uint8Array(4 * rank)
    await fill(header, 'its header')
    const sizes = Array.from({ length: rank }, (_, axis) => new DataView(header.buffer).getUint32(4 * axis))
    const total = sizes[0]
    const rowElements = sizes.slice(1).reduce((a, b) => a * b, 1)
    const skip = options.skipRows ?? 0
    const rows = Math.max(0, Math.min(total - skip, options.rows ?? total))
    if (rows === 0 || rowElements === 0)
      throw fault(4, 'there are no rows', 'at least one', `${sizes.join(' × ')} in the header, with ${skip} skipped`)
    const sizeBytes = rows * rowElements * element.sizeBytes
    if (sizeBytes > Math.max(2 ** 32, stream.fileBytes * (stream.isPacked ? 2 ** 16 : 1)))
      throw fault(4, 'the header declares too much data', 'no more than the file contains', `${sizes.join(' × ')} elements`)
    const dtype = element.dtype === 'int32' ? integers : element.dtype
    requireRoomToStore(rows, rowElements * bytesPerElement(dtype), `${basename(path)}, ${grouped(rows)} rows × ${rowElements}`)
    const firstByte = position + skip * rowElements * element.sizeBytes
    if (firstByte > position + pending.length && stream.skipTo(firstByte)) {
      pending = new Uint8Array(0)
      position = firstByte
    }
    while (position < firstByte) await fill(new Uint8Array(Math.min(firstByte - position, 1 << 20)), 'its rows')
    const writer = imageWriter(dtype, rows * rowElements)
    const block = new Uint8Array(Math.min(sizeBytes, blockBytes))
    for (let left = sizeBytes; left > 0; left -= block.length) {
      const bytes = block.subarray(0, left)
      await fill(bytes, 'its rows', left)
      writer.append(decode(bytes, element))
    }
    if (rows + skip === total && (pending.length > 0 || !(await iterator.next()).done)) {
      throw fault(position, 'the file continues after its last row', `${position} bytes, as its header declares`, 'more')
    }
    return { tensor: writer.finish(sizes.slice(1)), fileBytes: element.sizeBytes }
  } finally {
    await iterator.return?.()
    await stream.close()
  }
}

/** Datasets of the size of MNIST stay in memory, because callers pick single rows of them in any order. */
function imageWriter<D extends DType>(dtype: D, length: number): Pick<RowWriter<D>, 'append' | 'finish'> {
  if (length * bytesPerElement(dtype) > 4 * mostBytesInMemory()) return new RowWriter(dtype, length)
  const values = new GrowableArray(dtype, length)
  return {
    append: (more) => values.append(more),
    finish: (row) => ({ dtype, shape: [row.reduce((rest, extent) => rest / extent, length), ...row], values: values.toArray() }),
  }
}

function decode(bytes: U8, element: Element): IdxArray['values'] {
  if (element.dtype === 'uint8') return bytes
  const values = emptyArray(element.dtype, bytes.length / element.sizeBytes)
  const view = new DataView(bytes.buffer)
  for (let i = 0; i < values.length; i++) values[i] = element.read(view, i * element.sizeBytes)
  return values
}
