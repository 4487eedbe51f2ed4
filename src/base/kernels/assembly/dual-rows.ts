// Dual coordinate descent for linear SVMs. Row by row, each multiplier moves to the minimum of the dual, or a little further
// (over-relaxation).
import { drawBelow, seedDraws } from './draw'
import { addDense, addSparse, dotDense, dotSparse, startOf } from './linear'
import { convertedRow } from './stored-rows'

/**
 * The float64 state of a row: multiplier, step for a slope of 1 (0 until the first visit), the loss's diagonal term, and bound (negative
 * for the other class).
 */
const MULTIPLIER: usize = 0
const STEP: usize = 8
const BEND: usize = 16
const BOUND: usize = 24

/** The over-relaxation for a row whose diagonal term is 0. */
const beyond: f64 = 0.6

@inline
function sweep<T>(
  starts: usize, columns: usize, values: usize, d: usize, conversion: usize, order: usize, count: usize, kept: usize, w: usize, share: f64,
  most: f64, least: f64, largest: usize,
): usize {
  const intercept = w + (d << 3)
  let found: f64 = 0
  for (let i: usize = 0; i < count; ) {
    const here = order + (i << 2)
    const drawn = here + (drawBelow((count - i) as i32) << 2)
    const row = load<u32>(drawn) as usize
    store<u32>(drawn, load<u32>(here))
    store<u32>(here, row as u32)

    const first = starts == 0 ? row * d : startOf(starts, row)
    const entries = starts == 0 ? d : startOf(starts, row + 1) - first
    const x = conversion == 0 ? values + first * sizeof<T>() : convertedRow(values, first, d, conversion)
    const named = columns + (first << 2)
    const own = kept + (row << 5)
    const multiplier = load<f64>(own, MULTIPLIER)
    const bend = load<f64>(own, BEND)
    const bound = load<f64>(own, BOUND)
    const y: f64 = bound > 0 ? 1 : -1
    const score = load<f64>(intercept) + (starts == 0 ? dotDense<T>(x, w, d) : dotSparse<T>(named, x, entries, w))
    const slope = y * score - 1 + bend * multiplier

    // A multiplier at its bound stays there while the slope points outwards. If that slope exceeds `most`, the row is set aside
    // (shrinking).
    const pressed = multiplier == 0 ? slope : multiplier == Math.abs(bound) ? -slope : 0
    if (pressed > most) {
      count--
      store<u32>(here, load<u32>(order + (count << 2)))
      store<u32>(order + (count << 2), row as u32)
      continue
    }
    i++
    if (pressed > 0) continue
    found = max<f64>(found, Math.abs(slope))
    if (Math.abs(slope) <= least) continue

    let step = load<f64>(own, STEP)
    if (step == 0) {
      let square = share
      for (let at = x, end = x + entries * sizeof<T>(); at < end; at += sizeof<T>()) square += (load<T>(at) as f64) * (load<T>(at) as f64)
      square = max<f64>(square, 1e-12)
      step = (1 + (beyond * square) / (square + bend)) / (square + bend)
      store<f64>(own, step, STEP)
    }
    const next = max<f64>(0, min<f64>(Math.abs(bound), multiplier - step * slope))
    const change = y * (next - multiplier)
    store<f64>(own, next, MULTIPLIER)
    store<f64>(intercept, load<f64>(intercept) + share * change)
    if (starts == 0) addDense<T>(x, d, change, w)
    else addSparse<T>(named, x, entries, change, w)
  }
  store<f64>(largest, found)
  return count
}

/**
 * Visits the first `count` rows of `order` in random order, and updates their multipliers and the weights w [d + 1]. The last weight is the
 * intercept, treated as a column with the value √share. Rows that are pressed against a bound by more than `most` move to the end of
 * `order`. Slopes up to `least` cause no update. Writes the largest slope to `largest`, and returns the number of remaining rows.
 */
export function sweepDualFloat32(
  starts: usize, columns: usize, values: usize, d: usize, conversion: usize, order: usize, count: usize, kept: usize, w: usize, share: f64,
  most: f64, least: f64, largest: usize, seed: u32,
): usize {
  seedDraws(seed, 0)
  return sweep<f32>(starts, columns, values, d, conversion, order, count, kept, w, share, most, least, largest)
}
export function sweepDualFloat64(
  starts: usize, columns: usize, values: usize, d: usize, conversion: usize, order: usize, count: usize, kept: usize, w: usize, share: f64,
  most: f64, least: f64, largest: usize, seed: u32,
): usize {
  seedDraws(seed, 0)
  return sweep<f64>(starts, columns, values, d, conversion, order, count, kept, w, share, most, least, largest)
}
