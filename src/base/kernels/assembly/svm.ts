// The inner loops of kernel SVMs. A block compares each of many rows with up to 16 other rows: float64 [rows, 16].
import { addPair, two } from './basics'
import { exp } from './elementwise'
import { Kind } from './products'

/** Bytes of one row of a block. */
const LINE: usize = 128
/** This many rows of a block stay in the L1 cache. */
const TILE: usize = 64

/** into = values·scale − origin. It may write one element more. */
@inline
function widen<T>(values: usize, first: usize, count: usize, scale: f64, origin: usize, into: usize): void {
  const factor = f64x2.splat(scale)
  for (let at: usize = 0, from = values + first * sizeof<T>(); at < count << 3; at += 16, from += 2 * sizeof<T>())
    v128.store(into + at, f64x2.sub(f64x2.mul(two<T>(from), factor), v128.load(origin + at)))
}

/** Multiplies one row with the first `lanes` other rows. `lanes` is a constant wherever this is inlined. */
@inline
function multiplyLanes(lanes: usize, row: usize, columns: usize, count: usize, others: usize, into: usize): void {
  let s0 = f64x2.splat(0)
  let s1 = s0, s2 = s0, s3 = s0, s4 = s0, s5 = s0, s6 = s0, s7 = s0
  for (const end = row + (count << 3); row < end; row += 8, columns += 4) {
    const x = v128.load64_splat(row)
    const y = others + load<usize>(columns) * LINE
    s0 = f64x2.add(s0, f64x2.mul(x, v128.load(y)))
    s1 = f64x2.add(s1, f64x2.mul(x, v128.load(y, 16)))
    s2 = f64x2.add(s2, f64x2.mul(x, v128.load(y, 32)))
    s3 = f64x2.add(s3, f64x2.mul(x, v128.load(y, 48)))
    if (lanes <= 8) continue
    s4 = f64x2.add(s4, f64x2.mul(x, v128.load(y, 64)))
    s5 = f64x2.add(s5, f64x2.mul(x, v128.load(y, 80)))
    s6 = f64x2.add(s6, f64x2.mul(x, v128.load(y, 96)))
    s7 = f64x2.add(s7, f64x2.mul(x, v128.load(y, 112)))
  }
  v128.store(into, s0)
  v128.store(into, s1, 16)
  v128.store(into, s2, 32)
  v128.store(into, s3, 48)
  if (lanes <= 8) return
  v128.store(into, s4, 64)
  v128.store(into, s5, 80)
  v128.store(into, s6, 96)
  v128.store(into, s7, 112)
}

/** The export prevents inlining, after which V8 would run out of registers and take twice as long. */
export function multiplyAllLanes(row: usize, columns: usize, count: usize, others: usize, into: usize): void {
  multiplyLanes(16, row, columns, count, others, into)
}

/**
 * Fills a block with the dot products of n rows and `lanes` other rows, which are the columns of `others` [d, 16]. Dense rows have no
 * `starts`, and all use the same `columns`. The origin of sparse rows must be 0. `skipped` has a flag per row. scratch: d + 1 values.
 */
export function multiplyBlock(
  scale: f64, origin: usize, others: usize, lanes: usize, block: usize, scratch: usize, skipped: usize,
  kind: Kind, values: usize, starts: usize, columns: usize, n: usize, d: usize,
): void {
  for (let t: usize = 0; t < n; t++, block += LINE) {
    if (load<bool>(skipped + t)) continue
    const first = starts == 0 ? t * d : load<usize>(starts + (t << 2))
    const count = starts == 0 ? d : load<usize>(starts + (t << 2), 4) - first
    if (kind == Kind.float32) widen<f32>(values, first, count, scale, origin, scratch)
    else if (kind == Kind.float64) widen<f64>(values, first, count, scale, origin, scratch)
    else if (kind == Kind.uint8) widen<u8>(values, first, count, scale, origin, scratch)
    else widen<i32>(values, first, count, scale, origin, scratch)
    const named = starts == 0 ? columns : columns + (first << 2)
    if (lanes > 8) multiplyAllLanes(scratch, named, count, others, block)
    else multiplyLanes(8, scratch, named, count, others, block)
  }
}

