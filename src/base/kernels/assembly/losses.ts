// Computes the hessians and gradients of losses as integers, four rows at a time: [hessian, gradient], two words per row. The returned
// losses are sums of integers too, so no result depends on the order of the rows or on the number of workers. Address 0 for `weights` means
// no weights.

import { lanesSum } from './basics'

// V8 builds a constant vector anew at each use, which takes several instructions. So the constants are loaded from tables.

/** The limits of x; 1/ln 2; a number whose addition leaves the nearest integer in the low bits; ln 2 in two parts; 1. */
const expScales = memory.data<f32>([-87, 88, 1.44269504, 12582912, 0.693359375, -2.12194440e-4, 1])
const expSeries = memory.data<f32>([1.9875691500e-4, 1.3981999507e-3, 8.3334519073e-3, 4.1665795894e-2, 1.6666665459e-1, 5.0000001201e-1])
/** The square root of 2; 1/2; 1; ln 2. */
const logScales = memory.data<f32>([1.41421356, 0.5, 1, 0.69314718])
const logSeries = memory.data<f32>([
  7.0376836292e-2, -1.1514610310e-1, 1.1676998740e-1, -1.2420140846e-1, 1.4249322787e-1, -1.6668057665e-1, 2.0000714765e-1, -2.4999993993e-1,
  3.3333331174e-1,
])
/** The bias of the exponent of a float32, and the bits of its fraction. */
const floatBits = memory.data<i32>([127, 0x7fffff])

/** Four copies of a number in a table. */
@inline
function entry(table: usize, i: usize): v128 {
  return v128.load32_splat(table + (i << 2))
}

/** One step of Horner's method. */
@inline
function nextTerm(y: v128, r: v128, series: usize, i: usize): v128 {
  return f32x4.add(f32x4.mul(y, r), entry(series, i))
}

/** e^x for x from -87 to 88 (Cephes). */
@inline
function exp4(x: v128): v128 {
  x = f32x4.pmin(f32x4.pmax(x, entry(expScales, 0)), entry(expScales, 1))
  const rounding = entry(expScales, 3)
  const rounded = f32x4.add(f32x4.mul(x, entry(expScales, 2)), rounding)
  const n = f32x4.sub(rounded, rounding)
  let r = f32x4.sub(x, f32x4.mul(n, entry(expScales, 4)))
  r = f32x4.sub(r, f32x4.mul(n, entry(expScales, 5)))
  let y = entry(expSeries, 0)
  y = nextTerm(y, r, expSeries, 1)
  y = nextTerm(y, r, expSeries, 2)
  y = nextTerm(y, r, expSeries, 3)
  y = nextTerm(y, r, expSeries, 4)
  y = nextTerm(y, r, expSeries, 5)
  y = f32x4.add(f32x4.add(f32x4.mul(f32x4.mul(y, r), r), r), entry(expScales, 6))
  return f32x4.mul(y, i32x4.shl(i32x4.add(rounded, entry(floatBits, 0)), 23))
}

/** ln x for x >= 1 (Cephes): x = 2^e * m with m from 1 to 2, then a series around 1. */
@inline
function log4(x: v128): v128 {
  const half = entry(logScales, 1)
  const one = entry(logScales, 2)
  let e = f32x4.convert_i32x4_s(i32x4.sub(i32x4.shr_u(x, 23), entry(floatBits, 0)))
  let m = v128.or(v128.and(x, entry(floatBits, 1)), one)
  const isLarge = f32x4.gt(m, entry(logScales, 0))
  m = v128.bitselect(f32x4.mul(m, half), m, isLarge)
  e = f32x4.add(e, v128.and(isLarge, one))
  const r = f32x4.sub(m, one)
  const square = f32x4.mul(r, r)
  let y = entry(logSeries, 0)
  y = nextTerm(y, r, logSeries, 1)
  y = nextTerm(y, r, logSeries, 2)
  y = nextTerm(y, r, logSeries, 3)
  y = nextTerm(y, r, logSeries, 4)
  y = nextTerm(y, r, logSeries, 5)
  y = nextTerm(y, r, logSeries, 6)
  y = nextTerm(y, r, logSeries, 7)
  y = nextTerm(y, r, logSeries, 8)
  y = f32x4.mul(f32x4.mul(y, r), square)
  y = f32x4.sub(y, f32x4.mul(square, half))
  return f32x4.add(f32x4.add(r, y), f32x4.mul(e, entry(logScales, 3)))
}

/** Rounds to int32. */
@inline
function whole(x: v128): v128 {
  return i32x4.trunc_sat_f32x4_s(f32x4.nearest(x))
}

/** 2^32 divided by the golden ratio. Its multiples are spread evenly, for almost any choice of rows. */
const goldenStep: i32 = 0x9e3779b9
const firstPhases = memory.data<i32>([0, goldenStep, 2 * goldenStep, 3 * goldenStep], 16)
/** 2^-32 */
const phaseUnit = memory.data<f32>([2.3283064365386963e-10])

