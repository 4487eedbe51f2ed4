/** Passes rows on the heap through assembly/row-steps.ts, in pieces that fit into the processor's cache. */
import { Segment } from '../memory/segment.ts'
import { addressesOf } from './kernel-memory.ts'
import { exportsFor } from './load.ts'

type Floats = Float32Array | Float64Array
type Sparse = { readonly starts: Int32Array; readonly columns: Int32Array; readonly values: Floats }

const [pieceValues, mostColumns, mostValues] = [2 ** 12, 2 ** 12, 2 ** 19]

/** Whether the functions of this file accept the values, and pay for their copies. @param work - Number of operations */
export function suitsKernel(values: ArrayLike<number>, width = 1, work = values.length): values is Float32Array {
  // A block of a large table has a little fewer than 2¹⁶ values.
  return values instanceof Float32Array && work >= 2 ** 15 && width <= mostColumns
}

function layOut() {
  const segment = Segment.create(20 * mostValues, 'row steps')
  const [rows, results] = [segment.allocate('float32', mostValues), segment.allocate('float32', mostValues)]
  const [integers, doubles] = [segment.allocate('int32', mostValues), segment.allocate('float64', mostValues)]
  return { wasm: exportsFor(segment), rows, results, integers, doubles }
}

let memory: ReturnType<typeof layOut> | undefined

/** Whether no value is missing or infinite. */
export function areFinite(values: Float32Array): boolean {
  memory ??= layOut()
  const { wasm, rows } = memory
  for (let at = 0; at < values.length; at += pieceValues) {
    rows.set(values.subarray(at, at + pieceValues))
    if (!Number.isFinite(wasm.sumFloat32(rows.byteOffset, Math.min(pieceValues, values.length - at)))) return false
  }
  return true
}

/** Widens the limits of each column to its finite values in these rows. */
export function widenByKernel(values: Float32Array, least: Float64Array, most: Float64Array): void {
  memory ??= layOut()
  const { wasm, rows, results } = memory
  const width = least.length
  const [lows, highs] = [results.subarray(0, width), results.subarray(mostColumns, mostColumns + width)]
  lows.set(least)
  highs.set(most)
  for (let at = 0, step = width * Math.ceil(pieceValues / width); at < values.length; at += step) {
    const some = values.subarray(at, at + step)
    rows.set(some)
    wasm.widenLimits(rows.byteOffset, some.length / width, width, lows.byteOffset, highs.byteOffset)
  }
  least.set(lows)
  most.set(highs)
}

/** Scales rows, which are sparse if they have `starts`, to the Euclidean length 1. Returns false if the kernel cannot do that. */
export function normalizeRows(from: Float32Array, width: number, starts: Int32Array | undefined, into: Floats): boolean {
  memory ??= layOut()
  const { wasm, rows, integers } = memory
  const n = starts ? 128 : 2 * Math.ceil(pieceValues / 2 / width)
  for (let row = 0, at = 0; at < from.length; row += n) {
    const some = from.subarray(at, starts ? starts[row + n] : at + n * width)
    if (some.length > mostValues) return false
    rows.fill(0, some.length, starts ? 0 : n * width).set(some)
    if (starts) {
      integers.set(starts.subarray(row, row + n + 1))
      if (!wasm.normalizeSparse(rows.byteOffset, integers.byteOffset, Math.min(n, starts.length - 1 - row))) return false
    } else if (!wasm.normalizeRows(rows.byteOffset, n, width)) return false
    into.set(rows.subarray(0, some.length), at)
    at += some.length
  }
  return true
}

/** Sums up to 128 rows. Returns sum `kind` of a column: 0 of x − origin, 1 of its square, and 2 of its product with the target. */
export function correlateColumns(from: Float32Array, origin: Float64Array, ys: Float64Array): (column: number, kind: number) => number {
  memory ??= layOut()
  const { wasm, rows, doubles } = memory
  const [targets, sums] = [doubles.subarray(mostColumns), doubles.subarray(2 * mostColumns)]
  rows.set(from)
  doubles.set(origin)
  targets.set(ys)
  wasm.correlateColumns(rows.byteOffset, ys.length, origin.length, doubles.byteOffset, targets.byteOffset, sums.byteOffset)
  return (column, kind) => sums[6 * (column >> 1) + 2 * kind + (column & 1)]
}

/** Writes the last products of each row to `into`, out of `count`. @param runs - As the kernel describes them */
export function expandRows(from: Float32Array, width: number, runs: readonly number[], count: number, into: Floats): void {
  memory ??= layOut()
  const { wasm, rows, results, integers } = memory
  const kept = into.length / (from.length / width)
  integers.set(runs)
  for (let at = 0, step = width * Math.ceil(pieceValues / Math.max(count, width)); at < from.length; at += step) {
    const n = Math.min(step, from.length - at) / width
    rows.set(from.subarray(at, at + step))
    wasm.expandRows(rows.byteOffset, n, width, integers.byteOffset, integers.byteOffset + 4 * runs.length, results.byteOffset)
    for (let row = 1; row <= n; row++) into.set(results.subarray(row * count - kept, row * count), (at / width + row - 1) * kept)
  }
}

/** Fills the rows of `into` with up to 100,000 products each. @param plan - As the kernel describes it */
export function expandSparse(from: Sparse, plan: Int32Array, into: Sparse): void {
  memory ??= layOut()
  const { wasm, rows, results, integers, doubles } = memory
  const Kind = from.values instanceof Float64Array ? Float64Array : Float32Array
  const [values, products] = [rows, results].map(({ buffer, byteOffset }) => new Kind(buffer, byteOffset, mostValues / 2))
  const [starts, columns, places] = [0, 1, 2].map((part) => integers.subarray((part * mostValues) / 4))
  const addresses = addressesOf(doubles, starts, columns, values, places, products)
  const work = (row: number): number => row + from.starts[row] + into.starts[row]
  new Int32Array(doubles.buffer, doubles.byteOffset, plan.length).set(plan)
  for (let row = 0, end = 0; row + 1 < from.starts.length; row = end) {
    while (end + 1 < from.starts.length && work(end) - work(row) < 4 * pieceValues) end++
    starts.set(from.starts.subarray(row, end + 1))
    columns.set(from.columns.subarray(from.starts[row], from.starts[end]))
    values.set(from.values.subarray(from.starts[row], from.starts[end]))
    const count = wasm.expandSparse(...addresses, end - row, Kind.BYTES_PER_ELEMENT)
    into.columns.set(places.subarray(0, count), into.starts[row])
    into.values.set(products.subarray(0, count), into.starts[row])
  }
}
