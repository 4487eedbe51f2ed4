import { expect, it } from 'vitest'
import { cpuSeconds } from '../../base/cpu-clock.ts'
import { completed } from '../core/progress.ts'
import { type FaultActions, FaultPlan } from './faults.ts'

it('delays a slow rank for its computation before the result leaves', () => {
  let [delay, delayAtSend] = [0, 0]
  const linger = (seconds: number): void => {
    delay += seconds
  }
  const actions = { now: () => 0, linger } as FaultActions
  const plan = new FaultPlan([{ rank: 0, kind: 'slow', afterOperations: 0, factor: 11 }], actions)
  function* task() {
    yield plan.through(() => completed('task'))
    for (const from = cpuSeconds(); cpuSeconds() - from < 0.001;);
    yield plan.through(() => {
      delayAtSend = delay
      return completed('result')
    })
  }
  expect([...plan.slowed(task())]).toHaveLength(2)
  expect(delayAtSend).toBeGreaterThanOrEqual(0.01)
})
