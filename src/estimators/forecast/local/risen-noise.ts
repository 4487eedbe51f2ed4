/** Finds the time since which the errors of a series have been clearly larger than before. */
import { meanOver, quantileOver } from '../past.ts'

/** A rise needs this many errors on each side. Fewer may be a few wild values, or one jump of the level. */
const fewestErrors = 7

/**
 * The errors since the noise has risen, or undefined if it has not, or has fallen again. The likeliest start of a rise must beat steady
 * noise by the Bayesian information criterion.
 * @param tame - The absolute errors, with limited shocks, and with NaN for wild values
 * @param full - The same errors in their full size
 */
export function errorsSinceRise(tame: Float64Array, full: Float64Array): Float64Array | undefined {
  const latest = meanOf(lastErrors(tame, full, fewestErrors))
  let best: { errors?: Float64Array; gain: number } = { gain: Math.log(tame.length) }
  for (let steps = fewestErrors; steps < tame.length; steps = Math.round(steps * Math.SQRT2)) {
    const [before, errors] = [tame.subarray(0, -steps).filter(Number.isFinite), lastErrors(tame, full, steps)]
    const since = errors.filter(Number.isFinite)
    const [low, high] = [meanOf(before), meanOf(since)]
    const lasts = high > low && latest / high > low / latest
    if (!lasts || Math.min(before.length, since.length) < fewestErrors) continue
    // This is the logarithm of the ratio of the likelihoods, if the errors have Laplace distributions.
    const common = (before.length * low + since.length * high) / (before.length + since.length)
    const gain = before.length * Math.log(common / low) + since.length * Math.log(common / high)
    if (gain > best.gain) best = { errors, gain }
  }
  return best.errors
}

const meanOf = (errors: Float64Array): number => meanOver(errors.length, (at) => errors[at])

/** The errors of the last steps. A shock or a wild value counts in full, unless it also stands out among these. */
function lastErrors(tame: Float64Array, full: Float64Array, steps: number): Float64Array {
  const [limited, given] = [tame.subarray(-steps), full.subarray(-steps)]
  const limit = 5 * quantileOver(given.length, 0.5, (at) => given[at])
  return given.map((error, at) => (error <= limit ? error : limited[at]))
}
