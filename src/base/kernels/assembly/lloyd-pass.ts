// The state of one pass of lloyd.ts in scratch memory, and the table of centres for scoring rows.

import { lanesSum } from './basics'
import { recordBytes } from './survey'

@unmanaged
export class Pass {
  centers: usize
  sums: usize
  counts: usize
  labels: usize // 0: do not write labels
  k: usize
  d: usize
  vectors: usize // number of SIMD vectors, with four centres each
  chunk: usize // vectors per run over a row
  table: usize // transposed centres, int16 pairs
  bias: usize // b_c, float32, padded with +∞
  scores: usize
  shuffles: usize // see compaction in lloyd.ts
  values: usize // the non-zero pairs of a row, as two int16 each
  places: usize // the indices of those pairs, uint16
  tail: usize // for floats: mask of the row's elements in its partial last block of eight
  lanes: usize // four rows at a time: see four-rows.ts
  rowScores: usize // the scores of those four rows, [centre][row]
  survey: usize // the records of survey.ts, starting at row `first`
  first: usize
  record: usize // bytes per record
  partial: usize // for rows of bytes: uint16 sums
  partialCounts: usize
  scale: f64
  step: f64 // the scale of the int16 centre values
  slope: f64 // error bound of a score: slope·|x| + offset
  offset: f64
  before: f64 // 2 m·S − n|m|² for the sums that the caller passed in
  margins: usize // for each row from `first`: see margins.ts; 0: margins are not kept
  losses: usize // for each centre: how much margins have shrunk since the last pass
  changed: u32 // number of rows whose centre has changed
  isStale: bool // the records of the survey were overwritten, so a row is surveyed again when it is scored
}

// The largest float32.
export const HUGE: f32 = 3.4028234663852886e38
// 2⁻²⁴: half a unit in the last place of a float32 between 1 and 2.
export const UNIT: f64 = 1.0 / 16777216.0
// Float rows are scaled to this Euclidean length. It is 0.5% below the limit of int16, to allow for rounding of the length.
export const LENGTH: f64 = 32600
// More vectors in one run would not stay in 16 registers.
const LONGEST_RUN: usize = 7

@inline
function aligned(bytes: usize): usize {
  return (bytes + 63) & ~63
}

// Rows are padded to whole blocks of 16.
@inline
export function padded(d: usize): usize {
  return (d + 15) & ~15
}

// Divides the vectors of centres into runs of about equal length.
export function cutRuns(p: Pass): void {
  p.vectors = (p.k + 3) >> 2
  const runs = (p.vectors + LONGEST_RUN - 1) / LONGEST_RUN
  p.chunk = (p.vectors + runs - 1) / runs
}

// Places the arrays one after another. lloydScratchBytes (base/kernels/scratch.ts) must add up the same sizes.
export function layOut(p: Pass, scratch: usize): void {
  const width = padded(p.d)
  p.table = scratch + 256
  p.bias = p.table + aligned((width >> 1) * (p.vectors << 4))
  p.scores = p.bias + aligned(p.vectors << 4)
  p.shuffles = p.scores + aligned(p.vectors << 4)
  p.values = p.shuffles + 4096
  p.places = p.values + aligned((width << 1) + 64)
  p.tail = p.places + aligned(width + 64)
  p.lanes = p.tail + 64
  p.rowScores = p.lanes + aligned(64 + (width << 3))
  p.partial = p.rowScores + (p.vectors << 6)
  p.partialCounts = p.partial + aligned((p.k * width) << 1)
}

// Σ over the centres of 2 m·S − n|m|².
export function centreTerms(p: Pass): f64 {
  let total: f64 = 0
  let m = p.centers
  let s = p.sums
  for (let c: usize = 0; c < p.k; c++) {
    let cross: f64 = 0
    let norm: f64 = 0
    for (const end = m + (p.d << 2); m < end; m += 4, s += 8) {
      const value = load<f32>(m) as f64
      cross += value * load<f64>(s)
      norm += value * value
    }
    total += 2 * cross - load<f64>(p.counts + (c << 3)) * norm
  }
  return total
}

