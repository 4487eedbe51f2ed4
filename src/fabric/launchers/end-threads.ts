import type { Worker } from 'node:worker_threads'
import type { ErrorJSON } from '../../base/errors.ts'
import type { Segment } from '../../base/memory/segment.ts'
import type { ControlBlock } from '../control/control-block.ts'
import type { BeginMessage, ToThread } from './messages.ts'
import { restThread } from './resting-threads.ts'

/** One thread of a run, as its control thread sees it. */
export interface ThreadState {
  readonly worker: Worker
  readonly begin: BeginMessage
  readonly ranks: readonly number[]
  readonly lane: number
  readonly service: boolean
  parked: boolean
  /** The thread failed outside the rank's program, so it must not be reused. */
  broken?: true
  exited: boolean
  /** For a replaceable worker: it has ended its receives, so that MPI no longer writes to the memory of its thread. */
  retired?: true
  /** For a replaceable worker: why it failed. */
  cause?: ErrorJSON | undefined
  /** Removes this run's listeners from a thread that stays for another run. */
  letGo: () => void
}

/** How the threads of a run end. */
export interface Ending {
  readonly control: ControlBlock | undefined
  /** Parked threads may serve the next run. */
  readonly mayRest: boolean
  readonly keepLeader: boolean
  /** The segments of the run. */
  readonly seen: readonly (Segment | undefined)[]
  /** Waits a limited time for a thread to exit. */
  exitOf(thread: ThreadState): Promise<void>
}

/** Ends the threads of a run; returns the ranks of those that cannot be ended. */
export async function endThreads(threads: readonly ThreadState[], ending: Ending): Promise<readonly number[]> {
  const { control, mayRest, keepLeader, seen } = ending
  const abandoned: number[] = []
  const leaving: Promise<unknown>[] = []
  const abandon = ({ ranks, worker }: ThreadState): void => {
    abandoned.push(...ranks)
    worker.unref()
  }
  for (const thread of threads) {
    if (thread.exited) continue
    const state = control?.status(thread.lane).state
    if (thread.parked && keepLeader && thread.lane === 0) thread.letGo()
    else if (thread.parked && !thread.broken && mayRest && restThread(thread.worker, seen)) thread.letGo()
    else if (thread.parked) {
      thread.worker.postMessage({ type: 'exit' } satisfies ToThread)
      // A parked thread that does not exit can be terminated safely.
      leaving.push(ending.exitOf(thread).then(() => (thread.exited ? undefined : thread.worker.terminate())))
    } else if (state === 'hanging' || state === 'waiting') {
      // The user's code may hang in a native call, which `terminate` would wait for.
      void thread.worker.terminate()
      leaving.push(ending.exitOf(thread).then(() => (thread.exited ? undefined : abandon(thread))))
    } else abandon(thread)
  }
  await Promise.all(leaving)
  return abandoned
}
