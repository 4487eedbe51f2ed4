import { describe, expect, it } from 'vitest'
import { changeDataset } from '../../src/data/make-dataset.ts'
import { sparseFeatures, withoutZeros } from '../../src/data/sparse.ts'
import { KMeans, MiniBatchKMeans } from '../../dist/estimators/index.js'
import { hasMpi } from '../contracts/built.ts'
import { asLazy, asSparse, groupedRows, isLazy, resumed } from './grouped-rows.ts'

// Each of two workers has several windows.
const floats = groupedRows(16_003, 18)
const { shape, values } = floats.features
const doubles = changeDataset(floats, { features: { dtype: 'float64', shape, values: Float64Array.from(values, (value) => value + 1e3) } })
const bytes = changeDataset(floats, { features: { dtype: 'uint8', shape, values: Uint8Array.from(values, (value) => 200 * value) } })
const thin = groupedRows(3000, 30, (value) => (value > 0.9 ? value : 0))
const weighted = { sampleWeight: new Float64Array(floats.rows).map((_, row) => row % 4) }
const alone = { fabric: 'virtual', workers: 1 } as const
const mpi = hasMpi() ? 'mpi' : 'threads'
const lloyd = (more = {}) => new KMeans({ k: 5, maxIter: 12, ...more })
const batches = (more = {}) => new MiniBatchKMeans({ k: 5, maxIter: 1, ...more })

function expectSame(model: KMeans | MiniBatchKMeans, expected: KMeans | MiniBatchKMeans): void {
  expect([...model.clusterCenters_]).toEqual([...expected.clusterCenters_].map((value) => expect.closeTo(value, 5)))
  expect(model.labels_).toEqual(expected.labels_)
  expect(model.inertia_ / expected.inertia_).toBeCloseTo(1, 6)
}

it.each([
  ['KMeans', mpi, lloyd(), floats, {}],
  ['KMeans with weights', 'threads', lloyd(), floats, weighted],
  ['KMeans with an empty cluster', 'virtual', lloyd({ init: values.slice(0, 5 * 18).fill(9, 0, 18) }), floats, weighted],
  ['MiniBatchKMeans', 'threads', batches({ batchSize: 9000, maxIter: 3 }), floats, {}],
  ['MiniBatchKMeans with weights', mpi, batches(), floats, weighted],
] as const)('%s on %s: passes give the same centres, and the dataset stays lazy', async (_, fabric, model, data, how) => {
  const lazy = await asLazy(data)
  const expected = await model.clone().fit(data, { ...how, ...alone })
  expectSame(await model.fit(lazy, { ...how, fabric, workers: 2, passes: true }), expected)
  expect(model.predict(lazy)).toEqual(expected.labels_)
  expect(model.score(lazy) / expected.score(data)).toBeCloseTo(1, 6)
  expect(isLazy(lazy)).toBe(true)
})

it.each([
  ['float64', doubles],
  ['bytes', bytes],
  ['rows with many zeros', thin],
])('passes over %s give the same centres', async (_, data) => {
  expectSame(await lloyd().fit(data, { ...alone, passes: true }), await lloyd().fit(data, alone))
})

it.each([
  ['KMeans', () => lloyd({ k: 40, maxIter: 60, tol: 0 })],
  ['MiniBatchKMeans', () => batches({ maxIter: 8, maxNoImprovement: 0 })],
])('%s resumes an interrupted run in passes', async (_, create) => {
  expectSame(await resumed<KMeans | MiniBatchKMeans>((how) => create().fit(floats, how)), await create().fit(floats, alone))
})

it.each([
  ['KMeans', lloyd],
  ['MiniBatchKMeans', batches],
])('%s gives the same results for sparse rows with 100,000 columns', async (_, create) => {
  const wide = await asSparse(thin, 100_000)
  const [model, expected] = [await create().fit(wide, { ...alone, workers: 2 }), await create().fit(thin, alone)]
  expect(model.labels_).toEqual(expected.labels_)
  expect(model.predict(wide)).toEqual(expected.labels_)
  expect(-model.score(wide) / expected.inertia_).toBeCloseTo(1, 6)
})

it('sparse timestamps keep their precision in predict and score', async () => {
  const stamps = Float64Array.from(thin.features.values, (value, at) => (at % 30 === 7 ? value + 1.7e9 : value))
  const data = changeDataset(thin, { features: { dtype: 'float64', shape: thin.features.shape, values: stamps } })
  const model = await lloyd().fit(data, alone)
  const sparse = changeDataset(data, { features: sparseFeatures(withoutZeros(data.features), 30, 'stamps') })
  expect(model.predict(sparse)).toEqual(model.labels_)
  expect(-model.score(sparse) / model.inertia_).toBeCloseTo(1, 9)
})

describe('MiniBatchKMeans.partialFit', () => {
  it('keeps each centre at the weighted mean of its rows, also after saving', async () => {
    const first = await new MiniBatchKMeans({ k: 2, init: [[0], [10]] }).partialFit([[1], [3], [12]])
    expect([...first.clusterCenters_, first.inertia_]).toEqual([2, 12, 2])
    const model = first.clone().fromBytes(first.toBytes(), 'model')
    await model.partialFit([[8], [4]], { sampleWeight: [3, 2] })
    expect([...model.clusterCenters_, model.inertia_]).toEqual([3, 9, 5])
    expect([...model.labels_]).toEqual([1, 0])
  })

  it('gives the same centres for dense, lazy and sparse blocks', async () => {
    const expected = await batches().partialFit(thin)
    const lazy = await asLazy(thin)
    for (const block of [lazy, await asSparse(thin)]) expectSame(await batches().partialFit(block), expected)
    expect(isLazy(lazy)).toBe(true)
  })

  it('continues after fit, but not from bare centres', async () => {
    const model = await batches({ k: 1 }).fit([[2], [2], [2]], alone)
    expect([...(await model.partialFit([[6]])).clusterCenters_]).toEqual([3])
    model.fromBytes((await lloyd({ k: 1 }).fit([[2]], alone)).toBytes(), 'model')
    await expect(model.partialFit([[6]])).rejects.toThrow('pass clusterCenters_ as init')
  })
})
