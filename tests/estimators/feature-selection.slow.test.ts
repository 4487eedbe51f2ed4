/** Selectors and other steps that combine columns, in pipelines, files and training. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import {
  chi2,
  CountVectorizer,
  crossValScore,
  data,
  DecisionTreeRegressor,
  KNNImputer,
  loadEstimator,
  LogisticRegression,
  MultinomialNB,
  nn,
  Normalizer,
  OnnxModel,
  optim,
  Pipeline,
  PolynomialFeatures,
  RandomForestClassifier,
  RFE,
  Ridge,
  RobustScaler,
  SelectKBest,
  SVR,
  train,
} from '../../dist/index.js'
import golden from '../golden/more-preparation.json' with { type: 'json' }
import { tempFolder } from '../temp-folder.ts'

const folder = tempFolder('feature-selection')
const { numbers, labels, values, eliminated } = golden.selection
const records = numbers.map(([a, b, c], row) => ({ a, b: row % 7 === 0 ? null : b, c, job: ['cook', 'clerk'][row % 2] }))
const table = data.fromRecords(
  records.map((record, row) => ({ ...record, kind: 'xyz'[labels[row]] })),
  { target: 'kind' },
)
const texts = labels.map((label, row) => `the word${row % 5} ${['cat', 'dog', 'eel'][label]}`)

function expectClose(found: ArrayLike<number>, expected: ArrayLike<number>): void {
  expect(found.length).toBe(expected.length)
  for (let at = 0; at < found.length; at++) expect(found[at]).toBeCloseTo(expected[at], 3)
}

describe('RFE', () => {
  const inner = { DecisionTreeRegressor, LogisticRegression, Ridge }
  it.each(eliminated)('matches scikit-learn: $estimator.kind $options', async ({ estimator, options, y, ...expected }) => {
    const selector = await new RFE({
      estimator: new inner[estimator.kind as 'Ridge'](estimator.options as object),
      ...(options as object),
    }).fit(numbers, y)
    expect(selector.ranking_).toEqual(expected.ranking)
    expect(selector.getSupport()).toEqual(expected.ranking.map((rank) => rank === 1))
    expect(selector.transform(numbers).features.shape).toEqual([numbers.length, selector.nFeatures_])
    expectClose(selector.predict(numbers.slice(0, 8)), expected.predicted)
    expect('predictProba' in selector).toBe(estimator.kind === 'LogisticRegression')
  })

  it('keeps the names and categories of the columns, and reads new rows by name', async () => {
    const rows = records.map(({ a, c, job }, row) => ({ a, job, c, kind: job === 'cook' && row % 10 !== 0 ? 'yes' : 'no' }))
    const estimator = new RandomForestClassifier({ nEstimators: 10 })
    const selector = await new RFE({ estimator, nFeaturesToSelect: 1 }).fit(data.fromRecords(rows, { target: 'kind' }))
    expect(selector.getFeatureNamesOut()).toEqual(['job'])
    const others = ['cook', 'clerk'].map((job) => ({ job, c: 1, a: 2 }))
    expect(Array.from(selector.predict(others), (number) => selector.classes_[number])).toEqual(['yes', 'no'])
  })

  it('rejects an estimator without importances', () => {
    expect(() => new RFE({ estimator: new SVR() as never })).toThrow('expected an estimator with coef_ or featureImportances_')
    expect(() => new RFE({ estimator: new Ridge(), step: 1.5 })).toThrow('RFE: step cannot be used')
  })
})

describe('a pipeline', () => {
  const eliminating = () => new RFE({ estimator: new Ridge(), nFeaturesToSelect: 2, step: 2 })
  it.each([
    [
      'products',
      new Pipeline(['auto', new PolynomialFeatures(), new SelectKBest({ scoreFunc: 'fRegression' }), new Ridge()]),
      records,
      values,
    ],
    ['scaled rows', new Pipeline(['auto', new RobustScaler(), new Normalizer(), new LogisticRegression()]), table, undefined],
    ['texts', new Pipeline([new CountVectorizer(), new SelectKBest({ scoreFunc: chi2, k: 3 }), new MultinomialNB()]), texts, labels],
    ['RFE as a step', new Pipeline(['auto', eliminating(), new Ridge()]), records, values],
    ['RFE as the last step', new Pipeline(['auto', eliminating()]), records, values],
    ['RFE of a classifier', new Pipeline(['auto', new RFE({ estimator: new LogisticRegression(), step: 3 })]), table, undefined],
  ] as const)('with %s predicts the same from a saved file and from ONNX', async (name, given, x, y) => {
    const model = await (given as Pipeline).fit(x, y)
    const expected = await model.predict(x)
    expect(model.score(x, y)).toBeGreaterThan(0.6)
    const path = join(folder, name)
    for (const ending of ['safetensors', 'onnx']) model.save(`${path}.${ending}`)
    expect(await loadEstimator(`${path}.safetensors`).predict(x)).toEqual(expected)
    expectClose(await OnnxModel.read(`${path}.onnx`).predict(x as never), expected)
  })

  it('with KNNImputer is saved, but not as ONNX', async () => {
    const x = records.map(({ job: _, ...row }) => row)
    const model = await new Pipeline([new RobustScaler(), new KNNImputer(), new Ridge()]).fit(x, values)
    model.save(join(folder, 'imputer.safetensors'))
    expect(await loadEstimator(join(folder, 'imputer.safetensors')).predict(x)).toEqual(model.predict(x))
    expect(() => model.toOnnx()).toThrow('KNNImputer: cannot be written as ONNX')
  })

  it('selects within each fold, so pure noise scores like chance', async () => {
    const { features } = await data.load('linear', { rows: 100, dims: 1000 })
    const noise = data.fromArrays({ features: features.values, target: Int32Array.from({ length: 100 }, (_, row) => row % 2) })
    const meanScore = async (model: Pipeline | LogisticRegression, rows: typeof noise) =>
      (await crossValScore(model, rows)).reduce((a, b) => a + b) / 5
    const selector = new SelectKBest({ k: 30 })
    expect(await meanScore(new Pipeline([selector, new LogisticRegression()]), noise)).toBeLessThan(0.65)
    expect(await meanScore(new LogisticRegression(), selector.fitTransform(noise))).toBeGreaterThan(0.8)
  })
})

describe('train', () => {
  it('fits a selector as prepare, and the model takes raw rows', async () => {
    const rows = data.fromArrays({ features: numbers, target: Int32Array.from(labels) })
    const model = (inputs: number, outputs: number) => nn.mlp([inputs, outputs])
    const run = await train({
      data: rows,
      prepare: new SelectKBest({ k: 2 }),
      model,
      optimizer: optim.adam({ learningRate: 0.01 }),
      until: { epochs: 1 },
      globalBatchSize: 10,
    })
    expect(run.model.preparation!.getFeatureNamesOut()).toEqual(['x0', 'x2'])
    expect((await run.model.predict(rows)).shape).toEqual([rows.rows, 3])
  })
})
