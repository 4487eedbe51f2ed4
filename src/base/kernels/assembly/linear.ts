// The forward and backward products of linear models, in float64. Weights are `[d, lanes]`, where `lanes` is the number of outputs padded
// to 1 or an even number. Rows are dense (`columns` is 0) or sparse.
import { two } from './basics'

/** x . w of a dense row and one output. */
@inline
export function dotDense<T>(x: usize, w: usize, d: usize): f64 {
  const end = x + d * sizeof<T>()
  let a = f64x2.splat(0)
  let b = a
  let c = a
  let e = a
  for (; x + 8 * sizeof<T>() <= end; x += 8 * sizeof<T>(), w += 64) {
    if (sizeof<T>() == 4) {
      const u = v128.load(x)
      const v = v128.load(x, 16)
      a = f64x2.add(a, f64x2.mul(f64x2.promote_low_f32x4(u), v128.load(w)))
      b = f64x2.add(b, f64x2.mul(f64x2.promote_low_f32x4(v128.shuffle<i32>(u, u, 2, 3, 0, 1)), v128.load(w, 16)))
      c = f64x2.add(c, f64x2.mul(f64x2.promote_low_f32x4(v), v128.load(w, 32)))
      e = f64x2.add(e, f64x2.mul(f64x2.promote_low_f32x4(v128.shuffle<i32>(v, v, 2, 3, 0, 1)), v128.load(w, 48)))
    } else {
      a = f64x2.add(a, f64x2.mul(v128.load(x), v128.load(w)))
      b = f64x2.add(b, f64x2.mul(v128.load(x, 16), v128.load(w, 16)))
      c = f64x2.add(c, f64x2.mul(v128.load(x, 32), v128.load(w, 32)))
      e = f64x2.add(e, f64x2.mul(v128.load(x, 48), v128.load(w, 48)))
    }
  }
  const sum = f64x2.add(f64x2.add(a, b), f64x2.add(c, e))
  let rest: f64 = 0
  for (; x < end; x += sizeof<T>(), w += 8) rest += (load<T>(x) as f64) * load<f64>(w)
  return f64x2.extract_lane(sum, 0) + f64x2.extract_lane(sum, 1) + rest
}

/** into += r . x of four dense rows, d elements apart. */
@inline
function addFour<T>(x: usize, d: usize, r: usize, into: usize): void {
  const second = d * sizeof<T>()
  const third: usize = second + second
  const fourth: usize = third + second
  const r0 = v128.load64_splat(r)
  const r1 = v128.load64_splat(r, 8)
  const r2 = v128.load64_splat(r, 16)
  const r3 = v128.load64_splat(r, 24)
  const end = x + second
  for (; x + 2 * sizeof<T>() <= end; x += 2 * sizeof<T>(), into += 16) {
    const a = f64x2.add(f64x2.mul(r0, two<T>(x)), f64x2.mul(r1, two<T>(x + second)))
    const b = f64x2.add(f64x2.mul(r2, two<T>(x + third)), f64x2.mul(r3, two<T>(x + fourth)))
    v128.store(into, f64x2.add(v128.load(into), f64x2.add(a, b)))
  }
  if (x < end) {
    const a = load<f64>(r) * (load<T>(x) as f64) + load<f64>(r, 8) * (load<T>(x + second) as f64)
    const b = load<f64>(r, 16) * (load<T>(x + third) as f64) + load<f64>(r, 24) * (load<T>(x + fourth) as f64)
    store<f64>(into, load<f64>(into) + (a + b))
  }
}

/** into += r . x of a dense row. */
@inline
export function addDense<T>(x: usize, d: usize, r: f64, into: usize): void {
  const end = x + d * sizeof<T>()
  const factor = f64x2.splat(r)
  for (; x + 2 * sizeof<T>() <= end; x += 2 * sizeof<T>(), into += 16)
    v128.store(into, f64x2.add(v128.load(into), f64x2.mul(factor, two<T>(x))))
  if (x < end) store<f64>(into, load<f64>(into) + r * (load<T>(x) as f64))
}

