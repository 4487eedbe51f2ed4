/** The logarithm of the temperature is limited to this size, as in scikit-learn. */
const mostLog = 10

/**
 * Finds the temperature T for which softmax(logits / T) has the lowest log loss.
 * @param logits - `[rows, classes]`
 * @param labels - The class number of each row
 * @see Guo, Pleiss, Sun, Weinberger, On calibration of modern neural networks, ICML 2017
 */
export function fitTemperature(logits: ArrayLike<number>, labels: ArrayLike<number>, weights?: ArrayLike<number>): number {
  // The loss is convex in 1 / T, so the sign of its slope tells on which side the minimum lies.
  let [low, high, log] = [-mostLog, mostLog, 0]
  for (let step = 0; step < 100; step++) {
    const factor = Math.exp(log)
    const { slope, curve } = derivatives(logits, labels, weights, factor)
    if (slope === 0) break
    if (slope > 0) high = log
    else low = log
    const newton = Math.log(factor - slope / curve)
    const next = newton >= low && newton <= high && step < 30 ? newton : Math.max(log - 2, (low + high) / 2)
    // Each step of Newton's method doubles the correct digits.
    const isDone = Math.abs(next - log) < (next === newton ? 1e-6 : 1e-10)
    log = next
    if (isDone) break
  }
  return Math.exp(-log)
}

/** The first two derivatives of the loss with respect to the factor 1 / T. */
function derivatives(
  logits: ArrayLike<number>,
  labels: ArrayLike<number>,
  weights: ArrayLike<number> | undefined,
  factor: number,
): { readonly slope: number; readonly curve: number } {
  const classes = logits.length / labels.length
  let slope = 0
  let curve = 0
  for (let row = 0, first = 0; row < labels.length; row++, first += classes) {
    let most = logits[first]
    for (let c = 1; c < classes; c++) most = Math.max(most, logits[first + c])
    let sum = 0
    let mean = 0
    let square = 0
    for (let c = 0; c < classes; c++) {
      const logit = logits[first + c] - most
      const share = logit === 0 ? 1 : Math.exp(factor * logit)
      sum += share
      mean += share * logit
      square += share * logit * logit
    }
    mean /= sum
    const weight = weights ? weights[row] : 1
    slope += weight * (mean - (logits[first + labels[row]] - most))
    curve += weight * (square / sum - mean * mean)
  }
  return { slope, curve }
}
