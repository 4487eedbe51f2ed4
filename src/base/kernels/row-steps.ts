/** Passes float32 rows on the heap through assembly/row-steps.ts, in pieces that fit into the processor's cache. */
import { Segment } from '../memory/segment.ts'
import { exportsFor } from './load.ts'

type Floats = Float32Array | Float64Array
type Exports = Record<'sumFloat32' | 'normalizeRows' | 'correlateColumns' | 'expandRows', (...addressesAndCounts: number[]) => number>

const [pieceValues, mostColumns, mostValues] = [2 ** 12, 2 ** 12, 2 ** 19]

/** Whether the functions of this file accept the values, and pay for their copies. @param work - Number of operations */
export function suitsKernel(values: ArrayLike<number>, width = 1, work = values.length): values is Float32Array {
  return values instanceof Float32Array && work >= 2 ** 16 && width <= mostColumns
}

function layOut() {
  const segment = Segment.create(20 * mostValues, 'row steps')
  const [rows, results] = [segment.allocate('float32', mostValues), segment.allocate('float32', mostValues)]
  const [integers, doubles] = [segment.allocate('int32', mostValues), segment.allocate('float64', mostValues)]
  return { wasm: exportsFor(segment) as Exports, rows, results, integers, doubles }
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

/** Scales rows to the Euclidean length 1. Returns false if a value is missing or infinite. */
export function normalizeRows(from: Float32Array, width: number, into: Floats): boolean {
  memory ??= layOut()
  const { wasm, rows } = memory
  for (let at = 0, step = 2 * width * Math.ceil(pieceValues / 2 / width); at < from.length; at += step) {
    const some = from.subarray(at, at + step)
    rows.fill(0, some.length, step).set(some)
    if (!wasm.normalizeRows(rows.byteOffset, step / width, width)) return false
    into.set(rows.subarray(0, some.length), at)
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
