// Scores rows in a Gaussian mixture, in float64. For the squared Mahalanobis distances, rows are transposed into tiles of 16, so
// that each element of a factor is loaded once for 16 rows.

import { Kind, scatter } from './products'
import { TILE_BYTES } from './tiles'

@inline
function addSquare(at: usize, pair: v128): void {
  v128.store(at, f64x2.add(v128.load(at), f64x2.mul(pair, pair)))
}

@inline
function addScaled(sum: v128, at: usize, mean: v128, factor: v128): v128 {
  const y = f64x2.mul(f64x2.sub(v128.load(at), mean), factor)
  return f64x2.add(sum, f64x2.mul(y, y))
}

// into [8] = Σ_j (factor_j·(x_j − mean_j))², for one half of a tile.
function diagonal(half: usize, d: usize, mean: usize, factor: usize, into: usize): void {
  let s0 = f64x2.splat(0)
  let s1 = s0
  let s2 = s0
  let s3 = s0
  for (const end = mean + (d << 3); mean < end; mean += 8, factor += 8, half += TILE_BYTES) {
    const m = v128.load64_splat(mean)
    const f = v128.load64_splat(factor)
    s0 = addScaled(s0, half, m, f)
    s1 = addScaled(s1, half + 16, m, f)
    s2 = addScaled(s2, half + 32, m, f)
    s3 = addScaled(s3, half + 48, m, f)
  }
  v128.store(into, s0)
  v128.store(into, s1, 16)
  v128.store(into, s2, 32)
  v128.store(into, s3, 48)
}

// into [16] = |factor·(x − mean)|², where factor [d, d] is lower triangular.
function triangular(tile: usize, d: usize, mean: usize, factor: usize, apart: usize, into: usize): void {
  const zero = f64x2.splat(0)
  for (let at: usize = 0; at < TILE_BYTES; at += 16) v128.store(into + at, zero)
  for (let i: usize = 0; i < d; i++, factor += d << 3) {
    const m = v128.load64_splat(mean + (i << 3))
    const last = apart + i * TILE_BYTES
    for (let at: usize = 0; at < TILE_BYTES; at += 16) v128.store(last + at, f64x2.sub(v128.load(tile + i * TILE_BYTES + at), m))
    let s0 = zero
    let s1 = zero
    let s2 = zero
    let s3 = zero
    let s4 = zero
    let s5 = zero
    let s6 = zero
    let s7 = zero
    for (let x = apart, at = factor; x <= last; x += TILE_BYTES, at += 8) {
      const f = v128.load64_splat(at)
      s0 = f64x2.add(s0, f64x2.mul(f, v128.load(x)))
      s1 = f64x2.add(s1, f64x2.mul(f, v128.load(x, 16)))
      s2 = f64x2.add(s2, f64x2.mul(f, v128.load(x, 32)))
      s3 = f64x2.add(s3, f64x2.mul(f, v128.load(x, 48)))
      s4 = f64x2.add(s4, f64x2.mul(f, v128.load(x, 64)))
      s5 = f64x2.add(s5, f64x2.mul(f, v128.load(x, 80)))
      s6 = f64x2.add(s6, f64x2.mul(f, v128.load(x, 96)))
      s7 = f64x2.add(s7, f64x2.mul(f, v128.load(x, 112)))
    }
    addSquare(into, s0)
    addSquare(into + 16, s1)
    addSquare(into + 32, s2)
    addSquare(into + 48, s3)
    addSquare(into + 64, s4)
    addSquare(into + 80, s5)
    addSquare(into + 96, s6)
    addSquare(into + 112, s7)
  }
}

// into [k, stride] = the distances of rows [count, d]. factors: [k, d, d], or [k, d] if `isDiagonal`. scratch: two tiles.
export function mixtureDistances(
  rows: usize, count: usize, d: usize, k: usize, means: usize, factors: usize, isDiagonal: bool, scratch: usize, into: usize, stride: usize,
): void {
  for (let first: usize = 0; first < count; first += 16) {
    for (let lane: usize = 0; lane < 16; lane += 2) {
      const row = rows + ((min(first + lane, count - 1) * d) << 3)
      const next = rows + ((min(first + lane + 1, count - 1) * d) << 3)
      for (let at: usize = 0, to = scratch + (lane << 3); at < d << 3; at += 8, to += TILE_BYTES)
        v128.store(to, v128.load64_lane(next + at, v128.load64_zero(row + at), 1))
    }
    for (let c: usize = 0; c < k; c++) {
      const mean = means + ((c * d) << 3)
      const to = into + ((c * stride + first) << 3)
      if (isDiagonal) {
        diagonal(scratch, d, mean, factors + ((c * d) << 3), to)
        diagonal(scratch + 64, d, mean, factors + ((c * d) << 3), to + 64)
      } else triangular(scratch, d, mean, factors + ((c * d * d) << 3), scratch + d * TILE_BYTES, to)
    }
  }
}