/** The first entry of a sparse row. */
@inline
export function startOf(starts: usize, row: usize): usize {
  return load<u32>(starts + (row << 2)) as usize
}

/** The address of the outputs for an entry's column. */
@inline
export function lanesOf(columns: usize, entry: usize, table: usize, stride: usize): usize {
  return table + (columns == 0 ? entry : (load<u32>(columns + (entry << 2)) as usize)) * stride
}

/** x . w of a sparse row and one output. */
@inline
export function dotSparse<T>(columns: usize, x: usize, count: usize, w: usize): f64 {
  let low = f64x2.splat(0)
  let high = low
  const end = columns + (count << 2)
  for (; columns + 16 <= end; columns += 16, x += 4 * sizeof<T>()) {
    const first = v128.load64_zero(w + (load<usize>(columns) << 3))
    const third = v128.load64_zero(w + (load<usize>(columns, 8) << 3))
    low = f64x2.add(low, f64x2.mul(two<T>(x), v128.load64_lane(w + (load<usize>(columns, 4) << 3), first, 1)))
    high = f64x2.add(high, f64x2.mul(two<T>(x + 2 * sizeof<T>()), v128.load64_lane(w + (load<usize>(columns, 12) << 3), third, 1)))
  }
  let a = f64x2.extract_lane(low, 0)
  for (; columns < end; columns += 4, x += sizeof<T>()) a += (load<T>(x) as f64) * load<f64>(w + ((load<u32>(columns) as usize) << 3))
  return a + f64x2.extract_lane(low, 1) + (f64x2.extract_lane(high, 0) + f64x2.extract_lane(high, 1))
}

@inline
function addAt(at: usize, value: f64): void {
  store<f64>(at, load<f64>(at) + value)
}

/** into += r . x of a sparse row and one output. */
@inline
export function addSparse<T>(columns: usize, x: usize, count: usize, r: f64, into: usize): void {
  const end = columns + (count << 2)
  for (; columns + 16 <= end; columns += 16, x += 4 * sizeof<T>()) {
    addAt(into + ((load<u32>(columns) as usize) << 3), r * (load<T>(x) as f64))
    addAt(into + ((load<u32>(columns, 4) as usize) << 3), r * (load<T>(x, sizeof<T>()) as f64))
    addAt(into + ((load<u32>(columns, 8) as usize) << 3), r * (load<T>(x, 2 * sizeof<T>()) as f64))
    addAt(into + ((load<u32>(columns, 12) as usize) << 3), r * (load<T>(x, 3 * sizeof<T>()) as f64))
  }
  for (; columns < end; columns += 4, x += sizeof<T>()) addAt(into + ((load<u32>(columns) as usize) << 3), r * (load<T>(x) as f64))
}

/** scores = x . w for up to five pairs of outputs. */
@inline
function dotLanes<T>(pairs: i32, columns: usize, values: usize, count: usize, w: usize, stride: usize, scores: usize): void {
  let a = f64x2.splat(0)
  let b = a
  let c = a
  let d = a
  let e = a
  for (let entry: usize = 0; entry < count; entry++) {
    const x = f64x2.splat(load<T>(values + entry * sizeof<T>()) as f64)
    const at = lanesOf(columns, entry, w, stride)
    a = f64x2.add(a, f64x2.mul(x, v128.load(at)))
    if (pairs > 1) b = f64x2.add(b, f64x2.mul(x, v128.load(at, 16)))
    if (pairs > 2) {
      c = f64x2.add(c, f64x2.mul(x, v128.load(at, 32)))
      d = f64x2.add(d, f64x2.mul(x, v128.load(at, 48)))
      e = f64x2.add(e, f64x2.mul(x, v128.load(at, 64)))
    }
  }
  v128.store(scores, a)
  if (pairs > 1) v128.store(scores, b, 16)
  if (pairs > 2) {
    v128.store(scores, c, 32)
    v128.store(scores, d, 48)
    v128.store(scores, e, 64)
  }
}

