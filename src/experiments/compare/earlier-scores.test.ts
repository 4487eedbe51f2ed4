import { expect, it } from 'vitest'
import type { RunRecord } from '../../engine/records/record.ts'
import { earlierScores } from './earlier-scores.ts'

/** Each step takes a second, and the end half a second. The error after n steps is 1 / n. */
const record = {
  summary: { steps: 100, trainSeconds: 100.5, score: { better: 'lower', value: 0.01 } },
  metrics: Array.from({ length: 100 }, (_, at) => ({ kind: 'step', step: at + 1, epoch: at + 1, time: at + 1 })),
} as unknown as RunRecord

it.each([1, 2, 7, 30, 80])('finds step %i to within an eighth, with few runs', async (needed) => {
  const points = await earlierScores(record, 1 / needed, async (steps) => 1 / steps)
  const { step, time } = points.find(({ metric }) => metric <= 1 / needed)!
  expect(step).toBeLessThanOrEqual((needed * 8) / 7)
  expect(time).toBe(step + 0.5)
  expect(points.length).toBeLessThanOrEqual(7)
})

it('starts no run if the target was missed, and skips runs without a score', async () => {
  expect(await earlierScores(record, 0.001, () => expect.unreachable())).toEqual([])
  expect(await earlierScores(record, 0.5, async () => undefined)).toEqual([])
})
