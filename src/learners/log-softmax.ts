/** Logarithms of the shares of {@link softmax}, in place. They stay finite where a share is too small for a float64. @param scores - `[rows, classes]` */
export function logSoftmax(scores: Float64Array, classes: number): Float64Array {
  for (let first = 0; first < scores.length; first += classes) {
    let most = Number.NEGATIVE_INFINITY
    for (let c = first; c < first + classes; c++) most = Math.max(most, scores[c])
    let sum = 0
    for (let c = first; c < first + classes; c++) sum += Math.exp(scores[c] - most)
    // One after the other: log(sum) is lost in the sum of both where `most` is large.
    for (let c = first; c < first + classes; c++) scores[c] = scores[c] - most - Math.log(sum)
  }
  return scores
}
