/*
 * Parses runs of short numbers, the most common cells, in two loops. The first collects the digits of each cell, and the second converts
 * two cells at a time. No branch depends on the number of digits. Each loop is short and loads its constants from memory, so that the
 * processor can overlap several cells. That matters more than the number of instructions.
 */

const most: u32 = 64
/** The digits of each cell, with the last one in byte 15. */
const digits = memory.data(1024, 16)
/** The divisor of each cell. */
const scales = memory.data(512, 16)
/** 1, then 10^0 to 10^14; then their negatives. */
const powers = memory.data(256, 16)
/** For each length and position of the point, the shuffle that moves the digits to the end of a vector, without the point. */
const moves = memory.data(4096, 16)
/** Sixteen copies each of the delimiter, line end, point and zero, and of the offset that pushes bytes above 9 over 127. */
const constants = memory.data(80, 16)

/** The end of the last run: the next cell, or the line end. */
export let runEnd: usize = 0

/**
 * Reads cells at `at` into `cells` while `kinds` is 0 and each cell has fewer than 16 bytes of digits, with an optional minus and point.
 * Returns their number. One more cell may be overwritten.
 */
export function readShortNumbers(at: usize, cells: usize, kinds: usize, delimiter: u32, newline: u32, point: u32): u32 {
  if (load<f64>(powers) == 0) prepare()
  v128.store(constants, i8x16.splat(delimiter as i8))
  v128.store(constants, i8x16.splat(newline as i8), 16)
  v128.store(constants, i8x16.splat(point as i8), 32)
  let count: u32 = 0
  while (load<u8>(kinds + count) == 0 && count < most) {
    const bytes = v128.load(at)
    const ends = v128.or(i8x16.eq(bytes, v128.load(constants)), i8x16.eq(bytes, v128.load(constants, 16)))
    const length = ctz(i8x16.bitmask(ends)) as u32
    const isNegative = (load<u8>(at) == 45) as u32
    const rest = length - isNegative
    if (rest - 1 >= 15) break
    const number = v128.load(at + isNegative)
    const whole = ctz(i8x16.bitmask(i8x16.eq(number, v128.load(constants, 32))) | (1 << rest)) as u32
    const moved = i8x16.swizzle(i8x16.sub(number, v128.load(constants, 48)), v128.load(moves + (((rest << 4) + whole) << 4)))
    if (i8x16.bitmask(i8x16.add_sat_u(moved, v128.load(constants, 64))) != 0) break
    v128.store(digits + (count << 4), moved)
    store<f64>(scales + (count << 3), load<f64>(powers + (((isNegative << 4) + rest - whole) << 3)))
    count++
    at += length
    if (load<u8>(at) == newline) break
    at++
  }
  runEnd = at
  for (let i: u32 = 0; i < count; i += 2) {
    const fours = i16x8.narrow_i32x4_s(inFours(v128.load(digits + (i << 4))), inFours(v128.load(digits + (i << 4), 16)))
    const eights = i32x4.dot_i16x8_s(fours, i32x4.splat(0x12710))
    const upper = f64x2.convert_low_i32x4_s(v128.shuffle<i32>(eights, eights, 0, 2, 0, 2))
    const lower = f64x2.convert_low_i32x4_s(v128.shuffle<i32>(eights, eights, 1, 3, 1, 3))
    const whole = f64x2.add(f64x2.mul(upper, f64x2.splat(1e8)), lower)
    v128.store(cells + (i << 3), f64x2.div(whole, v128.load(scales + (i << 3))))
  }
  return count
}

/** Sixteen digits as four numbers. */
@inline
function inFours(ones: v128): v128 {
  return i32x4.dot_i16x8_s(i16x8.shr_u(i16x8.mul(ones, i16x8.splat(2561)), 8), i32x4.splat(0x10064))
}

function prepare(): void {
  v128.store(constants, i8x16.splat(48), 48)
  v128.store(constants, i8x16.splat(0x76), 64)
  let power = 1.0
  for (let i: u32 = 0; i < 16; i++) {
    store<f64>(powers + (i << 3), power)
    store<f64>(powers + (i << 3), -power, 128)
    if (i > 0) power *= 10
  }
  for (let length: u32 = 1; length < 16; length++) {
    for (let whole: u32 = 0; whole <= length; whole++) {
      const into = moves + (((length << 4) + whole) << 4)
      const count = length - ((whole < length) as u32)
      for (let i: u32 = 0; i < 16; i++) {
        const from = i + count - 16
        // Bytes without a source become 0. A single point is kept, so that it is rejected as a number.
        store<u8>(into + i, count == 0 ? 0 : i + count < 16 ? 0x80 : from + ((from >= whole) as u32))
      }
    }
  }
}
