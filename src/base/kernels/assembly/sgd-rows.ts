// Stochastic gradient descent for linear models, row by row. The weights are `scale` times the stored values, so that decay takes one
// multiplication.
import { addDense, addSparse, dotDense, dotSparse } from './linear'
import { convertedRow } from './stored-rows'

/** Byte offsets of the settings, which are float64. */
const LOSS: usize = 0
const EPSILON: usize = 8
const ALPHA: usize = 16
const L1_SHARE: usize = 24
const HAS_INTERCEPT: usize = 32
const SCHEDULE: usize = 40
const POWER: usize = 48
const FIRST: usize = 56
const AVERAGE_FROM: usize = 64

/** Byte offsets of the state that one output keeps between rows. */
const SCALE: usize = 0
const INTERCEPT: usize = 8
const STEP: usize = 16
const RATE: usize = 24
const SHRUNK: usize = 32
const AVERAGE_A: usize = 40
const AVERAGE_B: usize = 48
const AVERAGE_INTERCEPT: usize = 56

let lossHere: f64 = 0

/** Returns the derivative of the loss at score p, and stores the loss in `lossHere`. Classes are 1 and -1. */
function slopeAt(kind: i32, p: f64, y: f64, epsilon: f64): f64 {
  const z = p * y
  const off = p - y
  const beyond = Math.abs(off) - epsilon
  switch (kind) {
    case 0: // hinge
    case 1: { // perceptron
      const margin: f64 = kind == 0 ? 1 : 0
      lossHere = z <= margin ? margin - z : 0
      return z <= margin ? -y : 0
    }
    case 2: { // logLoss
      const t = Math.exp(-Math.abs(z))
      lossHere = Math.log1p(t) + (z > 0 ? 0 : -z)
      return -y * (z > 0 ? t : 1) / (1 + t)
    }
    case 3: // modifiedHuber
      lossHere = z >= 1 ? 0 : z >= -1 ? (1 - z) * (1 - z) : -4 * z
      return z >= 1 ? 0 : z >= -1 ? -2 * y * (1 - z) : -4 * y
    case 4: // squaredHinge
      lossHere = z < 1 ? (1 - z) * (1 - z) : 0
      return z < 1 ? -2 * y * (1 - z) : 0
    case 5: // squaredError
      lossHere = 0.5 * off * off
      return off
    case 6: // huber
      lossHere = beyond <= 0 ? 0.5 * off * off : epsilon * (Math.abs(off) - 0.5 * epsilon)
      return beyond <= 0 ? off : off > 0 ? epsilon : -epsilon
    case 7: // epsilonInsensitive
      lossHere = max<f64>(0, beyond)
      return beyond <= 0 ? 0 : off > 0 ? 1 : -1
    default: // squaredEpsilonInsensitive
      lossHere = beyond <= 0 ? 0 : beyond * beyond
      return beyond <= 0 ? 0 : off > 0 ? 2 * beyond : -2 * beyond
  }
}

/** Multiplies the scale into the weights, so that it becomes 1. `w` holds d weights, d sums of the applied L1 penalty, and d averages. */
function settleWeights(state: usize, w: usize, d: usize): void {
  const scale = load<f64>(state, SCALE)
  const a = load<f64>(state, AVERAGE_A)
  const b = load<f64>(state, AVERAGE_B)
  const averages = w + (d << 4)
  for (let j: usize = 0; j < d << 3; j += 8) {
    store<f64>(averages + j, (load<f64>(averages + j) + a * load<f64>(w + j)) / b)
    store<f64>(w + j, load<f64>(w + j) * scale)
  }
  store<f64>(state, 1, SCALE)
  store<f64>(state, 0, AVERAGE_A)
  store<f64>(state, 1, AVERAGE_B)
}

@inline
function columnOf(columns: usize, entry: usize): usize {
  return (columns == 0 ? entry : (load<u32>(columns + (entry << 2)) as usize)) << 3
}

/** into += factor·x */
@inline
function addRow<T>(columns: usize, x: usize, entries: usize, factor: f64, into: usize): void {
  if (factor == 0) return
  if (columns == 0) addDense<T>(x, entries, factor, into)
  else addSparse<T>(columns, x, entries, factor, into)
}

