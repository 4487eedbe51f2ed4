/**
 * The messages of task workers. These are the threads that also train (seat.ts). The calling thread may block, so a supervisor thread
 * keeps the connections to processes.
 *
 *     scheduler ─▶ ThreadCrew ───────────────────────────────────▶ seats ─▶ threads
 *     scheduler ─▶ Supervisor ─▶ MpiCrew, on its thread ─▶ socket ─▶ seats ─▶ threads of an MPI process
 */
import type { MessagePort } from 'node:worker_threads'
import type { ErrorJSON } from '../../base/errors.ts'
import type { TaskAddress } from '../../data/splits/task.ts'
import type { DevicePlace } from '../../data/splits/this-worker.ts'
import type { PassedCheck } from '../../fabric/hosts/ready-hosts.ts'
import type { Launch } from '../../fabric/launch.ts'
import type { WorkerOptions } from '../options/spec.ts'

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

/** The settings of a thread that takes tasks. */
export interface WorkerSpec {
  readonly id: number
  /** Only in an MPI process. */
  readonly process?: {
    readonly place: DevicePlace
    /** The number of workers that share the process. */
    readonly numWorkers: number
    /** Whether all workers are on the host of the driver. */
    readonly isLocal: boolean
  }
}

/** The workers of one fabric, as the scheduler sees them. None of them keeps the program alive. */
export interface Crew {
  /** Starts all missing workers. */
  start(): void
  send(id: number, message: ToWorker): void
  /** Delivers all messages without the event loop. If there are none, it blocks until one arrives. */
  poll(timeoutMs: number): void
  /** Drops the waiting items and the rows, and resolves when the current items have ended. */
  close(): Promise<void>
  /** Like {@link close}, but it blocks for a limited time, because the program exits. */
  closeNow(timeoutMs: number): void
  /** Lets the program end although {@link close} waits for a thread that hangs. Such a thread cannot be terminated safely. */
  abandon(): void
  /** Starts a run on the processes of this crew. Threads need no such call, because a run finds them at rest. */
  readonly launch?: Launch
}

export type FromCrew =
  /** Runs with the settings `world` can use these processes. */
  | { readonly type: 'started'; readonly ids: readonly number[]; readonly world?: string }
  | { readonly type: 'worker'; readonly id: number; readonly message: FromWorker }
  /** Without an error, the processes have ended because a run on them has failed without a loss. */
  | { readonly type: 'lost'; readonly ids: readonly number[]; readonly error: ErrorJSON | undefined }
  | { readonly type: 'checked'; readonly checks: readonly PassedCheck[] }
  | { readonly type: 'failed'; readonly error: ErrorJSON }
  | { readonly type: 'warning'; readonly text: string }

/** `stop` waits for the runs on the processes, and `kill` does not. */
export type ToSupervisor =
  | { readonly type: 'start' | 'stop' | 'kill' }
  | { readonly type: 'worker'; readonly id: number; readonly message: ToWorker }
  | { readonly type: 'launch'; readonly port: MessagePort; readonly options: Uint8Array }

/** A connection to a thread that listens with `Ports`. */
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

/** Sends a message to the listening thread, and wakes it. */
export function sendUp({ port, bell }: Line, message: FromWorker | FromCrew | 'started' | 'closed'): void {
  // Arrays are copied. After a thread has transferred one, V8 discards its optimised code, and checks every access to a typed array.
  port.postMessage(message)
  Atomics.add(bell, 0, 1)
  Atomics.notify(bell, 0)
}
