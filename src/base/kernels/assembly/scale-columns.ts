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
