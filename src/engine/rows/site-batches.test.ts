import { expect, it } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import { noRows } from './row-plan.ts'
import { SiteBatches } from './site-batches.ts'

const blocks = [
  { start: 0, end: 3000, weight: 3000 },
  { start: 3000, end: 3100, weight: 100 },
]
const batchesOf = (rank: number, persons?: Uint32Array) =>
  new SiteBatches({ ...noRows(2), rows: 3100, blocks, owners: { leastCount: 10, persons } }, rank, { globalBatchSize: 62, seed: 1 })

it('gives a small site leastCount rows, but only the weight of its share', () => {
  const [large, small] = [batchesOf(0).next(), batchesOf(1).next()]
  expect([new Set(large.rows).size, new Set(small.rows).size]).toEqual([60, 10])
  expect(large.count / large.globalUnits).toBeCloseTo(30 / 31, 9)
  expect(small.count / small.globalUnits).toBeCloseTo(1 / 31, 9)
})

it('puts leastCount persons into every batch', () => {
  const persons = Uint32Array.from(upTo(100), (row) => Math.min(row, 15))
  const batches = batchesOf(1, persons)
  for (let step = 0; step < 30; step++) expect(new Set(batches.next().rows.map((row) => persons[row - 3000]!)).size).toBe(10)
})
