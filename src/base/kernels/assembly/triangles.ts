// Packs and unpacks scatter matrices. A packed matrix has the rows of its upper triangle one after the other.
import { axpyFloat64 } from './elementwise'

// packed = gram − sums·sumsᵀ/weight, for the upper triangle of gram [d, stride].
export function packScatter(gram: usize, stride: usize, sums: usize, weight: f64, d: usize, packed: usize): void {
  for (let i: usize = 0; i < d; i++, gram += stride << 3) {
    const own = load<f64>(sums + (i << 3))
    for (let at = i << 3; at < d << 3; at += 8, packed += 8) store<f64>(packed, load<f64>(gram + at) - (own * load<f64>(sums + at)) / weight)
  }
}

// Number of columns that are transposed at a time.
const tile: usize = 16

// Writes a packed matrix to the lower triangle of into [d, d]. It works in tiles, because it reads along rows and writes along columns.
export function unpackScatter(packed: usize, d: usize, into: usize): void {
  for (let right: usize = 0; right < d; right += tile) {
    const end = min(d, right + tile)
    for (let i: usize = 0, row = packed; i < end; i++, row += (d - i) << 3)
      for (let j = max(i, right); j < end; j++) store<f64>(into + ((j * d + i) << 3), load<f64>(row + (j << 3)))
  }
}

// Adds weight·x·xᵀ to the lower triangle of into [d, d].
export function addOuterProduct(x: usize, weight: f64, d: usize, into: usize): void {
  for (let i: usize = 0; i < d; i++, into += d << 3) axpyFloat64(weight * load<f64>(x + (i << 3)), x, into, i + 1)
}
