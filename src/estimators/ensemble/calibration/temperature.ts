import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { workbench } from '../../../data/metrics/workbench.ts'

/** The logarithm of the temperature is limited to this size, as in scikit-learn. */
const mostLog = 10

/**
 * Finds the temperature T for which softmax(logits / T) has the lowest log loss.
 * @param logits - `[rows, classes]`
 * @param labels - The class number of each row
 * @see Guo, Pleiss, Sun, Weinberger, On calibration of modern neural networks, ICML 2017
 */
export function fitTemperature(logits: ArrayLike<number>, labels: ArrayLike<number>, weights?: ArrayLike<number>): number {
  const derivatives = derivativesOf(logits, labels, weights)
  // The loss is convex in 1 / T, so the sign of its slope tells on which side the minimum lies.
  let [low, high, log] = [-mostLog, mostLog, 0]
  for (let step = 0; step < 100; step++) {
    const factor = Math.exp(log)
    const { slope, curve } = derivatives(factor)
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

/** Returns a function for the first two derivatives of the loss with respect to the factor 1 / T. */
function derivativesOf(logits: ArrayLike<number>, labels: ArrayLike<number>, weights?: ArrayLike<number>) {
  const classes = logits.length / labels.length
  const count = labels.length + (labels.length % 2)
  const [below, means, variances] = workbench((allocate) => [classes, 1, 1].map((each) => allocate('float64', each * count, 'logits')))
  for (let row = 0, first = 0; row < labels.length; row++, first += classes) {
    let most = logits[first]
    for (let c = 1; c < classes; c++) most = Math.max(most, logits[first + c])
    for (let c = 0; c < classes; c++) below[c * count + row] = logits[first + c] - most
  }
  return (factor: number) => {
    exportsOn(below).softmaxMoments(...addressesOf(below, means, variances), count, classes, factor)
    let [slope, curve] = [0, 0]
    for (let row = 0; row < labels.length; row++) {
      const weight = weights ? weights[row] : 1
      slope += weight * (means[row] - below[labels[row] * count + row])
      curve += weight * variances[row]
    }
    return { slope, curve }
  }
}