/** into += r . x for up to five pairs of outputs. */
@inline
function addLanes<T>(pairs: i32, columns: usize, values: usize, count: usize, r: usize, stride: usize, into: usize): void {
  const a = v128.load(r)
  const b = pairs > 1 ? v128.load(r, 16) : a
  const c = pairs > 2 ? v128.load(r, 32) : a
  const d = pairs > 2 ? v128.load(r, 48) : a
  const e = pairs > 2 ? v128.load(r, 64) : a
  for (let entry: usize = 0; entry < count; entry++) {
    const x = f64x2.splat(load<T>(values + entry * sizeof<T>()) as f64)
    const at = lanesOf(columns, entry, into, stride)
    v128.store(at, f64x2.add(v128.load(at), f64x2.mul(x, a)))
    if (pairs > 1) v128.store(at, f64x2.add(v128.load(at, 16), f64x2.mul(x, b)), 16)
    if (pairs > 2) {
      v128.store(at, f64x2.add(v128.load(at, 32), f64x2.mul(x, c)), 32)
      v128.store(at, f64x2.add(v128.load(at, 48), f64x2.mul(x, d)), 48)
      v128.store(at, f64x2.add(v128.load(at, 64), f64x2.mul(x, e)), 64)
    }
  }
}

/** scores = x . w for all outputs. */
export function dotAllLanes<T>(columns: usize, values: usize, count: usize, w: usize, lanes: usize, scores: usize): void {
  const stride = lanes << 3
  let lane: usize = 0
  for (; lane + 80 <= stride; lane += 80) dotLanes<T>(5, columns, values, count, w + lane, stride, scores + lane)
  for (; lane + 32 <= stride; lane += 32) dotLanes<T>(2, columns, values, count, w + lane, stride, scores + lane)
  for (; lane < stride; lane += 16) dotLanes<T>(1, columns, values, count, w + lane, stride, scores + lane)
}

/** into += r . x for all outputs. */
export function addAllLanes<T>(columns: usize, values: usize, count: usize, r: usize, lanes: usize, into: usize): void {
  const stride = lanes << 3
  let lane: usize = 0
  for (; lane + 80 <= stride; lane += 80) addLanes<T>(5, columns, values, count, r + lane, stride, into + lane)
  for (; lane + 32 <= stride; lane += 32) addLanes<T>(2, columns, values, count, r + lane, stride, into + lane)
  for (; lane < stride; lane += 16) addLanes<T>(1, columns, values, count, r + lane, stride, into + lane)
}

@inline
function scoresOf<T>(starts: usize, columns: usize, values: usize, d: usize, start: usize, end: usize, w: usize, lanes: usize, scores: usize): void {
  const stride = lanes << 3
  for (; start < end; start++, scores += stride) {
    const first = starts == 0 ? start * d : startOf(starts, start)
    const count = starts == 0 ? d : startOf(starts, start + 1) - first
    const x = values + first * sizeof<T>()
    const own = columns + (first << 2)
    if (lanes > 1) {
      const named: usize = starts == 0 ? 0 : own
      dotAllLanes<T>(named, x, count, w, lanes, scores)
    } else if (starts == 0) store<f64>(scores, dotDense<T>(x, w, d))
    else store<f64>(scores, dotSparse<T>(own, x, count, w))
  }
}

@inline
function addRowsOf<T>(starts: usize, columns: usize, values: usize, d: usize, start: usize, end: usize, r: usize, lanes: usize, into: usize): void {
  const stride = lanes << 3
  if (starts == 0 && lanes == 1) for (; start + 4 <= end; start += 4, r += 32) addFour<T>(values + start * d * sizeof<T>(), d, r, into)
  for (; start < end; start++, r += stride) {
    const first = starts == 0 ? start * d : startOf(starts, start)
    const count = starts == 0 ? d : startOf(starts, start + 1) - first
    const x = values + first * sizeof<T>()
    const named: usize = starts == 0 ? 0 : columns + (first << 2)
    if (lanes > 1) {
      addAllLanes<T>(named, x, count, r, lanes, into)
      continue
    }
    const slope = load<f64>(r)
    if (slope == 0) continue
    if (starts == 0) addDense<T>(x, d, slope, into)
    else addSparse<T>(named, x, count, slope, into)
  }
}

