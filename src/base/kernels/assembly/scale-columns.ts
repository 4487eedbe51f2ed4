// Fills, shifts and divides columns of float32 rows, in float64. Each column has a record of eight 8-byte fields:
// its place in a row (uint32), the filler for missing values, the shift, the divisor, and the sums count, sum and squares.

const recordBytes: usize = 64

@inline
function shifted(row: usize, record: usize): f64 {
  const value = load<f32>(row + ((load<u32>(record) as usize) << 2)) as f64
  return (value != value ? load<f64>(record, 8) : value) - load<f64>(record, 16)
}

/** Writes `[n, columns]` results. Returns false at the first one that is infinite. */
export function scaleColumns(rows: usize, n: usize, width: usize, records: usize, columns: usize, into: usize): bool {
  const last = records + columns * recordBytes
  for (; n > 0; n--, rows += width << 2) {
    for (let record = records; record < last; record += recordBytes, into += 4) {
      const value = shifted(rows, record)
      if (abs<f64>(value) == Infinity) return false
      store<f32>(into, (value / load<f64>(record, 24)) as f32)
    }
  }
  return true
}

/** Adds the shifted values that are not missing to the sums of their records. */
export function sumColumns(rows: usize, n: usize, width: usize, records: usize, columns: usize): void {
  const last = records + columns * recordBytes
  for (; n > 0; n--, rows += width << 2) {
    for (let record = records; record < last; record += recordBytes) {
      const value = shifted(rows, record)
      if (value != value) continue
      store<f64>(record, load<f64>(record, 32) + 1, 32)
      store<f64>(record, load<f64>(record, 40) + value, 40)
      store<f64>(record, load<f64>(record, 48) + value * value, 48)
    }
  }
}

/** Scales an even number of rows to the Euclidean length 1, in place. Returns false at a value that is missing or infinite. */
export function normalizeRows(rows: usize, n: usize, width: usize): bool {
  for (const step = width << 2; n > 0; n -= 2, rows += step << 1) {
    // Each lane sums one row, so the result is that of a plain loop.
    let sums = f64x2.splat(0)
    for (let at = rows; at < rows + step; at += 4) {
      const two = f64x2.promote_low_f32x4(v128.load32_lane(at + step, v128.load32_zero(at), 1))
      sums = f64x2.add(sums, f64x2.mul(two, two))
    }
    if (!isFinite(f64x2.extract_lane(sums, 0) + f64x2.extract_lane(sums, 1))) return false
    normalizeRow(rows, rows + step, f64x2.extract_lane(sums, 0))
    normalizeRow(rows + step, rows + (step << 1), f64x2.extract_lane(sums, 1))
  }
  return true
}

@inline
function normalizeRow(at: usize, end: usize, squares: f64): void {
  const factor = squares == 0 ? 1 : 1 / sqrt(squares)
  for (const both = f64x2.splat(factor); at + 8 <= end; at += 8)
    v128.store64_lane(at, f32x4.demote_f64x2_zero(f64x2.mul(f64x2.promote_low_f32x4(v128.load64_zero(at)), both)), 0)
  if (at < end) store<f32>(at, (factor * load<f32>(at)) as f32)
}
