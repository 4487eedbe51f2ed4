import { expect, test } from 'vitest'
import {
  AdaBoostRegressor,
  DecisionTreeRegressor,
  ExtraTreesRegressor,
  GradientBoostingRegressor,
  HistGradientBoostingRegressor,
  RandomForestRegressor,
} from '../../dist/estimators/index.js'

const n = 300
const x = Array.from({ length: n }, (_, i) => [i, (i * 37) % 100])
const y = x.map(([a, b]) => a! + Math.floor(b! / 10))

test.each([
  [DecisionTreeRegressor, {}],
  [RandomForestRegressor, { nEstimators: 10 }],
  [ExtraTreesRegressor, { nEstimators: 10 }],
  [HistGradientBoostingRegressor, { maxIter: 20 }],
  [GradientBoostingRegressor, { nEstimators: 20 }],
  [AdaBoostRegressor, { nEstimators: 10 }],
] as const)('%o learns values around 1e9 as it does those around 0', async (Regressor, options) => {
  const learn = async (origin: number) => {
    const model = await new Regressor(options).fit(
      x,
      y.map((value) => origin + value),
    )
    return Array.from(model.predict(x), (value) => value - origin)
  }
  const [near, far] = [await learn(0), await learn(1e9)]
  expect(Math.max(...near.map((value, i) => Math.abs(value - far[i]!)))).toBeLessThan(1e-3)
})

test('boosting few rows uses all workers, with or without a fabric', async () => {
  const learn = (how: object) => new HistGradientBoostingRegressor({ maxIter: 3 }).fit(x, y, { workers: 3, ...how })
  const [own, named] = [await learn({}), await learn({ fabric: 'threads' })]
  expect([own.run_.config.workers, named.run_.config.workers]).toEqual([3, 3])
  expect(own.predict(x)).toEqual(named.predict(x))
  await expect(learn({ workers: 2.5 })).rejects.toThrow('workers: expected an integer ≥ 1, got 2.5')
})
