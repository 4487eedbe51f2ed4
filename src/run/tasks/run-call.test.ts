import { expect, it, vi } from 'vitest'
import { Call } from './call.ts'
import { blockingResults } from './run-call.ts'
import { Scheduler } from './scheduler.ts'

it('ends a blocking call if the supervisor thread cannot load', () => {
  using _ = vi.spyOn(Atomics, 'wait').mockReturnValue('timed-out')
  // The sources have no JavaScript file for that thread.
  const scheduler = new Scheduler({ fabric: 'threads', workers: 2 })
  const call = new Call({ module: import.meta.url, name: 'none' }, undefined, true, undefined)
  expect(() => [...blockingResults(scheduler, call, [1])]).toThrow('workers: a thread did not start')
})
