/** What the base class checks for every estimator: values that are not finite, and options that are None in scikit-learn. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { data, loadModel } from '../../dist/index.js'
import {
  type AnyEstimator,
  ElasticNet,
  GaussianNB,
  KBinsDiscretizer,
  KMeans,
  Lasso,
  LinearRegression,
  LinearSVC,
  LinearSVR,
  loadEstimator,
  LogisticRegression,
  PCA,
  RandomForestClassifier,
  Ridge,
  SVC,
} from '../../dist/estimators/index.js'
import { estimators } from '../../dist/estimators/table.js'

type Made = new (options?: object) => AnyEstimator & { transform?(x: number[][]): unknown }

const rows = Array.from({ length: 60 }, (_, i) => [i % 7, (i * 5) % 11, i % 3])
const targets = { classes: rows.map((_, i) => i % 2), values: Float64Array.from(rows, ([a = 0, b = 0]) => a + b), nothing: undefined }
const cases = Object.entries(estimators)
  // The rows of recommenders are pairs of a user and an item.
  .filter(([id]) => id !== 'als' && id !== 'matrix-factorization')
  .flatMap(([, row]) => Object.entries(row))
  .map(([task, made]) => [(made as Made).name, targets[task as keyof typeof targets], made as Made] as const)

it.each(cases)('%s rejects infinity, and predicts with missing values only if fit accepts them', async (_, y, Made) => {
  const model = await new Made().fit(rows, y)
  const predict = async (x: number[][]): Promise<unknown> => (model.transform ? model.transform(x) : model.predict(x))
  const withValue = (value: number): number[][] => rows.map((row, i) => (i === 3 ? [value, ...row.slice(1)] : row))
  const error = /expected finite numbers, got (Infinity|NaN) in row 3, column 0/
  await expect(new Made().fit(withValue(Number.POSITIVE_INFINITY), y)).rejects.toThrow(error)
  await expect(predict(withValue(Number.POSITIVE_INFINITY))).rejects.toThrow(error)
  const takesMissing = await new Made().fit(withValue(Number.NaN), y).then(
    () => true,
    () => false,
  )
  if (takesMissing) await expect(predict(withValue(Number.NaN))).resolves.toBeDefined()
  else await expect(predict(withValue(Number.NaN))).rejects.toThrow(error)
})

it('null means what None means in scikit-learn', () => {
  const none = { maxDepth: null, maxLeafNodes: null, classWeight: null, randomState: null }
  expect(new RandomForestClassifier(none).options).toMatchObject({
    maxDepth: Number.POSITIVE_INFINITY,
    maxLeafNodes: Number.POSITIVE_INFINITY,
    classWeight: 'none',
    seed: 1,
  })
  for (const [given, options] of [
    [new PCA({ nComponents: null, randomState: null }), new PCA().options],
    [new GaussianNB({ priors: null }), new GaussianNB().options],
    [new KMeans({ nClusters: 8, randomState: null }), new KMeans().options],
    [new SVC({ classWeight: null }), new SVC().options],
  ] as const)
    expect(given.options).toEqual(options)
})

it('every estimator that has random_state in scikit-learn takes randomState', () => {
  const makes = [ElasticNet, Lasso, LinearSVC, LinearSVR, LogisticRegression, PCA, RandomForestClassifier, Ridge, SVC]
  for (const Make of makes) {
    expect(new Make({ randomState: 42 }).options).toMatchObject({ seed: 42 })
    expect(new Make({ randomState: null }).options).toEqual(new Make().options)
  }
  expect(() => new SVC({ randomState: 0.5 })).toThrow('SVC: randomState cannot be used — expected an integer of at least 0, got 0.5')
  const bins = { nBins: 2, encode: 'ordinal' } as const
  const binned = [{ randomState: 42 }, { randomState: null }, {}].map((given) =>
    new KBinsDiscretizer({ ...bins, ...given }).fitTransform([[1], [2], [3], [4]]),
  )
  for (const { features } of binned) expect([...features.values]).toEqual([0, 0, 1, 1])
})

it('a loaded estimator finds the columns of plain rows by their names', async () => {
  const people = Array.from({ length: 40 }, (_, i) => [20 + i, i % 3])
  const y = people.map(([age = 0, children = 0]) => 2 * age - children)
  const model = await new LinearRegression().fit(data.fromArrays({ features: people, featureNames: ['age', 'children'] }), y)
  const path = join(mkdtempSync(join(tmpdir(), 'tutti-estimator-')), 'model.safetensors')
  model.save(path)
  expect((await loadEstimator(path).predict([{ children: 1, age: 52 }]))[0]).toBeCloseTo(103, 4)
  ;(await new LinearRegression().fit(people, y)).save(path)
  await expect((async () => loadEstimator(path).predict([{ age: 52 }]))()).rejects.toThrow(
    'LinearRegression: the training columns had no names — expected rows as lists of numbers, got objects',
  )
})

it('loadModel points to load for a file of another kind', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-estimator-'))
  const [own, onnx] = [join(folder, 'model.safetensors'), join(folder, 'centres.onnx')]
  const model = await new KMeans({ k: 2 }).fit([[0], [1], [10], [11]])
  for (const path of [own, onnx]) model.save(path)
  for (const from of [folder, own])
    expect(() => loadModel(from)).toThrow(`model: ${own} contains an estimator — expected a network (open it with load)`)
  expect(() => loadModel(onnx)).toThrow(`model: ${onnx} contains an estimator — expected a network (open it with load)`)
  expect(loadEstimator(folder).predict([[0], [11]])).toEqual(model.predict([[0], [11]]))
})
