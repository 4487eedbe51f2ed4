/**
 * The kernel of stochastic gradient descent on linear models: the typed face of assembly/sgd-rows.ts on one segment.
 * @packageDocumentation
 */
import type { Segment } from '../memory/segment.ts'
import { requireRoom } from './checks.ts'
import type { DesignRows } from './linear.ts'
import { exportsFor } from './load.ts'

/** Losses of classes, then of values. */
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

/** How steps grow smaller: as they are told (`constant`, `adaptive`), 1 / (α·(t₀ + t)), η₀ / tᵖ. */
export const schedules = ['constant', 'optimal', 'invscaling', 'adaptive'] as const

/** Words of the settings: loss, ε, α, share of l1 (−1: no penalty), whether there is an intercept, schedule, power, t₀ or η₀, first step that is averaged (0: none). */
export const settingWords = 9

/**
 * Words that an output remembers between rows, by name. The weights are `scale` times the stored ones w, and their averages are (v + `averageA`·w) / `averageB` of the
 * stored averages v.
 */
export const sgdState = { scale: 0, intercept: 1, step: 2, rate: 3, shrunk: 4, averageA: 5, averageB: 6, averageIntercept: 7 } as const

/** One output of a model that is learned row by row. */
export interface SgdOutput {
  /** {@link sgdState} */
  readonly state: Float64Array
  /** Weights, what the penalty has taken of them, and their averages `[3, d]`. */
  readonly weights: Float64Array
}

export interface SgdKernels {
  /**
   * Visits rows in the order of their numbers.
   * @param targets - Class numbers of which `positive` stands against all others; values where it is NaN
   * @returns the sum of the losses, each before the step of its row
   */
  visit(
    rows: DesignRows,
    order: Int32Array,
    targets: Float64Array,
    weights: Float64Array | undefined,
    positive: number,
    settings: Float64Array,
    of: SgdOutput,
  ): number
}

type Visit = (...all: number[]) => number

/** The kernels on `segment`, in which every array must lie. */
export function sgdKernels(segment: Segment): SgdKernels {
  const wasm = exportsFor(segment) as unknown as Readonly<Record<'visitRowsFloat32' | 'visitRowsFloat64', Visit>>
  return {
    visit(rows, order, targets, weights, positive, settings, of) {
      requireRoom('visit', 'settings', settings, settingWords)
      requireRoom('visit', 'weights', of.weights, 3 * rows.width)
      return wasm[rows.values instanceof Float32Array ? 'visitRowsFloat32' : 'visitRowsFloat64'](
        rows.starts?.byteOffset ?? 0,
        rows.columns?.byteOffset ?? 0,
        rows.values.byteOffset,
        rows.width,
        order.byteOffset,
        order.length,
        targets.byteOffset,
        weights?.byteOffset ?? 0,
        positive,
        settings.byteOffset,
        of.state.byteOffset,
        of.weights.byteOffset,
      )
    },
  }
}
