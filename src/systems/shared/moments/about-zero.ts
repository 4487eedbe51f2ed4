/**
 * Workers usually merge moments through a slot for the mean of each worker. Between sites, a slot would reveal the mean of one site. So
 * the sites sum their moments about 0 instead, and all use the first slot. A slot is `[weight | mean]`.
 */

/** `squares` has one element for each column, or the packed upper triangle of all products. */
function addProducts(squares: Float64Array, slot: Float64Array, sign: 1 | -1): void {
  const [weight, mean] = [sign * slot[0], slot.subarray(1)]
  const isDiagonal = squares.length === mean.length
  for (let i = 0, at = 0; i < mean.length; i++) {
    const diagonal = at
    for (let j = i; j < (isDiagonal ? i + 1 : mean.length); j++) squares[at++] += weight * mean[i] * mean[j]
    squares[diagonal] = Math.max(0, squares[diagonal])
  }
}

/** Turns moments about the mean of one site into terms of a sum, in place. */
export function aboutZero(squares: Float64Array, slot: Float64Array): void {
  addProducts(squares, slot, 1)
  for (let j = 1; j < slot.length; j++) slot[j] *= slot[0]
}

/** Turns the totals of {@link aboutZero} into the moments about the mean of all sites. */
export function aboutMean(squares: Float64Array, slot: Float64Array): void {
  for (let j = 1; j < slot.length; j++) slot[j] = slot[0] && slot[j] / slot[0]
  addProducts(squares, slot, -1)
}
