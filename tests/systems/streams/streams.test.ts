/** Online gradient descent and streaming k-means on datasets. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { KMeans, loadEstimator, LogisticRegression, MiniBatchKMeans, SGDClassifier, SGDRegressor } from '../../../dist/estimators/index.js'
import { data, type Dataset, fit as fitted, type FitRun, type FitSpec } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { slow, slowExcept } from '../../slow.ts'
import { tempFolder } from '../../temp-folder.ts'
import { messageBytes, summedBytes } from '../traffic.ts'

const folder = tempFolder('streams')
const waves = await data.load('waveform-21', { rows: 1200, testRows: 300 })
const blobs = await data.load('moving-blobs', { rows: 1150, testRows: 0 })

const learn = (system: string, rows: Dataset, systemOptions: object, more: Partial<FitSpec> = {}): Promise<FitRun> =>
  fitted({ system, data: rows, fabric: 'virtual', systemOptions: { ...systemOptions }, ...more })
const valuesOf = ({ state }: FitRun, name: string): number[] => Array.from(state[name]!.values)
const near = (values: ArrayLike<number>, digits = 9): unknown[] => Array.from(values, (value) => expect.closeTo(value, digits) as unknown)
const column = (values: readonly number[], target?: Float32Array): Dataset =>
  data.fromArrays({ features: Float32Array.from(values), shape: [values.length, 1], ...(target && { target }) })

describe('st-ogd', () => {
  const plain = { prepare: false, fitIntercept: false, eta0: 0.25, powerT: 1 }
  const rows = column([1, 1, 1], Float32Array.of(4, 4, 4))

  it('steps against the gradient, and projects onto the ball', async () => {
    // w: 0 → 1 → 1 + 3/8 → 11/8 + (21/8)/12
    expect(valuesOf(await learn('st-ogd', rows, plain), 'coef')).toEqual(near([1.59375]))
    expect(valuesOf(await learn('st-ogd', rows, { ...plain, radius: 1.2 }), 'coef')).toEqual(near([1.2]))
  })

  it('applies each gradient after the delay', async () => {
    // The gradients of rows 1 and 2 are both −4, and they get the rates of rows 2 and 3.
    expect(valuesOf(await learn('st-ogd', rows, { ...plain, delay: 1, batchRows: 1 }, { workers: 2 }), 'coef')).toEqual(
      near([4 / 8 + 4 / 12]),
    )
  })

  it('sends the bytes of its formula, and a delay needs fewer all-reduces', async () => {
    const [p, outputs, d, batches] = [3, 3, 21, 120]
    const [now, later] = await Promise.all([0, 3].map((delay) => learn('st-ogd', waves, { batchRows: 10, delay }, { workers: p })))
    // The last 8 bytes are the loss of the result.
    const bytes = 2 * (p - 1) * (8 * outputs * (d + 1) * batches + 8)
    expect([summedBytes(now!), summedBytes(later!)]).toEqual([bytes, bytes])
    expect(now!.traffic.phases['sum']!.operations - later!.traffic.phases['sum']!.operations).toBe(p * (batches - batches / 4))
  })

  it('reports the drifts of SEA, and recovers faster after a reset', slow, async () => {
    const drifting = await data.load('sea-drift', { testRows: 0 })
    const [kept, reset] = await Promise.all(
      ['report', 'reset'].map((onDrift) => learn('st-ogd', drifting, { onDrift, powerT: 0.8, eta0: 1 })),
    )
    expect(valuesOf(reset!, 'stream:drifts').map((row) => Math.floor(row / 3000) * 3000)).toEqual([15_000, 30_000, 45_000])
    expect(reset!.summary.finalMetric).toBeGreaterThan(kept!.summary.finalMetric! + 0.01)
    expect(valuesOf(await learn('st-ogd', await data.load('sea', { testRows: 0 }), {}), 'stream:drifts')).toEqual([])
  })

  it('learns from all rows, however few steps it gets', slow, async () => {
    const [few, many] = await Promise.all([2, 300].map((maxSteps) => learn('st-ogd', waves, {}, { maxSteps })))
    expect([few!.summary.steps, few!.metrics.at(-1)?.samples]).toEqual([2, 1200])
    expect(few!.state).toEqual(many!.state)
  })
})

describe('st-kmeans', () => {
  const values = [1, 3, 5, 7, 20, 40]
  const centreWith = async (decay: number): Promise<number[]> =>
    valuesOf(
      await learn('st-kmeans', column(values), { k: 1, decay, batchRows: 2, prepare: false }, { input: { initialCenters: [99] } }),
      'centers',
    )

  it('weights each batch by the decay', async () => {
    // The means of the batches are 2, 6 and 30.
    expect(await centreWith(0.5)).toEqual(near([(2 / 4 + 6 / 2 + 30) / 1.75]))
    expect([await centreWith(1), await centreWith(0)]).toEqual([near([76 / 6]), near([30])])
  })

  it('gives a centre without rows one half of the largest cluster', slow, async () => {
    const rows = column(Array.from({ length: 200 }, (_, row) => 10 * (row % 2)))
    const run = await learn('st-kmeans', rows, { k: 2, decay: 0.5, batchRows: 4, prepare: false }, { input: { initialCenters: [5, 1000] } })
    expect(valuesOf(run, 'centers').sort((a, b) => a - b)).toEqual(near([0, 10]))
  })

  it('sends the bytes of its formula', async () => {
    const [p, k, d] = [3, 5, 5]
    // The first 150 rows choose the centres without an all-reduce.
    const run = await learn('st-kmeans', blobs, { k }, { workers: p })
    expect(summedBytes(run)).toBe(2 * (p - 1) * 8 * k * (d + 1) * 10)
    // Each of the five blocks needs one message from two workers, with a header of 8 bytes.
    expect(messageBytes(run)).toBe(8 * Math.floor((blobs.rows * (p - 1)) / p) + 5 * (p - 1) * 8)
  })
})

describe.each([
  ['st-ogd', waves, { batchRows: 7, delay: 2 }, 'coef'],
  ['st-kmeans', blobs, { k: 5, batchRows: 33 }, 'centers'],
] as const)('%s', slow, (system, rows, options, name) => {
  it.each(hasMpi() ? (['threads', 'mpi'] as const) : (['threads'] as const))('learns the model of one worker on %s', async (fabric) => {
    const one = await learn(system, rows, options)
    expect(valuesOf(await learn(system, rows, options, { fabric, workers: 2 }), name)).toEqual(near(valuesOf(one, name)))
  })

  it('resumes within a batch after a lost worker, with the same result', async () => {
    const out = join(folder, system)
    const how = { workers: 2, reproducible: true }
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 25 }] as const
    await expect(learn(system, rows, options, { ...how, out, faults })).rejects.toMatchObject({ code: 'PEER_LOST' })
    const resumed = await learn(system, rows, options, { ...how, resume: out })
    expect(resumed.summary.resumedAt).toBeGreaterThan(0)
    expect(resumed.state).toEqual((await learn(system, rows, options, how)).state)
  })
})

describe('estimators', () => {
  const fabric = 'virtual'

  it.each(['hinge', 'logLoss'] as const)('SGDClassifier with %s equals one epoch of its own solver', slowExcept(0), async (loss) => {
    const options = { loss, shuffle: false, maxIter: 1 }
    const online = await new SGDClassifier(options).fit(waves, { system: 'st-ogd', fabric })
    const own = await new SGDClassifier(options).fit(waves, { fabric })
    expect(Array.from(online.coef_)).toEqual(near(own.coef_, 6))
    online.save(join(folder, `${loss}.safetensors`))
    expect(loadEstimator(join(folder, `${loss}.safetensors`)).predict(waves.test!)).toEqual(own.predict(waves.test!))
  })

  it('SGDRegressor learns on two workers', slow, async () => {
    const rows = await data.load('linear', { rows: 3000, testRows: 500, dims: 5 })
    const model = await new SGDRegressor({ eta0: 0.5 }).fit(rows, { system: 'st-ogd', workers: 2, fabric })
    expect(model.score(rows.test!)).toBeGreaterThan((await new SGDRegressor().fit(rows)).score(rows.test!) - 0.02)
  })

  it.each([new KMeans({ k: 2 }), new MiniBatchKMeans({ k: 2, batchSize: 50 })])(
    'k-means clusters a sorted table',
    slowExcept(0),
    async (model) => {
      const rows = Array.from({ length: 400 }, (_, row) => [(row < 300 ? 0 : 50) + (row % 2)])
      await model.fit(rows, { system: 'st-kmeans', workers: 2, fabric })
      expect(Array.from(model.clusterCenters_).sort((a, b) => a - b)).toEqual(near([0.5, 50.5], 5))
      expect([model.inertia_, model.labels_]).toEqual([expect.closeTo(100), model.predict(rows)])
    },
  )

  it.each([
    [new SGDClassifier({ penalty: 'l1' }), 'st-ogd', /cannot use the penalty "l1"/],
    [new SGDClassifier({ average: true }), 'st-ogd', /has no option average/],
    [new SGDClassifier({ loss: 'perceptron' }), 'st-ogd', /option loss — expected auto/],
    [new LogisticRegression(), 'st-ogd', /expected SGDClassifier or SGDRegressor/],
    [new KMeans({ tol: 0.1 }), 'st-kmeans', /has no option tol/],
  ])('rejects what one pass cannot honour, case %#', async (model, system, message) => {
    await expect(model.fit(waves, { system })).rejects.toThrow(message)
  })
})
