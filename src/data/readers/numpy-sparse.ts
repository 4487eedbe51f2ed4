import { kinds } from '../../base/option-checks.ts'
import { narrowed } from '../numbers.ts'
import type { SparseRows } from '../sparse.ts'
import type { NumpyArray } from './numpy-array.ts'

/** A matrix as `scipy.sparse.save_npz` saves it. */
export interface SparseMatrix {
  readonly width: number
  readonly rows: SparseRows
}

/** Except in CSR, an empty row takes memory, but no room in the file. */
const mostEmptyRows = 2 ** 25

/** Calls `take` for every stored value with its row and column. */
type Visit = (take: (row: number, column: number, value: number) => void) => void

/** How each format of SciPy stores its values. */
const formats: Readonly<Record<string, (find: (name: string) => ArrayLike<number>, numRows: number, data: NumpyArray) => Visit>> = {
  csr: (find, _, { values }) => compressed(find, values, (row, column, take, value) => take(row, column, value)),
  csc: (find, _, { values }) => compressed(find, values, (column, row, take, value) => take(row, column, value)),
  coo: (find, _, { values }) => {
    const [rows, columns] = [find('row'), find('col')]
    return (take) => {
      for (let i = 0; i < values.length; i++) take(rows[i], columns[i], Number(values[i]))
    }
  },
  bsr: (find, _, { values, shape: [, height = 1, width = 1] }) => {
    const [starts, columns] = [find('indptr'), find('indices')]
    return (take) => {
      for (let row = 0, at = 0; row + 1 < starts.length; row++)
        for (let block = starts[row]; block < starts[row + 1]; block++)
          for (let r = 0; r < height; r++)
            for (let c = 0; c < width; c++) take(row * height + r, columns[block] * width + c, Number(values[at++]))
    }
  },
  dia: (find, numRows, { values, shape: [, width = 0] }) => {
    const offsets = find('offsets')
    return (take) => {
      for (let diagonal = 0, at = 0; diagonal < offsets.length; diagonal++)
        for (let column = 0; column < width; column++, at++) {
          const row = column - offsets[diagonal]
          if (row >= 0 && row < numRows) take(row, column, Number(values[at]))
        }
    }
  },
}

function compressed(
  find: (name: string) => ArrayLike<number>,
  values: NumpyArray['values'],
  takeIn: (major: number, minor: number, take: Parameters<Visit>[0], value: number) => void,
): Visit {
  const [starts, indices] = [find('indptr'), find('indices')]
  return (take) => {
    for (let major = 0; major + 1 < starts.length; major++)
      for (let at = starts[major]; at < starts[major + 1]; at++) takeIn(major, indices[at], take, Number(values[at]))
  }
}

/** The formats that {@link sparseMatrix} reads. */
export const sparseFormats: readonly string[] = Object.keys(formats)

/**
 * Converts a SciPy sparse matrix to sparse rows. Duplicate entries are summed, as in SciPy.
 * @param find - Returns an array of the archive by its name
 * @throws {RangeError} if an entry is outside the matrix
 */
export function sparseMatrix(format: string, find: (name: string) => NumpyArray): SparseMatrix {
  const [numRows = 0, width = 0] = find('shape').values as Float64Array
  const mostRows = mostEmptyRows + (format === 'csr' ? find('indptr') : find('data')).values.length
  if (![numRows, width].every(kinds.wholeNumber.fits) || numRows > mostRows) throw new RangeError(`the shape ${numRows} × ${width}`)
  const visit = formats[format]((name) => find(name).values as Float64Array, numRows, find('data'))
  const starts = new Int32Array(numRows + 1)
  visit((row, column) => {
    if (!(row >= 0 && row < numRows && column >= 0 && column < width)) throw new RangeError(`a value at ${row}, ${column}`)
    starts[row + 1]++
  })
  for (let row = 0; row < numRows; row++) starts[row + 1] += starts[row]
  const next = starts.slice()
  const columns = new Int32Array(starts[numRows])
  const values = new Float64Array(columns.length)
  visit((row, column, value) => {
    const at = next[row]++
    columns[at] = column
    values[at] = value
  })
  return { width, rows: tidy({ starts, columns, values }) }
}

/** Sorts each row by column, sums duplicates and removes zeros. */
function tidy({ starts, columns, values }: SparseRows & { readonly values: Float64Array }): SparseRows {
  const ends = new Int32Array(starts.length)
  let into = 0
  for (let row = 0; row + 1 < starts.length; row++) {
    const [start, end] = [starts[row], starts[row + 1]]
    let isRising = true
    for (let at = start + 1; at < end; at++) if (columns[at] <= columns[at - 1]) isRising = false
    if (!isRising) sortRow(columns.subarray(start, end), values.subarray(start, end))
    const first = into
    for (let at = start; at < end; at++) {
      if (into > first && columns[into - 1] === columns[at]) values[into - 1] += values[at]
      else {
        columns[into] = columns[at]
        values[into++] = values[at]
      }
    }
    const last = into
    into = first
    for (let at = first; at < last; at++) {
      if (values[at] === 0) continue
      columns[into] = columns[at]
      values[into++] = values[at]
    }
    ends[row + 1] = into
  }
  return { starts: ends, columns: columns.slice(0, into), values: narrowed(values.slice(0, into)) }
}

function sortRow(columns: Int32Array, values: Float64Array): void {
  const order = Array.from(columns, (column, at) => ({ column, value: values[at] })).sort((a, b) => a.column - b.column)
  for (const [at, { column, value }] of order.entries()) {
    columns[at] = column
    values[at] = value
  }
}