/** scores[i, :] = x_i . w for rows [start, end). */
export function linearScoresFloat32(
  starts: usize, columns: usize, values: usize, d: usize, start: usize, end: usize, w: usize, lanes: usize, scores: usize,
): void {
  scoresOf<f32>(starts, columns, values, d, start, end, w, lanes, scores)
}
export function linearScoresFloat64(
  starts: usize, columns: usize, values: usize, d: usize, start: usize, end: usize, w: usize, lanes: usize, scores: usize,
): void {
  scoresOf<f64>(starts, columns, values, d, start, end, w, lanes, scores)
}

/** into += sum of x_i . r[i, :] over rows [start, end). */
export function addSlopesFloat32(
  starts: usize, columns: usize, values: usize, d: usize, start: usize, end: usize, r: usize, lanes: usize, into: usize,
): void {
  addRowsOf<f32>(starts, columns, values, d, start, end, r, lanes, into)
}
export function addSlopesFloat64(
  starts: usize, columns: usize, values: usize, d: usize, start: usize, end: usize, r: usize, lanes: usize, into: usize,
): void {
  addRowsOf<f64>(starts, columns, values, d, start, end, r, lanes, into)
}

@inline
function squaresOf<T>(starts: usize, columns: usize, values: usize, d: usize, start: usize, end: usize, h: usize, into: usize): void {
  for (; start < end; start++, h += 8) {
    const weight = load<f64>(h)
    const first = starts == 0 ? start * d : startOf(starts, start)
    const count = starts == 0 ? d : startOf(starts, start + 1) - first
    const x = values + first * sizeof<T>()
    const named: usize = starts == 0 ? 0 : columns + (first << 2)
    for (let entry: usize = 0; entry < count; entry++) {
      const at = lanesOf(named, entry, into, 8)
      const value = load<T>(x + entry * sizeof<T>()) as f64
      store<f64>(at, load<f64>(at) + weight * value * value)
    }
  }
}

/** into[j] += sum of h_i . x_ij^2 over rows [start, end). */
export function addSquaresFloat32(
  starts: usize, columns: usize, values: usize, d: usize, start: usize, end: usize, h: usize, into: usize,
): void {
  squaresOf<f32>(starts, columns, values, d, start, end, h, into)
}
export function addSquaresFloat64(
  starts: usize, columns: usize, values: usize, d: usize, start: usize, end: usize, h: usize, into: usize,
): void {
  squaresOf<f64>(starts, columns, values, d, start, end, h, into)
}

@inline
function productsOf<T>(
  starts: usize, columns: usize, values: usize, start: usize, end: usize, h: usize, places: usize, size: usize, gram: usize, scratch: usize,
): void {
  const found = scratch + (size << 3)
  for (; start < end; start++, h += 8) {
    const weight = load<f64>(h)
    if (weight == 0) continue
    let count: usize = 0
    for (let entry = startOf(starts, start), last = startOf(starts, start + 1); entry < last; entry++) {
      const place = load<i32>(places + ((load<u32>(columns + (entry << 2)) as usize) << 2))
      if (place < 0) continue
      store<f64>(scratch + (count << 3), load<T>(values + entry * sizeof<T>()) as f64)
      store<u32>(found + (count << 2), place << 3)
      count++
    }
    store<f64>(scratch + (count << 3), 1)
    store<u32>(found + (count << 2), (size - 1) << 3)
    count++
    for (let i: usize = 0; i < count; i++) {
      const x = weight * load<f64>(scratch + (i << 3))
      const row = gram + (load<u32>(found + (i << 2)) as usize) * size
      for (let j = i; j < count; j++) {
        const at = row + (load<u32>(found + (j << 2)) as usize)
        store<f64>(at, load<f64>(at) + x * load<f64>(scratch + (j << 3)))
      }
    }
  }
}

/**
 * Adds the sum of h_i . [x_i, 1][x_i, 1]^T over sparse rows to the upper triangle of gram [size, size]. `places` maps columns to ascending
 * indices in gram, or to -1 to leave them out. `scratch` needs 12 * `size` bytes.
 */
