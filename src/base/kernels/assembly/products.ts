// Products of rows that may be mostly zeros, in float64. Rows can have any type that datasets store; an element means value·scale − origin
// of its column.
//
// scatter: Σ w·xxᵀ. Blocks of 64 rows are laid out as tiles of four columns, [tile][row][column], with a bit for each non-zero row of a
// tile. Two tiles are multiplied only over the rows that both have. The 4 × 4 products fit into eight registers.
//
// power: Σ w·x(x·W + b)ᵀ, a covariance times a thin matrix, without forming the covariance. multiply: x·W + b. Both turn a row into a list
// of its non-zero values, and multiply each with one row of W.

import { addPair, two } from './basics'

const BLOCK: usize = 64

export enum Kind { float32, uint8, float64, int32, sparse32, sparse64 }

// Whether four elements are all zeros.
@inline
function isZero<T>(at: usize): bool {
  if (sizeof<T>() == 1) return load<u32>(at) == 0
  if (sizeof<T>() == 4) return !v128.any_true(v128.load(at))
  return !v128.any_true(v128.or(v128.load(at), v128.load(at, 16)))
}

@inline
function widen<T>(rows: usize, start: usize, count: usize, d: usize, scale: f64, origin: usize, weights: usize, sums: usize, tiles: usize, masks: usize): void {
  const factor = f64x2.splat(scale)
  let counted = false
  for (let j: usize = 0; j < d && !counted; j++) counted = load<f64>(origin + (j << 3)) != 0
  for (let r: usize = 0; r < count; r++) {
    const weight = weights == 0 ? 1 : load<f64>(weights + ((start + r) << 3))
    if (weight == 0) continue
    const root = f64x2.splat(sqrt(weight))
    const bit = (1 as u64) << (r as u64)
    let from = rows + (start + r) * d * sizeof<T>()
    let into = tiles + (r << 5)
    let mask = masks
    let j: usize = 0
    for (; j + 4 <= d; j += 4, into += BLOCK << 5, mask += 8, from += 4 * sizeof<T>()) {
      if (!counted && isZero<T>(from)) continue
      const at = origin + (j << 3)
      const x = f64x2.mul(root, f64x2.sub(f64x2.mul(two<T>(from), factor), v128.load(at)))
      const y = f64x2.mul(root, f64x2.sub(f64x2.mul(two<T>(from + 2 * sizeof<T>()), factor), v128.load(at, 16)))
      if (!v128.any_true(v128.or(x, y))) continue
      v128.store(into, x)
      v128.store(into, y, 16)
      addPair(sums + (j << 3), f64x2.mul(root, x))
      addPair(sums + (j << 3) + 16, f64x2.mul(root, y))
      store<u64>(mask, load<u64>(mask) | bit)
    }
    if (j == d) continue
    store<u64>(mask, load<u64>(mask) | bit)
    for (; j < d; j++, into += 8, from += sizeof<T>()) {
      const x = f64x2.extract_lane(root, 0) * ((load<T>(from) as f64) * scale - load<f64>(origin + (j << 3)))
      store<f64>(into, x)
      store<f64>(sums + (j << 3), load<f64>(sums + (j << 3)) + f64x2.extract_lane(root, 0) * x)
    }
  }
}

/**
 * Adds the products of four columns with four others to a tile of `gram`, whose rows take `stride` bytes. Uses the rows in `bits`, which
 * are `step` bytes apart.
 */
export function addTile(left: usize, right: usize, bits: u64, step: usize, gram: usize, stride: usize): void {
  let a0 = f64x2.splat(0)
  let a1 = a0
  let b0 = a0
  let b1 = a0
  let c0 = a0
  let c1 = a0
  let d0 = a0
  let d1 = a0
  for (; bits != 0; bits &= bits - 1) {
    const row = (ctz(bits) as usize) * step
    const x0 = v128.load(right + row)
    const x1 = v128.load(right + row, 16)
    const a = v128.load64_splat(left + row)
    const b = v128.load64_splat(left + row, 8)
    const c = v128.load64_splat(left + row, 16)
    const d = v128.load64_splat(left + row, 24)
    a0 = f64x2.add(a0, f64x2.mul(a, x0))
    a1 = f64x2.add(a1, f64x2.mul(a, x1))
    b0 = f64x2.add(b0, f64x2.mul(b, x0))
    b1 = f64x2.add(b1, f64x2.mul(b, x1))
    c0 = f64x2.add(c0, f64x2.mul(c, x0))
    c1 = f64x2.add(c1, f64x2.mul(c, x1))
    d0 = f64x2.add(d0, f64x2.mul(d, x0))
    d1 = f64x2.add(d1, f64x2.mul(d, x1))
  }
  addPair(gram, a0)
  addPair(gram + 16, a1)
  gram += stride
  addPair(gram, b0)
  addPair(gram + 16, b1)
  gram += stride
  addPair(gram, c0)
  addPair(gram + 16, c1)
  gram += stride
  addPair(gram, d0)
  addPair(gram + 16, d1)
}

