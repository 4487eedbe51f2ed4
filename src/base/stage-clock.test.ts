import { expect, it } from 'vitest'
import { StageClock, stagesText } from './stage-clock.ts'

it('divides the whole time, also if a stage returns or is reported late', () => {
  let ms = 0
  const clock = new StageClock('read', 0, () => ms)
  for (const [name, secondsAgo] of [
    ['prepare', 0],
    ['train', 0.25],
    ['report', 0],
    ['score', 0],
    ['second fit', 99],
    ['report', 0],
  ] as const) {
    ms += 1000
    clock.enter(name, secondsAgo)
  }
  ms += 500
  expect(clock.seconds).toBe(6.5)
  expect(stagesText(clock.times())).toMatch(/^6.50? s: read 1.00 s, prepare 0.75 s, train 1.25 s, second fit 2.00 s, report 1.50 s$/)
})
