/** The largest difference between the expected numbers and the first ones of `got`. */
export function largestDifference(got: ArrayLike<number>, expected: ArrayLike<number>): number {
  return Array.from(expected).reduce((largest, value, at) => Math.max(largest, Math.abs(got[at]! - value)), 0)
}
