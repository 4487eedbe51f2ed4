import type { Site, Task } from '../../../engine/roles/role.ts'

/**
 * Sums over the rows of all workers, with the same bits for any number of workers. Terms are scaled and rounded to integers, which float64
 * adds exactly up to 2⁵². The error of each sum is at most rows · 2⁻⁵² of the largest term.
 * @param terms - Calls `add` with the index of the sum and the term, for all terms of this worker. It runs twice.
 */
export function* exactSums(
  site: Pick<Site, 'rows' | 'gather' | 'sum' | 'owners'>,
  length: number,
  terms: (add: (at: number, term: number) => void) => void,
): Task<Float64Array> {
  const sums = new Float64Array(length)
  // The largest term would reveal a row of a site. The number of sites is fixed, so their terms need no rounding.
  if (site.owners) {
    terms((at, term) => {
      sums[at] += term
    })
    yield* site.sum(sums)
    return sums
  }
  let largest = 0
  terms((_, term) => {
    largest = Math.max(largest, Math.abs(term))
  })
  const unit = yield* commonUnit(site, largest)
  if (unit === undefined) return sums
  terms((at, term) => {
    sums[at] = sums[at] + Math.round(term * unit)
  })
  yield* site.sum(sums)
  return sums.map((each) => each / unit)
}

/** The scale for the terms before rounding, from the largest term of all workers. Undefined if all terms are 0. */
export function* commonUnit({ rows, gather }: Pick<Site, 'rows' | 'gather'>, largest: number): Task<number | undefined> {
  const ofRanks = (yield* gather(new Uint8Array(Float64Array.of(largest).buffer))).map((bytes) => new Float64Array(bytes.buffer)[0])
  const unit = 2 ** Math.floor(52 - Math.log2(rows * Math.max(...ofRanks, Number.MIN_VALUE)))
  return Number.isFinite(unit) ? unit : undefined
}

/**
 * The largest power of two that scales `rows` terms with a sum of at most `bound` so that the sum of the rounded terms fits into 31 bits.
 */
export function finestUnit(bound: number, rows: number): number {
  return bound > 0 ? 2 ** Math.floor(Math.log2((2 ** 31 - 1 - rows) / bound)) : 1
}
