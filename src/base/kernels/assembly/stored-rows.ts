// Converts dense rows to float64 one at a time, so that kernels which visit single rows need no copy of the table.
import { two } from './basics'

/** Byte offsets in a conversion. Its numbers are float64. */
const KIND: usize = 0
const SCALE: usize = 8
const SHIFT: usize = 16
const ROW: usize = 32

@inline
function scaled(pair: v128, scale: v128, shift: v128): v128 {
  return f64x2.add(f64x2.mul(pair, scale), shift)
}

@inline
function convert<T>(values: usize, first: usize, d: usize, conversion: usize): void {
  const scale = v128.load64_splat(conversion, SCALE)
  const shift = v128.load64_splat(conversion, SHIFT)
  let from = values + first * sizeof<T>()
  let into = conversion + ROW
  const end = from + d * sizeof<T>()
  if (sizeof<T>() == 1)
    for (; from + 4 <= end; from += 4, into += 32) {
      const words = i32x4.extend_low_i16x8_u(i16x8.extend_low_i8x16_u(v128.load32_zero(from)))
      v128.store(into, scaled(f64x2.convert_low_i32x4_s(words), scale, shift))
      v128.store(into, scaled(f64x2.convert_low_i32x4_s(v128.shuffle<i32>(words, words, 2, 3, 0, 1)), scale, shift), 16)
    }
  for (; from + 2 * sizeof<T>() <= end; from += 2 * sizeof<T>(), into += 16) v128.store(into, scaled(two<T>(from), scale, shift))
  if (from < end) store<f64>(into, (load<T>(from) as f64) * load<f64>(conversion, SCALE) + load<f64>(conversion, SHIFT))
}

/** Returns the address of the d values from element `first` on, times the scale, plus the shift. It is valid until the next call. */
export function convertedRow(values: usize, first: usize, d: usize, conversion: usize): usize {
  const kind = load<f64>(conversion, KIND) as i32
  if (kind == 0) convert<f32>(values, first, d, conversion)
  else if (kind == 1) convert<u8>(values, first, d, conversion)
  else if (kind == 2) convert<f64>(values, first, d, conversion)
  else convert<i32>(values, first, d, conversion)
  return conversion + ROW
}
