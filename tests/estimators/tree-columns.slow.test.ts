import { InferenceSession, Tensor } from 'onnxruntime-node'
import { expect, it } from 'vitest'
import { DecisionTreeClassifier, HistGradientBoostingClassifier, RandomForestClassifier } from '../../dist/estimators/index.js'

/** Three columns: unordered categories, a number, and a column whose missing values determine the class. */
const n = 600
const odd = new Set([1, 4, 6, 11])
const x = Array.from({ length: n }, (_, i) => [(i * 7) % 13, (i * 31) % 97, i % 5 === 0 ? Number.NaN : i % 11])
const y = x.map(([category, , gap]) => (odd.has(category!) ? 1 : 0) + (Number.isNaN(gap!) ? 2 : 0))

it.each([
  ['boosting by sets of categories', new HistGradientBoostingClassifier({ categoricalFeatures: [0], maxIter: 20 })],
  ['one tree', new DecisionTreeClassifier()],
  ['a forest', new RandomForestClassifier({ nEstimators: 20 })],
] as const)('%s learns from categories and missing values, and predicts the same as ONNX', async (_, model) => {
  await model.fit(x, y, { fabric: 'virtual' })
  expect(model.score(x, y)).toBeGreaterThan(0.99)
  // Unknown categories and other missing values get the same predictions, too.
  const more = [...x, [250, 3, 1], [300, 3, 1], [-1, 3, 1], [Number.NaN, Number.NaN, Number.NaN]]
  const session = await InferenceSession.create(model.toOnnx())
  const { probabilities } = await session.run({ x: new Tensor('float32', Float32Array.from(more.flat()), [more.length, 3]) })
  const own = model.predictProba(more)
  const off = Array.from(probabilities!.data as Float32Array, (value, i) => Math.abs(value - own[i]!))
  expect(Math.max(...off)).toBeLessThan(1e-5)
})