/** −γ|x − y|² for two pairs, as float32 in the lower half. */
@inline
function exponents(products: v128, squares: v128, factor: v128): v128 {
  return f32x4.demote_f64x2_zero(f64x2.mul(factor, f64x2.pmax(f64x2.sub(squares, f64x2.add(products, products)), f64x2.splat(0))))
}

/**
 * Replaces the products x·y of a block by exp(−γ|x − y|²), to float32 precision. `squares` has |x|², and `ofOthers` has |y|². Three short
 * loops are faster than one long chain of operations. scratch: 1024 bytes.
 */
export function gaussianBlock(block: usize, n: usize, lanes: usize, squares: usize, ofOthers: usize, gamma: f64, scratch: usize): void {
  const factor = f64x2.splat(-gamma)
  for (let first: usize = 0; first < n; first += TILE, block += TILE * LINE, squares += TILE << 3) {
    const end = scratch + (min(TILE, n - first) << 4)
    for (let lane: usize = 0; lane < lanes << 3; lane += 32) {
      const low = v128.load(ofOthers + lane), high = v128.load(ofOthers + lane, 16)
      for (let to = scratch, at = block + lane, square = squares; to < end; to += 16, at += LINE, square += 8) {
        const own = v128.load64_splat(square)
        const left = exponents(v128.load(at), f64x2.add(own, low), factor)
        v128.store(to, v128.shuffle<f64>(left, exponents(v128.load(at, 16), f64x2.add(own, high), factor), 0, 2))
      }
      exp(scratch, (end - scratch) >> 2)
      for (let from = scratch, at = block + lane; from < end; from += 16, at += LINE) {
        v128.store(at, two<f32>(from))
        v128.store(at, two<f32>(from + 8), 16)
      }
    }
  }
}

/** Copies each of the first `lanes` columns of a block to the row of K whose address is in `rows`. A value of K has `size` bytes. */
export function storeBlock(block: usize, n: usize, lanes: usize, rows: usize, size: usize): void {
  for (let first: usize = 0; first < n; first += TILE) {
    const end = block + min(n, first + TILE) * LINE
    for (let lane: usize = 0; lane < lanes; lane++) {
      let to = load<usize>(rows + (lane << 2)) + first * size
      for (let from = block + first * LINE + (lane << 3); from < end; from += 2 * LINE, to += 2 * size) {
        const pair = v128.load64_lane(from + LINE, v128.load64_zero(from), 1)
        if (size == 8) v128.store(to, pair)
        else v128.store64_lane(to, f32x4.demote_f64x2_zero(pair), 0)
      }
    }
  }
}

@inline
function indexAt(list: usize, at: usize): usize {
  return load<usize>(list + (at << 2))
}

/** picked [count, n] = the columns `set` of the rows whose addresses are in `rows`. They have only [start, end), and the rest counts as 0. */
export function pickColumns(rows: usize, count: usize, set: usize, n: usize, start: usize, end: usize, picked: usize, size: usize): void {
  for (let i: usize = 0; i < count; i++)
    for (let t: usize = 0, row = indexAt(rows, i); t < n; t++, picked += size) {
      const column = indexAt(set, t) - start
      if (size == 8) store<u64>(picked, column < end - start ? load<u64>(row + 8 * column) : 0)
      else store<u32>(picked, column < end - start ? load<u32>(row + 4 * column) : 0)
    }
}

