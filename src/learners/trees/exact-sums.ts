import type { Site, Task } from '../../train/roles/role.ts'

/**
 * Sums over the rows of all ranks with the same bits for any number of ranks: terms are rounded to whole numbers of one unit, of which float64 adds up 2⁵²
 * exactly. Each sum is right to rows · 2⁻⁵² of the largest term.
 * @param terms - Names all terms of own rows, twice: position of the sum, term
 */
export function* exactSums(
  site: Pick<Site, 'rows' | 'gather' | 'sum'>,
  length: number,
  terms: (add: (at: number, term: number) => void) => void,
): Task<Float64Array> {
  let largest = 0
  terms((_, term) => {
    largest = Math.max(largest, Math.abs(term))
  })
  const unit = yield* commonUnit(site, largest)
  const sums = new Float64Array(length)
  if (unit === undefined) return sums
  terms((at, term) => {
    sums[at] = sums[at] + Math.round(term * unit)
  })
  yield* site.sum(sums)
  return sums.map((each) => each / unit)
}

/** What terms are multiplied by before they are rounded, by the largest of all ranks; undefined where all are 0. */
export function* commonUnit({ rows, gather }: Pick<Site, 'rows' | 'gather'>, largest: number): Task<number | undefined> {
  const ofRanks = (yield* gather(new Uint8Array(Float64Array.of(largest).buffer))).map((bytes) => new Float64Array(bytes.buffer)[0])
  const unit = 2 ** Math.floor(52 - Math.log2(rows * Math.max(...ofRanks, Number.MIN_VALUE)))
  return Number.isFinite(unit) ? unit : undefined
}

/** The largest power of two by which terms of `rows` rows can be multiplied whose sum is at most `bound`, each rounded: the sum fits 31 bits. */
export function finestUnit(bound: number, rows: number): number {
  return bound > 0 ? 2 ** Math.floor(Math.log2((2 ** 31 - 1 - rows) / bound)) : 1
}
