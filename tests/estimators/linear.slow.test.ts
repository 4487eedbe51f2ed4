import { describe, expect, test } from 'vitest'
import { data } from '../../dist/index.js'
import {
  ElasticNet,
  Lasso,
  LinearRegression,
  LinearSVC,
  LinearSVR,
  LogisticRegression,
  Ridge,
  SGDClassifier,
  SGDRegressor,
} from '../../dist/estimators/index.js'
import { conform } from './conformance.ts'

const whenItStops = { tol: 'only stops earlier', maxIter: 'as above' }
const whenRowsCount = { tol: 'only stops earlier', nIterNoChange: 'as above', shuffle: 'scikit-learn shuffles the rows differently' }

conform('linear', {
  LinearRegression: { make: (options) => new LinearRegression(options) as never, target: 'values', refuses: 'km-lloyd' },
  Ridge: { make: (options) => new Ridge(options) as never, target: 'values', refuses: 'km-lloyd', alike: whenItStops },
  LogisticRegression: {
    make: (options) => new LogisticRegression(options) as never,
    target: 'classes',
    method: 'predictProba',
    refuses: 'km-lloyd',
    alike: whenItStops,
  },
  Lasso: {
    make: (options) => new Lasso(options) as never,
    options: { alpha: 0.1 },
    target: 'values',
    refuses: 'km-lloyd',
    alike: whenItStops,
  },
  ElasticNet: { make: (options) => new ElasticNet(options) as never, target: 'values', refuses: 'km-lloyd', alike: whenItStops },
  LinearSVC: {
    make: (options) => new LinearSVC(options) as never,
    target: 'classes',
    method: 'decisionFunction',
    refuses: 'km-lloyd',
    alike: whenItStops,
  },
  LinearSVR: { make: (options) => new LinearSVR(options) as never, target: 'values', refuses: 'km-lloyd', alike: whenItStops },
  SGDClassifier: {
    make: (options) => new SGDClassifier(options) as never,
    target: 'classes',
    refuses: 'km-lloyd',
    // SGD visits rows one by one, so their order matters, and a row of weight 2 takes one step of twice the length.
    apart: { order: 0.2, weights: 0.2, golden: 1e-5 },
    alike: whenRowsCount,
  },
  SGDRegressor: {
    make: (options) => new SGDRegressor(options) as never,
    target: 'values',
    refuses: 'km-lloyd',
    apart: { order: 0.5, weights: 0.5 },
    alike: whenRowsCount,
  },
})

test.each([2, 3])('LinearSVC finds the same weights for many columns with every system: %i classes', async (classes) => {
  const [rows, width] = [90, 1100]
  const features = Float32Array.from({ length: rows * width }, (_, i) => (i % 7 === 0 ? Math.sin(i * i) : 0))
  const target = Int32Array.from({ length: rows }, (_, i) => i % classes)
  const some = data.fromArrays({ features, shape: [rows, width], target })
  const options = { tol: 1e-7, C: 0.5 }
  const own = await new LinearSVC(options).fit(some)
  expect(own.run_.config.system).toBe('lin-dual')
  for (const system of ['lin-newton-cg', 'lin-lbfgs']) {
    const other = await new LinearSVC(options).fit(some, { workers: 2, system })
    expect(Math.max(...own.coef_.map((each, i) => Math.abs(each - other.coef_[i]!)))).toBeLessThan(1e-5)
  }
  expect(own.decisionFunction(some).length).toBe(classes === 2 ? rows : rows * classes)
})

