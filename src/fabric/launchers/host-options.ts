import type { MessagePort, Worker } from 'node:worker_threads'
import type { MpiComms, ProcessSpec, RunSpec, UpMessage } from './messages.ts'

/** The options of a `ProcessHost`. */
export interface HostOptions {
  readonly run: RunSpec
  readonly process: ProcessSpec
  readonly up: (message: UpMessage) => void
  /** The first rank thread of the process, which has already initialised MPI. A warm-up needs only `worker`. */
  readonly leader?: {
    readonly worker: Worker
    makeComms?(service: boolean, extraMs: number): Promise<MpiComms>
    readonly ranksPerProcess?: number
  }
  /** On `sites`: the port through which the rank thread gets its totals. */
  readonly port?: MessagePort
  /** The leader stays for another run (`resident`). */
  readonly keepLeader?: boolean
  /** Threads may serve the next run as well ({@link LaunchOptions.keepThreads}). */
  readonly keepThreads?: boolean
}
