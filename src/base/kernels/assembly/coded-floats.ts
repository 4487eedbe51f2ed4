// Kernels that compress and decompress floats, for the codecs of src/engine/compression/. n is the number of floats.
// The last floats, which do not fill a vector, get exactly the same bits as they would in a vector.

import { setBit } from './basics'

const SIGN: u32 = 0x80000000
const MAGNITUDE: u32 = 0x7fffffff

// Σ |x| or Σ x², in float64.
@inline
function sumOf(x: usize, n: i32, squared: bool): f64 {
  let low = f64x2.splat(0)
  let high = f64x2.splat(0)
  const end = x + ((n as usize) << 2)
  const blocks = x + ((n as usize & ~3) << 2)
  for (; x < blocks; x += 16) {
    const size = f32x4.abs(v128.load(x))
    const a = f64x2.promote_low_f32x4(size)
    const b = f64x2.promote_low_f32x4(v128.shuffle<i64>(size, size, 1, 0))
    low = f64x2.add(low, squared ? f64x2.mul(a, a) : a)
    high = f64x2.add(high, squared ? f64x2.mul(b, b) : b)
  }
  const sums = f64x2.add(low, high)
  let sum = f64x2.extract_lane(sums, 0) + f64x2.extract_lane(sums, 1)
  for (; x < end; x += 4) {
    const size = abs<f32>(load<f32>(x)) as f64
    sum += squared ? size * size : size
  }
  return sum
}

export function sumOfMagnitudes(x: usize, n: i32): f64 {
  return sumOf(x, n, false)
}

@inline
function signBit(bits: usize, i: i32): u32 {
  return ((load<u8>(bits + (i >> 3)) as u32) >> (i & 7)) << 31
}

// Expands four bits to the sign bits of four lanes.
@inline
function signLanes(half: u32): v128 {
  const lanes = i32x4(1, 2, 4, 8)
  return v128.and(i32x4.eq(v128.and(i32x4.splat(half), lanes), lanes), i32x4.splat(SIGN))
}

// Writes one bit per float, set if it is negative. Returns the number of zeros.
export function packSigns(x: usize, n: i32, bits: usize): i32 {
  const zero = f32x4.splat(0)
  let zeros = 0
  let i = 0
  for (; i < (n & ~7); i += 8) {
    const a = v128.load(x + (i << 2))
    const b = v128.load(x + (i << 2), 16)
    store<u8>(bits + (i >> 3), i32x4.bitmask(f32x4.lt(a, zero)) | (i32x4.bitmask(f32x4.lt(b, zero)) << 4))
    zeros += popcnt<i32>(i32x4.bitmask(f32x4.eq(a, zero)) | (i32x4.bitmask(f32x4.eq(b, zero)) << 4))
  }
  if (i < n) store<u8>(bits + (i >> 3), 0)
  for (; i < n; i++) {
    const value = load<f32>(x + (i << 2))
    if (value < 0) setBit(bits, i)
    zeros += (value == 0) as i32
  }
  return zeros
}

// Gives each zero the sign of its random bit.
export function signZeros(x: usize, n: i32, random: usize, bits: usize): void {
  const zero = f32x4.splat(0)
  for (let i = 0; i < (n & ~7); i += 8) {
    const at = x + (i << 2)
    const zeros = i32x4.bitmask(f32x4.eq(v128.load(at), zero)) | (i32x4.bitmask(f32x4.eq(v128.load(at, 16), zero)) << 4)
    store<u8>(bits + (i >> 3), (load<u8>(bits + (i >> 3)) as i32) | (zeros & (load<u8>(random + (i >> 3)) as i32)))
  }
  for (let i = n & ~7; i < n; i++) if (load<f32>(x + (i << 2)) == 0 && signBit(random, i)) setBit(bits, i)
}

// into += ±mean
export function addSigns(bits: usize, n: i32, into: usize, mean: f32): void {
  const all = f32x4.splat(mean)
  let i = 0
  for (; i < (n & ~7); i += 8) {
    const byte = load<u8>(bits + (i >> 3)) as u32
    const at = into + (i << 2)
    v128.store(at, f32x4.add(v128.load(at), v128.xor(all, signLanes(byte))))
    v128.store(at, f32x4.add(v128.load(at, 16), v128.xor(all, signLanes(byte >> 4))), 16)
  }
  for (; i < n; i++) {
    const at = into + (i << 2)
    store<f32>(at, load<f32>(at) + (signBit(bits, i) ? -mean : mean))
  }
}

// Rounds |x|·unit up or down at random, using 16 random bits. The sign is stored in the next higher bit.
@inline
function levelLanes(x: v128, random: v128, limit: v128, unit: v128, highest: v128): v128 {
  const size = f32x4.mul(f32x4.pmin(f32x4.abs(x), limit), unit)
  const below = f32x4.floor(size)
  const drawn = f32x4.mul(f32x4.add(f32x4.convert_i32x4_s(i32x4.extend_low_i16x8_u(random)), f32x4.splat(0.5)), f32x4.splat(1.52587890625e-5))
  // A true comparison is −1.
  const level = i32x4.min_s(highest, i32x4.sub(i32x4.trunc_sat_f32x4_s(below), f32x4.lt(drawn, f32x4.sub(size, below))))
  return v128.or(level, v128.and(f32x4.lt(x, f32x4.splat(0)), i32x4.add(highest, i32x4.splat(1))))
}

