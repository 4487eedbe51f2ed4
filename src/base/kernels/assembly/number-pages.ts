// Decodes pages of a Parquet file into cells. A page has plain values, or indices into a dictionary.

import { firstPooled, nanBits, TextTable } from './cell-pass'
import { idAt, isText, placeOf, textHash, textNumber } from './cells'

/** Run-length or bit-packed integers. Like NumberPage, it is mirrored by NumberPages in base/kernels/number-pages.ts. */
@unmanaged
class Runs {
  /** The address of the next run, and the end of all runs. */
  next: u32
  end: u32
  /** Bits per integer. */
  width: u32
  /** The current run: remaining integers, the address of its bits (0 for a repeated value), and the next bit or the repeated value. */
  left: u32
  bits: u32
  place: u32
}

@unmanaged
class NumberPage {
  /** Definition levels: 1 for a value, 0 for a missing value. */
  levels: Runs
  /** Indices into the dictionary. */
  entries: Runs
  /** The address of the dictionary, or 0 if the page has plain values. */
  dictionary: u32
  numEntries: u32
  /** The address of the next plain value, and their end. */
  at: u32
  end: u32
  /** 0 float32, 1 float64, 2 int32, 3 uint32, 4 int64, 5 the ids of texts. */
  type: u32
}

const mostPlaces: u32 = 512
/** The unpacked indices. */
const places = memory.data(2048, 16)

/** Writes the next `count` values. Returns false if the page is damaged. */
export function readNumbers(page: NumberPage, into: usize, count: u32): bool {
  if (page.type == 0) return readValues<f32>(page, into, count)
  if (page.type == 1) return readValues<f64>(page, into, count)
  if (page.type == 2) return readValues<i32>(page, into, count)
  if (page.type == 3) return readValues<u32>(page, into, count)
  if (page.type == 4) return readValues<i64>(page, into, count)
  return readValues<TextId>(page, into, count)
}

/** A type of four bytes that `cellOf` can tell from the numbers. */
@unmanaged
class TextId {}

/** Replaces plain texts, each of which follows its length, by their ids. Returns their number. It stops at damage, or if `pool` is full. */
export function internTexts(pool: TextTable, start: u32, end: u32, column: u32): u32 {
  const salt = column * 0x9e3779b1
  let count: u32 = 0
  let at = start
  for (let last = hashTexts(at, end, salt); last > places; last = hashTexts(at, end, salt)) {
    guessIds(pool, last)
    for (let hash = places; hash < last; hash += 4, count++) {
      const length = load<u32>(at)
      let id = load<u32>(hash, 512)
      if (id == 0 || !isText(pool, id, at + 4, length, load<u32>(hash)))
        id = pool.textBytes + length + 16 > pool.maxTextBytes ? 0 : textNumber(pool, at + 4, length, load<u32>(hash))
      if (id == 0) return count
      store<u32>(start + (count << 2), firstPooled + id)
      at += 4 + length
    }
  }
  return count
}

/** Writes the hashes of up to 128 complete texts to `places`, and returns their end. */
function hashTexts(at: u32, end: u32, salt: u32): usize {
  let last = places
  for (; last < places + 512 && at + 4 <= end && load<u32>(at) <= end - at - 4; at += 4 + load<u32>(at), last += 4)
    store<u32>(last, textHash(at + 4, load<u32>(at)) + salt)
  return last
}

/** Writes the likely id of each hash 512 bytes after it, and prefetches its text. The loads of a loop overlap, unlike those of a search. */
function guessIds(pool: TextTable, last: usize): void {
  let sum: u32 = 0
  for (let at = places; at < last; at += 4) sum += idAt(pool, load<u32>(at) & pool.mask)
  for (let at = places; at < last; at += 4) store<u32>(at, idAt(pool, placeOf(pool, load<u32>(at), load<u32>(at))), 512)
  for (let at = places; at < last; at += 4) store<u32>(at, load<u32>(pool.entries + 12 * load<u32>(at, 512)), 1024)
  for (let at = places; at < last; at += 4) sum += load<u32>(load<u32>(at, 1024)) + load<u32>(load<u32>(at, 1024), 16)
  fetched = sum
}