export function addProductsFloat32(
  starts: usize, columns: usize, values: usize, start: usize, end: usize, h: usize, places: usize, size: usize, gram: usize, scratch: usize,
): void {
  productsOf<f32>(starts, columns, values, start, end, h, places, size, gram, scratch)
}
export function addProductsFloat64(
  starts: usize, columns: usize, values: usize, start: usize, end: usize, h: usize, places: usize, size: usize, gram: usize, scratch: usize,
): void {
  productsOf<f64>(starts, columns, values, start, end, h, places, size, gram, scratch)
}

/** y -= a . x */
@inline
function subtractTimes(a: f64, x: usize, y: usize, count: usize): void {
  const end = x + (count << 3)
  const factor = f64x2.splat(a)
  for (; x + 32 <= end; x += 32, y += 32) {
    v128.store(y, f64x2.sub(v128.load(y), f64x2.mul(factor, v128.load(x))))
    v128.store(y, f64x2.sub(v128.load(y, 16), f64x2.mul(factor, v128.load(x, 16))), 16)
  }
  for (; x < end; x += 8, y += 8) store<f64>(y, load<f64>(y) - a * load<f64>(x))
}

/**
 * Replaces the upper triangle of a symmetric matrix A [n, n] by its Cholesky factor U, A = U^T U. A row whose pivot is at most `least`
 * times its diagonal depends on earlier rows. It is left out, so that its unknown becomes 0. Returns the first such row, or -1.
 */
export function factorUpper(a: usize, n: usize, least: f64, diagonal: usize): i32 {
  let first = -1
  for (let i: usize = 0; i < n; i++) store<f64>(diagonal + (i << 3), load<f64>(a + ((i * n + i) << 3)))
  for (let i: usize = 0; i < n; i++) {
    const row = a + ((i * n + i) << 3)
    const pivot = load<f64>(row)
    const isFree = pivot > least * load<f64>(diagonal + (i << 3)) && pivot > 0
    if (!isFree && first < 0) first = i as i32
    const root: f64 = isFree ? Math.sqrt(pivot) : Infinity
    store<f64>(row, root)
    const rest = n - i
    for (let j: usize = 1; j < rest; j++) store<f64>(row + (j << 3), isFree ? load<f64>(row + (j << 3)) / root : 0)
    if (isFree)
      for (let j: usize = 1; j < rest; j++) {
        const factor = load<f64>(row + (j << 3))
        if (factor != 0) subtractTimes(factor, row + (j << 3), a + (((i + j) * n + i + j) << 3), rest - j)
      }
  }
  return first
}

/** Replaces b [n, lanes] by A^-1 b, given the factor of A. `scratch` needs room for one row of b. */
export function solveUpper(factor: usize, n: usize, b: usize, lanes: usize, scratch: usize): void {
  const stride = lanes << 3
  for (let i: usize = 0; i < n; i++) {
    const row = factor + ((i * n + i) << 3)
    const own = b + i * stride
    for (let lane: usize = 0; lane < stride; lane += 8) {
      const x = load<f64>(own + lane) / load<f64>(row)
      store<f64>(own + lane, x)
      store<f64>(scratch + lane, -x)
    }
    if (lanes == 1) subtractTimes(load<f64>(own), row + 8, own + 8, n - i - 1)
    else addAllLanes<f64>(0, row + 8, n - i - 1, scratch, lanes, own + stride)
  }
  for (let i = n; i-- > 0; ) {
    const row = factor + ((i * n + i) << 3)
    const own = b + i * stride
    if (lanes == 1) store<f64>(scratch, dotDense<f64>(row + 8, own + 8, n - i - 1))
    else dotAllLanes<f64>(0, row + 8, n - i - 1, own + stride, lanes, scratch)
    for (let lane: usize = 0; lane < stride; lane += 8)
      store<f64>(own + lane, (load<f64>(own + lane) - load<f64>(scratch + lane)) / load<f64>(row))
  }
}