// Packs four codes of `bits` bits each.
@inline
function packed(codes: v128, bits: i32): u32 {
  const lanes = i32x4.mul(codes, i32x4(1, 1 << bits, 1 << (2 * bits), 1 << (3 * bits)))
  const halves = v128.or(lanes, v128.shuffle<i64>(lanes, lanes, 1, 0))
  return i32x4.extract_lane(halves, 0) | i32x4.extract_lane(halves, 1)
}

@inline
function largestOf(x: usize, n: i32): f32 {
  let largest = f32x4.splat(0)
  let i = 0
  for (; i < (n & ~3); i += 4) largest = f32x4.pmax(largest, f32x4.abs(v128.load(x + (i << 2))))
  const halves = f32x4.pmax(largest, v128.shuffle<i64>(largest, largest, 1, 0))
  let most = max<f32>(f32x4.extract_lane(halves, 0), f32x4.extract_lane(halves, 1))
  for (; i < n; i++) most = max<f32>(most, abs<f32>(load<f32>(x + (i << 2))))
  return most
}

// Quantises blocks of 512 floats to signs and levels. The scale (`top`) of a block is its L2 norm, or its largest magnitude up to `limit`.
export function packLevels(x: usize, n: i32, random: usize, tops: usize, into: usize, bits: i32, isLength: bool, limit: f32): void {
  const highest = (1 << (bits - 1)) - 1
  for (let start = 0; start < n; start += 512) {
    const end = min(n, start + 512)
    const from = x + (start << 2)
    const squares = sumOf(from, end - start, true)
    // If a value is NaN or infinite, the scale is NaN, and the whole block decodes to NaN.
    let top: f32 = f32.NaN
    if (isFinite(squares)) top = isLength ? (sqrt<f64>(squares) as f32) : min<f32>(largestOf(from, end - start), limit)
    store<f32>(tops + ((start >> 9) << 2), top)
    const isLost = top != top
    const unit = f32x4.splat(top > 0 ? (highest as f32) / top : 0)
    let i = start
    for (; i < (end & ~3); i += 4) {
      const drawn = v128.load64_zero(random + (i << 1))
      const codes = levelLanes(v128.load(x + (i << 2)), drawn, f32x4.splat(limit), unit, i32x4.splat(highest))
      const four = packed(isLost ? i32x4.splat(1) : codes, bits)
      const place = into + ((i * bits) >> 3)
      if (bits == 2) store<u8>(place, four)
      else if (bits == 4) store<u16>(place, four)
      else store<u32>(place, four)
    }
    for (let byte = -1; i < end; i++) {
      const drawn = i16x8.splat(load<i16>(random + (i << 1)))
      const codes = levelLanes(v128.load32_splat(x + (i << 2)), drawn, f32x4.splat(limit), unit, i32x4.splat(highest))
      const place = (i * bits) >> 3
      const before = place == byte ? (load<u8>(into + place) as i32) : 0
      store<u8>(into + place, before | ((isLost ? 1 : i32x4.extract_lane(codes, 0)) << ((i * bits) & 7)))
      byte = place
    }
  }
}

// into += factor·level·top / highest, with its sign
export function addLevels(tops: usize, from: usize, n: i32, into: usize, bits: i32, factor: f32): void {
  const highest = (1 << (bits - 1)) - 1
  const shifts = i32x4(1 << (3 * bits), 1 << (2 * bits), 1 << bits, 1)
  for (let start = 0; start < n; start += 512) {
    const end = min(n, start + 512)
    const step = (factor * load<f32>(tops + ((start >> 9) << 2))) / (highest as f32)
    let i = start
    for (; i < (end & ~3); i += 4) {
      const place = from + ((i * bits) >> 3)
      const four = bits == 2 ? (load<u8>(place) as u32) : bits == 4 ? (load<u16>(place) as u32) : load<u32>(place)
      const codes = i32x4.shr_u(i32x4.mul(i32x4.splat(four), shifts), 3 * bits)
      const size = f32x4.mul(f32x4.convert_i32x4_s(v128.and(codes, i32x4.splat(highest))), f32x4.splat(step))
      const sign = v128.and(i32x4.shl(codes, 32 - bits), i32x4.splat(SIGN))
      v128.store(into + (i << 2), f32x4.add(v128.load(into + (i << 2)), v128.xor(size, sign)))
    }
    for (; i < end; i++) {
      const code = (load<u8>(from + ((i * bits) >> 3)) as i32) >> ((i * bits) & 7)
      const size: f32 = ((code & highest) as f32) * step
      const at = into + (i << 2)
      store<f32>(at, load<f32>(at) + (code & (highest + 1) ? -size : size))
    }
  }
}

