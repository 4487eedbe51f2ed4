/** The two ways to wait for the results of a call. */
import { throwIfAborted } from '../../base/abort.ts'
import type { Call } from './call.ts'
import type { Scheduler } from './scheduler.ts'

/** A caller that waits looks for an interrupt at this interval, in ms. */
const lookMs = 100

export function* blockingResults(scheduler: Scheduler, call: Call, items: Iterable<unknown>, signal?: AbortSignal): Generator<unknown> {
  using _ = scheduler.open(call)
  const source = items[Symbol.iterator]()
  try {
    while (!call.isDone) {
      throwIfAborted(signal)
      try {
        while (call.wantsItem(scheduler.count)) call.add(source.next())
      } catch (error) {
        call.addError(error)
      }
      scheduler.dispatch()
      scheduler.poll(call.hasResult || call.isDone ? 0 : lookMs)
      if (call.hasResult) yield call.take()
    }
  } finally {
    source.return?.()
  }
}

export async function* awaitedResults(
  scheduler: Scheduler,
  call: Call,
  items: Iterable<unknown> | AsyncIterable<unknown>,
  signal?: AbortSignal,
): AsyncGenerator<unknown> {
  const pause = new Pause()
  using _ = scheduler.open(call, () => pause.end())
  const source = Symbol.asyncIterator in items ? items[Symbol.asyncIterator]() : items[Symbol.iterator]()
  let isFeeding = false
  // A slow source, such as a pipe, must not hold back the results of its earlier items.
  const feed = async (): Promise<void> => {
    isFeeding = true
    try {
      call.add(await source.next())
    } catch (error) {
      call.addError(error)
    }
    isFeeding = false
    pause.end()
  }
  try {
    while (!call.isDone) {
      throwIfAborted(signal)
      if (!isFeeding && call.wantsItem(scheduler.count)) void feed()
      // A source that never waits would keep the event loop from delivering the messages.
      scheduler.poll(0)
      scheduler.dispatch()
      if (call.hasResult) yield call.take()
      else await pause.begin()
    }
  } finally {
    const closed = Promise.resolve(source.return?.()).catch(() => {})
    if (!isFeeding) await closed
  }
}

/** A short wait that can be ended early. Its timer keeps the program alive. */
class Pause {
  end = (): void => {}

  begin(): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, lookMs)
      this.end = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }
}
