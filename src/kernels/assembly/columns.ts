// Transposes rows to float32 columns for a native matrix product. Columns that are all zero in these rows are left out, which halves the
// work for images.

import { Kind } from './products'

// Four elements of a row as float32, padded with 0 after its end.
@inline
function four<T>(at: usize, left: usize): v128 {
  if (left < 4) {
    let x = f32x4.replace_lane(f32x4.splat(0), 0, load<T>(at) as f32)
    if (left > 1) x = f32x4.replace_lane(x, 1, load<T>(at + sizeof<T>()) as f32)
    return left > 2 ? f32x4.replace_lane(x, 2, load<T>(at + 2 * sizeof<T>()) as f32) : x
  }
  if (isFloat<T>()) return v128.load(at)
  return f32x4.convert_i32x4_u(i32x4.extend_low_i16x8_u(i16x8.extend_low_i8x16_u(v128.load32_zero(at))))
}

// Sets filled [d] to non-zero for the columns in which any of the `rows` rows differs from the origin.
@inline
function look<T>(row: usize, rows: usize, d: usize, origin: usize, filled: usize): void {
  memory.fill(filled, 0, ((d + 3) & ~3) << 2)
  for (let r: usize = 0; r < rows; r++, row += d * sizeof<T>())
    for (let j: usize = 0; j < d; j += 4) {
      const at = filled + (j << 2)
      v128.store(at, v128.or(v128.load(at), v128.xor(four<T>(row + j * sizeof<T>(), d - j), v128.load(origin + (j << 2)))))
    }
}

// Transposes and sums four columns of `rows` rows that are `stride` bytes apart. An empty column is overwritten by the next one.
@inline
function layFour<T>(
  row: usize, rows: usize, left: usize, stride: usize, origin: v128, factor: f64, sums: usize, first: usize, second: usize, third: usize, fourth: usize,
): void {
  let low = f64x2.splat(0)
  let high = low
  for (let at: usize = 0; at < rows << 2; at += 16, row += 4 * stride) {
    const a = f32x4.sub(four<T>(row, left), origin)
    const b = f32x4.sub(four<T>(row + stride, left), origin)
    const c = f32x4.sub(four<T>(row + 2 * stride, left), origin)
    const d = f32x4.sub(four<T>(row + 3 * stride, left), origin)
    const ab = v128.shuffle<u32>(a, b, 0, 4, 1, 5)
    const cd = v128.shuffle<u32>(c, d, 0, 4, 1, 5)
    const abHigh = v128.shuffle<u32>(a, b, 2, 6, 3, 7)
    const cdHigh = v128.shuffle<u32>(c, d, 2, 6, 3, 7)
    v128.store(first + at, v128.shuffle<u64>(ab, cd, 0, 2))
    v128.store(second + at, v128.shuffle<u64>(ab, cd, 1, 3))
    v128.store(third + at, v128.shuffle<u64>(abHigh, cdHigh, 0, 2))
    v128.store(fourth + at, v128.shuffle<u64>(abHigh, cdHigh, 1, 3))
    const sum = f32x4.add(f32x4.add(a, b), f32x4.add(c, d))
    low = f64x2.add(low, f64x2.promote_low_f32x4(sum))
    high = f64x2.add(high, f64x2.promote_low_f32x4(v128.shuffle<u64>(sum, sum, 1, 0)))
  }
  const f = f64x2.splat(factor)
  v128.store(sums, f64x2.add(v128.load(sums), f64x2.mul(f, low)))
  v128.store(sums, f64x2.add(v128.load(sums, 16), f64x2.mul(f, high)), 16)
}

@inline
function isNext(numbers: usize, place: usize, j: usize): usize {
  return load<u32>(numbers + (place << 2)) == (j as u32) ? 1 : 0
}

@inline
function lay<T>(from: usize, rows: usize, d: usize, origin: usize, factor: f64, sums: usize, numbers: usize, into: usize): usize {
  look<T>(from, rows, d, origin, into)
  let columns: usize = 0
  for (let j: usize = 0; j < d; j++) {
    store<u32>(numbers + (columns << 2), j as u32)
    columns += load<u32>(into + (j << 2)) != 0 ? 1 : 0
  }
  for (let first: usize = 0; first < columns; ) {
    const j = (load<u32>(numbers + (first << 2)) & ~3) as usize
    const second = first + isNext(numbers, first, j)
    const third = second + isNext(numbers, second, j + 1)
    const fourth = third + isNext(numbers, third, j + 2)
    layFour<T>(
      from + j * sizeof<T>(), rows, d - j, d * sizeof<T>(), v128.load(origin + (j << 2)), factor, sums + (j << 3),
      into + first * (rows << 2), into + second * (rows << 2), into + third * (rows << 2), into + fourth * (rows << 2),
    )
    first = fourth + isNext(numbers, fourth, j + 3)
  }
  return columns
}

// into [columns, rows] = x − origin, for a multiple of 4 rows; numbers [columns] = the column indices; sums [d] += factor·(x − origin). The
// origin is in the units of the stored rows. Returns the number of columns.
export function layColumns(
  kind: Kind, from: usize, rows: usize, d: usize, origin: usize, factor: f64, sums: usize, numbers: usize, into: usize,
): usize {
  if (kind == Kind.float32) return lay<f32>(from, rows, d, origin, factor, sums, numbers, into)
  return lay<u8>(from, rows, d, origin, factor, sums, numbers, into)
}

// Adds factor·products [last, stride] to the upper triangle of gram [width, width]. They are the products of columns [0, last) with [first,
// last).
export function addStrip(
  products: usize, stride: usize, first: usize, last: usize, numbers: usize, factor: f64, gram: usize, width: usize,
): void {
  const f = f64x2.splat(factor)
  for (let i: usize = 0; i < last; i++, products += stride << 2) {
    const row = gram + ((load<u32>(numbers + (i << 2)) as usize) * width << 3)
    const from = products - (first << 2)
    for (let j = max(i, first); j < last; ) {
      const number = load<u32>(numbers + (j << 2)) as usize
      const at = row + (number << 3)
      const isRun = j + 4 <= last && load<u32>(numbers + (j << 2), 12) == ((number + 3) as u32)
      if (isRun) {
        const some = v128.load(from + (j << 2))
        v128.store(at, f64x2.add(v128.load(at), f64x2.mul(f, f64x2.promote_low_f32x4(some))))
        v128.store(at, f64x2.add(v128.load(at, 16), f64x2.mul(f, f64x2.promote_low_f32x4(v128.shuffle<u64>(some, some, 1, 0)))), 16)
      } else store<f64>(at, load<f64>(at) + factor * (load<f32>(from + (j << 2)) as f64))
      j += isRun ? 4 : 1
    }
  }
}
