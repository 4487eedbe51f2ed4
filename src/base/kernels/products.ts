/** Covariances, and products of rows with a thin matrix, in float64. They are fast if many values are 0 (assembly/products.ts). */
import { ShapeError } from '../errors.ts'
import { addressesOf, exportsOn } from './kernel-memory.ts'

/** Rows as datasets store them. An element means value·scale − origin of its column; sparse rows have no origin. */
export interface RowsOfProducts {
  readonly features: Float32Array | Uint8Array | Float64Array | Int32Array
  readonly sparse?: { readonly starts: Int32Array; readonly columns: Int32Array; readonly values: Float32Array | Float64Array } | undefined
  readonly width: number
  readonly scale: number
}

/** The factors of x·W + b: W `[d, padded(k)]` and b `[padded(k)]`. */
export interface Factors {
  readonly weights: Float64Array
  readonly offsets: Float64Array
}

/** The sums that `moments` adds to. */
export interface Moments {
  readonly counts: Float64Array
  readonly sums: Float64Array
  readonly squares: Float64Array
}

/** Rounds a column count up to a multiple of four, as these kernels store their matrices. */
export const padded = (columns: number): number => Math.ceil(columns / 4) * 4

export const scatterBytes = (d: number): number => padded(d) * (64 * 8 + 2)

export const powerBytes = (d: number, k: number): number => 16 * (d + 1) + 8 * padded(k)

/** Splits a range into short calls, because the Wasm engine switches to optimised code only between calls. */
function inCalls(start: number, end: number, call: (from: number, to: number) => void): void {
  for (let from = start; from < end; from += 1024) call(from, Math.min(end, from + 1024))
}

/** The kernels on the segment of the rows, which must also contain all other arrays. @throws {ShapeError} when an array is too short */
export function productKernels(rows: RowsOfProducts) {
  const { sparse, width: d, scale } = rows
  const values = sparse ? sparse.values : rows.features
  const wasm = exportsOn(values)
  const kind = kindOf(values, sparse !== undefined)
  const at = addressesOf(values, sparse?.starts, sparse?.columns)
  const requireRoom = (what: string, { length }: ArrayLike<unknown>, needed: number): void => {
    if (length < needed) throw new ShapeError(`products: ${what} is too short — expected ${needed} elements, got ${length}`)
  }
  return {
    /**
     * Upper triangle of gram `[padded(d), padded(d)]` += Σ w·xxᵀ; sums `[d]` += Σ w·x. `weights` covers all rows. @param scratch -
     * {@link scatterBytes}
     */
    scatter(
      start: number,
      end: number,
      origin: Float64Array,
      weights: Float64Array | undefined,
      gram: Float64Array,
      sums: Float64Array,
      scratch: Uint8Array,
    ): void {
      requireRoom('gram', gram, padded(d) ** 2)
      requireRoom('scratch', scratch, scatterBytes(d))
      const places = addressesOf(origin, weights, gram, sums, scratch)
      inCalls(start, end, (from, to) => wasm.scatter(kind, values.byteOffset, from, to, d, scale, ...places))
    },
    /** into `[end − start, padded(k)]` = x·W + b. @param scratch - {@link powerBytes} */
    multiply(
      start: number,
      end: number,
      origin: Float64Array,
      { weights, offsets }: Factors,
      into: Float64Array,
      scratch: Uint8Array,
    ): void {
      const k = offsets.length
      requireRoom('into', into, (end - start) * k)
      requireRoom('scratch', scratch, powerBytes(d, k))
      const places = [weights.byteOffset, offsets.byteOffset, k, into.byteOffset, scratch.byteOffset] as const
      wasm.multiply(kind, ...at, start, end, d, scale, origin.byteOffset, ...places)
    },
    /** into `[d, padded(k)]` += Σ w·x(x·W + b)ᵀ. @param scratch - {@link powerBytes} */
    power(
      start: number,
      end: number,
      origin: Float64Array,
      rowWeights: Float64Array | undefined,
      { weights, offsets }: Factors,
      into: Float64Array,
      scratch: Uint8Array,
    ): void {
      const k = offsets.length
      requireRoom('into', into, d * k)
      requireRoom('scratch', scratch, powerBytes(d, k))
      const places = [weights.byteOffset, offsets.byteOffset, k, into.byteOffset, scratch.byteOffset] as const
      const of = [origin.byteOffset, rowWeights?.byteOffset ?? 0] as const
      inCalls(start, end, (from, to) => wasm.power(kind, ...at, from, to, d, scale, ...of, ...places))
    },
    /**
     * Per class: counts `[classes]` += Σ w; sums and squares `[classes, d]` += Σ w·x and Σ w·x². `classes` covers all rows (default: one
     * class).
     */
    moments(
      start: number,
      end: number,
      origin: Float64Array,
      weights: Float64Array | undefined,
      classes: Int32Array | undefined,
      { counts, sums, squares }: Moments,
    ): void {
      requireRoom('squares', squares, counts.length * d)
      const places = addressesOf(origin, weights, classes, counts, sums, squares)
      inCalls(start, end, (from, to) => wasm.moments(kind, ...at, from, to, d, scale, ...places))
    },
  }
}

/** `Kind` of assembly/products.ts. */
export function kindOf(values: RowsOfProducts['features'], isSparse: boolean): number {
  if (isSparse) return values instanceof Float32Array ? 4 : 5
  return [Float32Array, Uint8Array, Float64Array, Int32Array].findIndex((kind) => values instanceof kind)
}
