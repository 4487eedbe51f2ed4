// Fills, shifts and divides columns of float32 rows, in float64. Each column has a record of eight 8-byte fields:
// its place in a row (uint32), the filler for missing values, the shift, the divisor, and the sums count, sum and squares.


const recordBytes: usize = 64

/** Two columns of this many rows are processed at a time. An odd last column is paired with itself. */
const tileRows: usize = 32

@inline
function fields(a: usize, b: usize, offset: usize): v128 {
  return v128.load_lane<u64>(b + offset, v128.load64_zero(a + offset), 1)
}

@inline
function shifted(row: usize, a: usize, b: usize, fillers: v128, shifts: v128): v128 {
  const two = f64x2.promote_low_f32x4(v128.load_lane<u32>(row + b, v128.load32_zero(row + a), 1))
  return f64x2.sub(v128.bitselect(two, fillers, f64x2.eq(two, two)), shifts)
}

/** Writes `[n, columns]` results. Returns false if one is infinite. */
export function scaleColumns(rows: usize, n: usize, width: usize, records: usize, columns: usize, into: usize): bool {
  let largest = f64x2.splat(0)
  for (let first: usize = 0; first < n; first += tileRows) {
    const end = rows + ((min(n, first + tileRows) * width) << 2)
    for (let column: usize = 0; column < columns; column += 2) {
      const step = (column + 1 < columns) as usize
      const a = records + column * recordBytes
      const b = a + step * recordBytes
      const ofA = load<u32>(a) << 2
      const ofB = load<u32>(b) << 2
      const fillers = fields(a, b, 8)
      const shifts = fields(a, b, 16)
      const divisors = fields(a, b, 24)
      let to = into + ((first * columns + column) << 2)
      for (let row = rows + ((first * width) << 2); row < end; row += width << 2, to += columns << 2) {
        const two = shifted(row, ofA, ofB, fillers, shifts)
        largest = f64x2.pmax(largest, f64x2.abs(two))
        const results = f32x4.demote_f64x2_zero(f64x2.div(two, divisors))
        if (step) v128.store_lane<u64>(to, results, 0)
        else v128.store_lane<u32>(to, results, 0)
      }
    }
  }
  return i64x2.all_true(f64x2.lt(largest, f64x2.splat(Infinity)))
}

/** Adds the shifted values that are not missing to the sums of their records. */
export function sumColumns(rows: usize, n: usize, width: usize, records: usize, columns: usize): void {
  const last = records + (columns - 1) * recordBytes
  for (let first: usize = 0; first < n; first += tileRows) {
    const end = rows + ((min(n, first + tileRows) * width) << 2)
    for (let a = records; a <= last; a += 2 * recordBytes) {
      const b = min(a + recordBytes, last)
      const ofA = load<u32>(a) << 2
      const ofB = load<u32>(b) << 2
      const fillers = fields(a, b, 8)
      const shifts = fields(a, b, 16)
      let counts = i64x2.splat(0)
      let sums = fields(a, b, 40)
      let squares = fields(a, b, 48)
      for (let row = rows + ((first * width) << 2); row < end; row += width << 2) {
        const two = shifted(row, ofA, ofB, fillers, shifts)
        const present = v128.and(two, f64x2.eq(two, two))
        counts = i64x2.sub(counts, f64x2.eq(two, two))
        sums = f64x2.add(sums, present)
        squares = f64x2.add(squares, f64x2.mul(present, present))
      }
      counts = f64x2.add(fields(a, b, 32), f64x2.convert_low_i32x4_s(v128.shuffle<i32>(counts, counts, 0, 2, 0, 2)))
      v128.store_lane<u64>(a, counts, 0, 32)
      v128.store_lane<u64>(b, counts, 1, 32)
      v128.store(a, v128.shuffle<i64>(sums, squares, 0, 2), 40)
      v128.store(b, v128.shuffle<i64>(sums, squares, 1, 3), 40)
    }
  }
}
