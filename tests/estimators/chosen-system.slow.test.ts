/** A system that the caller of `fit` has chosen either honours the options of the estimator, or says that it cannot. */
import { expect, it } from 'vitest'
import { data, ElasticNet, FuzzyCMeans, KMeans, Lasso, LinearRegression, LinearSVC, LogisticRegression } from '../../dist/index.js'
import { Ridge, SGDClassifier, SGDRegressor, SVC, TruncatedSVD } from '../../dist/index.js'

const two = await data.load('twonorm', { rows: 100, testRows: 0, dims: 4 })
const line = await data.load('linear', { rows: 100, testRows: 0, dims: 4 })
const by = (system: string) => ({ system, workers: 2, fabric: 'virtual' }) as const

it.each([
  ['pca-incremental always centres the rows', new TruncatedSVD(), two],
  ['lin-lbfgs has no L1 penalty', new LogisticRegression({ penalty: 'l1' }), two],
  ['lin-ols has no L1 penalty', new Lasso(), line],
  ['lin-dual has no L1 penalty', new LinearSVC({ penalty: 'l1' }), two],
  ['lin-dual cannot minimise the loss "logistic"', new LogisticRegression(), two],
  ['lin-newton-cg has no option positive', new ElasticNet({ l1Ratio: 0, positive: true }), line],
  ['lin-newton has no option eta0', new SGDClassifier({ eta0: 1 }), two],
] as const)('rejects what the system would ignore: %s', async (message, model, rows) => {
  await expect(model.fit(rows, by(message.split(' ')[0]!))).rejects.toThrow(message)
})

it.each([
  ['svm-dpsvm has no option kernel', new SVC({ kernel: 'linear' }), two],
  ['km-lsp2p has no option tol', new KMeans({ k: 2, tol: 0.5 }), two],
  ['km-lloyd has no option m', new FuzzyCMeans({ m: 3 }), two],
] as const)('warns, but still fits: %s', async (message, model, rows) => {
  const warnings: string[] = []
  const note = (warning: Error): void => void warnings.push(warning.message)
  process.on('warning', note)
  await model.fit(rows, by(message.split(' ')[0]!)).finally(() => process.off('warning', note))
  expect(warnings.join()).toContain(message)
})

it.each([
  ['svm-dpsvm', new SVC({ C: 2, gamma: 0.1, tol: 0.01 })],
  ['km-lsp2p', new KMeans({ k: 2, maxIterations: 3, init: Float32Array.of(1, 1, 1, 1, 0, 0, 0, 0) })],
] as const)('%s accepts options that reach it', async (system, model) => {
  expect((await model.fit(two, by(system))).run_.config.system).toBe(system)
})

const ridge = new Ridge({ alpha: 50, tol: 1e-10 })

it.each([
  ['lin-lbfgs', new LinearRegression(), new LinearRegression(), 1e-4],
  ['lin-ols', ridge, ridge, 1e-6],
  ['lin-ols', new ElasticNet({ alpha: 0.5, l1Ratio: 0 }), ridge, 1e-6],
  ['lin-newton', new SGDRegressor({ alpha: 0.5, tol: 1e-8 }), ridge, 1e-6],
  ['lin-sgd', ridge, ridge, 0.05],
] as const)('%s minimises the objective of the estimator, case %#', async (system, model, same, atMost) => {
  const [{ coef_: own }, { coef_: expected }] = [await model.clone().fit(line, by(system)), await same.clone().fit(line)]
  expect(Math.max(...own.map((value, at) => Math.abs(value - expected[at]!)))).toBeLessThan(atMost)
})
