import { bytesOf } from '../memory/bytes-of.ts'
import { Segment } from '../memory/segment.ts'
import { exportsFor } from './load.ts'

/** `width` columns of a block: the position of the 1 in each row (int32), one column (float64), or whole rows (float32). */
export interface JoinedPiece {
  readonly width: number
  readonly array: Int32Array | Float64Array | Float32Array
}

const [mostValues, mostPieces] = [2 ** 18, 2 ** 10]

function layOut() {
  const segment = Segment.create(20 * mostValues + 32 * mostPieces, 'sparse rows')
  return {
    wasm: exportsFor(segment),
    records: segment.allocate('int32', 4 * mostPieces),
    input: segment.allocate('uint8', 8 * mostValues),
    starts: segment.allocate('int32', mostValues + 1),
    columns: segment.allocate('int32', mostValues),
    values: segment.allocate('float32', mostValues),
  }
}

let memory: ReturnType<typeof layOut> | undefined

/** Joins pieces into sparse float32 rows, which are valid until the next call. Undefined if they are too large. */
export function joinColumns(pieces: readonly JoinedPiece[], rows: number) {
  if (pieces.length > mostPieces || pieces.reduce((sum, { array }) => sum + array.length, 0) > mostValues) return undefined
  memory ??= layOut()
  const { wasm, records, input, starts, columns, values } = memory
  let [byte, first] = [0, 0]
  for (const [at, { width, array }] of pieces.entries()) {
    input.set(bytesOf(array), byte)
    records.set([input.byteOffset + byte, array instanceof Int32Array ? 0 : array instanceof Float64Array ? 1 : 2, first, width], 4 * at)
    byte += 8 * Math.ceil(array.byteLength / 8)
    first += width
  }
  const count = wasm.joinColumns(records.byteOffset, pieces.length, rows, starts.byteOffset + 4, columns.byteOffset, values.byteOffset)
  return { starts: starts.subarray(0, rows + 1), columns: columns.subarray(0, count), values: values.subarray(0, count) }
}
