import { exportsOn } from '../../base/kernels/kernel-memory.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { borrowWorkbench } from '../metrics/workbench.ts'
import { scrambled } from './fold-plan.ts'

/** The number of rows that stay in the processor's cache while their columns are read one after the other. */
export const cachedRows = (width: number): number => Math.ceil(2 ** 15 / width)

/** A hash of some columns of each row. It depends only on their values, and not on their dtype. */
export function hashRows(values: NumericArray, width: number, columns: readonly number[]): Int32Array {
  const hashes = new Int32Array(values.length / width)
  const length = cachedRows(width)
  const { memory, close } = borrowWorkbench((allocate) => ({
    rows: allocate('float64', length * width, 'rows'),
    hashes: allocate('int32', length, 'hashes'),
  }))
  const { hashColumn } = exportsOn(memory.rows)
  for (let first = 0; first < hashes.length; first += length) {
    const count = Math.min(length, hashes.length - first)
    memory.rows.set(values.subarray(first * width, (first + count) * width))
    memory.hashes.fill(1)
    for (const column of columns) hashColumn(memory.rows.byteOffset + 8 * column, 8 * width, memory.hashes.byteOffset, count)
    for (let row = 0; row < count; row++) hashes[first + row] = scrambled(memory.hashes[row], 1)
  }
  close()
  return hashes
}
