import type { Dataset } from '../dataset.ts'
import { makeDataset } from '../make-dataset.ts'

/** The number of bytes in a row. */
const width = 64

/**
 * Makes a dataset whose rows are consecutive blocks of a UTF-8 text. Line breaks fill the rest.
 * @param leastRows - The minimum number of rows, such as one for each worker
 */
export function fromText(bytes: Uint8Array, name: string, leastRows = 1): Dataset {
  const rows = Math.max(leastRows, Math.ceil(bytes.length / width))
  const values = new Uint8Array(rows * width).fill(0x0a, bytes.length)
  values.set(bytes)
  return makeDataset({ name, features: { dtype: 'uint8', shape: [rows, width], values } })
}
