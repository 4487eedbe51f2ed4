// Distances in float64 from one query to a tile of 16 points. A tile is stored by column, [d][16], so each lane adds its columns in order,
// and a distance has the same bits as a plain loop gives.

export const TILE_BYTES: usize = 128

// The number of columns between two checks whether all points are already too far.
const STRETCH: usize = 16

// Adds a difference to a distance without its root. `kind` is a constant wherever this is inlined: 1 or 2 for that power, 0 for the
// largest difference, and 3 for any other power.
@inline
export function addTerm(kind: i32, sum: v128, apart: v128, power: f64): v128 {
  if (kind == 2) return f64x2.add(sum, f64x2.mul(apart, apart))
  if (kind == 1) return f64x2.add(sum, f64x2.abs(apart))
  if (kind == 0) return f64x2.pmax(sum, f64x2.abs(apart))
  return f64x2.add(sum, raised(f64x2.abs(apart), power))
}

function raised(pair: v128, power: f64): v128 {
  return f64x2(Math.pow(f64x2.extract_lane(pair, 0), power), Math.pow(f64x2.extract_lane(pair, 1), power))
}

@inline
function measure(kind: i32, tile: usize, query: usize, d: usize, power: f64, limit: f64, into: usize): u32 {
  const most = f64x2.splat(limit)
  const end = query + (d << 3)
  let s0 = f64x2.splat(0)
  let s1 = s0
  let s2 = s0
  let s3 = s0
  let s4 = s0
  let s5 = s0
  let s6 = s0
  let s7 = s0
  while (query < end) {
    for (const stop = min(end, query + (STRETCH << 3)); query < stop; query += 8, tile += TILE_BYTES) {
      const x = v128.load64_splat(query)
      s0 = addTerm(kind, s0, f64x2.sub(v128.load(tile), x), power)
      s1 = addTerm(kind, s1, f64x2.sub(v128.load(tile, 16), x), power)
      s2 = addTerm(kind, s2, f64x2.sub(v128.load(tile, 32), x), power)
      s3 = addTerm(kind, s3, f64x2.sub(v128.load(tile, 48), x), power)
      s4 = addTerm(kind, s4, f64x2.sub(v128.load(tile, 64), x), power)
      s5 = addTerm(kind, s5, f64x2.sub(v128.load(tile, 80), x), power)
      s6 = addTerm(kind, s6, f64x2.sub(v128.load(tile, 96), x), power)
      s7 = addTerm(kind, s7, f64x2.sub(v128.load(tile, 112), x), power)
    }
    const least = f64x2.pmin(f64x2.pmin(f64x2.pmin(s0, s1), f64x2.pmin(s2, s3)), f64x2.pmin(f64x2.pmin(s4, s5), f64x2.pmin(s6, s7)))
    if (!v128.any_true(f64x2.le(least, most))) return 0
  }
  v128.store(into, s0)
  v128.store(into, s1, 16)
  v128.store(into, s2, 32)
  v128.store(into, s3, 48)
  v128.store(into, s4, 64)
  v128.store(into, s5, 80)
  v128.store(into, s6, 96)
  v128.store(into, s7, 112)
  return within(s0, s1, most) | (within(s2, s3, most) << 4) | (within(s4, s5, most) << 8) | (within(s6, s7, most) << 12)
}

@inline
function within(a: v128, b: v128, most: v128): u32 {
  return (i64x2.bitmask(f64x2.le(a, most)) | (i64x2.bitmask(f64x2.le(b, most)) << 2)) as u32
}

// Returns a bit for each point with Σ|x − query|^power of at most `limit`. Unless that is 0, `into` receives all 16 sums.
export function measureTile(tile: usize, query: usize, d: usize, power: f64, limit: f64, into: usize): u32 {
  if (power == 2) return measure(2, tile, query, d, power, limit, into)
  if (power == 1) return measure(1, tile, query, d, power, limit, into)
  if (power == Infinity) return measure(0, tile, query, d, power, limit, into)
  return measure(3, tile, query, d, power, limit, into)
}

// into [queries, 16·tiles] = the distances of the queries [queries, d] from all points. `root` takes the square root of each.
export function tileDistances(tile: usize, tiles: usize, query: usize, queries: usize, d: usize, power: f64, root: bool, into: usize): void {
  for (let t: usize = 0; t < tiles; t++, tile += d * TILE_BYTES)
    for (let q: usize = 0; q < queries; q++) {
      const to = into + (q * tiles + t) * TILE_BYTES
      measureTile(tile, query + ((q * d) << 3), d, power, Infinity, to)
      if (root) for (let at = to; at < to + TILE_BYTES; at += 16) v128.store(at, f64x2.sqrt(v128.load(at)))
    }
}

// Returns the first tile of [first, end) that has a point within the squared distance `limit`, or else `end`. `into` receives its 16 squares.
export function nextNearTile(tiles: usize, first: usize, end: usize, query: usize, d: usize, limit: f64, into: usize): usize {
  while (first < end && measure(2, tiles + first * d * TILE_BYTES, query, d, 2, limit, into) == 0) first++
  return first
}
