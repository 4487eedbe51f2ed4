// The O(n³) loops of systems/decomposition/parts/symmetric-eigen.ts. All run along rows.
import { lanesSum } from './basics'
import { philox } from './philox'

@inline
function pairs(n: usize): usize {
  return (n & ~1) << 3
}

@inline
function dot(x: usize, y: usize, n: usize): f64 {
  let sum = f64x2.splat(0)
  let other = sum
  const end = x + pairs(n)
  for (const four = x + ((n & ~3) << 3); x < four; x += 32, y += 32) {
    sum = f64x2.add(sum, f64x2.mul(v128.load(x), v128.load(y)))
    other = f64x2.add(other, f64x2.mul(v128.load(x, 16), v128.load(y, 16)))
  }
  for (; x < end; x += 16, y += 16) sum = f64x2.add(sum, f64x2.mul(v128.load(x), v128.load(y)))
  return lanesSum(f64x2.add(sum, other)) + (n & 1 ? load<f64>(x) * load<f64>(y) : 0)
}

// y −= factor·x
@inline
function take(factor: f64, x: usize, y: usize, n: usize): void {
  const f = f64x2.splat(factor)
  for (const end = x + pairs(n); x < end; x += 16, y += 16) v128.store(y, f64x2.sub(v128.load(y), f64x2.mul(f, v128.load(x))))
  if (n & 1) store<f64>(y, load<f64>(y) - factor * load<f64>(x))
}

// x −= a·p + b·u and then y += factor·x; returns x·v
@inline
function turnRow(x: usize, a: f64, p: usize, b: f64, u: usize, v: usize, factor: f64, y: usize, n: usize): f64 {
  const aa = f64x2.splat(a)
  const bb = f64x2.splat(b)
  const ff = f64x2.splat(factor)
  let sum = f64x2.splat(0)
  for (const end = x + pairs(n); x < end; x += 16, p += 16, u += 16, v += 16, y += 16) {
    const value = f64x2.sub(v128.load(x), f64x2.add(f64x2.mul(aa, v128.load(p)), f64x2.mul(bb, v128.load(u))))
    v128.store(x, value)
    sum = f64x2.add(sum, f64x2.mul(value, v128.load(v)))
    v128.store(y, f64x2.add(v128.load(y), f64x2.mul(ff, value)))
  }
  if ((n & 1) == 0) return lanesSum(sum)
  const value = load<f64>(x) - (a * load<f64>(p) + b * load<f64>(u))
  store<f64>(x, value)
  store<f64>(y, load<f64>(y) + factor * value)
  return lanesSum(sum) + value * load<f64>(v)
}

// One Householder step on the lower triangle of the first n rows, in a single pass. It finishes the previous step with A ← A − puᵀ − upᵀ,
// and computes q ← Av/h − v·(vᵀAv/2h²) to finish this one.
export function reflectMatrix(a: usize, stride: usize, u: usize, p: usize, v: usize, h: f64, q: usize, n: usize): void {
  memory.fill(q, 0, n << 3)
  let row = a
  for (let j: usize = 0; j < n; j++, row += stride << 3) {
    const at = j << 3
    const own = load<f64>(v + at)
    const sum = turnRow(row, load<f64>(u + at), p, load<f64>(p + at), u, v, own, q, j)
    const value = load<f64>(row + at) - 2 * load<f64>(u + at) * load<f64>(p + at)
    store<f64>(row + at, value)
    store<f64>(q + at, load<f64>(q + at) + sum + value * own)
  }
  const product = dot(q, v, n) / h
  for (let at = q, other = v; at < q + (n << 3); at += 8, other += 8) store<f64>(at, (load<f64>(at) - (product / 2) * load<f64>(other)) / h)
}

// v ← Hv for every one of `count` vectors.
export function reflectVectors(vectors: usize, stride: usize, count: usize, u: usize, h: f64, n: usize): void {
  for (const end = vectors + ((count * stride) << 3); vectors < end; vectors += stride << 3) take(dot(vectors, u, n) / h, u, vectors, n)
}

// Subtracts from x its projections onto unit vectors.
export function takeParts(x: usize, vectors: usize, count: usize, n: usize): void {
  for (const end = vectors + ((count * n) << 3); vectors < end; vectors += n << 3) take(dot(vectors, x, n), vectors, x, n)
}

