import { basename } from 'node:path'
import type { Dataset } from '../dataset.ts'
import { openByteStream } from '../files/byte-stream.ts'
import { fileFault } from '../files/file-fault.ts'
import { makeDataset } from '../make-dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { type Reader, type ReadOptions, readOptions } from './reader.ts'

/** Options for reading the binary version of CIFAR-10. */
export type CifarOptions = ReadOptions

const pixels = 3 * 32 * 32
const recordBytes = 1 + pixels
const names = ['airplane', 'automobile', 'bird', 'cat', 'deer', 'dog', 'frog', 'horse', 'ship', 'truck'] as const

/**
 * Reads records of one class byte and 3,072 pixel bytes: a red, a green and a blue plane of 32 × 32. The pixels stay uint8. The input of
 * the model is (x − 120)/64, unless `normalize` is set.
 * @see A. Krizhevsky, Learning multiple layers of features from tiny images, 2009
 */
export const cifar: Reader<CifarOptions> = {
  id: 'cifar',
  title: 'CIFAR-10, the binary version: a label and three planes of 32 × 32 bytes',
  extensions: ['_batch.bin'],
  options: readOptions,
  detect: isCifar,
  read: readCifar,
}

function isCifar(head: Uint8Array): boolean {
  if (head.length < recordBytes) return false
  for (let at = 0; at < head.length; at += recordBytes) if (head[at] >= names.length) return false
  return true
}

async function readCifar(path: string, options: CifarOptions = {}, context: ReadContext = {}): Promise<Dataset> {
  const { skipRows = 0, rows: limit = Number.POSITIVE_INFINITY, classes = names } = options
  const { records, count } = await readRecords(path, skipRows, limit, context)
  if (count === 0) throw fault(path, 0, 'there are no rows', 'at least one', `none after skipping ${skipRows}`)
  const values = new Uint8Array(count * pixels)
  const labels = new Int32Array(count)
  for (let row = 0; row < count; row++) {
    const at = row * recordBytes
    const label = records[at]
    if (label >= classes.length) {
      const expected = `a label from 0 to ${classes.length - 1}`
      throw fault(path, (row + skipRows) * recordBytes, `label ${row} cannot be used`, expected, String(label))
    }
    labels[row] = label
    values.set(records.subarray(at + 1, at + recordBytes), row * pixels)
  }
  return makeDataset({
    name: options.name ?? basename(path),
    features: { dtype: 'uint8', shape: [count, 3, 32, 32], values },
    target: { dtype: 'int32', shape: [count], values: labels },
    classes,
    normalize: options.normalize ?? { scale: 1 / 64, shift: -120 / 64 },
  })
}

/** Reads up to `limit` records after the first `skip`. The rest of the file is not read. */
async function readRecords(
  path: string,
  skip: number,
  limit: number,
  context: ReadContext,
): Promise<{ records: Uint8Array; count: number }> {
  const pieces: Uint8Array[] = []
  const end = (skip + limit) * recordBytes
  const stream = await openByteStream(path, context)
  // A gzip file cannot seek, so its skipped records are read, too.
  const start = stream.skipTo(skip * recordBytes) ? skip * recordBytes : 0
  let length = start
  for await (const piece of stream) {
    pieces.push(piece)
    length += piece.length
    if (length >= end) break
  }
  if (length === 0) throw fault(path, 0, 'there is nothing to read', `records of ${recordBytes} bytes`, 'an empty file')
  if (length < end && length % recordBytes !== 0) {
    throw fault(path, length, 'the file ends inside a record', `a multiple of ${recordBytes} bytes`, `${length} bytes`)
  }
  const records = Buffer.concat(pieces).subarray(skip * recordBytes - start, Math.min(length, end) - start)
  return { records, count: Math.floor(records.length / recordBytes) }
}

function fault(path: string, byte: number, what: string, expected: string, got: string): Error {
  return fileFault({ area: 'cifar', path, byte, what, expected, got, mend: 'check that the file is the right one and is complete' })
}
