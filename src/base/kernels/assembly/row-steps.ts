// Preprocessing steps on float32 rows. Each gives the same bits as the plain loop of its caller.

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

/** For each pair of columns, writes three pairs of sums: of x − origin, of its square, and of its product with the target. */
export function correlateColumns(rows: usize, n: usize, width: usize, origin: usize, targets: usize, into: usize): void {
  for (const last = rows + (width << 2); rows < last; rows += 8, origin += 16, into += 48) {
    let sums = f64x2.splat(0)
    let squares = sums
    let products = sums
    for (let at = rows, y = targets; y < targets + (n << 3); at += width << 2, y += 8) {
      const two = f64x2.sub(f64x2.promote_low_f32x4(v128.load64_zero(at)), v128.load(origin))
      sums = f64x2.add(sums, two)
      squares = f64x2.add(squares, f64x2.mul(two, two))
      products = f64x2.add(products, f64x2.mul(two, v128.load64_splat(y)))
    }
    v128.store(into, sums)
    v128.store(into, squares, 16)
    v128.store(into, products, 32)
  }
}

/** Expands each row to 1 and its products. A run has three int32: a column, and the start and end of the products that it multiplies. */
export function expandRows(rows: usize, n: usize, width: usize, runs: usize, runsEnd: usize, into: usize): void {
  for (; n > 0; n--, rows += width << 2) {
    const first = into
    store<f32>(first, 1)
    into += 4
    for (let run = runs; run < runsEnd; run += 12) {
      const factor = v128.load32_splat(rows + (load<u32>(run) << 2))
      const from = first + (load<u32>(run, 4) << 2)
      const bytes = (load<u32>(run, 8) - load<u32>(run, 4)) << 2
      for (let i: u32 = 0; i < bytes; i += 16) v128.store(into + i, f32x4.mul(factor, v128.load(from + i)))
      into += bytes
    }
  }
}
