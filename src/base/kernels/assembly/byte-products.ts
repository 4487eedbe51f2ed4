// Products of columns of bytes. With 16-bit integers they are exact, and no native library has to be loaded first.

@inline
function addDot(sum: v128, x: v128, y: v128): v128 {
  return i32x4.add(sum, i32x4.dot_i16x8_s(x, y))
}

@inline
function addNeighbours(a: v128, b: v128): v128 {
  return i32x4.add(v128.shuffle<i32>(a, b, 0, 2, 4, 6), v128.shuffle<i32>(a, b, 1, 3, 5, 7))
}

// into [2, 4] = the products of two columns with four columns. The export prevents inlining, after which V8 would run out of registers.
export function multiplyShorts(x: usize, y: usize, bytes: usize, into: usize): void {
  let s0 = i32x4.splat(0), s1 = s0, s2 = s0, s3 = s0, s4 = s0, s5 = s0, s6 = s0, s7 = s0
  const end = x + bytes
  do {
    const a = v128.load(x), b = v128.load(x, 16), c = v128.load(y), d = v128.load(y, 16)
    s0 = addDot(s0, a, c); s1 = addDot(s1, a, d); s4 = addDot(s4, b, c); s5 = addDot(s5, b, d)
    // This never happens. Without a branch, V8 would load all six vectors first, and keep some sums in memory.
    if (y == 0) break
    const e = v128.load(y, 32), f = v128.load(y, 48)
    s2 = addDot(s2, a, e); s3 = addDot(s3, a, f); s6 = addDot(s6, b, e); s7 = addDot(s7, b, f)
    y += 64
  } while ((x += 64) < end)
  v128.store(into, addNeighbours(addNeighbours(s0, s1), addNeighbours(s2, s3)))
  v128.store(into, addNeighbours(addNeighbours(s4, s5), addNeighbours(s6, s7)), 16)
}

// Adds factor·products of the result of `layColumns` to the upper triangle of gram [width, width], for a multiple of 8 rows. It overwrites
// the columns with tiles [rows / 8, 4 columns, 8], and `tile` has room for one of them.
export function addByteProducts(columns: usize, count: usize, rows: usize, numbers: usize, factor: f64, gram: usize, width: usize, tile: usize): void {
  for (let first: usize = 0, from = columns; first < count; first += 4) {
    // Adding 1.5·2²³ moves an integer into the low bits of a float32. All columns get the same order of rows.
    for (let j: usize = 0, low = f32x4.splat(12582912); j < 4; j++)
      for (let to = tile + 16 * j; to < tile + 8 * rows; to += 64, from += 32)
        v128.store(to, v128.shuffle<i16>(f32x4.add(v128.load(from), low), i32x4.shl(f32x4.add(v128.load(from, 16), low), 16), 0, 9, 2, 11, 4, 13, 6, 15))
    for (let at: usize = 0; at < 8 * rows; at += 16) v128.store(columns + 2 * first * rows + at, v128.load(tile + at))
  }
  for (let top: usize = 0; top < count; top += 4)
    for (let left = top; left < count; left += 4) {
      for (let half: usize = 0; half < 64; half += 32) multiplyShorts(columns + 2 * top * rows + half, columns + 2 * left * rows, 8 * rows, tile + half)
      for (let i = top; i < min(top + 4, count); i++)
        for (let j = max(i, left), row = gram + 8 * width * load<usize>(numbers + 4 * i); j < min(left + 4, count); j++) {
          const at = row + 8 * load<usize>(numbers + 4 * j)
          store<f64>(at, load<f64>(at) + factor * load<i32>(tile + 16 * (i - top) + 4 * (j - left)))
        }
    }
}