describe('LinearSVC on wide sparse rows', () => {
  const [rows, width] = [120, 1500]
  const filled = Array.from({ length: rows }, (_, row) => Array.from({ length: 9 }, (_, i) => 160 * i + ((row * (i + 3)) % 160)))
  const values = Float32Array.from(filled.flat(), (column, at) => 0.1 + Math.abs(Math.sin(column * at)))
  const textsOf = (classes: number): data.Dataset =>
    data.fromSparse({
      starts: Int32Array.from({ length: rows + 1 }, (_, row) => 9 * row),
      columns: Int32Array.from(filled.flat()),
      values,
      width,
      target: Int32Array.from({ length: rows }, (_, i) => (i + (i >> 2)) % classes),
    })
  const off = (a: Float64Array, b: Float64Array): number => Math.max(...a.map((each, i) => Math.abs(each - b[i]!)))

  test.each([2, 3])('finds the same weights as another system: %i classes', async (classes) => {
    const texts = textsOf(classes)
    const sampleWeight = Float64Array.from({ length: rows }, (_, row) => row % 3)
    for (const how of [{}, { sampleWeight }]) {
      const own = await new LinearSVC({ tol: 1e-9 }).fit(texts, how)
      const other = await new LinearSVC({ tol: 1e-9 }).fit(texts, { ...how, system: 'lin-newton-cg' })
      expect(own.run_.config.system).toBe('lin-dual')
      expect(off(own.coef_, other.coef_)).toBeLessThan(1e-6)
      expect(off(own.intercept_, other.intercept_)).toBeLessThan(1e-6)
    }
  })

  test('also fits dense rows with more columns than rows, unless their values are large', async () => {
    const denseRows = (scale: number) =>
      data.fromArrays({
        features: Float32Array.from({ length: 40 * width }, (_, at) => scale * Math.sin(at ** 2)),
        shape: [40, width],
        target: Int32Array.from({ length: 40 }, (_, row) => row % 2),
      })
    const own = await new LinearSVC({ tol: 1e-9 }).fit(denseRows(1))
    const other = await new LinearSVC({ tol: 1e-9 }).fit(denseRows(1), { system: 'lin-newton-cg' })
    expect(own.run_?.config.system).toBe('lin-dual')
    expect(off(own.coef_, other.coef_)).toBeLessThan(1e-6)
    expect((await new LinearSVC().fit(denseRows(100))).run_?.config.system).not.toBe('lin-dual')
  })

  test('uses at most one worker per binary problem, with the same bits', async () => {
    for (const [classes, most] of [
      [2, 1],
      [3, 2],
    ] as const) {
      const texts = textsOf(classes)
      const [one, two] = [await new LinearSVC().fit(texts), await new LinearSVC().fit(texts, { workers: 2 })]
      expect(two.run_.config.workers).toBe(most)
      expect(two.coef_).toEqual(one.coef_)
    }
  })

  test('minimises the exact hinge loss, which lin-lbfgs smooths', async () => {
    const texts = textsOf(2)
    const objective = (model: LinearSVC): number => {
      const squares = [...model.coef_, ...model.intercept_].reduce((sum, weight) => sum + weight ** 2, 0)
      const scores = model.decisionFunction(texts)
      return squares / 2 + scores.reduce((sum, score, row) => sum + Math.max(0, 1 - (texts.target!.values[row] === 1 ? score : -score)), 0)
    }
    const own = await new LinearSVC({ loss: 'hinge', tol: 1e-7 }).fit(texts)
    const rounded = await new LinearSVC({ loss: 'hinge', tol: 1e-7 }).fit(texts, { system: 'lin-lbfgs' })
    expect(own.run_.config.system).toBe('lin-dual')
    expect(objective(own)).toBeLessThan(objective(rounded) + 1e-6)
    expect(objective(own)).toBeGreaterThan(0.99 * objective(rounded))
  })
})

test.each([1e3, 1e6, 1.7e9])('finds the weights of columns around %d, without an intercept', async (far) => {
  const rows = 60
  const weights = [0.5, -2, 1]
  const x = Float64Array.from({ length: 3 * rows }, (_, i) => (i % 3 === 2 ? 0 : far) + Math.round(50 * Math.sin(i * i)))
  const y = Float64Array.from({ length: rows }, (_, row) => weights.reduce((sum, weight, j) => sum + weight * x[3 * row + j]!, 0))
  const options = { fitIntercept: false, alpha: 1e-6 }
  // Coordinate descent needs the uncentred products of the columns, which lose their precision for timestamps.
  const sparse = far < 1e9 ? [new Lasso(options), new ElasticNet(options)] : []
  for (const model of [new LinearRegression({ fitIntercept: false }), new Ridge(options), ...sparse]) {
    const { coef_, intercept_ } = await model.fit({ values: x, rows }, y, { fabric: 'virtual', workers: 2 })
    expect(intercept_).toBe(0)
    for (const [j, weight] of weights.entries()) expect(coef_[j], `${model.constructor.name} ${j}`).toBeCloseTo(weight, 4)
  }
})

test('Lasso converges quickly with a tiny tol, although columns are huge and nearly equal', async () => {
  const [rows, width] = [150, 40]
  const common = (row: number): number => 30 * Math.sin(row * row)
  const value = (row: number, j: number): number => (common(row) + Math.cos((row + 1) * (j + 2) ** 2)) * (j % 3 === 0 ? 1 : 1e9)
  const x = Float64Array.from({ length: rows * width }, (_, i) => value(Math.floor(i / width), i % width))
  const y = Float64Array.from({ length: rows }, (_, row) => value(row, 0) - 2 * value(row, 3))
  const alpha = 0.01
  const model = await new Lasso({ alpha, tol: 1e-12 }).fit({ values: x, rows }, y, { fabric: 'virtual' })
  expect(model.nIter_).toBeLessThan(10)
  // At the minimum, the penalty balances the gradient of each weight.
  const errors = model.predict({ values: x, rows }).map((answer, row) => answer - y[row]!)
  for (let j = 0; j < width; j++) {
    const size = j % 3 === 0 ? 1 : 1e9
    const slope = errors.reduce((sum, error, row) => sum + (error * x[row * width + j]!) / size, 0) / rows
    const held = (alpha / size) * Math.sign(model.coef_[j]!)
    if (held === 0) expect(Math.abs(slope)).toBeLessThan((alpha / size) * 1.001 + 1e-9)
    else expect(slope).toBeCloseTo(-held, 8)
  }
})