/**
 * Numbers from -1/2 to 1/2 that four rows add before they round, so that the sum of many rows is right even if each is below 1/2. They
 * depend only on the numbers of the rows in the whole table. If `firstRow` is -1, they are 0.
 */
@inline
function ditherOf(firstRow: i32, row: i32): v128 {
  if (firstRow < 0) return f32x4.splat(0)
  const phases = i32x4.add(i32x4.splat((firstRow + row) * goldenStep), v128.load(firstPhases))
  return f32x4.mul(f32x4.convert_i32x4_s(phases), entry(phaseUnit, 0))
}

/** Rounds a * b + dither to int32. */
@inline
function wholeProduct(a: v128, b: v128, dither: v128): v128 {
  return whole(f32x4.add(f32x4.mul(a, b), dither))
}

/** Four rows of [hessian, gradient]. */
@inline
function storePairs(at: usize, h: v128, g: v128): void {
  v128.store(at, v128.shuffle<i32>(h, g, 0, 4, 1, 5))
  v128.store(at, v128.shuffle<i32>(h, g, 2, 6, 3, 7), 16)
}

/** Adds the first `left` of four integers to a sum, which is exact up to 2^53. */
@inline
function addWhole(sum: v128, values: v128, left: i32): v128 {
  let kept = values
  if (left < 4) kept = v128.and(values, i32x4.gt_s(i32x4.splat(left), i32x4(0, 1, 2, 3)))
  const high = v128.shuffle<i32>(kept, kept, 2, 3, 0, 1)
  return f64x2.add(sum, f64x2.add(f64x2.convert_low_i32x4_s(kept), f64x2.convert_low_i32x4_s(high)))
}

@inline
function weightOf(weights: usize, row: i32): v128 {
  return weights == 0 ? f32x4.splat(1) : v128.load(weights + ((row as usize) << 2))
}

/** Rows whose pairs stay in the fastest cache. */
const blockRows = 512

/**
 * Two classes, p = 1/(1 + e^-F): pairs[i] = w * (4 * unit * p(1 - p), unit * (p - y)). Returns the sum of w * lossUnit * (ln(1 + e^F) -
 * yF).
 * Writes up to three pairs past the end.
 */
export function logisticPairs(
  scores: usize, targets: usize, weights: usize, count: i32, unit: f32, lossUnit: f32, pairs: usize, firstRow: i32,
): f64 {
  const one = entry(logScales, 2)
  const zero = f32x4.splat(0)
  const gradientUnit = f32x4.splat(unit)
  const hessianUnit = f32x4.splat(4 * unit)
  const ofLoss = f32x4.splat(lossUnit)
  let loss = f64x2.splat(0)
  // Each step waits for the one before it. In short loops, the processor overlaps the steps of several rows. The pairs hold what they pass on.
  for (let first = 0; first < count; first += blockRows) {
    const end = min(count, first + blockRows)
    // The exponent is never positive, so nothing overflows, and p stays precise near both 0 and 1.
    for (let row = first; row < end; row += 4)
      v128.store(pairs + ((row as usize) << 3), exp4(f32x4.neg(f32x4.abs(v128.load(scores + ((row as usize) << 2))))))
    for (let at = pairs + ((first as usize) << 3); at < pairs + ((end as usize) << 3); at += 32)
      v128.store(at, log4(f32x4.add(one, v128.load(at))), 16)
    for (let row = first; row < end; row += 4) {
      const at = pairs + ((row as usize) << 3)
      const w = weightOf(weights, row)
      const F = v128.load(scores + ((row as usize) << 2))
      const y = f32x4.convert_i32x4_s(v128.load(targets + ((row as usize) << 2)))
      const own = f32x4.add(v128.load(at, 16), f32x4.sub(f32x4.pmax(F, zero), f32x4.mul(y, F)))
      loss = addWhole(loss, whole(f32x4.mul(f32x4.mul(w, ofLoss), own)), count - row)
      const t = v128.load(at)
      const near = f32x4.div(one, f32x4.add(one, t))
      const far = f32x4.mul(t, near)
      const p = v128.bitselect(near, far, f32x4.ge(F, zero))
      const dither = ditherOf(firstRow, row)
      const h = wholeProduct(f32x4.mul(w, hessianUnit), f32x4.mul(near, far), dither)
      storePairs(at, h, wholeProduct(f32x4.mul(w, gradientUnit), f32x4.sub(p, y), dither))
    }
  }
  return lanesSum(loss)
}

/**
 * K classes, p = softmax F: pairs[k, i] = w * (4 * unit * p_k(1 - p_k), unit * (p_k - [y = k])). Scores and pairs are stored class by
 * class, with `stride` rows each, a multiple of 4. Returns the sum of w * lossUnit * -ln p_y.
 */
