/** Writes the tensors of splits to a scratch file, and reads them back. */
import type { NumericArray } from '../../base/memory/dtype.ts'
import { bytesPerElement } from '../../base/memory/dtype.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { sparseBlocks, storedValues } from '../disk/blocks.ts'
import { emptyArray, rowLength } from '../disk/lazy-tensor.ts'
import type { ScratchFile } from '../disk/scratch-file.ts'
import { fromZero, isSparse, type SparseRows, sparseFeatures } from '../sparse.ts'
import type { FiledTensor } from './kept-split.ts'

/** Returns rows `[start, end)` of one split in memory. Dense rows are read into `room` if it has their dtype and their length. */
export type SplitReader = (start: number, end: number, room?: NumericArray) => Tensor

/** Appends a tensor to a file. @throws {MemoryError} if the disk is full */
export function fileTensor(file: ScratchFile, tensor: Tensor): FiledTensor {
  const [{ dtype, shape }, at] = [tensor, file.sizeBytes]
  if (!isSparse(tensor as Dataset['features'])) {
    for (const values of storedValues(tensor)) file.write(values)
    return { dtype, shape, valuesAt: at }
  }
  const [starts, values] = [new Int32Array(shape[0] + 1), [] as SparseRows['values'][]]
  let row = 0
  for (const block of sparseBlocks(tensor as Dataset['features'], { start: 0, end: shape[0] })) {
    appendStarts(block.starts, starts, row)
    row += block.starts.length - 1
    file.write(block.columns)
    values.push(block.values.slice())
  }
  const startsAt = file.sizeBytes
  for (const array of [starts, ...values]) file.write(array)
  return { dtype, shape, valuesAt: startsAt + starts.byteLength, sparse: { startsAt, columnsAt: at, entries: starts[row] } }
}

function appendStarts(own: Int32Array, starts: Int32Array, row: number): void {
  for (let i = 1, before = starts[row]; i < own.length; i++) starts[row + i] = before + own[i]
}

export function filedReader(file: ScratchFile, { dtype, shape, valuesAt, sparse }: FiledTensor): SplitReader {
  const [width, size, Values] = [rowLength({ shape }), bytesPerElement(dtype), emptyArray(dtype, 0).constructor]
  const filled = <Values extends NumericArray>(array: Values, position: number): Values => {
    file.read(array, position)
    return array
  }
  if (!sparse)
    return (start, end, room) => {
      const length = (end - start) * width
      const into = room?.constructor === Values && room.length === length ? room : emptyArray(dtype, length)
      return { dtype, shape: [end - start, ...shape.slice(1)], values: filled(into, valuesAt + start * width * size) }
    }
  return (start, end) => {
    const starts = filled(new Int32Array(end - start + 1), sparse.startsAt + 4 * start)
    const [first, entries] = [starts[0], starts[end - start] - starts[0]]
    const columns = filled(new Int32Array(entries), sparse.columnsAt + 4 * first)
    const values = filled(emptyArray(dtype, entries), valuesAt + size * first) as SparseRows['values']
    return sparseFeatures({ starts: fromZero(starts), columns, values }, width, 'these rows')
  }
}
