// Element-wise operations on one, two or three arrays of n elements. Addresses are in bytes; `op` is 0 sum, 1 max, 2 min.

const SUM = 0
const MAX = 1

// `op` is a constant wherever this is inlined, so only one branch remains.
@inline
function combineLanes<T>(op: i32, a: v128, b: v128): v128 {
  if (op == SUM) return v128.add<T>(a, b)
  if (sizeof<T>() == 4 && isInteger<T>()) return op == MAX ? i32x4.max_s(a, b) : i32x4.min_s(a, b)
  return op == MAX ? v128.max<T>(a, b) : v128.min<T>(a, b)
}

@inline
function combine<T>(op: i32, a: T, b: T): T {
  if (op == SUM) return (a + b) as T
  return op == MAX ? max<T>(a, b) : min<T>(a, b)
}

// With `alsoToB`, which is a constant like `op`, the result also replaces b.
@inline
function reduceInto<T>(op: i32, a: usize, b: usize, into: usize, n: usize, alsoToB: bool): void {
  const bytes = n * sizeof<T>()
  const end = a + bytes
  const blocks = a + (bytes & ~63)
  for (; a < blocks; a += 64, b += 64, into += 64) {
    const r0 = combineLanes<T>(op, v128.load(a), v128.load(b))
    const r1 = combineLanes<T>(op, v128.load(a, 16), v128.load(b, 16))
    const r2 = combineLanes<T>(op, v128.load(a, 32), v128.load(b, 32))
    const r3 = combineLanes<T>(op, v128.load(a, 48), v128.load(b, 48))
    v128.store(into, r0)
    v128.store(into, r1, 16)
    v128.store(into, r2, 32)
    v128.store(into, r3, 48)
    if (alsoToB) {
      v128.store(b, r0)
      v128.store(b, r1, 16)
      v128.store(b, r2, 32)
      v128.store(b, r3, 48)
    }
  }
  for (; a < end; a += sizeof<T>(), b += sizeof<T>(), into += sizeof<T>()) {
    const r = combine<T>(op, load<T>(a), load<T>(b))
    store<T>(into, r)
    if (alsoToB) store<T>(b, r)
  }
}

// Not inlined, because the compiler would merge the loops of all operations into one that computes each, and then selects.
function sumInto<T>(a: usize, b: usize, into: usize, n: usize): void {
  reduceInto<T>(SUM, a, b, into, n, false)
}

@inline
function reduceOf<T>(op: i32, a: usize, b: usize, into: usize, n: usize, alsoToB: bool): void {
  if (op == SUM && !alsoToB) sumInto<T>(a, b, into, n)
  else if (op == SUM) reduceInto<T>(SUM, a, b, into, n, alsoToB)
  else if (op == MAX) reduceInto<T>(MAX, a, b, into, n, alsoToB)
  else reduceInto<T>(2, a, b, into, n, alsoToB)
}

export function reduceFloat32(op: i32, a: usize, b: usize, into: usize, n: usize): void {
  reduceOf<f32>(op, a, b, into, n, false)
}
export function reduceFloat64(op: i32, a: usize, b: usize, into: usize, n: usize): void {
  reduceOf<f64>(op, a, b, into, n, false)
}
export function reduceInt32(op: i32, a: usize, b: usize, into: usize, n: usize): void {
  reduceOf<i32>(op, a, b, into, n, false)
}
export function reduceBothFloat32(op: i32, a: usize, b: usize, n: usize): void {
  reduceOf<f32>(op, a, b, a, n, true)
}
export function reduceBothFloat64(op: i32, a: usize, b: usize, n: usize): void {
  reduceOf<f64>(op, a, b, a, n, true)
}
export function reduceBothInt32(op: i32, a: usize, b: usize, n: usize): void {
  reduceOf<i32>(op, a, b, a, n, true)
}

