/** Kernels for gradient boosting. This is the typed wrapper of assembly/trees.ts and assembly/losses.ts; pair-grower.ts grows the trees. */
import type { Segment } from '../memory/segment.ts'
import { requireRoom } from './checks.ts'
import { addressesOf } from './kernel-memory.ts'
import { exportsFor } from './load.ts'

/** The number of bins per feature. Values use 0 to 254, and missing values {@link missingBin}. */
export const numBins = 256
export const missingBin = 255

/** Binned rows `[n, width]`, padded with zero columns so that `width` is a multiple of 4. */
export interface Bins {
  readonly values: Uint8Array
  readonly width: number
  /** A copy, column by column, which makes splits faster. It may be empty. */
  readonly columns: Uint8Array
}

/** Maps features to columns of bins. */
export interface Places {
  /**
   * 256 · column + flag for each feature. The flag is 0 if the feature has the column alone. Binary features that share a column have flags
   * from 1, and the column holds the flag of the feature that is above its cut, or 0.
   */
  readonly of: Int32Array
  /** For each shared column, the number of rows in which two features are set, or one is missing. */
  readonly clashes: Int32Array
}

/** The inputs and outputs of a loss kernel. Every array has room for three more rows. */
export interface Scored {
  /** `[outputs, stride]`, where `stride` is a multiple of 4. For squared error, these are the residuals F − y. */
  readonly scores: Float32Array
  /** Class numbers, `[rows]`. Squared error does not read them. */
  readonly targets: Int32Array
  /** `[rows]` (default: all 1). */
  readonly weights: Float32Array | undefined
  readonly rows: number
  /** `[outputs, stride, 2]`: hessian, gradient. */
  readonly pairs: Int32Array
  /** The number of the first row in the whole table. With it, each row rounds at its own fraction, so that sums have no bias. */
  readonly firstRow?: number
}

/** The factors by which gradients, hessians and losses are multiplied before they are rounded to integers. */
export interface Units {
  readonly gradient: number
  readonly hessian: number
  readonly loss: number
}

/** The summed gradient and hessian of some rows, as integers. */
export interface Pair {
  readonly gradient: number
  readonly hessian: number
}

export type TreeKernels = ReturnType<typeof treeKernels>

/** Kernels for the rows of boosted trees on `segment`, which must contain all arrays. `rows` always lists row numbers. */
export function treeKernels(segment: Segment) {
  const wasm = exportsFor(segment)
  /** Copies the rows `[start, end)` of `bins.values` to `bins.columns`, if there is such a copy. */
  const transpose = ({ values, width, columns }: Bins, start: number, end: number): void => {
    if (columns.length > 0) wasm.transposeBins(values.byteOffset, width, start, end, columns.length / width, columns.byteOffset)
  }
  return {
    transpose,
    /** Fills an array with `word(seed, stream, firstRow + i, j)` of base/rng.ts, and returns it as unsigned numbers. */
    wordsOfRows(seed: number, stream: number, firstRow: number, j: number, { buffer, byteOffset, length }: Int32Array): Uint32Array {
      wasm.wordsOfRows(seed, stream, firstRow, j, byteOffset, length)
      return new Uint32Array(buffer, byteOffset, length)
    },
    /** into[f, bin, 0] += 1 for every listed row. `into` is `[width, 256, 2]`. */
    histogramCounts({ values, width }: Bins, rows: Int32Array, into: Int32Array): void {
      requireRoom('histogramCounts', 'into', into, width * numBins * 2)
      wasm.histogramCounts(values.byteOffset, width, width, rows.byteOffset, rows.length, into.byteOffset)
    },
    /** Fills `rows` with 0, 1, …, but puts the rows last whose weight is negative or −0. Returns the number of the others. */
    listBySign(weights: Float32Array, rows: Int32Array, spare: Int32Array): number {
      requireRoom('listBySign', 'spare', spare, rows.length)
      return wasm.listBySign(weights.byteOffset, rows.length, rows.byteOffset, spare.byteOffset)
    },
    /** Sets every hessian to w · unit. */
    evenHessians: (weights: Float32Array, unit: number, pairs: Int32Array): void =>
      wasm.evenHessians(weights.byteOffset, weights.length, unit, pairs.byteOffset),
    /** The integer Σ unit · w · p(1 − p) over the listed rows, derived from their gradients unit · w · (p − y). */
    hessianOfRows: (rows: Int32Array, weights: Float32Array, unit: number, pairs: Int32Array): number =>
      wasm.hessianOfRows(rows.byteOffset, rows.length, weights.byteOffset, unit, pairs.byteOffset),
    /** Bins the rows `x` `[count, d]` into the rows from `at`. `cuts` `[d, 256]` are ascending, padded with +∞, and have the type of `x`. */
    bin(x: Float32Array | Float64Array, { of: places, clashes }: Places, cuts: Float32Array | Float64Array, bins: Bins, at: number): void {
      const { values, width } = bins
      const d = places.length
      const count = x.length / d
      requireRoom('bin', 'cuts', cuts, d * numBins)
      requireRoom('bin', 'bins', values, (at + count) * width)
      const into = values.byteOffset + at * width
      const bin = x instanceof Float64Array ? wasm.binFloat64 : wasm.binFloat32
      bin(x.byteOffset, d, count, cuts.byteOffset, places.byteOffset, into, width, clashes.byteOffset)
      transpose(bins, at, at + count)
    },
    /**
     * Computes the gradients and hessians of a loss as integers, so that their sums are exact. Use `logistic` for two classes with one score,
     * `softmax` for more, and `squared` for values. For classes, hessians p(1 − p) are at most ¼, so `units.hessian` is 4 · `units.gradient`.
     * @returns the loss of all rows as an integer, scaled by `units.loss`
     */
    logistic({ scores, targets, weights, rows, pairs, firstRow = -1 }: Scored, { gradient, loss }: Units): number {
      requireRoom('logistic', 'pairs', pairs, 2 * rows)
      return wasm.logisticPairs(...addressesOf(scores, targets, weights), rows, gradient, loss, pairs.byteOffset, firstRow)
    },
    softmax({ scores, targets, weights, rows, pairs, firstRow = -1 }: Scored, classes: number, { gradient, loss }: Units): number {
      const stride = scores.length / classes
      requireRoom('softmax', 'pairs', pairs, 2 * scores.length)
      const ofRows = addressesOf(targets, weights)
      return wasm.softmaxPairs(scores.byteOffset, stride, classes, ...ofRows, rows, gradient, loss, pairs.byteOffset, firstRow)
    },
    squared({ scores, weights, rows, pairs, firstRow = -1 }: Scored, { gradient, hessian, loss }: Units): number {
      requireRoom('squared', 'pairs', pairs, 2 * rows)
      return wasm.squaredPairs(...addressesOf(scores, weights), rows, gradient, hessian, loss, pairs.byteOffset, firstRow)
    },
  }
}
