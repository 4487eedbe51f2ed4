import { expect, it } from 'vitest'
import { CheckpointClock } from './checkpoint-clock.ts'

/** The times of the checkpoints of a run that starts at 10 s and checks every 0.25 s. */
function savedAt(clock: CheckpointClock, seconds = 0): number[] {
  const times: number[] = []
  for (let now = 10; now <= 200; now += 0.25) {
    if (!clock.isDue(now)) continue
    clock.saved(now)
    times.push(now - 10)
    now += seconds
    clock.finished(now)
  }
  return times
}

it('saves after the first step, and then at doubling intervals', () => {
  expect(savedAt(new CheckpointClock({ everySeconds: 60 }, 10))).toEqual([0, 0.25, 0.5, 1, 2, 4, 8, 16, 32, 64, 124, 184])
})

it('saves at equal intervals if the state survives a lost worker', () => {
  expect(savedAt(new CheckpointClock({ everySeconds: 60 }, 10, true))).toEqual([60, 120, 180])
})

const restarting = { everySeconds: 60, survives: true, isTemporary: true, isDefaultInterval: true } as const

it('saves for restarts once per second, but for at most 5 % of the time', () => {
  expect(savedAt(new CheckpointClock(restarting, 10)).slice(0, 3)).toEqual([1, 2, 3])
  const slow = new CheckpointClock(restarting, 10, false, 4e8)
  expect(savedAt(slow, 4)).toEqual([60, 184])
  expect(slow.savingSeconds).toBe(8)
})

it('keeps the interval that the user chose', () => {
  expect(savedAt(new CheckpointClock({ everySeconds: 50, survives: true }, 10), 4)).toEqual([0, 54, 108, 162])
})

it('rarely saves large replicas without a run folder', () => {
  expect(savedAt(new CheckpointClock(restarting, 10, true), 0.5)).toEqual([60, 160.5])
})
