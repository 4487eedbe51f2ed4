import { DataError } from '../base/errors.ts'
import { areFinite, suitsKernel } from '../base/kernels/row-steps.ts'
import type { Dataset } from './dataset.ts'
import { tensorBlocks } from './disk/blocks.ts'
import { rowLength } from './disk/lazy-tensor.ts'
import { faultText } from '../base/text/fault-text.ts'
import { sparseOf } from './sparse.ts'

/** Datasets that have been checked and contain only finite values. */
const known = new WeakSet<Dataset>()

/**
 * Rejects NaN and infinite values before training starts, because they would make the model NaN. Each dataset is checked once.
 * @param options - `missing` allows NaN in the features, for estimators that support missing values
 * @throws {DataError} with the row and the column of the first invalid value
 */
export function requireFinite(dataset: Dataset, { missing = false }: { readonly missing?: boolean } = {}): void {
  if (known.has(dataset)) return
  const { features, target, name, featureNames } = dataset
  const found = findNotFinite(features, missing)
  if (found) {
    const { row, column, value } = found
    const label = featureNames?.[column]
    const got = `${value} in row ${row}, column ${column}${label === undefined ? '' : ` (${label})`}`
    throw new DataError(faultText(`data: cannot train on ${name}`, 'finite numbers', got, 'fill missing values with data.imputeMean'), {
      row,
      column,
    })
  }
  const wrong = target && findNotFinite(target, false)
  if (wrong) {
    const { row, value } = wrong
    const got = `${value} in row ${row}`
    throw new DataError(faultText(`data: cannot train on the target of ${name}`, 'finite numbers', got, 'remove such rows'), { row })
  }
  if (!missing) known.add(dataset)
}

/** Whether {@link requireFinite} has found only finite values in the dataset. */
export const isKnownFinite = (dataset: Dataset): boolean => known.has(dataset)

/** The first value that is not finite. @param asFloat32 - Also find values that overflow float32 */
export function findNotFinite(
  tensor: Dataset['features'],
  missing: boolean,
  asFloat32 = false,
): Readonly<Record<'row' | 'column' | 'value', number>> | undefined {
  if (tensor.dtype !== 'float32' && tensor.dtype !== 'float64') return undefined
  const width = rowLength(tensor)
  for (const { first, block } of tensorBlocks(tensor)) {
    const sparse = sparseOf(block)
    const { values } = sparse ?? block
    const at = firstNotFinite(values, missing, asFloat32)
    if (at < 0) continue
    const row = sparse ? sparse.starts.findIndex((start) => start > at) - 1 : Math.floor(at / width)
    return { row: first + row, column: sparse ? sparse.columns[at] : at % width, value: values[at] }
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
