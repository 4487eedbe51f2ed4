// Parses runs of short texts that have occurred before, which is what columns of categories contain. No branch depends on their length.

import { nanBits, Pass } from './cell-pass'
import { endsIn } from './short-numbers'

/** The end of the last run: the next cell, or the line end. */
export let textsEnd: usize = 0

/** Sixteen bytes of ones, then sixteen of zeros. A vector from the middle keeps the first bytes of another. */
const firstBytes = memory.data<i64>([-1, -1, 0, 0], 16)

/**
 * Reads cells at `at` into `cells` while `kinds` is 1, and each cell is an interned text of fewer than 16 bytes, without quotes or
 * surrounding spaces. Returns their number.
 */
export function readKnownTexts(pass: Pass, at: usize, cells: usize, kinds: usize): u32 {
  const first = kinds
  for (const end = pass.kinds + pass.numKinds; kinds < end; ) {
    if (load<u8>(kinds) != 1) break
    const bytes = v128.load(at)
    const length = ctz(endsIn(bytes, i8x16.splat(pass.delimiter as i8), i8x16.splat(pass.newline as i8)))
    if (length - 1 >= 15) break
    const start = load<u8>(at) as u32
    if (start == pass.quote) break
    if (min<u32>(start, load<u8>(at + length - 1)) <= 32) break
    const kept = v128.load(16 - length, firstBytes)
    const id = idOf(pass, v128.and(bytes, kept), kept, length)
    if (id == 0) break
    store<u64>(cells, nanBits | id)
    cells += 8
    kinds++
    at += length
    if (load<u8>(at) == pass.newline) break
    at++
  }
  textsEnd = at
  return (kinds - first) as u32
}

/** The id of a zero-padded text, or 0 if it is not interned. `kept` has ones in its bytes. */
@inline
function idOf(pass: Pass, text: v128, kept: v128, length: u32): u32 {
  let place = shortHash(i64x2.extract_lane(text, 0), i64x2.extract_lane(text, 1))
  while (true) {
    const id = load<u32>(pass.table + ((place++ & pass.mask) << 2)) & pass.mask
    if (id == 0) return 0
    const entry = (pass.entries + id * 12) as usize
    if (load<u32>(entry, 4) != length) continue
    if (!v128.any_true(v128.xor(v128.and(v128.load(load<u32>(entry)), kept), text))) return id
  }
}

/** The hash of sixteen bytes. */
@inline
export function shortHash(low: u64, high: u64): u32 {
  const h = low + high * 0xc2b2ae3d27d4eb4f
  return (((h ^ (h >> 32)) * 0x9e3779b97f4a7c15) >> 32) as u32
}