@inline
function horner(sum: v128, r: v128, coefficient: f64): v128 {
  return f64x2.add(f64x2.mul(sum, r), f64x2.splat(coefficient))
}

// eˣ for x from −700 to 0, as 2ⁿ·eʳ with |r| ≤ ln 2 / 2. The Taylor series of eʳ has a relative error below 1e-14.
@inline
export function expOfPair(x: v128): v128 {
  const rounding = f64x2.splat(6755399441055744)
  const rounded = f64x2.add(f64x2.mul(x, f64x2.splat(Math.LOG2E)), rounding)
  const r = f64x2.sub(x, f64x2.mul(f64x2.sub(rounded, rounding), f64x2.splat(Math.LN2)))
  // Three short chains run side by side.
  const low = horner(horner(horner(f64x2.splat(1.0 / 6), r, 0.5), r, 1), r, 1)
  const middle = horner(horner(horner(f64x2.splat(1.0 / 5040), r, 1.0 / 720), r, 1.0 / 120), r, 1.0 / 24)
  const high = horner(horner(horner(f64x2.splat(1.0 / 39916800), r, 1.0 / 3628800), r, 1.0 / 362880), r, 1.0 / 40320)
  const fourth = f64x2.mul(f64x2.mul(r, r), f64x2.mul(r, r))
  const y = f64x2.add(low, f64x2.mul(fourth, f64x2.add(middle, f64x2.mul(fourth, high))))
  return i64x2.add(y, i64x2.shl(rounded, 52))
}

// Turns the distances in shares [k, stride] into probabilities, and writes the log-densities to `scores`. A probability is 0 if its
// logarithm is more than `negligible` below the largest one. scratch: `stride` values.
export function mixtureShares(shares: usize, count: usize, k: usize, stride: usize, offsets: usize, negligible: f64, scores: usize, scratch: usize): void {
  const bytes = count << 3
  const end = shares + ((k * stride) << 3)
  const least = f64x2.splat(-min(negligible, 700))
  for (let at: usize = 0; at < bytes; at += 16) {
    v128.store(scores + at, f64x2.splat(-Infinity))
    v128.store(scratch + at, f64x2.splat(0))
  }
  for (let own = shares; own < end; own += stride << 3, offsets += 8) {
    const offset = v128.load64_splat(offsets)
    for (let at: usize = 0; at < bytes; at += 16) {
      const score = f64x2.sub(offset, f64x2.mul(v128.load(own + at), f64x2.splat(0.5)))
      v128.store(own + at, score)
      v128.store(scores + at, f64x2.pmax(v128.load(scores + at), score))
    }
  }
  for (let own = shares; own < end; own += stride << 3)
    for (let at: usize = 0; at < bytes; at += 16) {
      const below = f64x2.sub(v128.load(own + at), v128.load(scores + at))
      const share = v128.and(f64x2.ge(below, least), negligible == 0 ? f64x2.splat(1) : expOfPair(f64x2.pmax(least, below)))
      v128.store(own + at, share)
      v128.store(scratch + at, f64x2.add(v128.load(scratch + at), share))
    }
  let needsScaling = false
  for (let at: usize = 0; at < bytes; at += 8) {
    const sum = load<f64>(scratch + at)
    needsScaling = needsScaling || sum != 1
    if (sum != 1) store<f64>(scores + at, load<f64>(scores + at) + Math.log(sum))
    store<f64>(scratch + at, 1 / sum)
  }
  if (!needsScaling) return
  for (let own = shares; own < end; own += stride << 3)
    for (let at: usize = 0; at < bytes; at += 16) v128.store(own + at, f64x2.mul(v128.load(own + at), v128.load(scratch + at)))
}

