/** The finite values in rising order. */
export function sortedFinite(values: Float64Array): Float64Array {
  const sorted = values.toSorted()
  const first = sorted.findIndex(Number.isFinite)
  return first < 0 ? sorted.subarray(0, 0) : sorted.subarray(first, sorted.findLastIndex(Number.isFinite) + 1)
}
