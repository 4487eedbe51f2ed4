import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { givenEnvironment } from '../../memory/native-environment.ts'
import { processState } from '../../memory/once-a-process.ts'
import type { Segment } from '../../memory/segment.ts'
import type { ToThread } from './messages.ts'

/** How long a thread rests before it ends, in ms. */
const restMs = 5000
/** A thread that has seen more memory than this holds it until it is told to tidy. */
const muchBytes = 2 ** 26

/** Threads that have served a run and wait for the next: to load the package anew takes longer than many runs. */
const resting = new Map<Worker, NodeJS.Timeout>()
/** The settings with which each was started: it keeps a copy. */
const settings = new WeakMap<Worker, string>()

/** A worker thread of the fabric: one that rests, if there is one, else a new one. */
export function startThread(): Worker {
  // Threads that are started from now on know of each other.
  processState()
  const wanted = JSON.stringify(givenEnvironment())
  for (const worker of resting.keys()) {
    if (settings.get(worker) !== wanted) continue
    wake(worker)
    return worker
  }
  // Without the flags of this process: loaders of a development tool have no business in a rank.
  const worker = new Worker(new URL('./rank-thread.js', import.meta.url), { execArgv: [] })
  settings.set(worker, wanted)
  return worker
}

/** Lets a thread in which nothing runs any more wait for another run. @param seen - Memory of its last one. @returns false where enough do */
export function restThread(worker: Worker, seen: readonly (Segment | undefined)[]): boolean {
  if (resting.size >= availableParallelism()) return false
  const seenBytes = seen.reduce((sum, segment) => sum + (segment?.buffer.byteLength ?? 0), 0)
  if (seenBytes > muchBytes) worker.postMessage({ type: 'tidy' } satisfies ToThread)
  const timer = setTimeout(() => {
    resting.delete(worker)
    worker.postMessage({ type: 'exit' })
  }, restMs).unref()
  resting.set(worker, timer)
  // Nobody waits for it: neither the end of the program nor whoever would hear of its errors.
  worker.unref()
  worker.on('error', forget).on('exit', forget)
  return true
}

function wake(worker: Worker): void {
  clearTimeout(resting.get(worker))
  resting.delete(worker)
  worker.off('error', forget).off('exit', forget)
  worker.ref()
}

function forget(this: Worker): void {
  clearTimeout(resting.get(this))
  resting.delete(this)
}
