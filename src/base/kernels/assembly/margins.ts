// Each row can keep a margin between passes: how much further its second-nearest centre is than its own. A centre changes that by at most
// the distance it moves. While the margin exceeds the moves of both centres, the row keeps its centre and is skipped (Hamerly, Making
// k-means even faster, SDM 2010).

import { addDense } from './linear'
import { HUGE, Pass } from './lloyd-pass'

// Whether row i keeps its centre, because its margin exceeds the moves of the centres.
@inline
export function stays(p: Pass, i: usize): bool {
  if (p.margins == 0) return false
  const label = load<i32>(p.labels + (i << 2))
  if (label < 0) return false
  const at = p.margins + ((i - p.first) << 2)
  const left = load<f32>(at) - load<f32>(p.losses + (label << 2))
  if (!(left > 0)) return false
  // Round down.
  store<f32>(at, left * 0.999999)
  return true
}

// Stores a scored row's margin: the difference of the two smallest squared distances, divided by the sum of the distances. `apart` is |x −
// m_c|² in float32.
export function keepMargin(p: Pass, i: usize, c: usize, apart: f64, length: f64): void {
  const own = load<f32>(p.scores + (c << 2))
  store<f32>(p.scores + (c << 2), HUGE)
  let second = f32x4.splat(HUGE)
  for (let v: usize = 0; v < p.vectors; v++) second = f32x4.pmin(second, v128.load(p.scores + (v << 4)))
  second = f32x4.pmin(second, v128.shuffle<i32>(second, second, 2, 3, 0, 1))
  const next = f32x4.extract_lane(f32x4.pmin(second, v128.shuffle<i32>(second, second, 1, 0, 3, 2)), 0)
  const unit = p.scale * p.scale
  const doubt = 4 * unit * (p.slope * length + p.offset)
  const least = 2 * unit * ((next as f64) - (own as f64)) - doubt
  const square = 1.001 * apart
  let margin: f64 = 0
  if (p.k == 1) margin = 1e30
  else if (least > 0) margin = (0.999 * least) / (sqrt(square) + sqrt(square + least + 2 * doubt))
  store<f32>(p.margins + ((i - p.first) << 2), margin == margin ? (margin as f32) : 0)
}

// Removes a row from a centre's sums (sign −1), or adds it (sign 1).
@inline
export function moveFloats(p: Pass, row: usize, c: usize, sign: f64): void {
  addDense<f32>(row, p.d, sign, p.sums + ((c * p.d) << 3))
  store<f64>(p.counts + (c << 3), load<f64>(p.counts + (c << 3)) + sign)
}

export function moveBytes(p: Pass, row: usize, c: usize, sign: f64): void {
  const factor = sign * p.scale
  let into = p.sums + ((c * p.d) << 3)
  for (const end = into + (p.d << 3); into < end; into += 8, row++) store<f64>(into, load<f64>(into) + factor * (load<u8>(row) as f64))
  store<f64>(p.counts + (c << 3), load<f64>(p.counts + (c << 3)) + sign)
}

// Sets the label of row i. Returns its previous centre, or −1 if it had none.
@inline
export function relabel(p: Pass, i: usize, c: usize): i32 {
  if (p.labels == 0) return -1
  const before = load<i32>(p.labels + (i << 2))
  store<i32>(p.labels + (i << 2), c as i32)
  if (p.margins == 0) return -1
  if (before != (c as i32)) p.changed++
  return before
}
