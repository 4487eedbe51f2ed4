import { addressesOf, exportsOn } from './kernel-memory.ts'

/** The arrays of {@link scoreMixture}, which must be in the same segment. `rows` is a multiple of 16. */
export interface MixtureArrays {
  /** `[rows, d]` */
  readonly block: Float64Array
  /** `[k, d]` */
  readonly means: Float64Array
  /** Lower triangular matrices `[k, d, d]`, or their diagonals `[k, d]`. */
  readonly factors: Float64Array
  /** `[k]` */
  readonly offsets: Float64Array
  /** At least 32·d values, and at least `rows`. */
  readonly tiles: Float64Array
  /** The probability of each component for each row, `[k, rows]`. */
  readonly shares: Float64Array
  /** The log-density of each row. */
  readonly scores: Float64Array
}

/**
 * Fills `shares` and `scores` for the first `count` rows of `block`. A component adds exp(offset − |factor·(x − mean)|² / 2) to the density.
 * @param negligible - A component gets the probability 0 if its log-probability is more than this below that of the best one
 */
export function scoreMixture(arrays: MixtureArrays, count: number, isDiagonal: boolean, negligible: number): void {
  const { block, means, factors, offsets, tiles, shares, scores } = arrays
  const wasm = exportsOn(block)
  const k = offsets.length
  const d = means.length / k
  wasm.mixtureDistances(
    block.byteOffset,
    count,
    d,
    k,
    ...addressesOf(means, factors),
    isDiagonal,
    ...addressesOf(tiles, shares),
    scores.length,
  )
  wasm.mixtureShares(shares.byteOffset, count, k, scores.length, offsets.byteOffset, negligible, scores.byteOffset, tiles.byteOffset)
}
