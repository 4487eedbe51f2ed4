import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { MLPClassifier, type MLPOptions, MLPRegressor, OnnxModel, Pipeline } from '../../dist/estimators/index.js'
import { release } from '../slow.ts'
import { conform } from './conformance.ts'

/** One batch holds all rows, so their order does not matter. */
const options = { hiddenLayerSizes: [8], maxIter: 10, batchSize: 1000, learningRateInit: 0.01 }
const apart = { workers: 1e-4, weights: 1e-4, order: 1e-4, golden: 1e-4 }
const [own, random] = ['scikit-learn does not have it; tested below', 'the validation rows are random; tested below']
const alike = { solver: 'it has one value', learningRate: own, dropout: own, weightDecay: own, numericBins: own, scaleTarget: own }
const shared = { options, apart, alike: { ...alike, earlyStopping: random, validationFraction: random }, refuses: 'gbt-hist' }

describe('networks', () => {
  conform('networks', {
    MLPClassifier: { ...shared, make: (given) => new MLPClassifier(given) as never, target: 'classes', method: 'predictProba' },
    MLPRegressor: { ...shared, make: (given) => new MLPRegressor(given) as never, target: 'values' },
  })
})

const x = Array.from({ length: 300 }, (_, i) => [((i * 37) % 300) / 150 - 1, Math.sin(i), i % 2])
const smooth = x.map(([a, b]) => a! * b! + a!)
const fitted = (more: MLPOptions, y = smooth): Promise<MLPRegressor> => new MLPRegressor({ ...options, batchSize: 50, ...more }).fit(x, y)

it('numericBins learns stripes that the same network misses, also as ONNX', async () => {
  const stripes = x.map(([a]) => Math.floor(4 * (a! + 1)) % 2)
  const learn = (numericBins: number) =>
    new MLPClassifier({ hiddenLayerSizes: 16, maxIter: 60, batchSize: 50, learningRateInit: 0.02, numericBins }).fit(x, stripes)
  const binned = await learn(16)
  expect(binned.score(x, stripes)).toBeGreaterThan(0.9)
  expect((await learn(0)).score(x, stripes)).toBeLessThan(0.8)
  // The column with two values gets no bins.
  expect(binned.coefs_[0]).toHaveLength((3 + 2 * 16) * 16)
  const path = join(mkdtempSync(join(tmpdir(), 'tutti-mlp-')), 'model.onnx')
  binned.save(path)
  expect(Array.from(await OnnxModel.read(path).predict(x), Number)).toEqual([...binned.predict(x)])
})

it('inputGradients equals the difference quotient', async () => {
  const classes = x.map((_, i) => i % 3)
  const model = await new MLPClassifier({ ...options, activation: 'tanh', numericBins: 4, dropout: 0.1 }).fit(x, classes)
  const [row, step] = [[0.2, -0.3, 1], 0.005]
  const gradient = model.inputGradients([row], 2)
  for (const column of row.keys()) {
    const at = (by: number): number => model.decisionFunction([row.map((value, j) => value + (j === column ? by : 0))])[2]!
    expect(gradient[column]).toBeCloseTo((at(step) - at(-step)) / (2 * step), 3)
  }
  expect(() => model.inputGradients([row], 3)).toThrow('expected 0 to 2, got 3')
})

it('scaleTarget learns a target in any units', async () => {
  const prices = smooth.map((value) => 2e5 + 3e4 * value)
  const model = await new MLPRegressor({ ...options, batchSize: 20, maxIter: 30, scaleTarget: true }).fit(x, prices)
  expect(model.score(x, prices)).toBeGreaterThan(0.9)
})

it('earlyStopping keeps the weights of the best epoch', async () => {
  const noise = x.map((_, i) => Math.sin(i * i))
  const stopped = await fitted({ earlyStopping: true, nIterNoChange: 3, maxIter: 200 }, noise)
  const best = stopped.validationScores_.indexOf(Math.max(...stopped.validationScores_))
  expect(stopped.nIter_).toBeLessThan(200)
  expect(best).toBeLessThan(stopped.nIter_ - 1)
  expect(stopped.coefs_).toEqual((await fitted({ earlyStopping: true, maxIter: best + 1 }, noise)).coefs_)
})

it('weightDecay shrinks the weights, dropout raises the training loss, and cosine trains all epochs', async () => {
  const plain = await fitted({})
  expect(Math.hypot(...(await fitted({ weightDecay: 2 })).coefs_[0]!)).toBeLessThan(0.7 * Math.hypot(...plain.coefs_[0]!))
  expect((await fitted({ dropout: 0.5 })).lossCurve_.at(-1)).toBeGreaterThan(1.5 * plain.lossCurve_.at(-1)!)
  const { lossCurve_: curve } = await fitted({ learningRate: 'cosine', tol: 10, nIterNoChange: 1, maxIter: 30 })
  expect(curve).toHaveLength(30)
  expect(curve.at(-1)).toBeCloseTo(curve.at(-2)!, 3)
})

it.each([1, 2])('a fit on %i workers that is stopped within an epoch resumes to the same weights', release, async (workers) => {
  // Long enough that the stop comes before the end on a busy machine, too. The steps of two workers take far longer there.
  const maxIter = workers === 1 ? 150 : 50
  const settings = { hiddenLayerSizes: 256, maxIter, nIterNoChange: 150, batchSize: 2, dropout: 0.1, earlyStopping: true }
  const out = mkdtempSync(join(tmpdir(), 'tutti-mlp-'))
  const stop = new AbortController()
  const onEvent = ({ type }: { readonly type: string }): void => (type === 'step' ? stop.abort() : undefined)
  await expect(new MLPRegressor(settings).fit(x, smooth, { workers, out, signal: stop.signal, onEvent })).rejects.toThrow('aborted')
  const resumed = await new MLPRegressor(settings).fit(x, smooth, { workers, resume: out })
  const whole = await new MLPRegressor(settings).fit(x, smooth, { workers })
  expect([resumed.coefs_, resumed.lossCurve_]).toEqual([whole.coefs_, whole.lossCurve_])
})

it('works in a pipeline', async () => {
  const sizes = x.map(([a]) => (a! > 0 ? 'large' : 'small'))
  const pipeline = await new Pipeline(['auto', new MLPClassifier({ ...options, batchSize: 20 })]).fit(x, sizes)
  expect(pipeline.score(x, sizes)).toBeGreaterThan(0.95)
})

it('rejects what it cannot learn with one line', async () => {
  expect(() => new MLPClassifier({ hiddenLayerSizes: [8, 0] })).toThrow('expected a list of positive integers')
  await expect(fitted({ hiddenLayerSizes: [1e5, 1e5] })).rejects.toThrow('the network is too large')
  await expect(fitted({ earlyStopping: true, validationFraction: 0.001 })).rejects.toThrow('too few validation rows')
  const huge = smooth.map((value) => 1e30 * value)
  await expect(fitted({}, huge)).rejects.toThrow(/the loss is not finite in epoch 1 — expected scaled/)
})
