/**
 * Centres moved by `by` in every column. K-means works on rows without the shift that their data set adds to each value: it moves rows and centres alike, so
 * only centres that come in or go out need it.
 */
export function shifted<Centres extends Float32Array | Float64Array>(centres: ArrayLike<number>, by: number, into: Centres): Centres {
  for (let i = 0; i < into.length; i++) into[i] = centres[i] + by
  return into
}
