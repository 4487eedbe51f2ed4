// Small steps that many kernels share. They are always inlined.

// Two elements as float64.
@inline
export function two<T>(at: usize): v128 {
  if (sizeof<T>() == 8) return v128.load(at)
  if (sizeof<T>() == 1) return f64x2.replace_lane(f64x2.splat(load<u8>(at) as f64), 1, load<u8>(at, 1) as f64)
  return isFloat<T>() ? f64x2.promote_low_f32x4(v128.load64_zero(at)) : f64x2.convert_low_i32x4_s(v128.load64_zero(at))
}

@inline
export function addPair(at: usize, pair: v128): void {
  v128.store(at, f64x2.add(v128.load(at), pair))
}

@inline
export function lanesSum(s: v128): f64 {
  return f64x2.extract_lane(s, 0) + f64x2.extract_lane(s, 1)
}

@inline
export function intAt(list: usize, i: i32): i32 {
  return load<i32>(list + ((i as usize) << 2))
}

@inline
export function setInt(list: usize, i: i32, value: i32): void {
  store<i32>(list + ((i as usize) << 2), value)
}

@inline
export function hasBit(set: usize, bit: i32): bool {
  return (((load<u8>(set + (bit >> 3)) as i32) >> (bit & 7)) & 1) != 0
}

@inline
export function setBit(set: usize, bit: i32): void {
  store<u8>(set + (bit >> 3), (load<u8>(set + (bit >> 3)) as i32) | (1 << (bit & 7)))
}

@inline
export function swap<T>(array: usize, i: usize, j: usize): void {
  const held = load<T>(array + i * sizeof<T>())
  store<T>(array + i * sizeof<T>(), load<T>(array + j * sizeof<T>()))
  store<T>(array + j * sizeof<T>(), held)
}

/** The bits of a byte; 15 in each byte. V8 would build constant vectors anew at each use. */
const setTables = memory.data<u64>([0x8040201008040201, 0x8040201008040201, 0x0f0f0f0f0f0f0f0f, 0x0f0f0f0f0f0f0f0f], 16)

/** `hasBit` for 16 bytes, as a mask. The set has 256 bits, in two halves. */
@inline
export function areInSet(bytes: v128, low: v128, high: v128): v128 {
  const fifteen = v128.load(setTables, 16)
  const places = v128.and(i16x8.shr_u(bytes, 3), fifteen)
  const found = v128.bitselect(i8x16.swizzle(high, places), i8x16.swizzle(low, places), i8x16.lt_s(bytes, i8x16.splat(0)))
  const bits = i8x16.swizzle(v128.load(setTables), v128.and(bytes, fifteen))
  return i8x16.eq(v128.and(found, bits), bits)
}
