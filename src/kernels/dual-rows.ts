/**
 * The kernel of dual coordinate descent on linear support vector machines: the typed face of assembly/dual-rows.ts on one segment.
 * @packageDocumentation
 */
import type { Segment } from '../memory/segment.ts'
import { requireRoom } from './checks.ts'
import type { DesignRows } from './linear.ts'
import { exportsFor } from './load.ts'

/**
 * What is kept of a row: its multiplier, the step for a slope of 1 (0 until it is needed), what the loss adds to the slope for each unit of the multiplier, and the
 * multiplier's bound, negative for rows of the other class.
 */
export const dualWords = 4

/** A machine, and the order in which its rows are visited. */
export interface DualMachine {
  /** `[rows, dualWords]` */
  readonly kept: Float64Array
  /** `[width + 1]`, the last the intercept. */
  readonly weights: Float64Array
  /** Square of the value of the intercept's column, 0 for none. */
  readonly share: number
  readonly order: Int32Array
  /** Gets the largest slope that was met, `[1]`. */
  readonly largest: Float64Array
}

/** How a sweep treats slopes. */
export interface DualSweep {
  /** Rows whose multiplier is pressed against its bound by more leave. */
  readonly most: number
  /** Slopes up to here are left alone. */
  readonly least: number
  /** Of the order. */
  readonly seed: number
}

export interface DualKernels {
  /** Visits the first `count` rows of the machine's order, by chance, each once. @returns how many of them remain; those that left come next */
  sweep(rows: DesignRows, machine: DualMachine, count: number, how: DualSweep): number
}

type Sweep = (...all: number[]) => number

/** The kernels on `segment`, in which every array must lie. */
export function dualKernels(segment: Segment): DualKernels {
  const wasm = exportsFor(segment) as unknown as Readonly<Record<'sweepDualFloat32' | 'sweepDualFloat64', Sweep>>
  return {
    sweep(rows, { kept, weights, share, order, largest }, count, { most, least, seed }) {
      requireRoom('sweep', 'order', order, count)
      requireRoom('sweep', 'weights', weights, rows.width + 1)
      return wasm[rows.values instanceof Float32Array ? 'sweepDualFloat32' : 'sweepDualFloat64'](
        rows.starts?.byteOffset ?? 0,
        rows.columns?.byteOffset ?? 0,
        rows.values.byteOffset,
        rows.width,
        order.byteOffset,
        count,
        kept.byteOffset,
        weights.byteOffset,
        share,
        most,
        least,
        largest.byteOffset,
        seed,
      )
    },
  }
}
