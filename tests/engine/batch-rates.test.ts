import { expect, it } from 'vitest'
import { IncrementalPCA, IsolationForest } from '../../dist/index.js'

const rows = Array.from({ length: 95 }, (_, row) => [Math.sin(row), Math.cos(3 * row)])

it.each([
  ['batches', new IncrementalPCA({ batchSize: 10 }), 95],
  ['samples', new IsolationForest({ nEstimators: 3, maxSamples: 10 }), 30],
])('counts only the rows that the steps visit: %s', async (_, model, visited) => {
  const { summary } = (await model.fit(rows, { fabric: 'virtual' })).run_!
  expect(summary.epochs).toBeCloseTo(visited / rows.length)
  expect(summary.samplesPerSecond * summary.trainSeconds).toBeCloseTo(visited)
})
