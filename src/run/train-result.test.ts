import { expect, it } from 'vitest'
import type { MetricRow, RunRecord } from '../engine/records/record.ts'
import { inOrder } from './launch/assemble-record.ts'
import { finalScore } from './train-result.ts'

it('the final score is that of the last step, even if the train clock went back', () => {
  const row = (step: number, time: number, metric: number): MetricRow => {
    return { kind: 'evaluation', split: 'test', step, epoch: step, samples: step, time, metric }
  }
  const metrics = inOrder([row(1, 0.2, 0.5), row(2, 0.1, 0.9)])
  const record = { metrics, config: { metric: { name: 'accuracy' } }, summary: { steps: 2, epochs: 2 } } as unknown as RunRecord
  expect(finalScore(record)).toEqual({ step: 2, epoch: 2, testAccuracy: 0.9 })
})