function readValues<T>(page: NumberPage, into: usize, count: u32): bool {
  const levels = page.levels
  if (page.dictionary != 0 && count >= mostPlaces << 4) fetch(page.dictionary, page.numEntries * sizeof<T>())
  while (count > 0) {
    if (levels.left == 0 && !nextRun(levels)) return false
    let n = min(count, levels.left)
    let isThere = levels.place != 0
    if (levels.bits != 0) {
      const word = load<u64>(levels.bits + (levels.place >> 3)) >> (levels.place & 7)
      isThere = (word & 1) != 0
      n = min(n, min(56, ctz(isThere ? ~word : word) as u32))
      levels.place += n
    }
    if (!isThere) for (let i: u32 = 0; i < n; i++) store<u64>(into + (i << 3), nanBits)
    else if (!(page.dictionary == 0 ? readPlain<T>(page, into, n) : readEntries<T>(page, into, n))) return false
    levels.left -= n
    into += n << 3
    count -= n
  }
  return true
}

let fetched: u32 = 0

/** Prefetches a dictionary into the cache, because reading it in order is faster than entry by entry. */
function fetch(at: usize, sizeBytes: usize): void {
  let sum: u32 = 0
  for (const end = at + sizeBytes; at < end; at += 64) sum += load<u32>(at)
  fetched = sum
}

function nextRun(runs: Runs): bool {
  while (runs.next < runs.end) {
    let header: u64 = 0
    for (let shift: u64 = 0; ; shift += 7) {
      const byte = load<u8>(runs.next++) as u64
      header |= (byte & 127) << shift
      if (byte < 128 || shift > 56) break
    }
    const isPacked = (header & 1) != 0
    const count = isPacked ? (header >> 1) << 3 : header >> 1
    if (count > 0x7fffffff) return false
    runs.left = count as u32
    if (isPacked) {
      runs.bits = runs.next
      runs.place = 0
      runs.next += (runs.left >> 3) * runs.width
    } else {
      runs.bits = 0
      runs.place = load<u32>(runs.next) & (((1 as u64) << runs.width) - 1) as u32
      runs.next += (runs.width + 7) >> 3
    }
    if (runs.left > 0) return true
  }
  return false
}

function readEntries<T>(page: NumberPage, into: usize, count: u32): bool {
  const runs = page.entries
  const dictionary = page.dictionary as usize
  const numEntries = page.numEntries
  while (count > 0) {
    if (runs.left == 0 && !nextRun(runs)) return false
    const n = min(min(count, runs.left), mostPlaces)
    const last = into + (n << 3)
    if (runs.bits == 0) {
      if (runs.place >= numEntries) return false
      const value = cellOf<T>(dictionary + runs.place * sizeof<T>())
      for (; into < last; into += 8) store<f64>(into, value)
    } else {
      const bits = (runs.place as u64) + (n as u64) * runs.width
      if ((runs.bits as u64) + ((bits + 7) >> 3) > runs.end) return false
      if (unpackPlaces(runs, n) >= numEntries) return false
      lookUp<T>(dictionary, n, into)
      into = last
    }
    runs.left -= n
    count -= n
  }
  return true
}

/** Unpacks the next indices of a bit-packed run to `places`, and returns the largest. */
function unpackPlaces(runs: Runs, count: u32): u32 {
  const bits = runs.bits as usize
  const width = runs.width
  const mask = (((1 as u64) << width) - 1) as u32
  const end = places + (count << 2)
  let bit = runs.place as usize
  let place = places
  let largest: u32 = 0
  // Eight indices take `width` bytes, so all groups of eight have the same layout.
  if (width <= 25 && count >= 8) {
    const groups = count >> 3
    largest = max(unpackFours(bits, bit, width, groups, place), unpackFours(bits, bit + (width << 2), width, groups, place + 16))
    place += groups << 5
    bit += (groups << 3) * width
  }
  for (; place < end; place += 4, bit += width) {
    const entry = ((load<u64>(bits + (bit >> 3)) >> (bit & 7)) as u32) & mask
    largest = max(largest, entry)
    store<u32>(place, entry)
  }
  runs.place = bit as u32
  return largest
}

