import { expect, it } from 'vitest'
import { searchMetrics } from './search-metrics.ts'

it.each(Object.entries(searchMetrics))('%s counts a weight like repeated rows', (_, { score, task }) => {
  const truth = [0, 1, 1, 0, 1]
  const shares = [0.2, 0.4, 0.9, 0.6, 0.1]
  const scoreOf = (rows: number[], sampleWeight?: Float64Array): number => {
    const predictions = rows.flatMap((row) => (task === 'classes' ? [1 - shares[row]!, shares[row]!] : [shares[row]!]))
    return score(
      Float64Array.from(rows, (row) => truth[row]!),
      Float64Array.from(predictions),
      { classes: 2, positive: 1, sampleWeight },
    )
  }
  expect(scoreOf([0, 1, 2, 3, 4], Float64Array.of(3, 1, 2, 1, 0))).toBeCloseTo(scoreOf([0, 0, 0, 1, 2, 2, 3]), 12)
})
