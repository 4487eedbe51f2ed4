/** Replaces each float32 code from `at` to `end` with its entry in `table`. NaN and negative codes stay. */
export function recodeColumn(at: usize, end: usize, rowBytes: usize, table: usize): void {
  for (; at < end; at += rowBytes) {
    const code = load<f32>(at)
    // Adding 2²³ leaves a smaller integer in the low bits, which is faster than a conversion.
    if (code >= 0) store<f32>(at, load<f32>(table + <usize>((reinterpret<i32>(code + 8388608) & 0x7fffff) << 2)))
  }
}
