/** into += other */
export function addTo(into: Float32Array | Float64Array, other: Float32Array | Float64Array): void {
  for (let i = 0; i < into.length; i++) into[i] += other[i]
}

/** The largest absolute value. */
export function largest(values: Float64Array): number {
  let most = 0
  for (let i = 0; i < values.length; i++) most = Math.max(most, Math.abs(values[i]))
  return most
}