/** Copies picked [count, n] to the rows and the columns `places` of within [256, 256]. */
export function placeRows(places: usize, count: usize, n: usize, picked: usize, within: usize, size: usize): void {
  for (let i: usize = 0; i < count; i++, picked += n * size) {
    for (let at: usize = 0, row = within + 256 * size * indexAt(places, i); at < n * size; at += 16) v128.store(row + at, v128.load(picked + at))
    for (let t: usize = 0, to = within + size * indexAt(places, i); t < n; t++, to += 256 * size)
      if (size == 8) store<u64>(to, load<u64>(picked + 8 * t))
      else store<u32>(to, load<u32>(picked + 4 * t))
  }
}

/** Completes a block for `points` with the values that it has skipped, which older float32 rows of the cache have. Then skips the points. */
export function mirrorBlock(block: usize, n: usize, points: usize, count: usize, skipped: usize, slots: usize, cache: usize, stride: usize): void {
  for (let t: usize = 0; t < n; t++, block += LINE)
    if (load<bool>(skipped + t))
      for (let i: usize = 0, row = cache + 4 * stride * indexAt(slots, t); i < count; i++)
        store<f64>(block + 8 * i, load<f32>(row + 4 * indexAt(points, i)))
  for (let i: usize = 0; i < count; i++) store<bool>(skipped + indexAt(points, i), true)
}

@inline
function addRows<T>(rows: usize, factors: usize, count: usize, n: usize, into: usize): void {
  for (const end = rows + (count << 2); rows < end; rows += 16, factors += 32) {
    const a = load<usize>(rows), b = load<usize>(rows, 4), c = load<usize>(rows, 8), d = load<usize>(rows, 12)
    const p = v128.load64_splat(factors), q = v128.load64_splat(factors, 8)
    const r = v128.load64_splat(factors, 16), s = v128.load64_splat(factors, 24)
    for (let at: usize = 0, to = into; at < n * sizeof<T>(); at += 2 * sizeof<T>(), to += 16) {
      const sum = f64x2.add(f64x2.mul(p, two<T>(a + at)), f64x2.mul(q, two<T>(b + at)))
      addPair(to, f64x2.add(sum, f64x2.add(f64x2.mul(r, two<T>(c + at)), f64x2.mul(s, two<T>(d + at)))))
    }
  }
}

/** into [n] += Σ factor·row, for the addresses in `rows`. `count` is a multiple of four. */
export function addKernelRows(rows: usize, factors: usize, count: usize, n: usize, into: usize, size: usize): void {
  if (size == 8) addRows<f64>(rows, factors, count, n, into)
  else addRows<f32>(rows, factors, count, n, into)
}

// Lists the bytes of some rows that are not 0, as columns and float32 values. `ends` gets the end of each row's entries, plus `before`.
export function listBytes(rows: i32, width: i32, before: i32, bytes: usize, ends: usize, columns: usize, values: usize): i32 {
  let count = 0
  for (let row = 0; row < rows; row++, bytes += width) {
    for (let first = 0; first < width; first += 16) {
      let bits = i8x16.bitmask(i8x16.ne(v128.load(bytes + first), i8x16.splat(0))) & ((1 << min(16, width - first)) - 1)
      for (; bits != 0; bits &= bits - 1, count++) {
        store<i32>(columns + 4 * count, first + ctz(bits))
        store<f32>(values + 4 * count, f32(load<u8>(bytes + first + ctz(bits))))
      }
    }
    store<i32>(ends + 4 * row, before + count)
  }
  return count
}

/** |x·scale + shift − origin|² for n rows of float64 `values`. Sparse rows have `starts`, and dense rows have d values each. */
export function squareRows(n: usize, d: usize, scale: f64, shift: f64, starts: usize, values: usize, origin: usize, into: usize): void {
  for (let t: usize = 0; t < n; t++) {
    let sum: f64 = 0
    for (let j: usize = 0, count = starts == 0 ? d : indexAt(starts, t + 1) - indexAt(starts, t); j < count; j++, values += 8) {
      const value = load<f64>(values) * scale + shift - load<f64>(origin + 8 * j)
      sum += value * value
    }
    store<f64>(into + 8 * t, sum)
  }
}