// Handles rows j to j + 3 of A, left of column j (a multiple of 4). Adds their symmetric part to y[0 … j), and sets y[j …] to their
// products with x.
@inline
function multiplyFour(a: usize, stride: usize, x: usize, y: usize, j: usize): void {
  const own = x + (j << 3)
  const f0 = v128.load64_splat(own)
  const f1 = v128.load64_splat(own, 8)
  const f2 = v128.load64_splat(own, 16)
  const f3 = v128.load64_splat(own, 24)
  let s0 = f64x2.splat(0)
  let s1 = s0
  let s2 = s0
  let s3 = s0
  const b = a + stride
  const c = b + stride
  const d = c + stride
  for (let at: usize = 0; at < j << 3; at += 16) {
    const v = v128.load(x + at)
    const a0 = v128.load(a + at)
    const a1 = v128.load(b + at)
    const a2 = v128.load(c + at)
    const a3 = v128.load(d + at)
    s0 = f64x2.add(s0, f64x2.mul(a0, v))
    s1 = f64x2.add(s1, f64x2.mul(a1, v))
    s2 = f64x2.add(s2, f64x2.mul(a2, v))
    s3 = f64x2.add(s3, f64x2.mul(a3, v))
    const some = f64x2.add(f64x2.add(f64x2.mul(f0, a0), f64x2.mul(f1, a1)), f64x2.add(f64x2.mul(f2, a2), f64x2.mul(f3, a3)))
    v128.store(y + at, f64x2.add(v128.load(y + at), some))
  }
  const into = y + (j << 3)
  store<f64>(into, lanesSum(s0))
  store<f64>(into, lanesSum(s1), 8)
  store<f64>(into, lanesSum(s2), 16)
  store<f64>(into, lanesSum(s3), 24)
}

// y ← Ax. Reads only the lower triangle of A.
export function multiplySymmetric(a: usize, x: usize, y: usize, n: usize): void {
  memory.fill(y, 0, n << 3)
  const stride = n << 3
  for (let first: usize = 0; first < n; first += 4) {
    const isFull = first + 4 <= n
    if (isFull) multiplyFour(a + first * stride, stride, x, y, first)
    // The rest of these rows: a small triangle, or everything if there are fewer than four.
    for (let i = first; i < min(first + 4, n); i++) {
      const row = a + i * stride
      const own = load<f64>(x + (i << 3))
      let sum = load<f64>(y + (i << 3)) + load<f64>(row + (i << 3)) * own
      for (let j = isFull ? first : 0; j < i; j++) {
        const value = load<f64>(row + (j << 3))
        sum += value * load<f64>(x + (j << 3))
        store<f64>(y + (j << 3), load<f64>(y + (j << 3)) + value * own)
      }
      store<f64>(y + (i << 3), sum)
    }
  }
}

// y ← Σ partᵢ·vectorᵢ
export function combine(parts: usize, vectors: usize, y: usize, count: usize, n: usize): void {
  memory.fill(y, 0, n << 3)
  for (const end = parts + (count << 3); parts < end; parts += 8, vectors += n << 3) take(-load<f64>(parts), vectors, y, n)
}

// Normalises x to length 1, unless it is 0. Returns its former length.
export function unitVector(x: usize, n: usize): f64 {
  const end = x + (n << 3)
  let most: f64 = 0
  let squares: f64 = 0
  for (let at = x; at < end; at += 8) if (abs(load<f64>(at)) > most) most = abs(load<f64>(at))
  if (most == 0) return 0
  for (let at = x; at < end; at += 8) squares += (load<f64>(at) / most) * (load<f64>(at) / most)
  const length = most * sqrt(squares)
  for (let at = x; at < end; at += 8) store<f64>(at, load<f64>(at) / length)
  return length
}

// Replaces the diagonal [n] of a tridiagonal matrix by its eigenvalues, with the implicit QL method. The off-diagonal [n] follows it.
export function diagonalize(diagonal: usize, n: usize): void {
  const beside = n << 3, last = diagonal + beside - 8
  for (let l = diagonal; l <= last; l += 8)
    for (let round = 0; round < 60; round++) {
      let m = l
      while (m < last && abs(load<f64>(m + beside)) > f64.EPSILON * (abs(load<f64>(m)) + abs(load<f64>(m, 8)))) m += 8
      if (m == l) break
      let g = (load<f64>(l, 8) - load<f64>(l)) / (2 * load<f64>(l + beside)), r = sqrt(g * g + 1)
      g = load<f64>(m) - load<f64>(l) + load<f64>(l + beside) / (g + (g < 0 ? -r : r))
      let s = 1.0, c = 1.0, p = 0.0, i = m - 8
      for (; i >= l; i -= 8) {
        const f = s * load<f64>(i + beside), b = c * load<f64>(i + beside)
        r = sqrt(f * f + g * g)
        store<f64>(i + beside, r, 8)
        if (r == 0) break
        s = f / r
        c = g / r
        g = load<f64>(i, 8) - p
        r = (load<f64>(i) - g) * s + 2 * c * b
        p = s * r
        store<f64>(i, g + p, 8)
        g = c * r - b
      }
      store<f64>(i, load<f64>(i, 8) - p, 8)
      if (i < l) store<f64>(l + beside, g)
      store<f64>(m + beside, 0)
    }
}

// Fills x [n] with the uniform numbers of `rng(1, stream)` from draw `first` on, minus ½.
export function drawVector(stream: u32, first: u32, x: usize, n: i32): void {
  philox(1, stream, 0, 0, first, x, n)
  for (let j = n - 1; j >= 0; j--) store<f64>(x + 8 * j, (f64(load<u32>(x + 4 * j)) + 0.5) / 4294967296 - 0.5)
}
