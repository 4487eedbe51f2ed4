/**
 * The distribution of each column over the rows of all sites, from eight rounds of counts. Each divides the ranges that still have many
 * rows by the next four bits of their float32 values.
 */
import type { RowOwners } from '../../engine/rows/row-plan.ts'

/** A range of values, by its end that is nearer to 0. */
export interface ValueRange {
  readonly value: number
  readonly count: number
}

/** A range with less than this share of the rows is not divided, because 255 bins need no finer one. */
const leastShare = 1 / 1024

interface Range {
  readonly column: number
  /** The lowest key in the range. Keys have the order of the values. */
  readonly key: number
}

/**
 * Yields arrays that the caller must sum over all sites, in place. Missing values are left out.
 * @param values - The rows of this site, `[rows, width]`
 * @param of - `rows` is the number at all sites. A range is divided only if it has `leastCount` persons.
 * @returns the ranges of each column, in ascending order
 */
export function* pooledQuantiles(
  values: Float32Array,
  { width, rows, leastCount, persons }: RowOwners & Readonly<Record<'width' | 'rows', number>>,
): Generator<Int32Array<ArrayBuffer>, ValueRange[][], void> {
  const bits = new Uint32Array(values.buffer, values.byteOffset, values.length)
  const found = Array.from({ length: width }, (): ValueRange[] => [])
  let open: Range[] = found.map((_, column) => ({ column, key: 0 }))
  for (let shift = 28; shift >= 0; shift -= 4) {
    const places = found.map(() => new Map<number, number>())
    for (const [at, { column, key }] of open.entries()) places[column].set((key >>> shift) >>> 4, at)
    const counts = new Int32Array(16 * open.length)
    const members = new Map<number, Set<number>>()
    for (let i = 0; i < bits.length; i++) {
      const digits = (values[i] < 0 ? ~bits[i] : bits[i] | 0x80000000) >>> shift
      const at = places[i % width].get(digits >>> 4)
      if (at === undefined || Number.isNaN(values[i])) continue
      const part = 16 * at + (digits & 15)
      counts[part]++
      if (persons) members.set(part, (members.get(part) ?? new Set<number>()).add(persons[Math.floor(i / width)]))
    }
    const own = counts.slice()
    yield counts
    const large = [...counts.keys()].filter((at) => shift > 0 && counts[at] >= Math.max(leastCount, leastShare * rows))
    const numPersons = Int32Array.from(large, (at) => members.get(at)?.size ?? own[at])
    if (large.length > 0) yield numPersons
    const dividable = new Set(large.filter((_, at) => numPersons[at] >= leastCount))
    const divided = open
    open = []
    for (const [at, count] of counts.entries()) {
      const { column, key: first } = divided[at >> 4]
      const key = first + (at & 15) * 2 ** shift
      if (dividable.has(at)) open.push({ column, key })
      else if (count > 0) found[column].push({ value: valueOfKey(key < 2 ** 31 ? key + 2 ** shift - 1 : key), count })
    }
  }
  return found.map((ranges) => ranges.sort((a, b) => a.value - b.value))
}

const valueOfKey = (key: number): number => new Float32Array(Uint32Array.of(key >>> 31 ? key & 0x7fffffff : ~key).buffer)[0]

/** `size` sorted values with the distribution of a column of `rows` rows. Its missing values come last. */
export function sampleOfRanges(ranges: readonly ValueRange[], rows: number, size: number): Float32Array<ArrayBuffer> {
  const sample = new Float32Array(size).fill(Number.NaN)
  let below = 0
  for (const { value, count } of ranges) {
    sample.fill(value, Math.round((below * size) / rows), Math.round(((below + count) * size) / rows))
    below += count
  }
  return sample
}
