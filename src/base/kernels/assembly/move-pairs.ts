// Sequential minimal optimisation; see systems/svm/parts/smo.ts for the formulas.
import { two } from './basics'

/** The byte offsets of the float64 arrays of a set, [256] each. The caller fills the first four. */
const COEF: usize = 0
const ERRORS: usize = 2048
const LOW: usize = 2 * 2048
const HIGH: usize = 3 * 2048
/** rise − e and fall − e. They are infinite at a bound, so the searches need no branches. */
const UP: usize = 4 * 2048
const DOWN: usize = 5 * 2048
const DIAGONAL: usize = 6 * 2048
const SCORES: usize = 7 * 2048

/** Replaces a curvature that is not positive, as for two equal points. */
const tau: f64 = 1e-12

function setCoef(point: usize, coef: f64, epsilon: f64): void {
  store<f64>(point, coef, COEF)
  store<f64>(point, coef < load<f64>(point, HIGH) ? (coef >= 0 ? -epsilon : epsilon) : -Infinity, UP)
  store<f64>(point, coef > load<f64>(point, LOW) ? (coef > 0 ? -epsilon : epsilon) : Infinity, DOWN)
}

/** The first point whose score is the larger lane of `highest`. Such a point must exist. */
@inline
function pointOf(point: usize, highest: v128): usize {
  const score = f64x2.pmax(highest, v128.shuffle<f64>(highest, highest, 1, 0))
  while (!v128.any_true(f64x2.eq(v128.load(point, SCORES), score))) point += 16
  return point + (load<f64>(point, SCORES) == f64x2.extract_lane(score, 0) ? 0 : 8)
}

@inline
function move<T>(set: usize, k: usize, n: usize, epsilon: f64, goal: f64, mostTurns: i32): i32 {
  const end = set + (n << 3)
  for (let t: usize = 0, point = set; t < n; t++, point += 8) {
    setCoef(point, load<f64>(point, COEF), epsilon)
    store<f64>(point, load<T>(k + t * 257 * sizeof<T>()) as f64, DIAGONAL)
  }
  // NaN loses every comparison, so the spare lane of an odd set is never chosen.
  if (n & 1) store<f64>(end, NaN, ERRORS)
  let rowI = k, rowJ = k
  let by: f64 = 0
  let turn = 0
  for (; turn <= mostTurns; turn++) {
    // Apply the last update to e, and find the point that gains most from rising.
    let rises = f64x2.splat(-Infinity), falls = f64x2.splat(Infinity)
    for (let point = set, at: usize = 0; point < end; point += 16, at += 2 * sizeof<T>()) {
      const e = f64x2.sub(v128.load(point, ERRORS), f64x2.mul(f64x2.splat(by), f64x2.sub(two<T>(rowI + at), two<T>(rowJ + at))))
      const rise = f64x2.add(e, v128.load(point, UP))
      v128.store(point, e, ERRORS)
      v128.store(point, rise, SCORES)
      rises = f64x2.pmax(rises, rise)
      falls = f64x2.pmin(falls, f64x2.add(e, v128.load(point, DOWN)))
    }
    const most = max(f64x2.extract_lane(rises, 0), f64x2.extract_lane(rises, 1))
    if (turn == mostTurns || !(most - min(f64x2.extract_lane(falls, 0), f64x2.extract_lane(falls, 1)) > goal)) break
    const i = pointOf(set, rises)
    rowI = k + (i - set) * 32 * sizeof<T>()

    const own = load<f64>(i, DIAGONAL)
    let gains = f64x2.splat(0)
    for (let point = set, at = rowI; point < end; point += 16, at += 2 * sizeof<T>()) {
      const slope = f64x2.sub(f64x2.splat(most), f64x2.add(v128.load(point, ERRORS), v128.load(point, DOWN)))
      const between = two<T>(at)
      const curve = f64x2.sub(f64x2.add(f64x2.splat(own), v128.load(point, DIAGONAL)), f64x2.add(between, between))
      const gain = f64x2.div(f64x2.mul(slope, f64x2.abs(slope)), f64x2.pmax(curve, f64x2.splat(tau)))
      v128.store(point, gain, SCORES)
      gains = f64x2.pmax(gains, gain)
    }
    if (!v128.any_true(gains)) break
    const j = pointOf(set, gains)
    rowJ = k + (j - set) * 32 * sizeof<T>()

    // Land exactly on a bound despite rounding. 0 is a bound too, because the slope of |β| changes there.
    const curve = max(tau, own + load<f64>(j, DIAGONAL) - 2 * (load<T>(rowI + ((j - set) >> 3) * sizeof<T>()) as f64))
    const a = load<f64>(i, COEF), b = load<f64>(j, COEF)
    const top = a < 0 ? 0 : load<f64>(i, HIGH)
    const bottom = b > 0 ? 0 : load<f64>(j, LOW)
    by = min((most - (load<f64>(j, ERRORS) + load<f64>(j, DOWN))) / curve, min(top - a, b - bottom))
    setCoef(i, by == top - a ? top : a + by, epsilon)
    setCoef(j, by == b - bottom ? bottom : b - by, epsilon)
  }
  return turn
}

/** Updates the pair with the largest gain, at most `mostTurns` times, and returns the number of updates. k is [256, 256], of `size` bytes. */
export function movePairs(set: usize, k: usize, size: usize, n: usize, epsilon: f64, goal: f64, mostTurns: i32): i32 {
  return size == 8 ? move<f64>(set, k, n, epsilon, goal, mostTurns) : move<f32>(set, k, n, epsilon, goal, mostTurns)
}

/** Inserts [gain, point] into a falling list, if it beats the `last` entry. The earlier point wins a tie. */
@inline
function offer(list: usize, last: usize, gain: f64, point: usize): void {
  if (!(gain > load<f64>(last))) return
  for (; last > list && load<f64>(last - 16) < gain; last -= 16) v128.store(last, v128.load(last - 16))
  store<f64>(last, gain)
  store<f64>(last, point as f64, 8)
}

/** Lists the `count` points that gain most from rising, and then those for falling. `points` is [4, n]: β, e, low and high. */
export function rankViolators(points: usize, n: usize, epsilon: f64, count: usize, rises: usize): void {
  const falls = rises + (count << 4), end = falls + (count << 4)
  const zero = f64x2.splat(0), none = f64x2.splat(-Infinity), plus = f64x2.splat(epsilon), minus = f64x2.splat(-epsilon)
  for (let at = rises; at < end; at += 16) v128.store(at, none)
  for (let t: usize = 0; t < n; t += 2, points += 16) {
    const coef = v128.load(points), e = v128.load(points + 8 * n)
    const canFall = f64x2.gt(coef, v128.load(points + 16 * n)), canRise = f64x2.lt(coef, v128.load(points + 24 * n))
    const rise = v128.bitselect(f64x2.sub(e, v128.bitselect(plus, minus, f64x2.ge(coef, zero))), none, canRise)
    const fall = v128.bitselect(f64x2.sub(v128.bitselect(plus, minus, f64x2.gt(coef, zero)), e), none, canFall)
    offer(rises, falls - 16, f64x2.extract_lane(rise, 0), t)
    offer(falls, end - 16, f64x2.extract_lane(fall, 0), t)
    if (t + 1 == n) break
    offer(rises, falls - 16, f64x2.extract_lane(rise, 1), t + 1)
    offer(falls, end - 16, f64x2.extract_lane(fall, 1), t + 1)
  }
}
