import { grouped } from '../../base/text/format.ts'
import type { Dataset } from '../dataset.ts'
import { GrowableArray } from '../growable-array.ts'
import { type SparseRows, sparseFeatures } from '../sparse.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { requireRowMemory } from '../../base/memory/machine.ts'
import { withHugePages } from '../../base/memory/pages.ts'
import { blockOf, countRows, type DenseBlock, type Floats, type RowBlock } from './row-block.ts'
import type { Table } from './table.ts'

/** Some feature columns in sparse form. */
export type SparsePiece = SparseRows & { readonly width: number }

/**
 * Output columns for a block of rows: one dense column, `width` one-hot columns given by the position of the 1 (−1 for none), sparse
 * columns, or several dense columns in row-major order.
 */
export type Piece =
  | { readonly width: 1; readonly values: Float64Array; readonly starts?: never }
  | { readonly width: number; readonly places: Int32Array; readonly starts?: never }
  | SparsePiece
  | DenseBlock

const rowsIn = (piece: Piece): number =>
  'places' in piece ? piece.places.length : piece.starts || 'matrix' in piece ? countRows(piece) : piece.values.length

type Written = Pick<Table, 'rows' | 'dtype' | 'name'>

/** Collects pieces of columns, and returns the features in row-major order. */
interface FeatureWriter {
  /** @param start - Number of the first row */
  add(pieces: readonly Piece[], start: number): void
  finish(): Dataset['features']
}

/** Joins pieces into one block. @param takesSparse - Whether it may be sparse, which it is if a piece is one-hot or sparse */
export function blockOfPieces(pieces: readonly Piece[], dtype: Table['dtype'], takesSparse: boolean): RowBlock {
  const isSparse = takesSparse && pieces.some((piece) => 'places' in piece || piece.starts)
  const width = pieces.reduce((sum, piece) => sum + piece.width, 0)
  const write = (isSparse ? sparseWriter : denseWriter)({ rows: rowsIn(pieces[0]), dtype, name: 'a block of rows' }, width)
  write.add(pieces, 0)
  return blockOf(write.finish())
}

/** Counts the non-zero values. */
export function countFilled(pieces: readonly Piece[]): number {
  let filled = 0
  for (const piece of pieces) {
    if ('places' in piece) for (const place of piece.places) filled += place < 0 ? 0 : 1
    else {
      const values = 'matrix' in piece ? piece.matrix : piece.values
      for (let at = 0; at < values.length; at++) filled += values[at] === 0 ? 0 : 1
    }
  }
  return filled
}

/** @throws {MemoryError} if the rows do not fit into memory */
export function denseWriter({ rows, dtype, name }: Written, width: number): FeatureWriter {
  // Formatting the message takes longer than transforming a single row.
  if (rows > 1) requireRowMemory(rows * width * (dtype === 'float64' ? 8 : 4), `${name}, preprocessed, ${grouped(rows)} rows × ${width}`)
  const values = withHugePages(dtype === 'float64' ? new Float64Array(rows * width) : new Float32Array(rows * width))
  return {
    add: (pieces, start) => writeDense(pieces, width, values.subarray(start * width)),
    finish: () => ({ dtype, shape: [rows, width], values }) as Dataset['features'],
  }
}

/** Writes the rows of some pieces to the start of an array of zeros. Returns their number of columns. */
export function writeDense(pieces: readonly Piece[], width: number, values: NumericArray): number {
  let to = 0
  for (const piece of pieces) {
    if ('places' in piece) {
      const { places } = piece
      for (let i = 0, row = to; i < places.length; i++, row += width) if (places[i] >= 0) values[row + places[i]] = 1
    } else if ('matrix' in piece) writeRows(piece.matrix, piece.width, width, values.subarray(to))
    else if (piece.starts) {
      const { starts, columns, values: own } = piece
      for (let i = 0, row = to; i + 1 < starts.length; i++, row += width)
        for (let at = starts[i]; at < starts[i + 1]; at++) values[row + columns[at]] = own[at]
    } else {
      const own = piece.values
      for (let i = 0, row = to; i < own.length; i++, row += width) values[row] = own[i]
    }
    to += piece.width
  }
  return to
}

/** {@link writeDense} for row-major input with `columns` values per row. */
export function writeRows(rows: Floats, columns: number, width: number, values: NumericArray): number {
  if (columns === width) values.set(rows)
  else for (let from = 0, to = 0; from < rows.length; to += width) for (let j = 0; j < columns; j++) values[to + j] = rows[from++]
  return columns
}

export function sparseWriter({ rows, dtype, name }: Written, width: number): FeatureWriter {
  const starts = new Int32Array(rows + 1)
  const [columns, values] = [new GrowableArray('int32', 16), new GrowableArray(dtype, 16)]
  return {
    add(pieces, start) {
      const count = pieces.length === 0 ? 0 : rowsIn(pieces[0])
      for (let i = 0; i < count; i++) {
        let at = 0
        for (const piece of pieces) {
          if (piece.starts) {
            for (let entry = piece.starts[i]; entry < piece.starts[i + 1]; entry++) {
              columns.push(at + piece.columns[entry])
              values.push(piece.values[entry])
            }
            at += piece.width
            continue
          }
          if ('matrix' in piece) {
            const { matrix, width: own } = piece
            for (let from = i * own, last = at + own; at < last; at++, from++) {
              if (matrix[from] === 0) continue
              columns.push(at)
              values.push(matrix[from])
            }
            continue
          }
          const place = 'places' in piece ? piece.places[i] : 0
          const value = 'places' in piece ? 1 : piece.values[i]
          if (place >= 0 && value !== 0) {
            columns.push(at + place)
            values.push(value)
          }
          at += piece.width
        }
        starts[start + i + 1] = columns.length
      }
    },
    finish: () => sparseFeatures({ starts, columns: columns.toArray(), values: values.toArray() }, width, name),
  }
}
