/**
 * The conversation of the workers with the driver of a live source. Every worker asks for the rows itself, so none waits in a collective
 * while the source is silent.
 *
 *     each worker   { kind: 'rows', step }  →  StepRows
 *     rank 0        Results                 →  the driver's bookmark, as text for the next checkpoint
 */
import type { StreamTask } from './block.ts'
import type { Extreme } from './extreme-values.ts'
import type { StreamScores } from './running-scores.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { State } from '../../../engine/roles/role.ts'

/** The largest number of classes in a live source. */
export const mostLiveClasses = 1000

/** The name of the driver's bookmark in the state of rank 0. */
export const bookmarkName = 'stream:bookmark'

/** The task and the raw columns of a stream. The driver of a live source passes them as `input.live`. */
export interface RawShape {
  readonly task: StreamTask
  /** For each column, its number of categories; 0 for numbers. */
  readonly categories: readonly number[]
  /** The positions of the columns with dates. The target follows the last feature. */
  readonly dates?: readonly number[]
}

/** Raw rows. Categories and classes are codes, and missing values are NaN. */
export interface RawRows {
  readonly rows: number
  readonly features: F64
  readonly targets: F64
}

/** Raw rows of any type, in which an element means value·scale + shift. */
export interface StoredRows extends Omit<RawRows, 'features'> {
  readonly features: Float32Array | Float64Array | Int32Array | Uint8Array
  readonly scale?: number
  readonly shift?: number
}

/** The rows of one step, which may be none. Undefined ends the run. Checkpoints leave out rows that are tentative. */
export type StepRows = (RawRows & { readonly saves: boolean; readonly isTentative: boolean }) | undefined

/** The outcome of the rows of one step. */
export interface Outputs {
  readonly predictions: F64
  readonly details: F64
  /** The rows of the delivery at which drift was detected, from 0. */
  readonly drifts: number[]
  /** Their rows count from the first one of the delivery, so earlier rows are negative. */
  readonly extremes: Extreme[]
}

/** The report of rank 0 after one step. */
export interface Results extends Outputs, StreamScores {
  readonly kind: 'results'
  /** Present if the delivery `saves`. */
  readonly model: State | undefined
}

export type Question = { readonly kind: 'rows'; readonly step: number } | Results