// Adds to the tiles on and above the diagonal of gram [width, width]; width is a multiple of four. scratch: 64·width values and width/4
// masks.
export function scatter(
  kind: Kind, rows: usize, start: usize, end: usize, d: usize, scale: f64, origin: usize, weights: usize, gram: usize, sums: usize, scratch: usize,
): void {
  const width = (d + 3) & ~3
  const masks = scratch + ((BLOCK * width) << 3)
  memory.fill(scratch, 0, (BLOCK * width) << 3)
  for (; start < end; start += BLOCK) {
    const count = min<usize>(BLOCK, end - start)
    memory.fill(masks, 0, width << 1)
    if (kind == Kind.float32) widen<f32>(rows, start, count, d, scale, origin, weights, sums, scratch, masks)
    else if (kind == Kind.uint8) widen<u8>(rows, start, count, d, scale, origin, weights, sums, scratch, masks)
    else if (kind == Kind.float64) widen<f64>(rows, start, count, d, scale, origin, weights, sums, scratch, masks)
    else widen<i32>(rows, start, count, d, scale, origin, weights, sums, scratch, masks)
    for (let i: usize = 0; i < width; i += 4) {
      const own = load<u64>(masks + (i << 1))
      if (own == 0) continue
      for (let j = i; j < width; j += 4) {
        const both = own & load<u64>(masks + (j << 1))
        if (both != 0) addTile(scratch + i * (BLOCK << 3), scratch + j * (BLOCK << 3), both, 32, gram + ((i * width + j) << 3), width << 3)
      }
    }
  }
}

// Lists a row's non-zero values, each with the byte offset of its row in a matrix with `stride` bytes per row. Returns the end of the list.
@inline
function listDense<T>(row: usize, d: usize, scale: f64, origin: usize, stride: usize, list: usize): usize {
  for (let j: usize = 0, at: usize = 0; j < d; j++, at += stride) {
    const x = (load<T>(row + j * sizeof<T>()) as f64) * scale - load<f64>(origin + (j << 3))
    store<usize>(list, at)
    store<f64>(list, x, 8)
    list += x != 0 ? 16 : 0
  }
  return list
}

@inline
function listSparse<T>(values: usize, columns: usize, from: usize, to: usize, scale: f64, stride: usize, list: usize): usize {
  for (let i = from; i < to; i++, list += 16) {
    store<usize>(list, (load<u32>(columns + (i << 2)) as usize) * stride)
    store<f64>(list, (load<T>(values + i * sizeof<T>()) as f64) * scale, 8)
  }
  return list
}

function listRow(kind: Kind, values: usize, starts: usize, columns: usize, row: usize, d: usize, scale: f64, origin: usize, stride: usize, list: usize): usize {
  if (kind == Kind.float32) return listDense<f32>(values + ((row * d) << 2), d, scale, origin, stride, list)
  if (kind == Kind.float64) return listDense<f64>(values + ((row * d) << 3), d, scale, origin, stride, list)
  if (kind == Kind.uint8) return listDense<u8>(values + row * d, d, scale, origin, stride, list)
  if (kind == Kind.int32) return listDense<i32>(values + ((row * d) << 2), d, scale, origin, stride, list)
  const from = load<u32>(starts + (row << 2)) as usize
  const to = load<u32>(starts + (row << 2), 4) as usize
  if (kind == Kind.sparse32) return listSparse<f32>(values, columns, from, to, scale, stride, list)
  return listSparse<f64>(values, columns, from, to, scale, stride, list)
}

// into = offsets + Σ x_j·W_j for `width` columns, a multiple of four.
function answer(list: usize, end: usize, weights: usize, offsets: usize, into: usize, width: usize): void {
  let column: usize = 0
  for (; column + 16 <= width; column += 16) {
    const first = column << 3
    const offset = offsets + first
    let s0 = v128.load(offset)
    let s1 = v128.load(offset, 16)
    let s2 = v128.load(offset, 32)
    let s3 = v128.load(offset, 48)
    let s4 = v128.load(offset, 64)
    let s5 = v128.load(offset, 80)
    let s6 = v128.load(offset, 96)
    let s7 = v128.load(offset, 112)
    for (let at = list; at < end; at += 16) {
      const w = weights + first + load<usize>(at)
      const x = v128.load64_splat(at, 8)
      s0 = f64x2.add(s0, f64x2.mul(x, v128.load(w)))
      s1 = f64x2.add(s1, f64x2.mul(x, v128.load(w, 16)))
      s2 = f64x2.add(s2, f64x2.mul(x, v128.load(w, 32)))
      s3 = f64x2.add(s3, f64x2.mul(x, v128.load(w, 48)))
      s4 = f64x2.add(s4, f64x2.mul(x, v128.load(w, 64)))
      s5 = f64x2.add(s5, f64x2.mul(x, v128.load(w, 80)))
      s6 = f64x2.add(s6, f64x2.mul(x, v128.load(w, 96)))
      s7 = f64x2.add(s7, f64x2.mul(x, v128.load(w, 112)))
    }
    const to = into + first
    v128.store(to, s0)
    v128.store(to, s1, 16)
    v128.store(to, s2, 32)
    v128.store(to, s3, 48)
    v128.store(to, s4, 64)
    v128.store(to, s5, 80)
    v128.store(to, s6, 96)
    v128.store(to, s7, 112)
  }
  for (; column < width; column += 4) {
    const first = column << 3
    let s0 = v128.load(offsets + first)
    let s1 = v128.load(offsets + first, 16)
    for (let at = list; at < end; at += 16) {
      const w = weights + first + load<usize>(at)
      const x = v128.load64_splat(at, 8)
      s0 = f64x2.add(s0, f64x2.mul(x, v128.load(w)))
      s1 = f64x2.add(s1, f64x2.mul(x, v128.load(w, 16)))
    }
    v128.store(into + first, s0)
    v128.store(into + first, s1, 16)
  }
}

