/**
 * The privacy of repeated Gaussian noise on Poisson samples, by Rényi differential privacy. A step has the divergence
 *
 *     ρ(α) = ln E[(1 − q + q·exp((2z − 1) / 2σ²))^α] / (α − 1),   z ~ N(0, σ²)
 *
 * and T steps have ε = min over α of  T·ρ(α) + ln((α − 1) / α) − ln(δ·α) / (α − 1).
 * @see Mironov, Talwar, Zhang, Rényi differential privacy of the sampled Gaussian mechanism, 2019; Balle et al., Hypothesis testing
 * interpretations and Rényi differential privacy, AISTATS 2020, theorem 21
 */
import { ConfigError } from '../../base/errors.ts'

/** The steps of a private training. */
export interface PrivateSteps {
  /** q, the probability that a client or a row takes part in a step. */
  readonly sampleRate: number
  readonly steps: number
  readonly delta: number
}

/** The range of σ. Below it, epsilon is far beyond any use, and takes long to compute. */
export const noiseRange = { min: 0.05, max: 10_000 } as const

/** The orders α: 1.1 to 10.9, and 12 to 63. Opacus uses the same ones. */
const orders = [...Array.from({ length: 99 }, (_, at) => 1 + (at + 1) / 10), ...Array.from({ length: 52 }, (_, at) => 12 + at)]

/**
 * The epsilon that the steps spend.
 * @param noise - σ, the standard deviation of the noise as a multiple of the clipping norm
 * @param besides - Further steps on the same rows, whose cost is included
 * @throws {ConfigError} if an argument is out of range
 */
export function epsilonOf(noise: number, { sampleRate: q, steps, delta }: PrivateSteps, besides: readonly NoisySteps[] = []): number {
  require(noise >= noiseRange.min && noise <= noiseRange.max, 'noise', `${noiseRange.min} to ${noiseRange.max}`, noise)
  require(q > 0 && q <= 1, 'sample rate', 'a number above 0 and at most 1', q)
  require(delta > 0 && delta < 1, 'delta', 'a number above 0 and below 1', delta)
  require(Number.isInteger(steps) && steps >= 0, 'number of steps', 'an integer of at least 0', steps)
  return epsilonOfAll([{ noise, sampleRate: q, steps }, ...besides], delta)
}

/** Steps with the same noise and sample rate. */
export interface NoisySteps extends Omit<PrivateSteps, 'delta'> {
  readonly noise: number
}

/** The epsilon that several runs spend together. */
export function epsilonOfAll(runs: readonly NoisySteps[], delta: number): number {
  if (runs.every(({ steps }) => steps === 0)) return 0
  const total = (a: number): number => runs.reduce((sum, { noise, sampleRate, steps }) => sum + steps * divergence(noise, sampleRate, a), 0)
  return Math.max(0, Math.min(...orders.map((a) => total(a) + Math.log((a - 1) / a) - Math.log(delta * a) / (a - 1))))
}

/**
 * The lowest noise with which the steps spend at most `epsilon`, to four digits.
 * @throws {ConfigError} if no noise is enough
 */
export function noiseFor(epsilon: number, steps: PrivateSteps, besides: readonly NoisySteps[] = []): number {
  let [low, high]: [number, number] = [noiseRange.min, noiseRange.max]
  const least = epsilonOf(high, steps, besides)
  require(epsilon >= least, 'target epsilon', `at least ${Math.ceil(1000 * least) / 1000} with delta ${steps.delta}`, epsilon)
  while (high > 1.0001 * low) {
    const middle = Math.sqrt(low * high)
    if (epsilonOf(middle, steps, besides) <= epsilon) high = middle
    else low = middle
  }
  return high
}

function require(holds: boolean, name: string, expected: string, got: number): void {
  if (!holds) throw new ConfigError(`privacy: invalid ${name} — expected ${expected}, got ${got}`)
}

/** ρ(α), by the trapezoidal rule. The integrand is smooth and has its mass between 0 and α, so the error is that of rounding. */
function divergence(sigma: number, q: number, alpha: number): number {
  const variance = sigma * sigma
  if (q === 1) return alpha / (2 * variance)
  const width = sigma * Math.min(0.5, sigma / 2)
  // The sum is `scaled`·exp(`largest`), because its terms overflow float64.
  let [largest, scaled] = [Number.NEGATIVE_INFINITY, 0]
  for (let at = 0, z = -10 * sigma; z < alpha + 10 * sigma; z = -10 * sigma + ++at * width) {
    const x = (2 * z - 1) / (2 * variance)
    const logRatio = x < 700 ? Math.log1p(q * Math.expm1(x)) : x + Math.log(q)
    const logTerm = alpha * logRatio - (z * z) / (2 * variance)
    if (logTerm > largest) {
      scaled *= Math.exp(largest - logTerm)
      largest = logTerm
    }
    scaled += Math.exp(logTerm - largest)
  }
  return (largest + Math.log((scaled * width) / (sigma * Math.sqrt(2 * Math.PI)))) / (alpha - 1)
}
