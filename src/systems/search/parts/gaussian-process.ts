/**
 * Gaussian-process regression on the points of a search space, with a Matérn-5/2 kernel function and one length scale per axis.
 * @see Rasmussen, Williams, Gaussian processes for machine learning, 2006, algorithm 2.1 and equation 5.9
 */
import { solvePositive } from '../../../base/solve-positive.ts'
import type { Axis } from './space.ts'

type Point = readonly number[]

/** Predicts the mean and the standard deviation of the function at a point. */
export type Posterior = (point: Point) => { readonly mean: number; readonly deviation: number }

/** The logarithms of the signal variance, the noise variance and each length scale. */
export type LogScales = readonly number[]

/** Log-normal priors for values with variance 1. They keep the scales sensible while there are few points. */
const priors = { signal: { mean: 0, deviation: 2 }, noise: { mean: -7, deviation: 3 }, length: { mean: -0.5, deviation: 1.25 } }
const minLogNoise = Math.log(1e-8)
const minPivot = 1e-12
const fitSteps = 20

/** Finds the most probable scales. It follows the signs of the gradient (Rprop), so it needs no line search. */
export function fitScales(axes: readonly Axis[], points: readonly Point[], values: readonly number[]): LogScales {
  const prior = [priors.signal, priors.noise, ...axes.map(() => priors.length)]
  const scales = prior.map(({ mean }) => mean)
  const moves = scales.map(() => 0)
  for (let step = 0; step < fitSteps; step++) {
    for (const [at, slope] of likelihoodGradient(axes, points, values, scales).entries()) {
      const sign = Math.sign(slope - (scales[at] - prior[at].mean) / prior[at].deviation ** 2) || 0
      moves[at] = sign * Math.min(1, moves[at] === 0 ? 0.4 : Math.abs(moves[at]) * (sign * moves[at] > 0 ? 1.2 : 0.5))
      scales[at] += moves[at]
    }
    scales[1] = Math.max(scales[1], minLogNoise)
  }
  return scales
}

/** Conditions the process on values at some points. Its prior mean is 0. */
export function posterior(axes: readonly Axis[], points: readonly Point[], values: readonly number[], scales: LogScales): Posterior {
  const n = points.length
  const kernel = new Matern(axes, scales)
  const factor = kernel.matrix(points)
  const weights = Float64Array.from(values)
  solvePositive(factor, n, [weights], minPivot)
  const solved = new Float64Array(n)
  return (point) => {
    let mean = 0
    let variance = kernel.signal
    for (let i = 0; i < n; i++) {
      let sum = kernel.covariance(kernel.distance(point, points[i]))
      mean += sum * weights[i]
      for (let k = 0; k < i; k++) sum -= factor[i * n + k] * solved[k]
      solved[i] = sum / factor[i * n + i]
      variance -= solved[i] ** 2
    }
    return { mean, deviation: Math.sqrt(Math.max(variance, minPivot)) }
  }
}

/** The gradient of the log marginal likelihood: ½ tr((ααᵀ − K⁻¹) ∂K), with α = K⁻¹y. */
function likelihoodGradient(axes: readonly Axis[], points: readonly Point[], values: readonly number[], scales: LogScales): number[] {
  const n = points.length
  const kernel = new Matern(axes, scales)
  const alpha = Float64Array.from(values)
  const inverse = points.map((_, i) => new Float64Array(n).fill(1, i, i + 1))
  solvePositive(kernel.matrix(points), n, [alpha, ...inverse], minPivot)
  const gradient = scales.map(() => 0)
  for (let i = 0; i < n; i++) {
    const own = 0.5 * (alpha[i] ** 2 - inverse[i][i])
    gradient[0] += own * kernel.signal
    gradient[1] += own * kernel.noise
    for (let j = 0; j < i; j++) {
      const weight = alpha[i] * alpha[j] - inverse[i][j]
      const r = kernel.distance(points[i], points[j])
      gradient[0] += weight * kernel.covariance(r)
      const slope = (weight * kernel.signal * (1 + r) * Math.exp(-r)) / 3
      for (let at = 0; at < axes.length; at++) gradient[2 + at] += slope * kernel.squares[at]
    }
  }
  return gradient
}

class Matern {
  readonly signal: number
  readonly noise: number
  /** The squared differences along each axis, from the last call of `distance`. */
  readonly squares: Float64Array
  readonly #axes: readonly Axis[]
  readonly #weights: readonly number[]

  constructor(axes: readonly Axis[], [signal, noise, ...lengths]: LogScales) {
    this.signal = Math.exp(signal)
    this.noise = Math.exp(noise)
    this.squares = new Float64Array(axes.length)
    this.#axes = axes
    this.#weights = lengths.map((length) => 5 * Math.exp(-2 * length))
  }

  /** √5 times the distance in length scales. Different choices are 1 apart. */
  distance(a: Point, b: Point): number {
    let sum = 0
    for (let at = 0; at < a.length; at++) {
      const difference = this.#axes[at].choices > 0 ? Number(a[at] !== b[at]) : a[at] - b[at]
      this.squares[at] = difference * difference * this.#weights[at]
      sum += this.squares[at]
    }
    return Math.sqrt(sum)
  }

  covariance(r: number): number {
    return this.signal * (1 + r + (r * r) / 3) * Math.exp(-r)
  }

  /** The lower triangle of the covariance matrix, with the noise. */
  matrix(points: readonly Point[]): Float64Array {
    const n = points.length
    const matrix = new Float64Array(n * n)
    for (let i = 0; i < n; i++) {
      for (let j = 0; j < i; j++) matrix[i * n + j] = this.covariance(this.distance(points[i], points[j]))
      matrix[i * n + i] = this.signal + this.noise
    }
    return matrix
  }
}
