/** Explanations name the user's columns, whatever automatic preprocessing derives from them. */
import { expect, it } from 'vitest'
import { autofit, data } from '../../dist/index.js'
import { slowSample } from '../slow.ts'

const time = (days: number, hours = 0): string => new Date(Date.UTC(2023, 0, 1 + days, hours)).toISOString()
const records = Array.from({ length: 300 }, (_, row) => ({
  ordered: time((row * 37) % 400, 1 + (row % 23)),
  shipped: time(((row * 37) % 400) + (row % 11)),
  shop: `shop ${row % 70}`,
  comment: `the parcel ${row} was ${['fine', 'wet', 'small'][row % 3]}`,
  gift: row % 4 ? null : 1,
  late: row % 11 > 5 === row % 17 > 0 ? 'yes' : 'no',
}))
const table = data.fromRecords(records, { target: 'late' })

it.each([
  ['treeshap', { estimator: 'hist-gradient-boosting' }],
  ['linear', { estimator: 'logistic-regression' }],
  ['ig', { estimator: 'mlp' }],
  ['shapley', { estimator: 'logistic-regression' }],
  ['linear', { estimators: ['logistic-regression'], trials: 1, ensemble: false }],
  ['treeshap', { estimators: ['hist-gradient-boosting'], trials: 1, ensemble: false }],
] as const)('%s adds up for %j', slowSample(0), async (method, options) => {
  const fitted = await autofit(table, { ...options, workers: 1, refit: false, split: 'random' })
  const { rows, unit } = await fitted.explain(data.take(table, 3), { method, maxEvaluations: 500 })
  for (const [row, { base, prediction, probability, contributions }] of rows.entries()) {
    expect(contributions.map(({ column }) => column)).toEqual(['ordered', 'shipped', 'shop', 'comment', 'gift'])
    expect(contributions[0]!.value).toBe(records[row]!.ordered)
    expect(contributions.reduce((sum, { contribution }) => sum + contribution, base)).toBeCloseTo(prediction, 4)
    expect(unit === 'log-odds' ? 1 / (1 + Math.exp(-prediction)) : prediction).toBeCloseTo(probability!, 4)
    // These orders were shipped early.
    expect(contributions[0]!.contribution + contributions[1]!.contribution).toBeLessThan(0)
  }
})
