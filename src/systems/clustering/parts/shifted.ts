/**
 * Adds `by` to every element of the centres. K-means ignores the shift that a dataset adds to each value, because it moves rows and centres
 * alike. So only the centres that are passed in or returned need the shift.
 */
export function shifted<Centres extends Float32Array | Float64Array>(centres: ArrayLike<number>, by: number, into: Centres): Centres {
  if (by === 0) into.set(centres)
  else for (let i = 0; i < into.length; i++) into[i] = centres[i] + by
  return into
}
