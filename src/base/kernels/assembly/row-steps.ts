// Preprocessing steps on rows. Each gives the same bits as a plain loop.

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

/** Like `normalizeRows`, for sparse rows with these int32 starts. The values begin with the first of these rows. */
export function normalizeSparse(at: usize, starts: usize, n: usize): bool {
  for (; n > 0; n--, starts += 4) {
    const first = at
    let sums = f64x2.splat(0)
    for (const end = at + ((load<u32>(starts, 4) - load<u32>(starts)) << 2); at < end; at += 4) {
      const value = f64x2.promote_low_f32x4(v128.load32_zero(at))
      sums = f64x2.add(sums, f64x2.mul(value, value))
    }
    if (!isFinite(f64x2.extract_lane(sums, 0))) return false
    normalizeRow(first, at, f64x2.extract_lane(sums, 0))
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

/** Widens the float32 limits of each column to its finite values. They need room for a multiple of four columns. */
export function widenLimits(rows: usize, n: usize, width: usize, lows: usize, highs: usize): void {
  const step = width << 2
  for (let column: usize = 0; column < step; column += 16) {
    let low = v128.load(lows + column)
    let high = v128.load(highs + column)
    for (let at = rows + column; at < rows + n * step; at += step) {
      // An infinite value becomes NaN, which loses every comparison.
      const four = v128.load(at)
      const finite = f32x4.sub(four, f32x4.sub(four, four))
      low = f32x4.pmin(low, finite)
      high = f32x4.pmax(high, finite)
    }
    v128.store(lows + column, low)
    v128.store(highs + column, high)
  }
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

@inline
function curved(at: usize, step: usize, center: v128, curve: v128): v128 {
  const apart = f64x2.sub(v128.load64_lane(at + step, v128.load64_zero(at), 1), center)
  return f64x2.mul(f64x2.mul(apart, apart), curve)
}

/** into [n, k] = offset − Σ curve·(x − center)², in float64. `rows` and `into` need room for a multiple of four rows. */
export function curvedScores(rows: usize, offsets: usize, centers: usize, curves: usize, into: usize, n: i32, width: usize, k: usize): void {
  for (const step = width << 3; n > 0; n -= 4, rows += step << 2, into += 24 * k)
    for (let c: usize = 0, own: usize = 0; c < k; c++, into += 8) {
      let low = v128.load64_splat(offsets + (c << 3))
      let high = low
      for (let at = rows; at < rows + step; at += 8, own += 8) {
        const center = v128.load64_splat(centers + own)
        const curve = v128.load64_splat(curves + own)
        low = f64x2.sub(low, curved(at, step, center, curve))
        high = f64x2.sub(high, curved(at + 2 * step, step, center, curve))
      }
      v128.store64_lane(into, low, 0)
      v128.store64_lane(into + 8 * k, low, 1)
      v128.store64_lane(into + 16 * k, high, 0)
      v128.store64_lane(into + 24 * k, high, 1)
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

/**
 * Writes the non-zero products of sparse rows and their output columns, and returns their number. A value has `size` bytes.
 * `plan` has int32: the bias, the number of degrees, and the width. For each degree and column follow the first output column that it
 * multiplies, and the distance from there to the product. Columns below the bias are left out.
 */
export function expandSparse(plan: i32, starts: i32, columns: i32, values: i32, places: i32, products: i32, n: i32, size: i32): i32 {
  const bias = load<i32>(plan)
  let to = 0
  for (const origin = load<i32>(starts); n > 0; n--, starts += 4) {
    const kept = to + bias
    let first = to++
    store<i32>(places + 4 * first, 0)
    store<u64>(products + size * first, size == 4 ? reinterpret<u32>(1 as f32) : reinterpret<u64>(1.0))
    let leftOut = to
    for (let degree = 0; degree < load<i32>(plan, 4); degree++) {
      const end = to
      for (let at = load<i32>(starts) - origin; at < load<i32>(starts, 4) - origin; at++) {
        const run = plan + 12 + 8 * (degree * load<i32>(plan, 8) + load<i32>(columns + 4 * at))
        while (first < end && load<i32>(places + 4 * first) < load<i32>(run)) first++
        const shift = v128.load32_splat(run, 4)
        const factor = size == 4 ? v128.load32_splat(values + 4 * at) : v128.load64_splat(values + 8 * at)
        for (let i = 0; i < end - first; i += size == 4 ? 4 : 2) {
          const parents = v128.load(products + size * (first + i))
          v128.store(places + 4 * (to + i), i32x4.add(shift, v128.load(places + 4 * (first + i))))
          v128.store(products + size * (to + i), size == 4 ? f32x4.mul(factor, parents) : f64x2.mul(factor, parents))
        }
        to += end - first
      }
      if (to > end && load<i32>(places + 4 * end) < bias) leftOut = to
      first = end
    }
    if (leftOut == kept) continue
    for (let i = 0; i < 4 * (to - leftOut); i += 16) v128.store(places + 4 * kept + i, v128.load(places + 4 * leftOut + i))
    for (let i = 0; i < size * (to - leftOut); i += 16) v128.store(products + size * kept + i, v128.load(products + size * leftOut + i))
    to -= leftOut - kept
  }
  return to
}
