// Fuzzy c-means. A row belongs to centre c with degree u_c = (1/|x − v_c|²)^s / Σ, s = 1/(m − 1), and is added to it with weight u_c^m.
//
// Four rows are processed at a time, so that centres and sums are read once for all four. Each sum still adds the rows in order.

import { two } from './basics'
import { addDense } from './linear'

@inline
function addSquares(sum: v128, row: usize, center: v128): v128 {
  const apart = f64x2.sub(two<f32>(row), center)
  return f64x2.add(sum, f64x2.mul(apart, apart))
}

// The sum of the lanes, plus the last column if d is odd.
@inline
function total(sum: v128, row: usize, center: usize, d: usize): f64 {
  const rest = d & 1 ? (load<f32>(row) as f64) - load<f64>(center) : 0
  return f64x2.extract_lane(sum, 0) + f64x2.extract_lane(sum, 1) + rest * rest
}

// |x − v|² for n rows; n is 1 or 4 wherever this is inlined. The results of consecutive rows are `far` bytes apart.
@inline
function distances(n: usize, row: usize, center: usize, d: usize, into: usize, far: usize): void {
  const next = d << 2
  const odd = center + ((d & ~1) << 3)
  let s0 = f64x2.splat(0)
  let s1 = s0
  let s2 = s0
  let s3 = s0
  for (; center < odd; center += 16, row += 8) {
    const v = v128.load(center)
    s0 = addSquares(s0, row, v)
    if (n > 1) {
      s1 = addSquares(s1, row + next, v)
      s2 = addSquares(s2, row + 2 * next, v)
      s3 = addSquares(s3, row + 3 * next, v)
    }
  }
  store<f64>(into, total(s0, row, center, d))
  if (n > 1) {
    store<f64>(into + far, total(s1, row + next, center, d))
    store<f64>(into + 2 * far, total(s2, row + 2 * next, center, d))
    store<f64>(into + 3 * far, total(s3, row + 3 * next, center, d))
  }
}

@inline
function addRow(row: usize, factor: f64, sums: usize, d: usize): void {
  if (factor != 0) addDense<f32>(row, d, factor, sums)
}

@inline
function addFour(row: usize, a: f64, b: f64, c: f64, e: f64, sums: usize, d: usize): void {
  const next = d << 2
  const fa = f64x2.splat(a)
  const fb = f64x2.splat(b)
  const fc = f64x2.splat(c)
  const fe = f64x2.splat(e)
  const odd = sums + ((d & ~1) << 3)
  for (; sums < odd; sums += 16, row += 8) {
    let sum = f64x2.add(v128.load(sums), f64x2.mul(fa, two<f32>(row)))
    sum = f64x2.add(sum, f64x2.mul(fb, two<f32>(row + next)))
    sum = f64x2.add(sum, f64x2.mul(fc, two<f32>(row + 2 * next)))
    v128.store(sums, f64x2.add(sum, f64x2.mul(fe, two<f32>(row + 3 * next))))
  }
  if (!(d & 1)) return
  let sum = load<f64>(sums) + a * (load<f32>(row) as f64)
  sum += b * (load<f32>(row + next) as f64)
  sum += c * (load<f32>(row + 2 * next) as f64)
  store<f64>(sums, sum + e * (load<f32>(row + 3 * next) as f64))
}

// Replaces a row's distances by u^m times its weight, and adds these to counts. Returns `total` plus this row's loss.
function weigh(apartFrom: usize, k: usize, m: f64, weight: f64, counts: usize, label: usize, total: f64): f64 {
  const power = 1 / (m - 1)
  let least: f64 = Infinity
  let nearest: usize = 0
  for (let c: usize = 0; c < k; c++) {
    const apart = load<f64>(apartFrom + (c << 3))
    if (apart < least) {
      least = apart
      nearest = c
    }
  }
  store<i32>(label, nearest as i32)
  // Divide by the smallest distance, which may be 0. A row that coincides with centres belongs only to them.
  let sum: f64 = 0
  for (let c: usize = 0; c < k; c++) {
    const apart = load<f64>(apartFrom + (c << 3))
    const ratio = apart == least ? 1 : least / apart
    const degree = m == 2 ? ratio : Math.pow(ratio, power)
    sum += degree
    // This equals degree^m, without a second power.
    store<f64>(apartFrom + (c << 3), degree * ratio)
  }
  const scale = weight / (m == 2 ? sum * sum : Math.pow(sum, m))
  for (let c: usize = 0; c < k; c++) {
    const factor = weight == 0 ? 0 : scale * load<f64>(apartFrom + (c << 3))
    store<f64>(apartFrom + (c << 3), factor)
    store<f64>(counts + (c << 3), load<f64>(counts + (c << 3)) + factor)
  }
  return weight == 0 ? total : total + scale * sum * least
}

// Adds rows to sums [k, d] and counts [k], and writes their nearest centres to labels. weights may be 0. scratch: [4, k]. Returns Σ u^m·|x
// − v|².
export function fuzzyRows(
  rows: usize, n: usize, d: usize, centers: usize, k: usize, m: f64, weights: usize, sums: usize, counts: usize, labels: usize, scratch: usize,
): f64 {
  const far = k << 3
  let total: f64 = 0
  for (let i: usize = 0; i < n; ) {
    const count: usize = n - i < 4 ? 1 : 4
    for (let c: usize = 0; c < k; c++) {
      const center = centers + ((c * d) << 3)
      if (count == 4) distances(4, rows, center, d, scratch + (c << 3), far)
      else distances(1, rows, center, d, scratch + (c << 3), far)
    }
    for (let r: usize = 0; r < count; r++) {
      const weight = weights == 0 ? 1 : load<f64>(weights + ((i + r) << 3))
      total = weigh(scratch + r * far, k, m, weight, counts, labels + ((i + r) << 2), total)
    }
    for (let c: usize = 0; c < k; c++) {
      const factor = scratch + (c << 3)
      const into = sums + ((c * d) << 3)
      const a = load<f64>(factor)
      if (count == 1) {
        addRow(rows, a, into, d)
        continue
      }
      const b = load<f64>(factor + far)
      const g = load<f64>(factor + 2 * far)
      const h = load<f64>(factor + 3 * far)
      if (a * b * g * h != 0) addFour(rows, a, b, g, h, into, d)
      else {
        addRow(rows, a, into, d)
        addRow(rows + (d << 2), b, into, d)
        addRow(rows + (d << 3), g, into, d)
        addRow(rows + 3 * (d << 2), h, into, d)
      }
    }
    rows += count * (d << 2)
    i += count
  }
  return total
}
