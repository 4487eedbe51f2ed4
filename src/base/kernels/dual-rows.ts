/** Dual coordinate descent for linear SVMs. This is the typed wrapper of assembly/dual-rows.ts. */
import type { Segment } from '../memory/segment.ts'
import { requireRoom } from './checks.ts'
import { addressesOf } from './kernel-memory.ts'
import { exportsFor } from './load.ts'
import { visitArguments, type VisitedRows, visitType } from './stored-rows.ts'

/**
 * The state of a row has four numbers: its multiplier, the step for a slope of 1 (0 until it is needed), the loss's diagonal term, and the
 * multiplier's bound, which is negative for rows of the other class.
 */
export const dualWords = 4

/** The state of one SVM, and the order in which its rows are visited. */
export interface DualMachine {
  /** `[rows, dualWords]` */
  readonly kept: Float64Array
  /** `[width + 1]`, with the intercept last. */
  readonly weights: Float64Array
  /** The squared value of the intercept's column, or 0 without an intercept. */
  readonly share: number
  readonly order: Int32Array
  /** Receives the largest slope of the sweep, `[1]`. */
  readonly largest: Float64Array
}

/** The settings of one sweep. */
export interface DualSweep {
  /** A row is set aside if its slope presses its multiplier against a bound by more than this. */
  readonly most: number
  /** Slopes up to this cause no update. */
  readonly least: number
  /** The seed for the order of the rows. */
  readonly seed: number
}

/** The kernels on `segment`, which must contain all arrays. */
export function dualKernels(segment: Segment) {
  const wasm = exportsFor(segment)
  return {
    /**
     * Visits the first `count` rows of `order` once each, in random order. @returns how many remain; the rows that were set aside follow them
     */
    sweep(
      rows: VisitedRows,
      { kept, weights, share, order, largest }: DualMachine,
      count: number,
      { most, least, seed }: DualSweep,
    ): number {
      requireRoom('sweep', 'order', order, count)
      requireRoom('sweep', 'weights', weights, rows.width + 1)
      const kernel = wasm[`sweepDual${visitType(rows)}`]
      return kernel(
        ...visitArguments(rows),
        order.byteOffset,
        count,
        ...addressesOf(kept, weights),
        share,
        most,
        least,
        largest.byteOffset,
        seed,
      )
    },
  }
}
