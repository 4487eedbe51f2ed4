// k-nearest-neighbour search with the filter of lloyd.ts. A block of reference rows forms a table, and every query scores all of them with
// int16 products. Only the rows that may be among its nearest get an exact distance in float64.
//
// With g the mean of all rows, |x − m|²/2 = score(m) + |x − g|²/2, so scores from different tables are comparable.

import { canBeListed, listFloats, scoreAll, squaredDistance } from './lloyd'
import { cutRuns, layOut, LENGTH, Pass, prepareLists, tabulate, UNIT } from './lloyd-pass'
import { recordBytes } from './survey'

// Builds the table from `count` rows. If `scores` is false, the search computes every distance exactly.
export function neighbourTable(scratch: usize, rows: usize, count: usize, d: usize, mean: usize, scores: bool): void {
  const p = changetype<Pass>(scratch)
  p.centers = rows
  p.k = count
  p.d = d
  p.record = recordBytes(d)
  p.scale = 1
  p.vectors = 0
  if (!scores) return
  cutRuns(p)
  layOut(p, scratch)
  tabulate(p, mean, false)
  prepareLists(p)
}

// Σ|x − m|^power, for ∞ the largest |x − m|.
function farness(p: Pass, row: usize, c: usize, power: f64): f64 {
  if (power == 2) return squaredDistance(p, row, false, c)
  const m = p.centers + ((c * p.d) << 2)
  let sum: f64 = 0
  for (let j: usize = 0; j < p.d; j++) {
    const apart = abs((load<f32>(row + (j << 2)) as f64) - (load<f32>(m + (j << 2)) as f64))
    if (power == 1) sum += apart
    else if (power == Infinity) sum = max(sum, apart)
    else sum += Math.pow(apart, power)
  }
  return sum
}

// Inserts a distance among the k smallest, after any equal ones. Returns the largest of the k.
@inline
function insert(distances: usize, places: usize, k: usize, distance: f64, place: i32): f64 {
  let at = k - 1
  for (; at > 0 && load<f64>(distances + ((at - 1) << 3)) > distance; at--) {
    store<f64>(distances + (at << 3), load<f64>(distances + ((at - 1) << 3)))
    store<i32>(places + (at << 2), load<i32>(places + ((at - 1) << 2)))
  }
  store<f64>(distances + (at << 3), distance)
  store<i32>(places + (at << 2), place)
  return load<f64>(distances + ((k - 1) << 3))
}

// Converts a limit to float32, rounding up.
@inline
function atMost(limit: f64): v128 {
  return f32x4.splat((limit + abs(limit) * 4 * UNIT + 1e-30) as f32)
}

// Searches the table for `count` queries. first: the number of the table's first row. own: the number of the first query, so that no query
// finds itself.
// records: the survey of the queries; apart: |x − g|²; distances and places: [count, k].
export function neighbourSearch(
  scratch: usize, rows: usize, count: usize, first: i32, own: i32, records: usize, apart: usize, k: usize, power: f64, distances: usize, places: usize,
): void {
  const p = changetype<Pass>(scratch)
  for (let i: usize = 0; i < count; i++, records += p.record, apart += 8, distances += k << 3, places += k << 2) {
    const row = rows + ((i * p.d) << 2)
    const self = own + (i as i32) - first
    const norm = load<f64>(records)
    let most = load<f64>(distances + ((k - 1) << 3))
    if (p.vectors == 0 || !canBeListed(norm)) {
      for (let c: usize = 0; c < p.k; c++) {
        if ((c as i32) == self) continue
        const distance = farness(p, row, c, power)
        if (distance < most) most = insert(distances, places, k, distance, first + (c as i32))
      }
      continue
    }
    const length = sqrt(norm)
    const factor = (LENGTH / length) as f32
    const least = scoreAll(p, listFloats(p, row, records, factor), norm == 0 ? 0 : ((p.step / (factor as f64)) as f32))
    const spare = p.slope * length * (1 + UNIT) + p.offset - load<f64>(apart) / 2
    let limit = atMost(most / 2 + spare)
    // After the first few tables, most have no nearer row.
    if (least > f32x4.extract_lane(limit, 0)) continue
    for (let v: usize = 0; v < p.vectors; v++) {
      for (let bits = i32x4.bitmask(f32x4.le(v128.load(p.scores + (v << 4)), limit)); bits != 0; bits &= bits - 1) {
        const c = (v << 2) + (ctz(bits) as usize)
        if (c >= p.k || (c as i32) == self) continue
        const distance = squaredDistance(p, row, false, c)
        if (!(distance < most)) continue
        most = insert(distances, places, k, distance, first + (c as i32))
        limit = atMost(most / 2 + spare)
      }
    }
  }
}