/** Unpacks four of each eight indices, and returns the largest. A product aligns them, because lanes cannot be shifted separately. */
function unpackFours(bits: usize, bit: usize, width: u32, groups: u32, into: usize): u32 {
  const offsets = i32x4.add(i32x4.splat((bit & 7) as i32), i32x4.mul(i32x4(0, 1, 2, 3), i32x4.splat(width)))
  const bytes = i32x4.add(i32x4.mul(i32x4.shr_u(offsets, 3), i32x4.splat(0x01010101)), i32x4.splat(0x03020100))
  const factors = v128.and(i8x16.swizzle(i64x2(0x0102040810204080, 0), v128.and(offsets, i32x4.splat(7))), i32x4.splat(255))
  const mask = i32x4.splat((1 << width) - 1)
  let largest = i32x4.splat(0)
  let at = bits + (bit >> 3)
  // If the test came first, V8 would compute the vectors above in every iteration.
  do {
    const four = v128.and(i32x4.shr_u(i32x4.mul(i8x16.swizzle(v128.load(at), bytes), factors), 7), mask)
    largest = i32x4.max_u(largest, four)
    v128.store(into, four)
    at += width
    into += 32
  } while (--groups > 0)
  largest = i32x4.max_u(largest, v128.shuffle<i64>(largest, largest, 1, 0))
  return max(i32x4.extract_lane(largest, 0), i32x4.extract_lane(largest, 1))
}

/** Writes the dictionary values for `places`. This is a separate loop, so that many loads can be in flight at once. */
function lookUp<T>(dictionary: usize, count: u32, into: usize): void {
  const end = places + (count << 2)
  let place = places
  if (sizeof<T>() == 4 && isFloat<T>()) {
    for (; place + 16 <= end; place += 16, into += 32) {
      let four = v128.load32_zero(dictionary + (load<u32>(place) << 2))
      four = v128.load_lane<u32>(dictionary + (load<u32>(place, 4) << 2), four, 1)
      four = v128.load_lane<u32>(dictionary + (load<u32>(place, 8) << 2), four, 2)
      four = v128.load_lane<u32>(dictionary + (load<u32>(place, 12) << 2), four, 3)
      if (v128.any_true(f32x4.ne(four, four))) break
      v128.store(into, f64x2.promote_low_f32x4(four))
      v128.store(into, f64x2.promote_low_f32x4(v128.shuffle<i64>(four, four, 1, 0)), 16)
    }
  }
  for (; place < end; place += 4, into += 8) store<f64>(into, cellOf<T>(dictionary + load<u32>(place) * sizeof<T>()))
}

function readPlain<T>(page: NumberPage, into: usize, count: u32): bool {
  let at = page.at as usize
  const last = at + count * sizeof<T>()
  if (last > (page.end as usize)) return false
  if (isFloat<T>()) {
    for (; at + 2 * sizeof<T>() <= last; at += 2 * sizeof<T>(), into += 16) {
      const two = sizeof<T>() == 8 ? v128.load(at) : f64x2.promote_low_f32x4(v128.load64_zero(at))
      if (v128.any_true(f64x2.ne(two, two))) break
      v128.store(into, two)
    }
  }
  for (; at < last; at += sizeof<T>(), into += 8) store<f64>(into, cellOf<T>(at))
  page.at = last as u32
  return true
}

/** Reads a value. NaNs are made canonical, so that their low word is not mistaken for the id of a text. */
@inline
function cellOf<T>(at: usize): f64 {
  if (isReference<T>()) return reinterpret<f64>(nanBits | load<u32>(at))
  const value = load<T>(at) as f64
  return isFloat<T>() && value != value ? NaN : value
}