// Rounds to a neighbouring power of two: up with probability mantissa / 2²³, using 16 random bits. Writes exponents and signs; `signs` must
// be zeroed.
export function packPowers(x: usize, n: i32, random: usize, exponents: usize, signs: usize): void {
  let i = 0
  for (; i < (n & ~3); i += 4) {
    const value = v128.load(x + (i << 2))
    const exponent = v128.and(i32x4.shr_u(value, 23), i32x4.splat(0xff))
    const drawn = i32x4.add(i32x4.shl(i32x4.extend_low_i16x8_u(v128.load64_zero(random + (i << 1))), 7), i32x4.splat(64))
    const isRounded = v128.and(i32x4.gt_s(exponent, i32x4.splat(0)), i32x4.lt_s(exponent, i32x4.splat(254)))
    const isUp = v128.and(isRounded, i32x4.lt_s(drawn, v128.and(value, i32x4.splat(0x7fffff))))
    store<u32>(exponents + i, packed(i32x4.sub(exponent, isUp), 8))
    store<u8>(signs + (i >> 3), (load<u8>(signs + (i >> 3)) as i32) | (i32x4.bitmask(value) << (i & 4)))
  }
  for (; i < n; i++) {
    const word = load<u32>(x + (i << 2))
    const exponent = (word >> 23) & 0xff
    const drawn = ((load<u16>(random + (i << 1)) as u32) << 7) + 64
    store<u8>(exponents + i, exponent + ((exponent > 0 && exponent < 254 && drawn < (word & 0x7fffff)) as u32))
    if (word & SIGN) setBit(signs, i)
  }
}

// into += ±2ᵉ. To subtract instead, pass the sign bit as `turned`.
export function addPowers(exponents: usize, signs: usize, n: i32, into: usize, turned: u32): void {
  let i = 0
  for (; i < (n & ~3); i += 4) {
    const bytes = i16x8.extend_low_i8x16_u(v128.load32_zero(exponents + i))
    const sizes = i32x4.shl(i32x4.extend_low_i16x8_u(bytes), 23)
    const sign = v128.xor(signLanes((load<u8>(signs + (i >> 3)) as u32) >> (i & 4)), i32x4.splat(turned))
    v128.store(into + (i << 2), f32x4.add(v128.load(into + (i << 2)), v128.or(sizes, sign)))
  }
  for (; i < n; i++) {
    const value = reinterpret<f32>((((load<u8>(exponents + i) as u32) << 23) | signBit(signs, i)) ^ turned)
    const at = into + (i << 2)
    store<f32>(at, load<f32>(at) + value)
  }
}

// One pass of a radix select. Counts the digits of `bits` bits at `shift`, among the magnitudes whose higher bits equal those of `least`.
// `counts` has a second table as scratch, because neighbours often have the same digit, and their increments would stall each other.
export function countDigits(x: usize, n: i32, least: u32, shift: u32, bits: u32, counts: usize): void {
  const known = shift + bits
  const mask: u32 = (1 << bits) - 1
  const table: usize = (4 as usize) << (bits as usize)
  memory.fill(counts, 0, 2 * table)
  let other: usize = 0
  const end = x + ((n as usize) << 2)
  if (known >= 31) {
    for (; x < end; x += 4) {
      const at = counts + other + (((load<u32>(x) & MAGNITUDE) >> shift) << 2)
      store<i32>(at, load<i32>(at) + 1)
      other = table - other
    }
  } else {
    const magnitude = i32x4.splat(MAGNITUDE)
    const above = i32x4.splat(least >> known)
    for (; x < end; x += 4) {
      // Skip four at a time, because few values have the same high bits.
      while (x + 16 <= end && !v128.any_true(i32x4.eq(i32x4.shr_u(v128.and(v128.load(x), magnitude), known), above))) x += 16
      if (x >= end) break
      const size = load<u32>(x) & MAGNITUDE
      if (size >> known != least >> known) continue
      const at = counts + other + (((size >> shift) & mask) << 2)
      store<i32>(at, load<i32>(at) + 1)
      other = table - other
    }
  }
  for (let at = counts; at < counts + table; at += 4) store<i32>(at, load<i32>(at) + load<i32>(at + table))
}

// Writes the indices and values of the `count` largest magnitudes: all above `least`, and the first `ties` that equal it.
export function keepLargest(x: usize, n: i32, count: i32, least: u32, ties: i32, places: usize, kept: usize): void {
  const below = i32x4.splat(least - 1)
  const magnitude = i32x4.splat(MAGNITUDE)
  let found = 0
  for (let i = 0; i < n && found < count; i++) {
    // Skip four at a time, because most values are smaller.
    while (i + 4 <= n && least > 0 && !v128.any_true(i32x4.gt_s(v128.and(v128.load(x + (i << 2)), magnitude), below))) i += 4
    if (i >= n) return
    const word = load<u32>(x + (i << 2))
    const size = word & MAGNITUDE
    if (size < least || (size == least && ties-- <= 0)) continue
    store<i32>(places + (found << 2), i)
    store<u32>(kept + (found << 2), word)
    found++
  }
}
