import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { tuneForPass } from '../../base/v8-flags.ts'
import type { TaskWorkers } from './task.ts'

/** The calling thread as the only worker. It copies nothing. Its `runBlocking` accepts only synchronous tasks. */
export const callingThread: TaskWorkers = {
  count: 1,
  isLocal: true,
  async *run(task, input, items, { signal } = {}) {
    const handle = await task.start(input)
    let count = 0
    for await (const item of items) {
      // Signals arrive only between turns of the event loop.
      await setImmediate()
      throwIfAborted(signal)
      yield await (count++ === 0 ? handle(item) : tunedAsync(() => handle(item)))
    }
  },
  *runBlocking(task, input, items, { signal } = {}) {
    const handle = atOnce(task.start(input))
    let count = 0
    for (const item of items) {
      throwIfAborted(signal)
      yield atOnce(count++ === 0 ? handle(item) : tuned(() => handle(item)))
    }
  },
  hold() {},
  free() {},
  usage: () => ({ receivedBytes: 0, cpuSeconds: 0 }),
  async [Symbol.asyncDispose]() {},
}

/** The first item is not tuned, because it loads the modules, and a small table has no other. */
function tuned<Value>(work: () => Value): Value {
  using _ = tuneForPass()
  return work()
}

async function tunedAsync<Value>(work: () => Value | Promise<Value>): Promise<Value> {
  using _ = tuneForPass()
  return await work()
}

function atOnce<Value>(value: Value | Promise<Value>): Value {
  if (value instanceof Promise) throw new TypeError('a blocking call cannot run an asynchronous task in the calling thread')
  return value
}