@inline
function visitRows<T>(
  starts: usize, columns: usize, values: usize, d: usize, conversion: usize, order: usize, count: usize, targets: usize, weights: usize,
  positive: f64, settings: usize, state: usize, w: usize,
): f64 {
  const kind = load<f64>(settings, LOSS) as i32
  const epsilon = load<f64>(settings, EPSILON)
  const alpha = load<f64>(settings, ALPHA)
  const share = load<f64>(settings, L1_SHARE)
  const schedule = load<f64>(settings, SCHEDULE) as i32
  const from = load<f64>(settings, AVERAGE_FROM)
  const taken = w + (d << 3)
  const averages = taken + (d << 3)
  let total: f64 = 0
  for (let i: usize = 0; i < count; i++) {
    const row = load<u32>(order + (i << 2)) as usize
    const first = starts == 0 ? row * d : (load<u32>(starts + (row << 2)) as usize)
    const entries = starts == 0 ? d : (load<u32>(starts + (row << 2), 4) as usize) - first
    const x = conversion == 0 ? values + first * sizeof<T>() : convertedRow(values, first, d, conversion)
    const named: usize = starts == 0 ? 0 : columns + (first << 2)
    const target = load<f64>(targets + (row << 3))
    const y = positive == positive ? (target == positive ? 1.0 : -1.0) : target
    let scale = load<f64>(state, SCALE)
    const step = load<f64>(state, STEP)
    const p = (named == 0 ? dotDense<T>(x, w, d) : dotSparse<T>(named, x, entries, w)) * scale + load<f64>(state, INTERCEPT)
    let rate = load<f64>(state, RATE)
    if (schedule == 1) rate = 1 / (alpha * (load<f64>(settings, FIRST) + step - 1))
    else if (schedule == 2) rate = load<f64>(settings, FIRST) / Math.pow(step, load<f64>(settings, POWER))
    const slope = max<f64>(-1e12, min<f64>(1e12, slopeAt(kind, p, y, epsilon)))
    total += lossHere
    const change = -rate * slope * (weights == 0 ? 1 : load<f64>(weights + (row << 3)))
    if (share >= 0 && share < 1) {
      scale *= max<f64>(0, 1 - (1 - share) * rate * alpha)
      store<f64>(state, scale, SCALE)
      if (scale < 1e-9) {
        settleWeights(state, w, d)
        scale = 1
      }
    }
    addRow<T>(named, x, entries, change / scale, w)
    if (load<f64>(settings, HAS_INTERCEPT) != 0) store<f64>(state, load<f64>(state, INTERCEPT) + change, INTERCEPT)
    if (from > 0 && from <= step) {
      // Bottou: the average is a sum of two vectors, so a row changes only its own columns.
      const so = step - from + 1
      const a = load<f64>(state, AVERAGE_A)
      addRow<T>(named, x, entries, -a * (change / scale), averages)
      const b = so > 1 ? load<f64>(state, AVERAGE_B) / (1 - 1 / so) : load<f64>(state, AVERAGE_B)
      store<f64>(state, b, AVERAGE_B)
      store<f64>(state, a + (b * scale) / so, AVERAGE_A)
      const mean = load<f64>(state, AVERAGE_INTERCEPT)
      store<f64>(state, mean + (load<f64>(state, INTERCEPT) - mean) / so, AVERAGE_INTERCEPT)
    }
    if (share > 0) {
      // Tsuruoka, Tsujii, Ananiadou 2009: apply the cumulative L1 penalty minus the part that was already applied.
      const due = load<f64>(state, SHRUNK) + share * rate * alpha
      store<f64>(state, due, SHRUNK)
      for (let e: usize = 0; e < entries; e++) {
        const column = columnOf(named, e)
        const before = load<f64>(w + column)
        const had = load<f64>(taken + column)
        let now = before
        if (before > 0) now = max<f64>(0, before - (due + had) / scale)
        else if (before < 0) now = min<f64>(0, before + (due - had) / scale)
        store<f64>(w + column, now)
        store<f64>(taken + column, had + scale * (now - before))
      }
    }
    store<f64>(state, step + 1, STEP)
  }
  return total
}

/** Visits `count` rows in the given `order`. Returns the sum of their losses, each measured before its step. */
export function visitRowsFloat32(
  starts: usize, columns: usize, values: usize, d: usize, conversion: usize, order: usize, count: usize, targets: usize, weights: usize,
  positive: f64, settings: usize, state: usize, w: usize,
): f64 {
  return visitRows<f32>(starts, columns, values, d, conversion, order, count, targets, weights, positive, settings, state, w)
}
export function visitRowsFloat64(
  starts: usize, columns: usize, values: usize, d: usize, conversion: usize, order: usize, count: usize, targets: usize, weights: usize,
  positive: f64, settings: usize, state: usize, w: usize,
): f64 {
  return visitRows<f64>(starts, columns, values, d, conversion, order, count, targets, weights, positive, settings, state, w)
}
