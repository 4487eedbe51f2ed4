/** The `score` of a recommender is an error, so code that ranks by it must reverse it. */
import { expect, it } from 'vitest'
import { ALS, data, GridSearchCV, KFold, permutationImportance } from '../../dist/index.js'

const pairs = Array.from({ length: 900 }, (_, at) => [at % 30, Math.floor(at / 30)] as const)
const ratings = data.fromArrays({
  features: Int32Array.from(pairs.flat()),
  shape: [900, 2],
  target: Float32Array.from(pairs, ([user, item]) => 3 + 2 * Math.sin(user) * Math.cos(item)),
  task: 'regression',
})

it('a search chooses the recommender with the lowest error', async () => {
  const cv = new KFold({ nSplits: 3, shuffle: true })
  const search = new GridSearchCV({ estimator: new ALS({ factors: 2 }), paramGrid: { regularization: [1000, 0.01] }, cv })
  expect((await search.fit(ratings)).bestParams_).toEqual({ regularization: 0.01 })
})

it('the columns of a recommender have positive importances', async () => {
  const model = await new ALS({ factors: 2, regularization: 0.01 }).fit(ratings)
  for (const { importance } of await permutationImportance(model, ratings)) expect(importance).toBeGreaterThan(0.5)
})
