// Counts and sorts ratings. A block has n `pairs` of a user and an item, n `values` and n `weights`, all float64.

// Updates totals: [users, items, weighted sum, weight]. Returns the index of the first number that is no integer below `limit`, or −1.
export function surveyRatings(n: i32, pairs: usize, values: usize, weights: usize, limit: f64, totals: usize): i32 {
  for (let at = 0; at < 2 * n; at++) {
    const number = load<f64>(pairs + 8 * at), end = totals + 8 * (at & 1)
    if (floor(number) != number || number < 0 || number >= limit) return at
    if (number >= load<f64>(end)) store<f64>(end, number + 1)
  }
  for (let at = 0; at < 8 * n; at += 8) {
    store<f64>(totals, load<f64>(totals, 16) + load<f64>(weights + at) * load<f64>(values + at), 16)
    store<f64>(totals, load<f64>(totals, 24) + load<f64>(weights + at), 24)
  }
  return -1
}

// Counts the ratings of the groups [first, end) of a column in `next`. Unless `other` is 0, the former count is the place of the rating.
export function placeRatings(
  n: i32, pairs: usize, values: usize, weights: usize, column: i32, first: u32, end: u32, next: usize, other: usize, value: usize, weight: usize,
): void {
  for (let row = 0; row < n; row++, pairs += 16) {
    const group = u32(i32(load<f64>(pairs + 8 * column)))
    if (group - first >= end - first) continue
    const at = load<u32>(next + 4 * group)
    store<u32>(next + 4 * group, at + 1)
    if (other == 0) continue
    store<i32>(other + 4 * at, i32(load<f64>(pairs + 8 - 8 * column)))
    store<f32>(value + 4 * at, f32(load<f64>(values + 8 * row)))
    if (weight != 0) store<f32>(weight + 4 * at, f32(load<f64>(weights + 8 * row)))
  }
}

// Replaces n float32 ratings by the `aims` of their regressions. Implicit ratings also get their `counts`: (c − 1)·v·z = c·v.
export function aimRatings(n: i32, aims: usize, counts: usize, mean: f64, isImplicit: bool, confidence: f64): void {
  for (let at = 0; at < 4 * n; at += 4) {
    const own = f64(load<f32>(aims + at)), more = own > 0 ? confidence * own : 0
    store<f32>(aims + at, f32(!isImplicit ? own - mean : more > 0 ? (1 + more) / more : 0))
    if (isImplicit) store<f32>(counts + at, f32(more))
  }
}