// Writes the mean and the variance of each row's logits under softmax(factor·logits). logits: [k, count], at most 0. `count` is even.
export function softmaxMoments(logits: usize, means: usize, variances: usize, count: usize, k: usize, factor: f64): void {
  const least = f64x2.splat(-700)
  for (let row: usize = 0; row < count << 3; row += 16) {
    let sum = f64x2.splat(0)
    let mean = sum
    let square = sum
    for (let at = logits + row; at < logits + ((k * count) << 3); at += count << 3) {
      const logit = v128.load(at)
      const scaled = f64x2.mul(logit, f64x2.splat(factor))
      const share = v128.and(f64x2.ge(scaled, least), expOfPair(f64x2.pmax(least, scaled)))
      sum = f64x2.add(sum, share)
      mean = f64x2.add(mean, f64x2.mul(share, logit))
      square = f64x2.add(square, f64x2.mul(f64x2.mul(share, logit), logit))
    }
    mean = f64x2.div(mean, sum)
    v128.store(means + row, mean)
    v128.store(variances + row, f64x2.sub(f64x2.div(square, sum), f64x2.mul(mean, mean)))
  }
}

// Adds Σ r·(x − mean) and Σ r·(x − mean)² of the listed rows. An entry has the address of a row and, 8 bytes later, its share r.
function addMoments(list: usize, end: usize, d: usize, mean: usize, sums: usize, squares: usize): void {
  // Four columns at a time keep the adders busy.
  for (let j: usize = 0; j < d << 3; j += 32) {
    const lowMean = v128.load(mean + j)
    const highMean = v128.load(mean + j, 16)
    let lowSum = v128.load(sums + j)
    let highSum = v128.load(sums + j, 16)
    let lowSquare = v128.load(squares + j)
    let highSquare = v128.load(squares + j, 16)
    for (let entry = list; entry < end; entry += 16) {
      const row = load<usize>(entry) + j
      const share = v128.load64_splat(entry, 8)
      const low = f64x2.sub(v128.load(row), lowMean)
      const high = f64x2.sub(v128.load(row, 16), highMean)
      lowSum = f64x2.add(lowSum, f64x2.mul(low, share))
      highSum = f64x2.add(highSum, f64x2.mul(high, share))
      lowSquare = f64x2.add(lowSquare, f64x2.mul(low, f64x2.mul(low, share)))
      highSquare = f64x2.add(highSquare, f64x2.mul(high, f64x2.mul(high, share)))
    }
    storeFirst(d - (j >> 3), sums + j, lowSum, highSum)
    storeFirst(d - (j >> 3), squares + j, lowSquare, highSquare)
  }
}

@inline
function storeFirst(count: usize, at: usize, low: v128, high: v128): void {
  v128.store64_lane(at, low, 0)
  if (count > 1) v128.store64_lane(at + 8, low, 1)
  if (count > 2) v128.store64_lane(at + 16, high, 0)
  if (count > 3) v128.store64_lane(at + 24, high, 1)
}

// Adds rows [count, d] to the statistic of mixture-sums.ts, which has `length` values for each component. scratch: as for `scatter`, and at
// least 16·count bytes.
export function mixtureSums(
  count: usize, rows: usize, means: usize, shares: usize, scores: usize, statistic: usize, scratch: usize,
  d: usize, k: usize, stride: usize, length: usize, isDiagonal: bool,
): void {
  let score = load<f64>(statistic)
  for (let row: usize = 0; row < count; row++) score += load<f64>(scores + (row << 3))
  store<f64>(statistic, score)
  for (let own = statistic + 8; k > 0; k--, own += length << 3, means += d << 3, shares += stride << 3) {
    let total = isDiagonal ? load<f64>(own) : 0
    let end = scratch
    // Most shares are 0. They are skipped without a branch, which would often be mispredicted.
    for (let at = shares, row = rows; at < shares + (count << 3); at += 8, row += d << 3) {
      const share = load<f64>(at)
      total += share
      store<usize>(end, row)
      store<f64>(end, share, 8)
      end += usize(load<u64>(at) != 0) << 4
    }
    store<f64>(own, isDiagonal ? total : load<f64>(own) + total)
    const squares = own + 8 + (d << 3)
    if (isDiagonal) addMoments(scratch, end, d, means, own + 8, squares)
    else if (total > 0) scatter(Kind.float64, rows, 0, count, d, 1, means, shares, squares, own + 8, scratch)
  }
}