// For each of the 256 masks of eight pairs: the byte shuffle that moves the pairs whose bit is set to the front.
function byteShuffles(shuffles: usize): void {
  for (let mask = 0; mask < 256; mask++) {
    let into = shuffles + (mask << 4)
    for (let pair = 0; pair < 8; pair++) {
      if (((mask >> pair) & 1) == 0) continue
      store<u16>(into, ((pair << 1) | (((pair << 1) + 1) << 8)) as u16)
      into += 2
    }
    for (const end = shuffles + ((mask + 1) << 4); into < end; into += 2) store<u16>(into, 0xffff)
  }
}

// The shuffles for the 16 masks of four 32-bit pairs, followed by the indices 0–3 in the same order, as four uint16.
function floatShuffles(shuffles: usize): void {
  memory.fill(shuffles, 0, 512)
  for (let mask = 0; mask < 16; mask++) {
    let into = shuffles + (mask << 4)
    let place = shuffles + 256 + (mask << 3)
    for (let pair = 0; pair < 4; pair++) {
      if (((mask >> pair) & 1) == 0) continue
      store<u32>(into, (pair * 0x04040404 + 0x03020100) as u32)
      store<u16>(place, pair as u16)
      into += 4
      place += 2
    }
  }
}

// Prepares the tables for compacting float rows into lists.
export function prepareLists(p: Pass): void {
  floatShuffles(p.shuffles)
  for (let j: usize = 0; j < 8; j++) store<i32>(p.tail + (j << 2), j < (p.d & 7) ? -1 : 0)
}

// Two values of a centre minus the mean. A value past the end is 0.
@inline
function pairFromMean(m: usize, isLast: bool, inverse: f64, mean: usize): v128 {
  if (isLast) return f64x2.replace_lane(f64x2.splat(0), 0, (load<f32>(m) as f64) * inverse - load<f64>(mean))
  return f64x2.sub(f64x2.mul(f64x2.promote_low_f32x4(v128.load64_zero(m)), f64x2.splat(inverse)), v128.load(mean))
}

@inline
function sumsOfPairs(a: v128, b: v128): v128 {
  return f64x2.add(v128.shuffle<f64>(a, b, 0, 2), v128.shuffle<f64>(a, b, 1, 3))
}

@inline
function wholePairs(a: v128, b: v128): v128 {
  return v128.shuffle<i64>(i32x4.trunc_sat_f64x2_s_zero(a), i32x4.trunc_sat_f64x2_s_zero(b), 0, 2)
}

@inline
function squaredError(t: v128, q: v128, step: f64): v128 {
  const e = f64x2.sub(t, f64x2.mul(q, f64x2.splat(step)))
  return f64x2.mul(e, e)
}

@inline
function centreAt(p: Pass, c: usize): usize {
  return p.centers + ((min(c, p.k - 1) * p.d) << 2)
}

// t_c as int16 in units of step, in the order in which runs read it: [run][pair][vector of the run][centre of four][two of the pair].
// Returns the largest |t_c − step·int16|.
function fillTable(p: Pass, mean: usize, range: f64): f64 {
  const inverse = 1 / p.scale
  const step = 1 / range
  const pairs = padded(p.d) >> 1
  p.step = step
  memory.fill(p.table, 0, (pairs * p.vectors) << 4)
  let worst = f64x2.splat(0)
  for (let vector: usize = 0; vector < p.vectors; vector++) {
    const first = (vector / p.chunk) * p.chunk
    const stride = min<usize>(p.chunk, p.vectors - first) << 4
    let into = p.table + ((first * pairs) << 4) + ((vector - first) << 4)
    // Padding centres are never chosen, because their bias is ∞.
    const m0 = centreAt(p, vector << 2)
    const m1 = centreAt(p, (vector << 2) + 1)
    const m2 = centreAt(p, (vector << 2) + 2)
    const m3 = centreAt(p, (vector << 2) + 3)
    let e0 = f64x2.splat(0)
    let e1 = e0
    let e2 = e0
    let e3 = e0
    for (let j: usize = 0; j < p.d; j += 2, into += stride) {
      const isLast = j + 1 == p.d
      const g = mean + (j << 3)
      const t0 = pairFromMean(m0 + (j << 2), isLast, inverse, g)
      const t1 = pairFromMean(m1 + (j << 2), isLast, inverse, g)
      const t2 = pairFromMean(m2 + (j << 2), isLast, inverse, g)
      const t3 = pairFromMean(m3 + (j << 2), isLast, inverse, g)
      const q0 = f64x2.nearest(f64x2.mul(t0, f64x2.splat(range)))
      const q1 = f64x2.nearest(f64x2.mul(t1, f64x2.splat(range)))
      const q2 = f64x2.nearest(f64x2.mul(t2, f64x2.splat(range)))
      const q3 = f64x2.nearest(f64x2.mul(t3, f64x2.splat(range)))
      e0 = f64x2.add(e0, squaredError(t0, q0, step))
      e1 = f64x2.add(e1, squaredError(t1, q1, step))
      e2 = f64x2.add(e2, squaredError(t2, q2, step))
      e3 = f64x2.add(e3, squaredError(t3, q3, step))
      v128.store(into, i16x8.narrow_i32x4_s(wholePairs(q0, q1), wholePairs(q2, q3)))
    }
    worst = f64x2.max(worst, f64x2.max(sumsOfPairs(e0, e1), sumsOfPairs(e2, e3)))
  }
  return sqrt(max(f64x2.extract_lane(worst, 0), f64x2.extract_lane(worst, 1)))
}

