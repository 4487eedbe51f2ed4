import { grouped } from '../../base/text/format.ts'
import type { Dataset } from '../dataset.ts'
import { GrowableArray } from '../growable-array.ts'
import { type SparseRows, sparseFeatures } from '../sparse.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { joinColumns } from '../../base/kernels/join-columns.ts'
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

/** Counts the non-zero values. It may stop when it has found `enough`. */
export function countFilled(pieces: readonly Piece[], enough = Number.POSITIVE_INFINITY): number {
  let filled = 0
  for (const piece of pieces) {
    if (filled >= enough) break
    if ('places' in piece) for (let at = 0; at < piece.places.length; at++) filled += piece.places[at] < 0 ? 0 : 1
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

/** Writes the rows of some pieces to the start of an array of zeros. */
export function writeDense(pieces: readonly Piece[], width: number, values: NumericArray): void {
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
    } else writeColumn(piece.values, to, width, values)
    to += piece.width
  }
}

function writeColumn(own: Float64Array, column: number, width: number, values: NumericArray): void {
  for (let i = 0, to = column; i < own.length; i++, to += width) values[to] = own[i]
}

/** {@link writeDense} for row-major input with `columns` values per row. */
function writeRows(rows: Floats, columns: number, width: number, values: NumericArray): void {
  if (columns === width) values.set(rows)
  else for (let from = 0, to = 0; from < rows.length; to += width) for (let j = 0; j < columns; j++) values[to + j] = rows[from++]
}

export function sparseWriter({ rows, dtype, name }: Written, width: number): FeatureWriter {
  const join = sparseJoiner(dtype, rows >= 4096)
  const starts = new Int32Array(rows + 1)
  const [columns, values] = [new GrowableArray('int32', 0), new GrowableArray(dtype, 0)]
  let whole: SparseRows | undefined
  return {
    add(pieces, start) {
      const block = join(pieces)
      if (block.starts.length === starts.length) {
        whole = block
        return
      }
      for (let i = 1; i < block.starts.length; i++) starts[start + i] = columns.length + block.starts[i]
      columns.append(block.columns)
      values.append(block.values)
    },
    finish: () => sparseFeatures(whole ?? { starts, columns: columns.toArray(), values: values.toArray() }, width, name),
  }
}

/** Returns a function that joins pieces into sparse rows. Its next call overwrites them. @param isLarge - Whether a kernel pays */
export function sparseJoiner(dtype: Table['dtype'], isLarge = false): (pieces: readonly Piece[]) => SparseRows {
  const Values = dtype === 'float64' ? Float64Array : Float32Array
  let room: Omit<SparseRows, 'starts'> | undefined
  const roomFor = (starts: Int32Array, entries: number): SparseRows => {
    if (!room || room.columns.length < entries) room = { columns: new Int32Array(entries), values: new Values(entries) }
    return { starts, columns: room.columns.subarray(0, entries), values: room.values.subarray(0, entries) }
  }
  return (pieces) => {
    const joined = isLarge && dtype === 'float32' && joinByKernel(pieces)
    if (!joined) return joinPieces(pieces, roomFor)
    const rows = roomFor(joined.starts.slice(), joined.columns.length)
    rows.columns.set(joined.columns)
    rows.values.set(joined.values)
    return rows
  }
}

function joinByKernel(pieces: readonly Piece[]): SparseRows | undefined {
  if (pieces.some(({ starts }) => starts)) return undefined
  const arrayOf = (piece: Piece) => ('places' in piece ? piece.places : 'matrix' in piece ? piece.matrix : piece.values)
  const arrays = pieces.map((piece) => ({ width: piece.width, array: arrayOf(piece) }))
  return joinColumns(arrays, rowsIn(pieces[0]))
}

function joinPieces(pieces: readonly Piece[], roomFor: (starts: Int32Array, entries: number) => SparseRows): SparseRows {
  // Element i + 1 is first the length of row i, then the position of its next value, and so finally its end.
  const starts = new Int32Array(rowsIn(pieces[0]) + 1)
  for (const piece of pieces) addLengths(piece, starts)
  let entries = 0
  for (let i = 1; i < starts.length; i++) {
    const length = starts[i]
    starts[i] = entries
    entries += length
  }
  const rows = roomFor(starts, entries)
  let first = 0
  for (const piece of pieces) {
    if ('places' in piece) appendOnes(piece.places, first, rows)
    else if (piece.starts) appendSparse(piece, first, rows)
    else appendDense('matrix' in piece ? piece.matrix : piece.values, piece.width, first, rows)
    first += piece.width
  }
  return rows
}

function addLengths(piece: Piece, lengths: Int32Array): void {
  const { starts, width } = piece
  if ('places' in piece) for (let i = 0, { places } = piece; i < places.length; i++) lengths[i + 1] += ~places[i] >>> 31
  else if (starts) for (let i = 1; i < starts.length; i++) lengths[i] += starts[i] - starts[i - 1]
  else {
    const own = 'matrix' in piece ? piece.matrix : piece.values
    for (let i = 1, from = 0; i < lengths.length; i++) {
      let length = width
      for (const end = from + width; from < end; from++) if (own[from] === 0) length--
      lengths[i] += length
    }
  }
}

function appendOnes(places: Int32Array, first: number, { starts, columns, values }: SparseRows): void {
  for (let i = 0; i < places.length; i++) {
    if (places[i] < 0) continue
    const to = starts[i + 1]++
    columns[to] = first + places[i]
    values[to] = 1
  }
}

function appendSparse(own: SparseRows, first: number, { starts, columns, values }: SparseRows): void {
  for (let i = 1; i < starts.length; i++)
    for (let from = own.starts[i - 1]; from < own.starts[i]; from++) {
      const to = starts[i]++
      columns[to] = first + own.columns[from]
      values[to] = own.values[from]
    }
}

function appendDense(own: Floats, width: number, first: number, { starts, columns, values }: SparseRows): void {
  for (let i = 1, from = 0; i < starts.length; i++) {
    let to = starts[i]
    for (let column = first; column < first + width; column++, from++) {
      if (own[from] === 0) continue
      columns[to] = column
      values[to++] = own[from]
    }
    starts[i] = to
  }
}
