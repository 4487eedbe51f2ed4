/** Stochastic gradient descent for linear models. This is the typed wrapper of assembly/sgd-rows.ts. */
import type { Segment } from '../memory/segment.ts'
import { requireRoom } from './checks.ts'
import { addressesOf } from './kernel-memory.ts'
import { exportsFor } from './load.ts'
import { visitArguments, type VisitedRows, visitType } from './stored-rows.ts'

/** The classification losses, then the regression losses. */
export const sgdLosses = [
  'hinge',
  'perceptron',
  'logLoss',
  'modifiedHuber',
  'squaredHinge',
  'squaredError',
  'huber',
  'epsilonInsensitive',
  'squaredEpsilonInsensitive',
] as const

/**
 * Learning rate schedules. The caller sets the rate for `constant` and `adaptive`; `optimal` is 1 / (α·(t₀ + t)), and `invscaling` η₀ / tᵖ.
 */
export const schedules = ['constant', 'optimal', 'invscaling', 'adaptive'] as const

/**
 * The settings are: loss, ε, α, L1 ratio (−1: no penalty), whether there is an intercept, schedule, power, t₀ or η₀, first averaged step
 * (0: none).
 */
export const settingWords = 9

/**
 * The indices of the state that an output keeps between rows. The weights are `scale` times the stored weights w.
 * Their averages are (v + `averageA`·w) / `averageB`, with the stored averages v.
 */
export const sgdState = { scale: 0, intercept: 1, step: 2, rate: 3, shrunk: 4, averageA: 5, averageB: 6, averageIntercept: 7 } as const

/** One output of a linear model during SGD. */
export interface SgdOutput {
  /** {@link sgdState} */
  readonly state: Float64Array
  /** The weights, the L1 penalty applied to them so far, and their averages, `[3, d]`. */
  readonly weights: Float64Array
}

/** The kernels on `segment`, which must contain all arrays. */
export function sgdKernels(segment: Segment) {
  const wasm = exportsFor(segment)
  return {
    /**
     * Takes one step for each row in `order`.
     * @param targets - Class numbers, with class `positive` against the rest; values if `positive` is NaN
     * @returns the sum of the losses, each measured before the step of its row
     */
    visit(
      rows: VisitedRows,
      order: Int32Array,
      targets: Float64Array,
      weights: Float64Array | undefined,
      positive: number,
      settings: Float64Array,
      of: SgdOutput,
    ): number {
      requireRoom('visit', 'settings', settings, settingWords)
      requireRoom('visit', 'weights', of.weights, 3 * rows.width)
      const kernel = wasm[`visitRows${visitType(rows)}`]
      const output = addressesOf(settings, of.state, of.weights)
      return kernel(...visitArguments(rows), order.byteOffset, order.length, ...addressesOf(targets, weights), positive, ...output)
    },
  }
}