// Computes the table, biases and error bounds of the centres, relative to `mean`.
export function tabulate(p: Pass, mean: usize, bytes: bool): void {
  const inverse = 1 / p.scale
  let most = f64x2.splat(0)
  let longest: f64 = 0
  let highest: f64 = 0
  let m = p.centers
  for (let c: usize = 0; c < p.k; c++) {
    let norms = f64x2.splat(0)
    let crosses = f64x2.splat(0)
    for (let j: usize = 0; j < p.d; j += 2, m += 8) {
      const isLast = j + 1 == p.d
      const g = mean + (j << 3)
      const t = pairFromMean(m, isLast, inverse, g)
      most = f64x2.pmax(most, f64x2.abs(t))
      norms = f64x2.add(norms, f64x2.mul(t, t))
      crosses = f64x2.add(crosses, f64x2.mul(t, isLast ? v128.load64_zero(g) : v128.load(g)))
    }
    m -= (p.d & 1) << 2
    const norm = lanesSum(norms)
    const b = norm + 2 * lanesSum(crosses)
    longest = max(longest, sqrt(norm))
    highest = max(highest, abs(b / 2))
    store<f32>(p.bias + (c << 2), (b / 2) as f32)
  }
  for (let c = p.k; c < p.vectors << 2; c++) store<f32>(p.bias + (c << 2), Infinity as f32)

  const largest = max(f64x2.extract_lane(most, 0), f64x2.extract_lane(most, 1))

  // No dot product may overflow int32. It is at most the product of the two lengths, including rounding.
  const root = sqrt(p.d as f64)
  const rowLength = bytes ? 255 * root : LENGTH * 1.005 + root
  const range = longest > 0 ? min(32766 / largest, (2147483000 / rowLength - root) / longest) : 1
  const error = fillTable(p, mean, range)
  p.slope = error + 16 * UNIT * longest
  if (!bytes) p.slope += (0.51 * root / LENGTH) * (longest + error)
  p.offset = 16 * UNIT * highest
}

export function lloydPrepare(
  scratch: usize, centers: usize, k: usize, d: usize, sums: usize, counts: usize, labels: usize, survey: usize, first: usize, scale: f64,
  bytes: bool, margins: usize, losses: usize, isStale: bool,
): void {
  const p = changetype<Pass>(scratch)
  p.margins = margins
  p.losses = losses
  p.changed = 0
  p.isStale = isStale
  p.centers = centers
  p.sums = sums
  p.counts = counts
  p.labels = labels
  p.survey = survey
  p.first = first
  p.record = recordBytes(d)
  p.k = k
  p.d = d
  cutRuns(p)
  p.scale = scale
  p.before = margins == 0 ? centreTerms(p) : 0
  layOut(p, scratch)
  const mean = p.partialCounts + aligned(k << 2)

  const inverse = 1 / scale
  const share = inverse / (k as f64)
  memory.fill(mean, 0, d << 3)
  let m = centers
  for (let c: usize = 0; c < k; c++) {
    let g = mean
    for (const end = mean + (d << 3); g < end; g += 8, m += 4) store<f64>(g, load<f64>(g) + (load<f32>(m) as f64) * share)
  }
  tabulate(p, mean, bytes)

  if (bytes) {
    byteShuffles(p.shuffles)
    memory.fill(p.partial, 0, (k * padded(d)) << 1)
    memory.fill(p.partialCounts, 0, k << 2)
  } else {
    prepareLists(p)
  }
}
