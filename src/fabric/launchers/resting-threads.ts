import { Worker } from 'node:worker_threads'
import { givenEnvironment } from '../../base/memory/native-environment.ts'
import { processState } from '../../base/memory/once-a-process.ts'
import type { Segment } from '../../base/memory/segment.ts'
import type { FromThread, ToThread } from './messages.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { sharesWorlds } from '../mpi/resting-worlds.ts'

/** How long an idle thread is kept if no run starts, in ms. */
const restMs = (): number => (sharesWorlds() ? 120_000 : 5000)
/** So many threads are kept even with fewer cores, because many systems need a server and several workers. */
const fewThreads = (): number => (sharesWorlds() ? 11 : 4)
const mostResting = (): number => Math.max(fewThreads(), availableCores())
/** The number of threads that outlast the tests that would end them. These are the oldest, because they have compiled the most code. */
const numSpared = (): number => (sharesWorlds() ? 3 : 0)
/** After a run with more memory than this, the thread is told to run the garbage collector. */
const muchBytes = 2 ** 26

/** Idle threads that wait for the next run. Loading the package in a new thread takes longer than many runs do. */
const resting = new Map<Worker, NodeJS.Timeout>()
/** The idle threads of each run that is being planned. They do not expire, because a large table takes long to prepare. */
const reserved = new Set<readonly Worker[]>()
/** The threads that have the rows of tasks, or have started MPI. They do not expire, and only runs that leave their threads get them. */
const kept = new Set<Worker>()
/** The busy threads that a run waits for, with the functions that hand them over. */
const claims = new Map<Worker, () => void>()
/** The environment variables that each thread started with. A thread keeps its own copy. */
const settings = new WeakMap<Worker, string>()

/**
 * Returns an idle thread if there is one, and otherwise starts a new one. V8 compiles the code for each thread again, so runs use the
 * oldest threads instead of taking turns.
 * @param isKept - False if the thread ends with its run, which then gets the newest one
 */
export function startThread(isKept = true): Worker {
  const usable = usableThreads()
  const worker = isKept ? usable[0] : usable.slice(numSpared()).findLast((each) => !kept.has(each))
  if (worker === undefined) return newThread()
  takeThread(worker)
  worker.ref()
  for (const other of usable) resting.get(other)?.refresh()
  return worker
}

/** Returns an idle thread that stays until {@link releaseThread}. Runs borrow it while it rests. */
export function keepThread(): Worker {
  const worker = usableThreads().find((each) => !kept.has(each)) ?? newThread()
  kept.add(worker)
  if (!resting.has(worker)) restThread(worker, [])
  return worker
}

export function releaseThread(worker: Worker): void {
  kept.delete(worker)
  if (resting.has(worker) && resting.size > mostResting()) dismiss(worker)
}

/** Takes a certain thread until {@link restThread}. @returns false if it is not idle */
export function takeThread(worker: Worker): boolean {
  if (!resting.has(worker)) return false
  forget.call(worker)
  worker.off('error', forget).off('exit', forget)
  return true
}

/** Like {@link takeThread}, but it waits until the thread has finished its current tasks. */
export async function claimThread(worker: Worker): Promise<void> {
  if (!takeThread(worker)) await new Promise<void>((resolve) => claims.set(worker, resolve))
}

export const isClaimed = (worker: Worker): boolean => claims.has(worker)

/**
 * Starts idle threads for a run that is still being planned, so that they load the package meanwhile. Disposing waits until they have
 * loaded it, because a process that exits while a thread loads native code may abort.
 */
export function startThreadsAhead(count: number): AsyncDisposable {
  const missing = Math.min(count - usableThreads().length, availableCores() - resting.size)
  const loading = Array.from({ length: Math.max(0, missing) }, async () => {
    const worker = newThread()
    restThread(worker, [])
    worker.ref()
    await new Promise<void>((resolve) => {
      const done = (): void => {
        worker.off('message', onMessage).off('exit', done)
        resolve()
      }
      const onMessage = ({ type }: FromThread): void => (type === 'loaded' ? done() : undefined)
      worker.on('message', onMessage).on('exit', done)
    })
    resting.get(worker)?.refresh()
    if (resting.has(worker)) worker.unref()
  })
  // If a thread cannot start, the run tries again and reports the error.
  const settled = Promise.allSettled(loading)
  const own = usableThreads().slice(0, count)
  reserved.add(own)
  return {
    async [Symbol.asyncDispose]() {
      reserved.delete(own)
      await settled
    },
  }
}

/** Ends the idle threads that have another environment, because they would take the places of useful ones. Returns the others, oldest first. */
function usableThreads(): Worker[] {
  const wanted = JSON.stringify(givenEnvironment())
  const byAge = [...resting.keys()].sort((a, b) => a.threadId - b.threadId)
  for (const worker of byAge.slice(numSpared())) if (settings.get(worker) !== wanted && !kept.has(worker)) dismiss(worker)
  return byAge.filter((worker) => settings.get(worker) === wanted)
}

function newThread(): Worker {
  // Create the shared state of `onceAProcess` first, so that the new thread inherits it.
  processState()
  // Do not pass on the flags of this process, because the loaders of development tools must not run in a rank.
  const worker = new Worker(new URL('./rank-thread.js', import.meta.url), { execArgv: [] })
  settings.set(worker, JSON.stringify(givenEnvironment()))
  return worker
}

/**
 * Keeps an idle thread for another run.
 * @param seen - The segments of its last run.
 * @returns false if enough threads are kept already
 */
export function restThread(worker: Worker, seen: readonly (Segment | undefined)[]): boolean {
  claims.get(worker)?.()
  if (claims.delete(worker)) return true
  if (resting.size >= mostResting() && !kept.has(worker)) return false
  const seenBytes = seen.reduce((sum, segment) => sum + (segment?.buffer.byteLength ?? 0), 0)
  if (seenBytes > muchBytes) worker.postMessage({ type: 'tidy' } satisfies ToThread)
  resting.set(worker, setTimeout(expire, restMs(), worker).unref())
  // An idle thread must not keep the program alive, and its errors are ignored.
  worker.unref()
  worker.on('error', forget).on('exit', forget)
  return true
}

function expire(worker: Worker): void {
  if (kept.has(worker) || [...reserved].some((threads) => threads.includes(worker))) resting.get(worker)?.refresh()
  else dismiss(worker)
}

function dismiss(worker: Worker): void {
  forget.call(worker)
  worker.postMessage({ type: 'exit' } satisfies ToThread)
}

function forget(this: Worker): void {
  clearTimeout(resting.get(this))
  resting.delete(this)
}
