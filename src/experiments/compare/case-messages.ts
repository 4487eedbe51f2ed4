/**
 * The messages between the process that compares (parent) and the process of a case (child), as plain data.
 *
 *   start ─▶ child ── events … events ── ended | failed | broke ─▶ parent
 *   stop ──▶
 */
import type { ErrorJSON } from '../../base/errors.ts'
import type { DataReference } from '../../engine/job/job.ts'
import type { RunEvent } from '../../run/options/events.ts'
import type { SystemReference } from '../../run/user-code/system-reference.ts'
import type { WorkloadOptions } from '../workloads/run.ts'
import type { CompareCase } from './spec.ts'

/** The run that a child process executes. */
export interface CaseSpec {
  readonly workload: string
  readonly options: Omit<WorkloadOptions, 'system' | 'out'>
  readonly system: SystemReference
  /** The user's dataset and model, if the workload is made from them. */
  readonly own?: { readonly data: DataReference; readonly test: DataReference; readonly model: string }
  readonly reach: number | undefined
  readonly oneOwner: CompareCase['oneOwner']
  readonly warmsUp: boolean
  readonly timings: string | undefined
  /** Replaces `options.train.validation` if that is a dataset. */
  readonly validation?: DataReference
  /** The folder for the record. */
  readonly dir: string
  /** Whether the folder only passes the record to the parent. If so, the run saves nothing else, and the folder is deleted afterwards. */
  readonly temporary: boolean
}

/** Messages to the child. `stop` makes all workers stop at the same step. With `stays`, a child waits for another case. */
export type ToCase = { readonly type: 'start'; readonly spec: CaseSpec; readonly stays: boolean } | { readonly type: 'stop' }

/** Messages from the child. Its last message is `ended`, `rests`, `failed` or `broke`. */
export type FromCase =
  | { readonly type: 'events'; readonly events: readonly RunEvent[] }
  | { readonly type: 'warning'; readonly text: string }
  /** The record is in the folder, whether the run succeeded or not. */
  | { readonly type: 'ended' }
  /** The run has succeeded, and the child waits for another case. Only tests ask for this. */
  | { readonly type: 'rests' }
  /** The run could not start, so there is no record. */
  | { readonly type: 'failed'; readonly error: ErrorJSON }
  /** The child had an uncaught exception. */
  | { readonly type: 'broke'; readonly message: string }

/** Set in child processes. Without it, a system's file that calls `compare` when it is loaded would start processes endlessly. */
export const caseVariable = 'TUTTI_CASE'
