/**
 * A sketch stands for a set of hashes, in which a hash may occur several times. Its first element is a checksum, and each other one counts
 * the hashes of a bucket. So its size does not grow with the rows, and the sketch of a union is the sum of the sketches.
 */
export type Sketch = Int32Array

export const emptySketch = (buckets: number): Sketch => new Int32Array(1 + buckets)

/** Spreads the bits of a word, as the last step of MurmurHash3 does. */
export function mixed(word: number): number {
  let hash = (word + 0x9e3779b9) | 0
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}

export function addHash(sketch: Sketch, word: number): void {
  const hash = mixed(word)
  sketch[0]! += hash
  sketch[1 + (hash % (sketch.length - 1))]!++
}

export const unionOf = (a: Sketch, b: Sketch): Sketch => a.map((count, at) => count + b[at]!)

export const sizeOf = (sketch: Sketch): number => sketch.subarray(1).reduce((sum, count) => sum + count, 0)

export interface Difference {
  /** At least this many elements were added, removed or changed. It is 0 only for equal sets. */
  readonly size: number
  /** Two unrelated samples would be about as alike. That is usual for a column with few values. */
  readonly isChance: boolean
}

export function differenceOf(a: Sketch, b: Sketch): Difference {
  let [added, removed, byChance] = [0, 0, 0]
  for (let at = 1; at < a.length; at++) {
    added += Math.max(0, a[at]! - b[at]!)
    removed += Math.max(0, b[at]! - a[at]!)
    // This is the mean distance of two Poisson counts with the same rate.
    byChance += Math.sqrt((2 / Math.PI) * (a[at]! + b[at]!))
  }
  const size = Math.max(added, removed, Number(a[0] !== b[0]))
  return { size, isChance: Math.min(added, removed) >= byChance / 4 }
}
