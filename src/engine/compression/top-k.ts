import { exportsOn } from '../../base/kernels/kernel-memory.ts'
import type { F32, U8 } from '../../base/memory/dtype.ts'
import type { Codec } from './codec.ts'

/** The fraction of the floats that is sent. */
export interface TopK {
  readonly share: number
}

/**
 * Sends the k floats with the largest magnitude and their indices, 8 bytes each. Ties go to the lower index. Without error feedback, the
 * other floats are lost.
 *
 *   codes   indices, int32 │ values, float32
 *
 * @see Aji and Heafield, Sparse communication for distributed gradient descent, EMNLP 2017
 */
export const topK: Codec<TopK> = {
  bytes: (length, { share }) => 8 * countOf(length, share),
  encode(values, codes, { share }, _, scratch) {
    const count = countOf(values.length, share)
    const { places, kept } = parts(codes)
    const { least, ties } = leastKept(values, count, scratch)
    exportsOn(values).keepLargest(values.byteOffset, values.length, count, least, ties, places.byteOffset, kept.byteOffset)
  },
  add(codes, into, factor) {
    const { places, kept } = parts(codes)
    for (let n = 0; n < places.length; n++) {
      const place = places[n]
      into[place] = into[place] + factor * kept[n]
    }
  },
  clearChosen(codes, values) {
    const { places } = parts(codes)
    // If all floats are sent, none is late, so their momentum stays.
    if (places.length < values.length) for (let n = 0; n < places.length; n++) values[places[n]] = 0
  },
}

function countOf(length: number, share: number): number {
  return Math.min(length, Math.max(1, Math.round(share * length)))
}

function parts({ buffer, byteOffset, length }: U8): { places: Int32Array; kept: F32 } {
  return { places: new Int32Array(buffer, byteOffset, length / 8), kept: new Float32Array(buffer, byteOffset + length / 2, length / 8) }
}

/**
 * Returns the bit pattern of the `count`-th largest magnitude, and how many floats with that magnitude are kept. Magnitudes have the same
 * order as their bit patterns, so this is a radix select with 11, 10 and 10 bits.
 */
function leastKept(values: F32, count: number, scratch: Int32Array): { readonly least: number; readonly ties: number } {
  let least = 0
  let left = count
  for (const [shift, bits] of [
    [20, 11],
    [10, 10],
    [0, 10],
  ] as const) {
    const counts = scratch.subarray(0, 2 ** bits)
    exportsOn(values).countDigits(values.byteOffset, values.length, least, shift, bits, counts.byteOffset)
    let digit = counts.length - 1
    while (left > counts[digit]) left -= counts[digit--]
    least |= digit << shift
  }
  return { least, ties: left }
}
