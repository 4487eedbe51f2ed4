import { expect, it } from 'vitest'
import { autofit, data } from '../../dist/index.js'
import { u } from '../../src/base/rng.ts'
import { slow } from '../slow.ts'

it('a forecast is the same on two workers, and its regressor ignores a wild last value', slow, async () => {
  const rows = Array.from({ length: 90 }, (_, row) => ({
    shop: 'abc'[row % 3],
    at: Math.floor(row / 3),
    units: row === 89 ? 1e300 : 100 * (1 + (row % 3)) + u(1, 0, row, 0),
  }))
  const table = data.fromRecords(rows, { target: 'units', dtype: 'float64' })
  const fitOn = (workers: number) => autofit(table, { time: 'at', by: 'shop', horizon: 1, estimator: 'ridge', workers })
  const [one, two] = [await fitOn(1), await fitOn(2)]
  expect(two.leaderboard.map(({ mase }) => mase)).toEqual(one.leaderboard.map(({ mase }) => expect.closeTo(mase, 4)))
  expect((await two.model.forecast()).map(({ forecast }) => Math.floor(forecast))).toEqual([100, 200, 300])
  expect(two.notes.join()).toContain('1e+300 at 29 in c')
})
