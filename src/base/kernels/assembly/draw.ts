// A sequential random generator (Vigna's xorshift64*), for a worker that needs many numbers by itself.

let state: u64 = 1

@inline
function next(): u64 {
  state ^= state >> 12
  state ^= state << 25
  state ^= state >> 27
  return state * 0x2545f4914f6cdd1d
}

/** Seeds the generator. */
export function seedDraws(low: u32, high: u32): void {
  beginAt(branch(((high as u64) << 32) | (low as u64), 0))
}

/** Sets the state of the generator to a result of {@link branch}. */
export function beginAt(place: u64): void {
  state = place | 1
}

/** Derives the child state `which` from a state (Steele, Lea and Flood's splitmix64). */
export function branch(place: u64, which: u64): u64 {
  let x = place + (which + 1) * 0x9e3779b97f4a7c15
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb
  return x ^ (x >> 31)
}

/** A random state. */
export function drawPlace(): u64 {
  return next()
}

/** A uniform number in [0, 1). */
export function drawUnit(): f64 {
  return ((next() >> 11) as f64) * 1.1102230246251565e-16
}

/** A uniform integer from 0 to n - 1. */
export function drawBelow(n: i32): usize {
  return (((next() >> 32) * (n as u64)) >> 32) as usize
}

/**
 * Samples at most n of n rows with replacement, and counts them in the float64 array `times`. `sums` holds the cumulative weights, or is 0 for equal
 * weights.
 */
export function drawRows(draws: i32, n: i32, sums: usize, times: usize): void {
  if (sums == 0) return drawEvenly(draws, n, times)
  memory.fill(times, 0, (n as usize) << 3)
  for (let i = 0; i < draws; i++) {
    const drawn = drawUnit() * load<f64>(sums + (((n - 1) as usize) << 3))
    let row: usize = 0
    for (let end = (n - 1) as usize; row < end; ) {
      const middle = (row + end) >> 1
      if (load<f64>(sums + (middle << 3)) > drawn) end = middle
      else row = middle + 1
    }
    const at = times + (row << 3)
    store<f64>(at, load<f64>(at) + 1)
  }
}

/** Counts in bytes at the end of `times` first, because they stay in the cache. The chance that one overflows is below 10^-490. */
function drawEvenly(draws: i32, n: i32, times: usize): void {
  const counts = times + 7 * n
  memory.fill(counts, 0, n)
  for (let i = 0; i < draws; i++) {
    const at = counts + drawBelow(n)
    store<u8>(at, load<u8>(at) + 1)
  }
  for (let row = 0; row < n; row++) store<f64>(times + (row << 3), load<u8>(counts + row) as f64)
}

/** Lists the rows with a positive weight, and returns their number. */
export function listRows(weights: usize, n: i32, into: usize): i32 {
  const start = into
  for (let row = 0; row < n; row++) {
    store<i32>(into, row)
    into += ((load<f64>(weights + ((row as usize) << 3)) > 0) as usize) << 2
  }
  return ((into - start) >> 2) as i32
}