@inline
function axpyOf<T>(alpha: T, x: usize, y: usize, n: usize): void {
  const factor = v128.splat<T>(alpha)
  const bytes = n * sizeof<T>()
  const end = x + bytes
  const blocks = x + (bytes & ~63)
  for (; x < blocks; x += 64, y += 64) {
    v128.store(y, v128.add<T>(v128.load(y), v128.mul<T>(factor, v128.load(x))))
    v128.store(y, v128.add<T>(v128.load(y, 16), v128.mul<T>(factor, v128.load(x, 16))), 16)
    v128.store(y, v128.add<T>(v128.load(y, 32), v128.mul<T>(factor, v128.load(x, 32))), 32)
    v128.store(y, v128.add<T>(v128.load(y, 48), v128.mul<T>(factor, v128.load(x, 48))), 48)
  }
  for (; x < end; x += sizeof<T>(), y += sizeof<T>()) store<T>(y, (load<T>(y) + alpha * load<T>(x)) as T)
}

@inline
function scaleOf<T>(alpha: T, x: usize, n: usize): void {
  const factor = v128.splat<T>(alpha)
  const bytes = n * sizeof<T>()
  const end = x + bytes
  const blocks = x + (bytes & ~63)
  for (; x < blocks; x += 64) {
    v128.store(x, v128.mul<T>(factor, v128.load(x)))
    v128.store(x, v128.mul<T>(factor, v128.load(x, 16)), 16)
    v128.store(x, v128.mul<T>(factor, v128.load(x, 32)), 32)
    v128.store(x, v128.mul<T>(factor, v128.load(x, 48)), 48)
  }
  for (; x < end; x += sizeof<T>()) store<T>(x, (alpha * load<T>(x)) as T)
}

export function axpyFloat32(alpha: f32, x: usize, y: usize, n: usize): void {
  axpyOf<f32>(alpha, x, y, n)
}
export function axpyFloat64(alpha: f64, x: usize, y: usize, n: usize): void {
  axpyOf<f64>(alpha, x, y, n)
}
export function scaleFloat32(alpha: f32, x: usize, n: usize): void {
  scaleOf<f32>(alpha, x, n)
}
export function scaleFloat64(alpha: f64, x: usize, n: usize): void {
  scaleOf<f64>(alpha, x, n)
}

// eˣ to float32 precision, for results from 1e-38 to 3e38: e^x = 2^n·e^r with |r| ≤ ln 2 / 2 (Moshier, Cephes, expf).
@inline
function expLanes(x: v128): v128 {
  const inside = f32x4.pmin(f32x4.pmax(x, f32x4.splat(-87)), f32x4.splat(88))
  const n = f32x4.nearest(f32x4.mul(inside, f32x4.splat(1.44269504088896341)))
  const high = f32x4.sub(inside, f32x4.mul(n, f32x4.splat(0.693359375)))
  const r = f32x4.add(high, f32x4.mul(n, f32x4.splat(2.12194440e-4)))
  let y = f32x4.add(f32x4.mul(r, f32x4.splat(1.9875691500e-4)), f32x4.splat(1.3981999507e-3))
  y = f32x4.add(f32x4.mul(r, y), f32x4.splat(8.3334519073e-3))
  y = f32x4.add(f32x4.mul(r, y), f32x4.splat(4.1665795894e-2))
  y = f32x4.add(f32x4.mul(r, y), f32x4.splat(1.6666665459e-1))
  y = f32x4.add(f32x4.mul(r, y), f32x4.splat(5.0000001201e-1))
  y = f32x4.add(f32x4.mul(f32x4.mul(r, r), y), f32x4.add(r, f32x4.splat(1)))
  return i32x4.add(y, i32x4.shl(i32x4.trunc_sat_f32x4_s(n), 23))
}

export function exp(x: usize, n: usize): void {
  const end = x + (n << 2)
  for (; x + 16 <= end; x += 16) v128.store(x, expLanes(v128.load(x)))
  for (; x < end; x += 4) store<f32>(x, f32x4.extract_lane(expLanes(v128.load32_splat(x)), 0))
}
