// Reductions of whole arrays to one number. Sums run in float64 lanes, several chains at once to hide the latency of an addition.

import { lanesSum, two } from './basics'

@inline
function sumOf<T>(x: usize, n: usize): f64 {
  let s0 = f64x2.splat(0)
  let s1 = s0
  let s2 = s0
  let s3 = s0
  const pair: usize = 2 * sizeof<T>()
  const end = x + n * sizeof<T>()
  const blocks = x + (n & ~7) * sizeof<T>()
  for (; x < blocks; x += 4 * pair) {
    s0 = f64x2.add(s0, two<T>(x))
    s1 = f64x2.add(s1, two<T>(x + pair))
    s2 = f64x2.add(s2, two<T>(x + 2 * pair))
    s3 = f64x2.add(s3, two<T>(x + 3 * pair))
  }
  let sum = lanesSum(f64x2.add(f64x2.add(s0, s1), f64x2.add(s2, s3)))
  for (; x < end; x += sizeof<T>()) sum += load<T>(x) as f64
  return sum
}

export function sumFloat32(x: usize, n: usize): f64 {
  return sumOf<f32>(x, n)
}
export function sumFloat64(x: usize, n: usize): f64 {
  return sumOf<f64>(x, n)
}

@inline
function dotOf<T>(x: usize, y: usize, n: usize): f64 {
  let s0 = f64x2.splat(0)
  let s1 = s0
  let s2 = s0
  let s3 = s0
  const pair: usize = 2 * sizeof<T>()
  const end = x + n * sizeof<T>()
  const blocks = x + (n & ~7) * sizeof<T>()
  for (; x < blocks; x += 4 * pair, y += 4 * pair) {
    s0 = f64x2.add(s0, f64x2.mul(two<T>(x), two<T>(y)))
    s1 = f64x2.add(s1, f64x2.mul(two<T>(x + pair), two<T>(y + pair)))
    s2 = f64x2.add(s2, f64x2.mul(two<T>(x + 2 * pair), two<T>(y + 2 * pair)))
    s3 = f64x2.add(s3, f64x2.mul(two<T>(x + 3 * pair), two<T>(y + 3 * pair)))
  }
  let sum = lanesSum(f64x2.add(f64x2.add(s0, s1), f64x2.add(s2, s3)))
  for (; x < end; x += sizeof<T>(), y += sizeof<T>()) sum += (load<T>(x) as f64) * (load<T>(y) as f64)
  return sum
}

export function dotFloat32(x: usize, y: usize, n: usize): f64 {
  return dotOf<f32>(x, y, n)
}
export function dotFloat64(x: usize, y: usize, n: usize): f64 {
  return dotOf<f64>(x, y, n)
}

@inline
function maxOf<T>(x: usize, n: usize): T {
  let largest = (-Infinity) as T
  const bytes = n * sizeof<T>()
  const end = x + bytes
  const blocks = x + (bytes & ~63)
  if (x < blocks) {
    let m0 = v128.splat<T>(largest)
    let m1 = m0
    let m2 = m0
    let m3 = m0
    for (; x < blocks; x += 64) {
      m0 = v128.max<T>(m0, v128.load(x))
      m1 = v128.max<T>(m1, v128.load(x, 16))
      m2 = v128.max<T>(m2, v128.load(x, 32))
      m3 = v128.max<T>(m3, v128.load(x, 48))
    }
    m0 = v128.max<T>(v128.max<T>(m0, m1), v128.max<T>(m2, m3))
    if (sizeof<T>() == 4) {
      largest = max<T>(max<T>(v128.extract_lane<T>(m0, 0), v128.extract_lane<T>(m0, 1)), v128.extract_lane<T>(m0, 2))
      largest = max<T>(largest, v128.extract_lane<T>(m0, 3))
    } else largest = max<T>(v128.extract_lane<T>(m0, 0), v128.extract_lane<T>(m0, 1))
  }
  for (; x < end; x += sizeof<T>()) largest = max<T>(largest, load<T>(x))
  return largest
}

export function maxFloat32(x: usize, n: usize): f32 {
  return maxOf<f32>(x, n)
}
export function maxFloat64(x: usize, n: usize): f64 {
  return maxOf<f64>(x, n)
}
