import type { F32 } from '../../memory/dtype.ts'
import type { TraceEvent } from '../../records/record.ts'
import type { NamedTensor } from '../checkpoint/safetensors.ts'

/** What one rank hands back to the driver. */
export interface RankResult {
  readonly steps: number
  readonly interrupted: boolean
  /** First step whose loss was not a finite number; the run stopped there and saved nothing. */
  readonly divergedAt?: number
  readonly trainSeconds: number
  readonly computeSeconds: number
  readonly exchangeSeconds: number
  readonly otherSeconds: number
  /** [step, compute, exchange] of sampled steps, in seconds. */
  readonly stepTimes: readonly (readonly [number, number, number])[]
  readonly trace: readonly TraceEvent[]
  readonly staleness?: Readonly<Record<number, number>>
  /** Blocks of tables that steps have read from the disk, where tables lie there. */
  readonly blockReads?: number
  /**
   * Flat parameters as the layout places them; rank 0 of a training job, and every rank's part of a model that is spread ({@link
   * putTogether}).
   */
  readonly parameters?: F32
  /** The same with the best score, where the job keeps them. */
  readonly best?: { readonly step: number; readonly metric: number; readonly parameters: F32 }
  /** Learned state of a classical learner; rank 0. */
  readonly state?: Readonly<Record<string, NamedTensor>>
  /** One value a row of this rank's range. */
  readonly ofRows?: Readonly<Record<string, Int32Array | Uint8Array>>
}

/** Learned state in arrays of its own, which outlive the segment of the run. */
export function copiedState(state: NonNullable<RankResult['state']>): NonNullable<RankResult['state']> {
  return Object.fromEntries(Object.entries(state).map(([name, { shape, values }]) => [name, { shape, values: values.slice() }]))
}

/** A copy of values for each row, as bytes if they fit. A result is copied several times on its way to the driver. */
export function copiedOfRows(ofRows: Readonly<Record<string, Int32Array>>): NonNullable<RankResult['ofRows']> {
  const copied = (values: Int32Array) => (values.every((value) => value >>> 8 === 0) ? new Uint8Array(values) : values.slice())
  return Object.fromEntries(Object.entries(ofRows).map(([name, values]) => [name, copied(values)]))
}
