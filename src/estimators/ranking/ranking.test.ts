import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { fromRecords } from '../../data/convert/from-records.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ndcgScore } from '../../data/metrics/ndcg.ts'
import { ranksWithin } from '../../data/rows/queries.ts'
import { take } from '../../data/rows/take.ts'
import { rankingPlace } from '../../workflows/ranking/ranking-place.ts'
import { scoreRanking } from './score-ranking.ts'
import { usualRowRules } from '../../data/row-rules.ts'

const golden = JSON.parse(readFileSync('tests/golden/orders.json', 'utf8')).ranking
const { grades, scores } = golden as Record<string, number[][]>

it('ndcgScore equals that of scikit-learn, and rejects invalid lists', () => {
  expect(ndcgScore(grades, scores)).toBeCloseTo(golden.linear, 12)
  expect(() => ndcgScore([[1, 0]], [[1]])).toThrow('different lengths')
  expect(() => ndcgScore([[1, -1]], [[1, 2]])).toThrow('a gain of at least 0')
})

it('the scores of a ranking and of its baseline equal those of scikit-learn', () => {
  const codes = Int32Array.from(grades.flatMap((own, query) => own.map(() => query)))
  const { metrics, method } = scoreRanking({ values: grades.map(String), codes }, grades.flat(), scores.flat())!
  for (const { id, value, baseline } of metrics) {
    expect(value).toBeCloseTo(golden.model[id], 12)
    expect(baseline).toBeCloseTo(golden.equal[id], 12)
  }
  expect(method).toContain('without a grade above 0')
})

it('says how it scores large grades, negative grades and queries of one row', () => {
  const queries = { values: ['a', 'b'], codes: Int32Array.of(0, 1, 0, 1) }
  const { metrics, method } = scoreRanking(queries, [5000, 1, -1, Number.NaN], [1, 2, 3, 4])!
  expect(metrics[0].value).toBeCloseTo(1 / Math.log2(3), 12)
  expect(method).toMatch(/is its grade.*Negative grades count as 0.*leaves out 1 query/)
})

it('ranks unsorted queries, and keeps the order of ties', () => {
  expect([...ranksWithin(['a', 'b', 'a', 'b', 'a'], [1, 5, 2, 7, 1])]).toEqual([2, 2, 1, 1, 3])
})

it('keeps each query on one side of the hold-out and of every fold', () => {
  const records = Array.from({ length: 200 }, (_, row) => ({ query: `q${row % 20}`, copy: row % 20, grade: row % 3 }))
  const parts = rankingPlace(fromRecords(records, { target: 'grade' }), { within: 'query' }).divide(usualRowRules)
  const count = (rows: Dataset): number => new Set(rows.features.values).size
  expect(parts.train.featureNames).toEqual(['copy'])
  expect([count(parts.train), count(parts.test!)]).toEqual([16, 4])
  for (const [train, test] of parts.folds()) expect(count(take(parts.train, train)) + count(take(parts.train, test))).toBe(16)
})
