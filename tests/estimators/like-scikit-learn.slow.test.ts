/** Calls that users of scikit-learn write. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import {
  DummyClassifier,
  GaussianMixture,
  GaussianNB,
  KMeans,
  loadEstimator,
  LogisticRegression,
  SGDClassifier,
  SVC,
} from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'

const folder = tempFolder('like-scikit-learn')
const x = [[0], [1], [2], [5], [9]]
const y = [0, 0, 0, 1, 1]
const sampleWeight = [1, 5, 2, 1, 0]

it('accepts words in snake_case', async () => {
  expect([...(await new DummyClassifier({ strategy: 'most_frequent' }).fit(x, y)).predictProba([[9]])]).toEqual([1, 0])
  expect(new SGDClassifier({ loss: 'modified_huber' }).options.loss).toBe('modifiedHuber')
  // @ts-expect-error
  expect(() => new DummyClassifier({ strategy: 'least_frequent' })).toThrow('got "least_frequent"')
})

it('weights the scores of clusters', async () => {
  const means = await new KMeans({ k: 1 }).fit([[0], [2]])
  expect(means.score(x, { sampleWeight })).toBe(-19)
  expect(() => means.score(x, { sampleWeight: [1] })).toThrow('expected 5 weights')
  const mixture = await new GaussianMixture().fit(x)
  expect(mixture.score([[0], [9]], undefined, { sampleWeight: [2, 1] })).toBeCloseTo(mixture.score([[0], [0], [9]]), 12)
})

it('applies or rejects weights that would be lost', async () => {
  const model = await new LogisticRegression({ classWeight: 'balanced' }).fit(x, y)
  expect(model.score(x, y, sampleWeight as never)).toBe(model.score(x, y, { sampleWeight }))
  await expect(model.fit(x, y, { sampleWeight: [1, 2] })).rejects.toThrow('expected 5 weights')
  await expect(new LogisticRegression({ classWeight: true as never }).fit(x, y)).rejects.toThrow('invalid classWeight')
})

it('computes gamma, the smoothing and balanced classes without sampleWeight, like scikit-learn 1.9', async () => {
  expect((await new SVC().fit(x, y, { sampleWeight })).decisionFunction(x)[3]).toBeCloseTo(0.1416278, 5)
  expect((await new GaussianNB({ varSmoothing: 1 }).fit(x, y, { sampleWeight })).var_[1]).toBeCloseTo(10.64, 9)
  const balanced = await new SGDClassifier({ classWeight: 'balanced' }).fit(x, y, { sampleWeight })
  const byRows = await new SGDClassifier({ classWeight: { 0: 5 / 6, 1: 5 / 4 } }).fit(x, y, { sampleWeight })
  expect(balanced.coef_[0]).toBeCloseTo(byRows.coef_[0], 4)
})

it('gives a loaded model the types of a classifier, and allows casts to other classes', async () => {
  const path = join(folder, 'model.safetensors')
  const saved = await new DummyClassifier().fit(x, y)
  saved.save(path)
  let model = loadEstimator(path)
  expect([...model.classes_].map((label, at) => [label, model.predictProba([[1]])[at]])).toEqual([
    [0, 0.6],
    [1, 0.4],
  ])
  expect((model as KMeans).nFeaturesIn_).toBe(1)
  // The variable accepts an estimator without `decisionFunction`.
  model = saved
  expect(model.classes_).toEqual([0, 1])
})
