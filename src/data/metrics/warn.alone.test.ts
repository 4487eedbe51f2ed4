import { expect, it } from 'vitest'
import * as metrics from './index.ts'

it('undefined scores warn once in each call', async () => {
  const heard: string[] = []
  const listen = ({ message }: Error): void => void heard.push(message)
  process.on('warning', listen)
  const said = async (score: () => unknown): Promise<string[]> => {
    score()
    await new Promise((resolve) => setImmediate(resolve))
    return heard.splice(0)
  }
  expect(await said(() => metrics.rocCurve([1, 1], [0.9, 0.2]))).toEqual([
    'rocCurve: fpr is NaN, because there are no rows of other classes — expected some',
  ])
  expect(await said(() => metrics.r2Score([3], [3.5]))).toEqual(['r2Score: R² of a single row is NaN — expected at least two rows'])
  const [truth, answers] = [[0, 1, 1], [0, 0, 0]] // biome-ignore format: one line
  expect(await said(() => metrics.precisionScore(truth, answers, { zeroDivision: 0 }))).toEqual([])
  expect(await said(() => metrics.precisionScore(truth, answers))).toEqual([
    'precisionScore: a class was never predicted, or has no rows, and scores 0 — expected both (zeroDivision sets another score)',
  ])
  expect(await said(() => metrics.accuracyScore(truth, answers))).toEqual([])
  expect(await said(() => metrics.precisionScore([0, 1, 2], answers, { average: 'macro' }))).toHaveLength(1)
  expect(await said(() => metrics.precisionRecallFscoreSupport([0, 1, 2], answers))).toHaveLength(1)
  expect(await said(() => metrics.classificationReport([0, 1, 2], answers))).toEqual([
    expect.stringMatching(/^precisionRecallFscoreSupport/),
    expect.stringMatching(/^precisionScore/),
  ])
  process.off('warning', listen)
})
