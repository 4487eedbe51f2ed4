/** Kernel and linear estimators with systems other than their own. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { type FitOptions, loadEstimator, OnnxModel } from '../../dist/estimators/index.js'
import { data, type Dataset } from '../../dist/index.js'
import { ElasticNet, Lasso, LinearRegression, LinearSVC, LinearSVR, LogisticRegression, Ridge } from '../../dist/index.js'
import { SGDClassifier, SGDRegressor, SVC, SVR } from '../../dist/index.js'
import { releaseExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'

const folder = tempFolder('svm-systems')
const two = await data.load('twonorm', { rows: 400, testRows: 300 })
const three = await data.load('waveform-21', { rows: 450, testRows: 300 })
const line = await data.load('linear', { rows: 400, testRows: 100, dims: 5 })
const coast = await data.load('bathymetry', { rows: 300, testRows: 200 })
const by = (system: string, more: FitOptions = {}): FitOptions => ({ system, workers: 3, fabric: 'virtual', ...more })
const apart = (a: ArrayLike<number>, b: ArrayLike<number>): number => Math.max(...Array.from(a, (value, at) => Math.abs(value - b[at]!)))

it.each([
  ['SVR', 'svm-spatial', new SVR({ C: 10 }), coast, { grid: 4 }],
  ['SVC', 'svm-dks', new SVC({ classWeight: 'balanced' }), three, { blockRows: 100 }],
  ['SVR', 'svm-dks', new SVR({ kernel: 'linear' }), line, { blockRows: 100 }],
  ['SVC', 'svm-mrsmo', new SVC({ kernel: 'poly', coef0: 1, probability: true }), three, {}],
  ['SVC', 'svm-ke', new SVC({ kernel: 'poly', coef0: 1, classWeight: 'balanced' }), three, {}],
  ['SVR', 'svm-mrsmo', new SVR({ kernel: 'linear' }), line, {}],
  ['LinearSVC', 'sgd-avg', new LinearSVC({ loss: 'hinge' }), three, {}],
  ['LogisticRegression', 'sgd-avg', new LogisticRegression(), two, {}],
  ['SGDClassifier', 'sgd-avg', new SGDClassifier({ average: true, alpha: 0.01, classWeight: 'balanced' }), three, {}],
  ['SGDRegressor', 'sgd-avg', new SGDRegressor(), line, {}],
  ['Lasso', 'sgd-avg', new Lasso({ alpha: 0.1 }), line, {}],
  ['SGDClassifier', 'svm-ke', new SGDClassifier({ alpha: 0.01 }), three, {}],
  ['SGDClassifier', 'lin-terascale', new SGDClassifier({ loss: 'logLoss', alpha: 0.01 }), three, {}],
  ['SGDRegressor', 'lin-terascale', new SGDRegressor(), line, {}],
] as const)(
  '%s with %s scores like its own system, and saves and exports its model',
  releaseExcept(0),
  async (name, system, model, rows, systemOptions) => {
    const test = rows.test as Dataset
    const own = (await model.clone().fit(rows)).score(test)
    await model.fit(rows, by(system, { systemOptions }))
    expect(model.run_.config.system).toBe(system)
    expect(model.score(test)).toBeGreaterThan(own - 0.05)
    const [saved, exported] = [join(folder, `${name}-${system}.safetensors`), join(folder, `${name}-${system}.onnx`)]
    model.save(saved)
    model.save(exported)
    const predicted = model.predict(test)
    expect((loadEstimator(saved) as typeof model).predict(test)).toEqual(predicted)
    const answers = await OnnxModel.read(exported).predict(test)
    expect(apart(Array.from(answers, Number), predicted)).toBeLessThan(1e-4)
  },
)

it.each([
  ['LogisticRegression', 'lin-terascale', new LogisticRegression({ C: 0.1, tol: 1e-8, maxIter: 500 }), three],
  ['LinearSVC', 'lin-terascale', new LinearSVC({ C: 0.1, tol: 1e-8, classWeight: 'balanced' }), three],
  ['LinearSVR', 'lin-terascale', new LinearSVR({ loss: 'squaredEpsilonInsensitive', epsilon: 0.5, tol: 1e-8 }), line],
  ['Ridge', 'lin-terascale', new Ridge({ alpha: 100, fitIntercept: false, tol: 1e-8 }), line],
  ['ElasticNet', 'lin-terascale', new ElasticNet({ l1Ratio: 0, tol: 1e-8 }), line],
  ['LinearRegression', 'lin-terascale', new LinearRegression(), line],
  ['LinearSVC', 'svm-ke', new LinearSVC({ C: 0.01, tol: 1e-8, classWeight: 'balanced', interceptScaling: 2 }), three],
] as const)('%s with %s learns the weights of its own system, also from weighted rows', async (_, system, model, rows) => {
  const sampleWeight = Float64Array.from({ length: rows.rows }, (_, row) => row % 3)
  const own = await model.clone().fit(rows, { sampleWeight })
  expect(apart((await model.fit(rows, by(system, { sampleWeight }))).coef_, own.coef_)).toBeLessThan(1e-3)
})

it.each([
  ['lin-terascale has no L1 penalty', new LogisticRegression({ penalty: 'l1' })],
  ['lin-terascale has no option eta0', new SGDClassifier({ eta0: 1 })],
  ['lin-terascale cannot minimise the loss "perceptron"', new SGDClassifier({ loss: 'perceptron' })],
  ['sgd-avg cannot minimise the loss "softmax"', new LogisticRegression()],
  ['sgd-avg has no option interceptScaling', new LinearSVC({ interceptScaling: 10 })],
  ['svm-ke has no L1 penalty', new LinearSVC({ penalty: 'l1' })],
  ['svm-ke needs an L2 penalty', new SGDClassifier({ penalty: 'none' })],
  ['svm-mrsmo has no option maxIter', new SVC({ maxIter: 5 })],
  ['lin-dual learns linear', new SVC()],
] as const)('rejects an option that the system cannot honour: %s', async (message, model) => {
  await expect(model.fit(three, by(message.split(' ')[0]!))).rejects.toThrow(message)
})
