/**
 * The messages of task workers. The calling thread may block, so a supervisor thread starts and watches them.
 *
 *     calling thread ── start, stop ──▶ supervisor ── starts ──▶ threads, or `launch` for MPI
 *           └────────── items, results: one port for each worker; the supervisor relays those of MPI
 */
import type { MessagePort } from 'node:worker_threads'
import type { ErrorJSON } from '../../base/errors.ts'
import type { TaskAddress } from '../../data/splits/task.ts'
import type { WorkerOptions } from '../options/spec.ts'
import type { PassedCheck } from '../../fabric/hosts/ready-hosts.ts'

/** The options that say where task workers run. */
export type Settings = Omit<WorkerOptions, 'workers'> & { readonly workers?: number }

/** Inputs, items and results are serialised, so that they behave alike on all fabrics. */
export type ToWorker =
  | { readonly type: 'begin'; readonly call: number; readonly task: TaskAddress; readonly input: Uint8Array }
  | { readonly type: 'items'; readonly call: number; readonly items: readonly Uint8Array[] }
  | { readonly type: 'end'; readonly call: number }
  | { readonly type: 'free'; readonly batch: string }
  | ({ readonly type: 'answer' } & Outcome)

export type Outcome = { readonly bytes: Uint8Array; readonly isDeflated?: true } | { readonly error: ErrorJSON }

/** The reply to one message with items. */
export interface Results {
  readonly type: 'results'
  readonly outcomes: readonly Outcome[]
  /** The time that these items took. */
  readonly elapsedMs: number
  readonly cpuSeconds: number
  readonly memoryBytes: number
}

/** Results and answers come in the order of their items and questions. */
export type FromWorker =
  Results | { readonly type: 'question'; readonly question: unknown } | { readonly type: 'warning'; readonly text: string }

/** `start` replaces all missing workers. */
export type ToSupervisor = 'start' | 'stop'

export type FromSupervisor =
  | { readonly type: 'started'; readonly workers: readonly { readonly id: number; readonly port: MessagePort }[] }
  | { readonly type: 'lost'; readonly ids: readonly number[]; readonly error: ErrorJSON }
  | { readonly type: 'checked'; readonly checks: readonly PassedCheck[] }
  | { readonly type: 'failed'; readonly error: ErrorJSON }
  | { readonly type: 'warning'; readonly text: string }

/** A connection to the calling thread. */
export interface Line {
  readonly port: MessagePort
  /** Counts the messages on all ports, so that a blocked thread can wait for any of them. */
  readonly bell: Int32Array
}

export interface SupervisorData extends Line {
  readonly settings: Settings
  /** The hosts that the calling thread has checked. */
  readonly checks: readonly PassedCheck[]
  /** Becomes 1 when the workers have ended. */
  readonly hasStopped: Int32Array
}

/** The workers of one fabric, as the supervisor sees them. */
export type Crew = Record<ToSupervisor, () => void | Promise<void>>

/** Sends a message to the calling thread, and wakes it. */
export function sendUp({ port, bell }: Line, message: FromWorker | FromSupervisor): void {
  // Arrays are copied. After a thread has transferred one, V8 discards its optimised code, and checks every access to a typed array.
  port.postMessage(message, message.type === 'started' ? message.workers.map((worker) => worker.port) : [])
  Atomics.add(bell, 0, 1)
  Atomics.notify(bell, 0)
}
