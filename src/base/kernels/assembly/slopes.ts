// The losses of linear models, row by row in float64. Scores are replaced by the derivative of the loss (the slope) times the row weight.

import { expOfPair } from './mixture'

const SQUARED = 0
const LOGISTIC = 1
const SOFTMAX = 2
const SQUARED_HINGE = 3
const HINGE = 4
const SQUARED_EPSILON = 5
const EPSILON = 6

let slope: f64 = 0
let curvature: f64 = 0

/** max(0, u) or its square; also sets `slope` and `curvature`. The kink is smoothed by a parabola of width `bend`. */
@inline
function above(u: f64, isSquared: bool, bend: f64): f64 {
  slope = 0
  curvature = 0
  if (u <= 0) return 0
  if (isSquared) {
    slope = 2 * u
    curvature = 2
    return u * u
  }
  if (u >= bend) {
    slope = 1
    return u - 0.5 * bend
  }
  slope = u / bend
  curvature = 1 / bend
  return 0.5 * u * slope
}

/** Returns the loss of one score, and sets `slope` and `curvature`. `y` is 1 or -1 for classes. */
@inline
function lossOf(kind: i32, z: f64, y: f64, epsilon: f64, bend: f64): f64 {
  if (kind == SQUARED) {
    slope = z - y
    curvature = 1
    return 0.5 * slope * slope
  }
  if (kind == LOGISTIC) {
    const t = Math.exp(-Math.abs(z))
    const near = 1 / (1 + t)
    const isRight = z * y > 0
    slope = -y * (isRight ? t * near : near)
    curvature = t * near * near
    return Math.log1p(t) + (isRight ? 0 : Math.abs(z))
  }
  if (kind == SQUARED_HINGE || kind == HINGE) {
    const loss = above(1 - y * z, kind == SQUARED_HINGE, bend)
    slope *= -y
    return loss
  }
  const off = z - y
  const loss = above(Math.abs(off) - epsilon, kind == SQUARED_EPSILON, bend)
  if (off < 0) slope = -slope
  return loss
}

/** The softmax loss of a row. Replaces its scores by the unweighted slopes, and writes the diagonal of the Hessian to `curvatures`. */
@inline
function softmaxRow(scores: usize, outputs: i32, own: i32, curvatures: usize): f64 {
  let most = load<f64>(scores)
  for (let k = 1; k < outputs; k++) most = max(most, load<f64>(scores + ((k as usize) << 3)))
  const loss = most - load<f64>(scores + ((own as usize) << 3))
  let sum: f64 = 0
  for (let k = 0; k < outputs; k++) {
    const at = scores + ((k as usize) << 3)
    const power = Math.exp(load<f64>(at) - most)
    store<f64>(at, power)
    sum += power
  }
  const share = 1 / sum
  for (let k = 0; k < outputs; k++) {
    const at = scores + ((k as usize) << 3)
    const p = load<f64>(at) * share
    if (curvatures != 0) store<f64>(curvatures + ((k as usize) << 3), p * (1 - p))
    store<f64>(at, k == own ? p - 1 : p)
  }
  return loss + Math.log(sum)
}

/**
 * {@link linearSlopes} for logistic regression with two classes, on pairs of rows. Consecutive rows of equal weight share
 * one logarithm, that of the product of their terms 1 + t. `excess` is this product minus 1, so that tiny losses keep their precision.
 */
