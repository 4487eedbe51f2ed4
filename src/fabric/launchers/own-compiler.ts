import { setFlagsFromString } from 'node:v8'
import type { Worker } from 'node:worker_threads'

/** Threads that have not read the flag yet. */
let numStarting = 0

/**
 * Starts a thread that optimises its JavaScript itself, instead of on the background threads of V8. If workers use all cores, a background thread takes
 * the core of one worker, and all others wait for that worker.
 *
 * The flag belongs to the whole process, but V8 reads it when a thread starts. So it is reset as soon as the thread runs. If the user has passed the flag
 * to Node, it is left alone.
 */
export function withOwnCompiler(start: () => Worker): Worker {
  if (process.execArgv.some((flag) => /concurrent[-_]recompilation$/.test(flag))) return start()
  if (numStarting++ === 0) setFlagsFromString('--no-concurrent-recompilation')
  let worker: Worker | undefined
  const reset = (): void => {
    worker?.off('online', reset).off('exit', reset)
    if (--numStarting === 0) setFlagsFromString('--concurrent-recompilation')
  }
  try {
    worker = start()
  } catch (error) {
    reset()
    throw error
  }
  return worker.on('online', reset).on('exit', reset)
}
