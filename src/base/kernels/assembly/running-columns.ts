// The running statistics of a stream, for two columns at a time. The results have the same bits as those of `RunningPreparation`.
// A row has d values, and is followed by at least one more, which stays unchanged.

// The vectors in the record of a pair of columns. The last one is a mask of the columns with numbers.
const COUNT: usize = 0
const MEAN: usize = 16
const SQUARES: usize = 32
const LOWEST: usize = 48
const HIGHEST: usize = 64
const IS_NUMBER: usize = 80
const PAIR_BYTES: usize = 96

// Applies `scale` and `shift` to a row in place, and widens `lows` and `highs` to include it. They ignore missing values.
export function boundRow(row: usize, d: usize, scale: f64, shift: f64, lows: usize, highs: usize): void {
  const next = load<u64>(row + (d << 3))
  const scales = f64x2.splat(scale)
  const shifts = f64x2.splat(shift)
  for (let at: usize = 0; at < d << 3; at += 16) {
    const x = f64x2.add(f64x2.mul(v128.load(row + at), scales), shifts)
    v128.store(row + at, x)
    v128.store(lows + at, f64x2.pmin(v128.load(lows + at), x))
    v128.store(highs + at, f64x2.pmax(v128.load(highs + at), x))
  }
  store<u64>(row + (d << 3), next)
}

// Copies the statistics from `state` to `pairs`, or back. `starts` has the position of each column in `state`, or −1 for text.
export function copyColumnPairs(state: usize, starts: usize, d: usize, pairs: usize, goesBack: i32): void {
  if (!goesBack) memory.fill(pairs, 0, ((d + 1) >> 1) * PAIR_BYTES)
  for (let j: usize = 0; j < d; j++) {
    const start = load<i32>(starts + (j << 2))
    if (start < 0) continue
    const lane = pairs + (j >> 1) * PAIR_BYTES + ((j & 1) << 3)
    store<i64>(lane, -1, IS_NUMBER)
    for (let at = lane, word = state + (start << 3); at < lane + IS_NUMBER; at += 16, word += 8) {
      if (goesBack) store<f64>(word, load<f64>(at))
      else store<f64>(at, load<f64>(word))
    }
  }
}

// Adds a row to the statistics, by Welford's method.
export function addToColumnPairs(row: usize, d: usize, pair: usize): void {
  const one = f64x2.splat(1)
  for (const end = row + (d << 3); row < end; row += 16, pair += PAIR_BYTES) {
    const x = v128.load(row)
    const isThere = v128.and(f64x2.eq(x, x), v128.load(pair, IS_NUMBER))
    const count = f64x2.add(v128.load(pair, COUNT), v128.and(one, isThere))
    const before = v128.load(pair, MEAN)
    const distance = f64x2.sub(x, before)
    const mean = f64x2.add(before, v128.and(f64x2.div(distance, count), isThere))
    const square = v128.and(f64x2.mul(distance, f64x2.sub(x, mean)), isThere)
    const isFirst = v128.and(f64x2.eq(count, one), isThere)
    v128.store(pair, count, COUNT)
    v128.store(pair, mean, MEAN)
    v128.store(pair, f64x2.add(v128.load(pair, SQUARES), square), SQUARES)
    v128.store(pair, v128.bitselect(x, f64x2.pmin(v128.load(pair, LOWEST), x), isFirst), LOWEST)
    v128.store(pair, v128.bitselect(x, f64x2.pmax(v128.load(pair, HIGHEST), x), isFirst), HIGHEST)
  }
}

// Standardises the numbers of a row in place.
export function standardiseRow(row: usize, d: usize, pair: usize): void {
  const rounding = f64x2.splat(1e-15)
  for (const end = row + (d << 3); row < end; row += 16, pair += PAIR_BYTES) {
    const x = v128.load(row)
    const mean = v128.load(pair, MEAN)
    const squares = v128.load(pair, SQUARES)
    const range = f64x2.sub(v128.load(pair, HIGHEST), v128.load(pair, LOWEST))
    const varies = v128.and(f64x2.gt(squares, f64x2.splat(0)), f64x2.gt(range, f64x2.mul(rounding, f64x2.abs(mean))))
    const scaled = f64x2.mul(f64x2.sub(x, mean), f64x2.sqrt(f64x2.div(v128.load(pair, COUNT), squares)))
    v128.store(row, v128.bitselect(v128.and(scaled, v128.and(varies, f64x2.eq(x, x))), x, v128.load(pair, IS_NUMBER)))
  }
}

// Replaces the numbers of a row by their shares of the range.
export function shareRow(row: usize, d: usize, pair: usize): void {
  const zero = f64x2.splat(0)
  const half = f64x2.splat(0.5)
  const one = f64x2.splat(1)
  for (const end = row + (d << 3); row < end; row += 16, pair += PAIR_BYTES) {
    const x = v128.load(row)
    const lowest = v128.load(pair, LOWEST)
    const range = f64x2.sub(v128.load(pair, HIGHEST), lowest)
    const share = f64x2.div(f64x2.sub(v128.bitselect(x, v128.load(pair, MEAN), f64x2.eq(x, x)), lowest), range)
    // The addition turns −0 into 0.
    const clamped = f64x2.add(f64x2.pmax(f64x2.pmin(share, one), zero), zero)
    v128.store(row, v128.bitselect(v128.bitselect(clamped, half, f64x2.gt(range, zero)), x, v128.load(pair, IS_NUMBER)))
  }
}
