import { expect, it } from 'vitest'
import { Call } from './call.ts'
import { blockingResults } from './run-call.ts'
import { Scheduler } from './scheduler.ts'

it.each([
  ['threads', 'workers: a thread did not start'],
  ['mpi', 'workers: the thread that watches them has ended'],
] as const)('ends a blocking call on %s if a thread cannot load', (fabric, message) => {
  // The sources have no JavaScript files for the threads.
  const scheduler = new Scheduler({ fabric, workers: 2 })
  const call = new Call({ module: import.meta.url, name: 'none' }, undefined, true, undefined)
  expect(() => [...blockingResults(scheduler, call, [1])]).toThrow(message)
})
