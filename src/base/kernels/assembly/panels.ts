// Matrix-vector products with packed weights. A panel has four rows, and each of them is in its own quarter of the memory, so the processor
// prefetches four sequential streams. Rows consist of chunks of eight columns. A narrow chunk is one vector: the bfloat16 values of four
// columns in the low halves, and of four in the high halves.

/** Packs `rows` rows of `chunks` × 8 floats. `quarter` is the distance of the streams, in bytes. Returns false if bits were lost. */
export function packPanels(from: usize, into: usize, quarter: usize, rows: usize, chunks: usize, isNarrow: bool): bool {
  const chunkBytes: usize = isNarrow ? 16 : 32
  let bits = i32x4.splat(0)
  for (let row: usize = 0; row < rows; row++) {
    let to = into + (row & 3) * quarter + (row >> 2) * chunks * chunkBytes
    for (const end = from + (chunks << 5); from < end; from += 32, to += chunkBytes) {
      const first = v128.load(from)
      const second = v128.load(from, 16)
      if (isNarrow) {
        bits = v128.or(bits, v128.or(first, second))
        v128.store(to, v128.or(i32x4.shr_u(first, 16), second))
      } else {
        v128.store(to, first)
        v128.store(to, second, 16)
      }
    }
  }
  return !v128.any_true(i32x4.shl(bits, 16))
}

@inline
function plus(sum: v128, first: v128, second: v128, x: v128, y: v128): v128 {
  return f32x4.add(sum, f32x4.add(f32x4.mul(first, x), f32x4.mul(second, y)))
}

@inline
function plusNarrow(sum: v128, both: v128, high: v128, x: v128, y: v128): v128 {
  return plus(sum, i32x4.shl(both, 16), v128.and(both, high), x, y)
}

@inline
function pairSums(a: v128, b: v128): v128 {
  return f32x4.add(v128.shuffle<f32>(a, b, 0, 2, 4, 6), v128.shuffle<f32>(a, b, 1, 3, 5, 7))
}

/** result = x·Wᵀ for `rows` rows. Each row is summed alone, so its result does not depend on the others. */
export function multiplyPanels(weights: usize, panels: usize, chunks: usize, isNarrow: bool, x: usize, rows: usize, result: usize): void {
  // V8 would build a constant vector again in every pass of the loop.
  const high = i32x4.splat(isNarrow ? 0xffff0000 : 0)
  const rowBytes = chunks << (isNarrow ? 4 : 5)
  const quarter = panels * rowBytes
  const half = quarter << 1
  const last = half + quarter
  for (let panel: usize = 0; panel < panels; panel++, weights += rowBytes) {
    for (let row: usize = 0, at = x; row < rows; row++) {
      const end = at + (chunks << 5)
      let a = f32x4.splat(0)
      let b = a
      let c = a
      let d = a
      if (isNarrow) {
        for (let w = weights; at < end; at += 32, w += 16) {
          const first = v128.load(at)
          const second = v128.load(at, 16)
          a = plusNarrow(a, v128.load(w), high, first, second)
          b = plusNarrow(b, v128.load(w + quarter), high, first, second)
          c = plusNarrow(c, v128.load(w + half), high, first, second)
          d = plusNarrow(d, v128.load(w + last), high, first, second)
        }
      } else {
        for (let w = weights; at < end; at += 32, w += 32) {
          const first = v128.load(at)
          const second = v128.load(at, 16)
          a = plus(a, v128.load(w), v128.load(w, 16), first, second)
          b = plus(b, v128.load(w + quarter), v128.load(w + quarter, 16), first, second)
          c = plus(c, v128.load(w + half), v128.load(w + half, 16), first, second)
          d = plus(d, v128.load(w + last), v128.load(w + last, 16), first, second)
        }
      }
      v128.store(result + ((row * panels + panel) << 4), pairSums(pairSums(a, b), pairSums(c, d)))
    }
  }
}
