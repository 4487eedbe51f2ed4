import { expect, it } from 'vitest'
import { mean } from '../../base/statistics.ts'
import { upTo } from '../../base/up-to.ts'
import { columnStatistics } from './column-statistics.ts'

function statisticsOf(sorted: number[]): ReturnType<typeof columnStatistics> {
  const centre = mean(sorted)
  const deviation = Math.sqrt(mean(sorted.map((value) => (value - centre) ** 2)))
  const ranges = sorted.map((value) => ({ value, count: 1 }))
  return columnStatistics({ name: 'income' }, { counts: [sorted.length], mean: centre, deviation, ranges }, 500, 10)
}

it('shows the mean and the quartiles, and no extreme', () => {
  expect(statisticsOf(upTo(401))).toEqual({
    name: 'income',
    type: 'number',
    count: 401,
    missing: 99,
    mean: 200,
    quartiles: [100, 200, 300],
  })
})

it('withholds a mean that would reveal an extreme value', () => {
  expect(statisticsOf([...upTo(400), 2_750_000])).toMatchObject({ mean: undefined, quartiles: [100, 200, 300] })
})

it('withholds the quartiles of few rows', () => {
  expect(statisticsOf(upTo(39))).toEqual({ name: 'income', type: 'number', count: 39, missing: 461 })
})

it('counts a rare category as missing', () => {
  const found = columnStatistics({ name: 'town', words: ['a', 'b'] }, { counts: [9, 80], mean: 0, deviation: 0 }, 100, 10)
  expect(found).toMatchObject({ missing: 20, categories: [{ name: 'b', count: 80 }] })
})
