import { DataError } from '../errors.ts'
import type { Dataset } from './dataset.ts'
import { tensorBlocks } from './disk/blocks.ts'
import { rowLength } from './disk/lazy-tensor.ts'
import { faultText } from './fault-text.ts'
import { sparseOf } from './sparse.ts'

/** Data sets that have been looked through and have no such value. */
const known = new WeakSet<Dataset>()

/**
 * Learning from a value that is not a number gives a model that is none, so it is refused before the start. Each data set is looked through once.
 * @param options - `missing`: gaps (NaN) in the features may stay, for who learns from them
 * @throws {DataError} naming row and column of the first such value
 */
export function requireFinite(dataset: Dataset, { missing = false }: { readonly missing?: boolean } = {}): void {
  if (known.has(dataset)) return
  const { features, target, name, featureNames } = dataset
  const found = findNotFinite(features, missing)
  if (found) {
    const { row, column, value } = found
    const label = featureNames?.[column]
    const got = `${value} in row ${row}, column ${column}${label === undefined ? '' : ` (${label})`}`
    throw new DataError(faultText(`data: ${name} cannot be learned from`, 'finite numbers', got, 'data.imputeMean fills gaps'), {
      row,
      column,
    })
  }
  const wrong = target && findNotFinite(target, false)
  if (wrong) {
    const { row, value } = wrong
    const got = `${value} in row ${row}`
    throw new DataError(faultText(`data: the target of ${name} cannot be learned`, 'finite numbers', got, 'leave such rows out'), { row })
  }
  if (!missing) known.add(dataset)
}

function findNotFinite(tensor: Dataset['features'], missing: boolean): Readonly<Record<'row' | 'column' | 'value', number>> | undefined {
  if (tensor.dtype !== 'float32' && tensor.dtype !== 'float64') return undefined
  const width = rowLength(tensor)
  for (const { first, block } of tensorBlocks(tensor)) {
    const sparse = sparseOf(block)
    const { values } = sparse ?? block
    const at = firstNotFinite(values, missing)
    if (at < 0) continue
    const row = sparse ? sparse.starts.findIndex((start) => start > at) - 1 : Math.floor(at / width)
    return { row: first + row, column: sparse ? sparse.columns[at] : at % width, value: values[at] }
  }
  return undefined
}

/** Bits of the exponent tell: reading words instead of numbers takes a third of the time. */
function firstNotFinite(values: ArrayLike<number>, missing = false): number {
  if (!(values instanceof Float32Array || values instanceof Float64Array)) return -1
  const [step, exponent] = values instanceof Float32Array ? [1, 0x7f800000] : [2, 0x7ff00000]
  const words = new Int32Array(values.buffer, values.byteOffset, step * values.length)
  for (let at = step - 1; at < words.length; at += step) {
    if ((words[at] & exponent) !== exponent) continue
    const place = (at - (step - 1)) / step
    if (!(missing && Number.isNaN(values[place]))) return place
  }
  return -1
}
