/** Linear models, support vector machines and decompositions keep their precision for small targets and for columns far from 0. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import {
  GaussianNB,
  IncrementalPCA,
  LinearRegression,
  LinearSVR,
  LogisticRegression,
  OnnxModel,
  PCA,
  Ridge,
  SGDClassifier,
  SGDRegressor,
  SVC,
  SVR,
} from '../../dist/estimators/index.js'

const numbers = Array.from({ length: 101 }, (_, i) => i)
const fabric = 'virtual'

it.each([1e-6, 1e-4, 1])('LinearSVR finds a line whose values are around %f', async (size) => {
  const line = numbers.map((i) => size * (0.5 + i / 100))
  const model = await new LinearSVR({ C: 100 }).fit(
    numbers.map((i) => [i / 100]),
    line,
    { fabric },
  )
  for (const [i, value] of model.predict([[0], [0.5], [1]]).entries()) expect(value / size).toBeCloseTo(0.5 + i / 2, 3)
})

it.each(['linear', 'poly', 'rbf'] as const)('SVR predicts values for columns far from 0: %s', async (kernel) => {
  const x = numbers.map((i) => [10_000 + i])
  const model = await new SVR({ kernel }).fit(
    x,
    numbers.map((i) => i / 10),
    { fabric },
  )
  // The predictions of scikit-learn.
  const expected = { linear: [0.09891, 5.00023, 9.90155], poly: [0.09962, 4.97553, 9.90019], rbf: [0.50609, 4.9999, 9.49407] }[kernel]
  for (const [i, value] of model.predict([[10_000], [10_050], [10_100]]).entries())
    expect(Math.abs(value - expected[i]!)).toBeLessThan(0.05)
})

it('SVC distinguishes timestamps, also after export', async () => {
  const stamps = numbers.map((i) => [1.7e9 + i])
  const classes = numbers.map((i) => Math.floor(i / 34))
  const model = await new SVC({ gamma: 0.01, C: 100 }).fit(stamps, classes, { fabric })
  expect([...model.predict(stamps)]).toEqual(classes)
  const path = join(mkdtempSync(join(tmpdir(), 'tutti-estimator-')), 'model.onnx')
  model.save(path)
  expect([...(await OnnxModel.read(path).predict(stamps))]).toEqual(classes)
})

it('SVC distinguishes timestamps although some are missing', async () => {
  const stamps = numbers.map((i) => [i % 20 === 0 ? 0 : 1.7e9 + i])
  const classes = stamps.map(([stamp], i) => (stamp === 0 ? 2 : Number(i > 50)))
  const model = await new SVC({ gamma: 0.01, C: 100 }).fit(stamps, classes, { fabric })
  expect([...model.predict(stamps)]).toEqual(classes)
  const others = [10.5, 30.5, 48.5, 52.5, 70.5, 90.5]
  expect([...model.predict(others.map((i) => [1.7e9 + i]))]).toEqual([0, 0, 0, 1, 1, 1])
})

it('LogisticRegression gives the less probable class its small probability', async () => {
  const model = await new LogisticRegression({ C: 1e6 }).fit(
    numbers.map((i) => [i - 50]),
    numbers.map((i) => Number(i > 50)),
    { fabric },
  )
  const far = [-10, 10].map((x) => [x])
  const scores = model.decisionFunction(far)
  const [first, second] = [Math.exp(scores[0]!), Math.exp(-scores[1]!)]
  expect(first).toBeLessThan(1e-20)
  const shares = model.predictProba(far)
  expect(shares[1]! / first).toBeCloseTo(1, 9)
  expect(shares[2]! / second).toBeCloseTo(1, 9)
})

it('PCA restores timestamps exactly', async () => {
  const stamps = numbers.map((i) => [1_700_000_000 + 60 * i, i % 7])
  const model = await new PCA().fit(stamps, { fabric })
  const { values } = model.inverseTransform(model.transform(stamps)).features
  for (const [i, [stamp]] of stamps.entries()) expect(values[2 * i]).toBeCloseTo(stamp!, 5)
})

it('LinearRegression finds the minimum-norm weights for dependent columns', async () => {
  // The same column twice, in different units: w = (1, 2) / 5 is the smallest solution of w₁ + 2w₂ = 1.
  const model = await new LinearRegression().fit(
    numbers.map((i) => [i, 2 * i, 7]),
    numbers,
    { fabric },
  )
  for (const [j, weight] of [0.2, 0.4, 0].entries()) expect(model.coef_[j]).toBeCloseTo(weight, 9)
})

it('IncrementalPCA keeps no more components than there are rows', async () => {
  const model = await new IncrementalPCA().fit(
    [
      [1, 2, 3, 4],
      [4, 3, 2, 5],
    ],
    { fabric },
  )
  expect(model.explainedVariance_.length).toBe(2)
})

it('GaussianNB finds the nearest class of a row whose squared distance overflows', async () => {
  const model = await new GaussianNB().fit(
    numbers.map((i) => [i < 50 ? i : 100 * i]),
    numbers.map((i) => Number(i >= 50)),
    { fabric },
  )
  expect([...model.predictProba([[1e300]])]).toEqual([0, 1])
})

it.each([new LinearRegression(), new Ridge(), new SVR(), new PCA()])('rejects values whose squares overflow: %o', async (model) => {
  const fitting = model.fit(
    numbers.map((i) => [1e200 * i]),
    model instanceof PCA ? undefined : numbers,
    { fabric },
  )
  await expect(fitting).rejects.toThrow(
    /: a value is too large to be squared — expected at most 1e\+150, got 1e\+200 \(rescale its column\)$/,
  )
})

it('SVC rejects weights that leave only one class', async () => {
  const classes = numbers.map((i) => i % 2)
  const fitting = new SVC().fit(
    numbers.map((i) => [i]),
    classes,
    { fabric, sampleWeight: classes },
  )
  await expect(fitting).rejects.toThrow('SVC: all rows with a weight are of class "1" — expected at least two classes')
})

it('SGD runs all epochs with tol: null', async () => {
  const x = numbers.map((i) => [i / 100])
  const classifier = await new SGDClassifier({ tol: null, maxIter: 30 }).fit(
    x,
    numbers.map((i) => Number(i > 50)),
    { fabric },
  )
  expect(classifier.nIter_).toBe(30)
  expect((await new SGDRegressor({ tol: null, maxIter: 30 }).fit(x, numbers, { fabric })).nIter_).toBe(30)
})