export function softmaxPairs(
  scores: usize, stride: usize, classes: i32, targets: usize, weights: usize, count: i32, unit: f32, lossUnit: f32, pairs: usize, firstRow: i32,
): f64 {
  const one = f32x4.splat(1)
  let loss = f64x2.splat(0)
  for (let row = 0; row < count; row += 4) {
    const w = weightOf(weights, row)
    const y = v128.load(targets + ((row as usize) << 2))
    const first = scores + ((row as usize) << 2)
    const into = pairs + ((row as usize) << 3)
    let most = v128.load(first)
    for (let k = 1; k < classes; k++) most = f32x4.max(most, v128.load(first + (((k as usize) * stride) << 2)))
    let sum = f32x4.splat(0)
    let own = f32x4.splat(0)
    for (let k = 0; k < classes; k++) {
      const F = f32x4.sub(v128.load(first + (((k as usize) * stride) << 2)), most)
      const e = exp4(F)
      // Store e temporarily in the place of this class's pairs.
      v128.store(into + (((k as usize) * stride) << 3), e)
      sum = f32x4.add(sum, e)
      own = f32x4.add(own, v128.and(F, i32x4.eq(y, i32x4.splat(k))))
    }
    const share = f32x4.div(one, sum)
    const dither = ditherOf(firstRow, row)
    for (let k = 0; k < classes; k++) {
      const at = into + (((k as usize) * stride) << 3)
      const p = f32x4.mul(v128.load(at), share)
      const isOwn = v128.and(i32x4.eq(y, i32x4.splat(k)), one)
      const h = wholeProduct(f32x4.mul(w, f32x4.splat(4 * unit)), f32x4.mul(p, f32x4.sub(one, p)), dither)
      const g = wholeProduct(f32x4.mul(w, f32x4.splat(unit)), f32x4.sub(p, isOwn), dither)
      storePairs(at, h, g)
    }
    loss = addWhole(loss, whole(f32x4.mul(f32x4.mul(w, f32x4.splat(lossUnit)), f32x4.sub(log4(sum), own))), count - row)
  }
  return lanesSum(loss)
}

/**
 * Squared error of residuals r = F - y: pairs[i] = w * (hessianUnit, unit * r). Returns the sum of w * lossUnit * r^2. Its terms are
 * rounded to integers in float64, because their range is not known in advance.
 */
export function squaredPairs(
  residuals: usize, weights: usize, count: i32, unit: f32, hessianUnit: f32, lossUnit: f64, pairs: usize, firstRow: i32,
): f64 {
  let loss = f64x2.splat(0)
  for (let row = 0; row < count; row += 4) {
    const w = weightOf(weights, row)
    const r = v128.load(residuals + ((row as usize) << 2))
    const weighted = f32x4.mul(w, r)
    const g = wholeProduct(weighted, f32x4.splat(unit), ditherOf(firstRow, row))
    storePairs(pairs + ((row as usize) << 3), whole(f32x4.mul(w, f32x4.splat(hessianUnit))), g)
    const kept = v128.and(weighted, i32x4.gt_s(i32x4.splat(count - row), i32x4(0, 1, 2, 3)))
    loss = f64x2.add(loss, squares(kept, r, lossUnit))
    loss = f64x2.add(loss, squares(v128.shuffle<i32>(kept, kept, 2, 3, 0, 1), v128.shuffle<i32>(r, r, 2, 3, 0, 1), lossUnit))
  }
  return lanesSum(loss)
}

/** The first two products, rounded to integers. */
@inline
function squares(a: v128, b: v128, unit: f64): v128 {
  return f64x2.nearest(f64x2.mul(f64x2.splat(unit), f64x2.mul(f64x2.promote_low_f32x4(a), f64x2.promote_low_f32x4(b))))
}

/** Sets every row's hessian to w * unit, so that splits depend only on the gradients, as in a regression. */
export function evenHessians(weights: usize, count: usize, unit: f32, pairs: usize): void {
  for (let i: usize = 0; i < count; i++) store<i32>(pairs + (i << 3), nearest(load<f32>(weights + (i << 2)) * unit) as i32)
}

/** Sums the rounded hessians unit * w * p(1 - p) of the listed rows, which it derives from their gradients unit * w * (p - y). */
export function hessianOfRows(rows: usize, count: usize, weights: usize, unit: f64, pairs: usize): f64 {
  let sum: f64 = 0
  for (const end = rows + (count << 2); rows < end; rows += 4) {
    const row = load<u32>(rows) as usize
    const g = Math.abs(load<i32>(pairs + (row << 3), 4) as f64)
    const most = unit * (load<f32>(weights + (row << 2)) as f64)
    if (most > 0) sum += nearest(max<f64>(0, g * (1 - g / most)))
  }
  return sum
}
