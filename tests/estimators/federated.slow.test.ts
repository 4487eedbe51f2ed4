/** Estimators with federated systems, for a few large clients and for many small ones. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, loadEstimator, LogisticRegression, metrics, MLPClassifier, MLPRegressor, Pipeline } from '../../dist/index.js'
import { hasData } from '../has-data.ts'
import { tempFolder } from '../temp-folder.ts'

const waveform = await data.load('waveform-21', { rows: 400, testRows: 300 })
const folder = tempFolder('federated-fit')
const how = { system: 'fl-fedavg', systemOptions: { clients: 4, share: 1, epochs: 2 }, fabric: 'virtual' } as const

describe('a federated fit', () => {
  it.each([
    ['fl-fedavg', new LogisticRegression({ maxIter: 10 })],
    ['fl-secagg', new MLPClassifier({ hiddenLayerSizes: 8, batchSize: 20, learningRateInit: 0.01, maxIter: 10 })],
  ] as const)('with %s gives a model that predicts, and can be saved and exported', async (system, estimator) => {
    await estimator.fit(waveform, { ...how, system, workers: 3, partition: { kind: 'dirichlet', alpha: 10 } })
    expect(estimator.score(waveform.test!)).toBeGreaterThan(0.75)
    expect(estimator.nIter_).toBe(10)
    const path = join(folder, 'model.safetensors')
    estimator.save(path)
    expect((loadEstimator(path) as LogisticRegression).predict(waveform.test!)).toEqual(estimator.predict(waveform.test!))
    expect(estimator.toOnnx().length).toBeGreaterThan(4 * 21 * 3)
  })

  it('of LogisticRegression approaches the optimum for its C', async () => {
    const twonorm = await data.load('twonorm', { rows: 256, testRows: 0 })
    const [central, own] = [
      await new LogisticRegression({ C: 0.01 }).fit(twonorm),
      await new LogisticRegression({ C: 0.01 }).fit(twonorm, how),
    ]
    for (const [j, weight] of central.coef_.entries()) expect(own.coef_[j]).toBeCloseTo(weight, 2)
  })

  it('of MLPRegressor learns values', async () => {
    const linear = await data.load('linear', { rows: 400, testRows: 100, dims: 5 })
    const model = await new MLPRegressor({ hiddenLayerSizes: [], batchSize: 10, learningRateInit: 0.02, maxIter: 10 }).fit(linear, how)
    expect(model.score(linear.test!)).toBeGreaterThan(0.8)
    expect(model.lossCurve_[9]).toBeLessThan(model.lossCurve_[0]!)
  })

  it.each([
    [new LogisticRegression({ penalty: 'l1' }), 'a federated system has no L1 penalty'],
    [new LogisticRegression({ classWeight: 'balanced' }), 'a federated system has no option classWeight'],
    [new MLPClassifier({ earlyStopping: true }), 'a federated system has no option earlyStopping — expected its default false, got true'],
  ])('rejects an option that it cannot honour: %#', async (estimator, message) => {
    await expect(estimator.fit(waveform, how)).rejects.toThrow(message)
  })
})

it.skipIf(!(await hasData('bank-marketing')))(
  'four banks with securely aggregated updates rank customers like a central model',
  async () => {
    const [rows, test] = data.split(await data.load('bank-marketing'), { test: 0.2, seed: 1 })
    const areaOf = async (options: object): Promise<number> => {
      const model = await new Pipeline(['auto', new LogisticRegression({ maxIter: 'system' in options ? 6 : 100 })]).fit(rows, options)
      return metrics.rocAucScore(
        test.target!.values,
        model.predictProba(test).filter((_, at) => at % 2 === 1),
      )
    }
    const banks = {
      system: 'fl-secagg',
      systemOptions: { clients: 4, share: 1, epochs: 1, mu: 0.01 },
      partition: { kind: 'dirichlet', alpha: 5 },
    }
    expect(await areaOf({ ...banks, fabric: 'virtual', workers: 3 })).toBeGreaterThan((await areaOf({})) - 0.02)
  },
)

it.skipIf(!(await hasData('breast-cancer')))('hundreds of patients with one row each train a private model', async () => {
  const [rows, test] = data.split(await data.load('breast-cancer'), { test: 0.2, seed: 1 })
  const systemOptions = { clients: rows.rows, share: 0.2, epochs: 1, epsilon: 2, clip: 0.1 }
  const model = new Pipeline(['auto', new LogisticRegression({ maxIter: 30 })])
  await model.fit(rows, { system: 'fl-dp', systemOptions, fabric: 'virtual', reproducible: true })
  expect(model.estimator_.run_.summary.privacy?.epsilon).toBeLessThanOrEqual(2)
  expect(model.score(test)).toBeGreaterThan(0.93)
  expect(model.estimator_.run_.metrics.every(({ loss }) => loss === undefined || Number.isNaN(loss))).toBe(true)
})
