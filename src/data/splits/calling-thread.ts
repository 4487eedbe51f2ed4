import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import type { TaskWorkers } from './task.ts'

/** The calling thread as the only worker. It copies nothing. Its `runBlocking` accepts only synchronous tasks. */
export const callingThread: TaskWorkers = {
  count: 1,
  isLocal: true,
  async *run(task, input, items, { signal } = {}) {
    const handle = await task.start(input)
    for await (const item of items) {
      // Signals arrive only between turns of the event loop.
      await setImmediate()
      throwIfAborted(signal)
      yield await handle(item)
    }
  },
  *runBlocking(task, input, items, { signal } = {}) {
    const handle = atOnce(task.start(input))
    for (const item of items) {
      throwIfAborted(signal)
      yield atOnce(handle(item))
    }
  },
  hold() {},
  free() {},
  usage: () => ({ receivedBytes: 0, cpuSeconds: 0 }),
  async [Symbol.asyncDispose]() {},
}

function atOnce<Value>(value: Value | Promise<Value>): Value {
  if (value instanceof Promise) throw new TypeError('a blocking call cannot run an asynchronous task in the calling thread')
  return value
}
