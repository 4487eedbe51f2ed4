import { InferenceSession, Tensor } from 'onnxruntime-node'
import { expect, it } from 'vitest'
import {
  AdaBoostClassifier,
  DecisionTreeClassifier,
  ExtraTreesClassifier,
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  HistGradientBoostingClassifier,
  HistGradientBoostingRegressor,
  IsolationForest,
  RandomForestClassifier,
} from '../../dist/estimators/index.js'

const n = 300
const x = Array.from({ length: n }, (_, i) => [(i * 0.618034) % 1, (i * 0.414214) % 1])
const values = x.map(([a = 0, b = 0]) => 3 * a + (b > 0.5 ? 2 : 0))
const classes = values.map((value) => (value > 2 ? 1 : 0))
const how = { fabric: 'virtual' } as const

it.each([
  [HistGradientBoostingRegressor, values],
  [GradientBoostingRegressor, values],
  [HistGradientBoostingClassifier, classes],
  [GradientBoostingClassifier, classes],
] as const)('%o learns the same if all weights are 1, 1/n or 10⁹', async (Boosting, y) => {
  const answers = async (weight: number): Promise<ArrayLike<number>> =>
    (await new Boosting().fit(x, y, { ...how, sampleWeight: new Float64Array(n).fill(weight) })).predict(x)
  const known = (await new Boosting().fit(x, y, how)).predict(x)
  expect(await answers(1 / n)).toEqual(known)
  expect(await answers(1e9)).toEqual(known)
})

const second = 1000
const categories = { categoricalFeatures: [1], maxIter: 20 }

it.each([
  new DecisionTreeClassifier(),
  new RandomForestClassifier({ nEstimators: 10 }),
  new ExtraTreesClassifier({ nEstimators: 10 }),
  new AdaBoostClassifier({ nEstimators: 5, maxDepth: 9 }),
  new GradientBoostingClassifier({ nEstimators: 50 }),
  new HistGradientBoostingClassifier(categories),
])('%o distinguishes timestamps one second apart, also after save and load, and as ONNX', async (model) => {
  const stamps = Float64Array.from({ length: 2 * n }, (_, i) => (i % 2 === 0 ? 1767225600000 + (second * i) / 2 : i % 5))
  const state = Int32Array.from({ length: n }, (_, i) => Math.floor(i / 30) % 2)
  const rows = { values: stamps, rows: n }
  await model.fit(rows, state, how)
  expect(Array.from(model.predict(rows))).toEqual(Array.from(state))
  expect(model.clone().fromBytes(model.toBytes(), 'bytes').predict(rows)).toEqual(model.predict(rows))
  const session = await InferenceSession.create(model.toOnnx())
  const found = await session.run({ x: new Tensor('float64', stamps, [n, 2]) })
  expect(Array.from(found['class']!.data as readonly string[], Number)).toEqual(Array.from(state))
})

it('boosting ignores weights when it counts the rows of a leaf', async () => {
  // The target changes after 20 of 100 rows, so leaves of at least 30 rows cannot split there.
  const rows = Array.from({ length: 100 }, (_, i) => [i])
  const y = rows.map(([i = 0]) => (i < 20 ? 1 : 0))
  const sampleWeight = rows.map(([i = 0]) => (i < 20 ? 5 : 0.5))
  const firstLeaf = async (minSamplesLeaf: number): Promise<number> => {
    const options = { maxIter: 1, learningRate: 1, maxLeafNodes: 2, minSamplesLeaf }
    const answers = (await new HistGradientBoostingRegressor(options).fit(rows, y, { ...how, sampleWeight })).predict(rows)
    return answers.findIndex((answer) => answer !== answers[0])
  }
  expect([await firstLeaf(20), await firstLeaf(30)]).toEqual([20, 30])
})

it.each([10, 50, 100, 150, 1000])('an isolation forest finds no outlier among %i equal rows, nor does its ONNX file', async (rows) => {
  const same = { values: new Float32Array(3 * rows).fill(7.5), rows }
  const model = await new IsolationForest().fit(same, how)
  expect(new Set(model.predict(same))).toEqual(new Set([1]))
  const sampleWeight = Float64Array.from({ length: rows }, (_, row) => row % 2)
  expect(new Set((await new IsolationForest().fit(same, { ...how, sampleWeight })).predict(same))).toEqual(new Set([1]))
  const session = await InferenceSession.create(model.toOnnx())
  const { value } = await session.run({ x: new Tensor('float32', same.values, [rows, 3]) })
  expect(new Set(value!.data as Float32Array)).toEqual(new Set([0]))
})

it('an isolation forest fits and predicts rows with missing values', async () => {
  const gaps = x.map((row, i) => (i % 7 === 0 ? [Number.NaN, row[1]!] : row))
  const model = await new IsolationForest().fit(gaps, how)
  expect(model.scoreSamples(gaps).every(Number.isFinite)).toBe(true)
})

it('null means what None means in scikit-learn: all columns, no categories', () => {
  expect(new RandomForestClassifier({ maxFeatures: null } as object).options.maxFeatures).toBe(1)
  expect(new HistGradientBoostingRegressor({ categoricalFeatures: null } as object).options.categoricalFeatures).toEqual([])
})
