/** One thread refreshes all locks of this thread, because a command has several, and each thread costs time and memory. */
import { Worker } from 'node:worker_threads'

export const refreshEveryMs = 1000

/** A lock file, which is refreshed only while it has the text `own`. */
export interface HeldLock {
  readonly path: string
  readonly own: string
}

const held = new Set<HeldLock>()
let heartbeat: Worker | undefined

/** Refreshes a lock until the result is disposed. @throws if the process may not start threads */
export function keepFresh(lock: HeldLock): Disposable {
  heartbeat ??= startHeartbeat()
  heartbeat.postMessage(held.add(lock))
  return { [Symbol.dispose]: () => forget(lock) }
}

function startHeartbeat(): Worker {
  const thread = new Worker(new URL('./lock-heartbeat.js', import.meta.url), { workerData: refreshEveryMs, execArgv: [] })
  thread.on('error', () => {}).unref()
  return thread
}

function forget(lock: HeldLock): void {
  held.delete(lock)
  heartbeat?.postMessage(held)
  if (held.size > 0) return
  void heartbeat?.terminate()
  heartbeat = undefined
}
