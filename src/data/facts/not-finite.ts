import { areFinite, suitsKernel } from '../../base/kernels/row-steps.ts'
import type { Dataset } from '../dataset.ts'
import { tensorBlocks } from '../disk/blocks.ts'
import { rowLength } from '../disk/lazy-tensor.ts'
import { sparseOf } from '../sparse.ts'

export type Cell = Readonly<Record<'row' | 'column' | 'value', number>>

/** The first value that is not finite. @param asFloat32 - Also find values that overflow float32 */
export function findNotFinite(tensor: Dataset['features'], missing: boolean, asFloat32 = false, firstRow = 0): Cell | undefined {
  if (tensor.dtype !== 'float32' && tensor.dtype !== 'float64') return undefined
  const width = rowLength(tensor)
  for (const { first, block } of tensorBlocks(tensor)) {
    const sparse = sparseOf(block)
    const { values } = sparse ?? block
    const at = firstNotFinite(values, missing, asFloat32)
    if (at < 0) continue
    const row = sparse ? sparse.starts.findIndex((start) => start > at) - 1 : Math.floor(at / width)
    return { row: firstRow + first + row, column: sparse ? sparse.columns[at] : at % width, value: values[at] }
  }
  return undefined
}

/** Tests the exponent bits of each value, which takes a third of the time of testing the numbers. */
function firstNotFinite(values: ArrayLike<number>, missing: boolean, asFloat32: boolean): number {
  if (suitsKernel(values) && areFinite(values)) return -1
  if (!(values instanceof Float32Array || values instanceof Float64Array)) return -1
  const step = values instanceof Float32Array ? 1 : 2
  const exponent = step === 1 ? 0x7f800000 : 0x7ff00000
  const least = step === 2 && asFloat32 ? 0x47f00000 : exponent
  const words = new Int32Array(values.buffer, values.byteOffset, step * values.length)
  for (let at = step - 1; at < words.length; at += step) {
    if ((words[at] & exponent) < least) continue
    const place = (at - (step - 1)) / step
    if (!(missing && Number.isNaN(values[place]))) return place
  }
  return -1
}