function binarySlopes(scores: usize, offset: f64, sums: usize, targets: usize, weights: usize, count: usize, curvatures: usize): f64 {
  const one = f64x2.splat(1)
  let total = f64x2.splat(0)
  let sum = total
  for (let at: usize = 0; at < count << 3; ) {
    const weight = weights == 0 ? one : v128.load(weights + at)
    let excess = f64x2.splat(0)
    do {
      const z = f64x2.add(v128.load(scores + at), f64x2.splat(offset))
      const size = f64x2.abs(z)
      const t = v128.andnot(expOfPair(f64x2.neg(size)), f64x2.gt(size, f64x2.splat(700)))
      const near = f64x2.div(one, f64x2.add(one, t))
      const far = f64x2.mul(t, near)
      const sign = i64x2.shl(f64x2.eq(v128.load(targets + at), one), 63)
      const isRight = f64x2.lt(v128.xor(z, sign), f64x2.splat(0))
      const own = v128.xor(f64x2.mul(weight, v128.bitselect(far, near, isRight)), sign)
      v128.store(scores + at, own)
      if (curvatures != 0) v128.store(curvatures + at, f64x2.mul(weight, f64x2.mul(far, near)))
      sum = f64x2.add(sum, own)
      total = f64x2.add(total, f64x2.mul(weight, v128.andnot(size, isRight)))
      excess = f64x2.add(f64x2.mul(excess, f64x2.add(one, t)), t)
      at += 16
      // A product of 512 terms cannot overflow.
    } while (at < count << 3 && at % 8192 != 0 && (weights == 0 || !v128.any_true(v128.xor(v128.load(weights + at), weight))))
    total = f64x2.add(total, f64x2.mul(weight, f64x2(Math.log1p(f64x2.extract_lane(excess, 0)), Math.log1p(f64x2.extract_lane(excess, 1)))))
  }
  store<f64>(sums, load<f64>(sums) + f64x2.extract_lane(sum, 0) + f64x2.extract_lane(sum, 1))
  return f64x2.extract_lane(total, 0) + f64x2.extract_lane(total, 1)
}

/**
 * Adds `offsets` [lanes] to scores [count, lanes], and replaces them by the weighted slopes of the loss. Adds the slopes to `sums` [lanes],
 * and returns the sum of the losses. Targets are values or class numbers. With one output, class 1 is the positive class; with more, it is
 * one-vs-rest.
 *
 * These arguments may be address 0:
 * - `curvatures` [count, lanes] receives the weighted second derivatives.
 * - `weights` holds the row weights.
 * - `classWeights` [outputs] multiplies the weight of the rows of class k for output k.
 */
export function linearSlopes(
  kind: i32, scores: usize, offsets: usize, sums: usize, lanes: usize, outputs: i32, targets: usize, weights: usize, classWeights: usize, count: usize, curvatures: usize, epsilon: f64, bend: f64,
): f64 {
  if (kind == LOGISTIC && lanes == 1 && count % 2 == 0 && classWeights == 0)
    return binarySlopes(scores, load<f64>(offsets), sums, targets, weights, count, curvatures)
  let total: f64 = 0
  const areClasses = kind == LOGISTIC || kind == SQUARED_HINGE || kind == HINGE
  for (let row: usize = 0; row < count; row++, scores += lanes << 3) {
    const weight = weights == 0 ? 1 : load<f64>(weights + (row << 3))
    const target = load<f64>(targets + (row << 3))
    const first: usize = curvatures == 0 ? 0 : curvatures + ((row * lanes) << 3)
    for (let k = 0; k < outputs; k++) {
      const at = (k as usize) << 3
      store<f64>(scores + at, load<f64>(scores + at) + load<f64>(offsets + at))
    }
    if (kind == SOFTMAX) total += weight * softmaxRow(scores, outputs, target as i32, first)
    for (let k = 0; k < outputs; k++) {
      const at = scores + ((k as usize) << 3)
      const ofClass = classWeights != 0 && (target as i32) == k ? weight * load<f64>(classWeights + ((k as usize) << 3)) : weight
      if (kind != SOFTMAX) {
        const y = areClasses ? ((target as i32) == (outputs == 1 ? 1 : k) ? 1.0 : -1.0) : target
        total += ofClass * lossOf(kind, load<f64>(at), y, epsilon, bend)
        store<f64>(at, slope)
        if (first != 0) store<f64>(first + ((k as usize) << 3), curvature)
      }
      const own = ofClass * load<f64>(at)
      store<f64>(at, own)
      const sum = sums + ((k as usize) << 3)
      store<f64>(sum, load<f64>(sum) + own)
      if (first != 0) store<f64>(first + ((k as usize) << 3), ofClass * load<f64>(first + ((k as usize) << 3)))
    }
  }
  return total
}
