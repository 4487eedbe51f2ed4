import { checksumOf } from '../../base/files/checksum.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { copyTensor, sparseArrays } from '../disk/blocks.ts'
import { blockRowsOf, cutRange, emptyArray, rowLength } from '../disk/lazy-tensor.ts'
import { countOf, partOf, type RowNumbers } from './row-numbers.ts'

/**
 * CRC-32 of some rows. A worker that reads its rows itself compares it with that of the driver.
 * @param asSparse - Leaves out zeros, which is much faster for sparse rows
 * @param first - Number of the dataset's first row
 */
export function checksumOfRows(
  { features, target }: Pick<Dataset, 'features' | 'target'>,
  numbers: RowNumbers,
  asSparse = false,
  first = 0,
): number {
  const ofFeatures = asSparse ? sparseChecksum(features, numbers, first) : denseChecksum(features, numbers, first, 0)
  return target ? denseChecksum(target, numbers, first, ofFeatures) : ofFeatures
}

function denseChecksum(tensor: Tensor, numbers: RowNumbers, first: number, before: number): number {
  const [width, blockRows] = [rowLength(tensor), blockRowsOf(tensor)]
  const block = emptyArray(tensor.dtype, blockRows * width)
  let checksum = before
  for (const range of cutRange({ start: 0, end: countOf(numbers) }, blockRows)) {
    const into = block.subarray(0, countOf(range) * width)
    copyTensor(tensor, partOf(numbers, range), into, first)
    checksum = checksumOf([bytesOf(into)], checksum)
  }
  return checksum
}

/** Each array has its own checksum, so the block size does not matter. */
function sparseChecksum(features: Dataset['features'], numbers: RowNumbers, first: number): number {
  const checksums = new Uint32Array(3)
  for (const arrays of sparseArrays(features, numbers, first))
    for (const [at, array] of arrays.entries()) checksums[at] = checksumOf([bytesOf(array)], checksums[at])
  return checksumOf([bytesOf(checksums)])
}