// into [end − start, width] = x·W + b. scratch: 16·(d + 1) bytes.
export function multiply(
  kind: Kind, values: usize, starts: usize, columns: usize, start: usize, end: usize, d: usize, scale: f64, origin: usize,
  weights: usize, offsets: usize, width: usize, into: usize, scratch: usize,
): void {
  for (let row = start; row < end; row++, into += width << 3) {
    const last = listRow(kind, values, starts, columns, row, d, scale, origin, width << 3, scratch)
    answer(scratch, last, weights, offsets, into, width)
  }
}

// into [d, width] += Σ w·x(x·W + b)ᵀ. scratch: 16·(d + 1) + 8·width bytes.
export function power(
  kind: Kind, values: usize, starts: usize, columns: usize, start: usize, end: usize, d: usize, scale: f64, origin: usize, rowWeights: usize,
  weights: usize, offsets: usize, width: usize, into: usize, scratch: usize,
): void {
  const answers = scratch + ((d + 1) << 4)
  for (let row = start; row < end; row++) {
    const last = listRow(kind, values, starts, columns, row, d, scale, origin, width << 3, scratch)
    answer(scratch, last, weights, offsets, answers, width)
    const weight = rowWeights == 0 ? 1 : load<f64>(rowWeights + (row << 3))
    for (let at = scratch; at < last; at += 16) {
      const x = f64x2.splat(weight * load<f64>(at, 8))
      let to = into + load<usize>(at)
      for (let from = answers; from < answers + (width << 3); from += 16, to += 16) addPair(to, f64x2.mul(x, v128.load(from)))
    }
  }
}

@inline
function addDense<T>(row: usize, d: usize, scale: f64, origin: usize, weight: f64, sums: usize, squares: usize): void {
  const factor = f64x2.splat(scale)
  const counted = f64x2.splat(weight)
  const odd = row + (d & ~1) * sizeof<T>()
  for (; row < odd; row += 2 * sizeof<T>(), origin += 16, sums += 16, squares += 16) {
    const x = f64x2.sub(f64x2.mul(two<T>(row), factor), v128.load(origin))
    const weighted = f64x2.mul(x, counted)
    addPair(sums, weighted)
    addPair(squares, f64x2.mul(x, weighted))
  }
  if (d & 1) addOne((load<T>(row) as f64) * scale - load<f64>(origin), weight, sums, squares)
}

@inline
function addOne(x: f64, weight: f64, sum: usize, square: usize): void {
  store<f64>(sum, load<f64>(sum) + weight * x)
  store<f64>(square, load<f64>(square) + weight * x * x)
}

// sums and squares [classes, d] += Σ w·x and Σ w·x² over the rows of each class; counts [classes] += Σ w. If `classes` is 0, all rows are
// in class 0.
export function moments(
  kind: Kind, values: usize, starts: usize, columns: usize, start: usize, end: usize, d: usize, scale: f64, origin: usize,
  weights: usize, classes: usize, counts: usize, sums: usize, squares: usize,
): void {
  for (let row = start; row < end; row++) {
    const weight = weights == 0 ? 1 : load<f64>(weights + (row << 3))
    if (weight == 0) continue
    const c: usize = classes == 0 ? 0 : (load<u32>(classes + (row << 2)) as usize)
    store<f64>(counts + (c << 3), load<f64>(counts + (c << 3)) + weight)
    const sum = sums + ((c * d) << 3)
    const square = squares + ((c * d) << 3)
    if (kind == Kind.float32) addDense<f32>(values + ((row * d) << 2), d, scale, origin, weight, sum, square)
    else if (kind == Kind.uint8) addDense<u8>(values + row * d, d, scale, origin, weight, sum, square)
    else if (kind == Kind.float64) addDense<f64>(values + ((row * d) << 3), d, scale, origin, weight, sum, square)
    else if (kind == Kind.int32) addDense<i32>(values + ((row * d) << 2), d, scale, origin, weight, sum, square)
    else {
      for (let i = load<u32>(starts + (row << 2)); i < load<u32>(starts + (row << 2), 4); i++) {
        const at = (load<u32>(columns + ((i as usize) << 2)) as usize) << 3
        const x = kind == Kind.sparse32 ? (load<f32>(values + ((i as usize) << 2)) as f64) : load<f64>(values + ((i as usize) << 3))
        addOne(x * scale, weight, sum + at, square + at)
      }
    }
  }
}
