// The loops that prepare gradient boosting. They run once, so as JavaScript they would end before each worker has compiled them.

/**
 * Replaces `count` random words by one row from each of as many ranges of n rows, minus `firstRow`. Keeps the rows in [start, end), and returns
 * their number.
 */
export function drawSpacedRows(words: usize, count: i32, n: f64, firstRow: f64, start: f64, end: f64): i32 {
  let kept = 0
  for (let i = 0; i < count; i++) {
    const first = floor((n * i) / count)
    const fraction = ((load<u32>(words + (i << 2)) as f64) + 0.5) / 4294967296.0
    const row = first - firstRow + floor(fraction * (floor((n * (i + 1)) / count) - first))
    if (row >= start && row < end) store<i32>(words + (kept++ << 2), row as i32)
  }
  return kept
}

/** Copies the listed rows of a column of float32, whose values are `step` bytes apart. */
export function pickColumn(column: usize, step: u32, rows: usize, count: usize, into: usize): void {
  for (let at: usize = 0; at < count << 2; at += 4) store<f32>(into + at, load<f32>(column + load<u32>(rows + at) * step))
}

/** Writes a bit set of the 16-bit codes that are above 0, for a multiple of 8 codes. */
export function packCodes(codes: usize, count: usize, bits: usize): void {
  for (const end = codes + (count << 1); codes < end; codes += 16) store<u8>(bits++, i16x8.bitmask(i16x8.neg(v128.load(codes))))
}

/** Adds 1 to the float64 count of the class of each listed row. */
export function countClasses(rows: usize, count: usize, targets: usize, counts: usize): void {
  for (const end = rows + (count << 2); rows < end; rows += 4) {
    const at = counts + (load<u32>(targets + (load<u32>(rows) << 2)) << 3)
    store<f64>(at, load<f64>(at) + 1)
  }
}
