/** The learned attributes of clustering estimators. The expected values come from tests/golden/estimators/clustering_attributes.py. */
import { readFileSync } from 'node:fs'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { describe, expect, it } from 'vitest'
import { AgglomerativeClustering, DBSCAN, GaussianMixture, KMeans, LinearRegression, Pipeline } from '../../dist/estimators/index.js'
import { data } from '../../dist/index.js'

type Name = 'x' | 'counts' | 'scattered'
type Learned = Record<'weights' | 'means' | 'covariances' | 'precisions', number[]> & Record<'score' | 'bic' | 'aic', number>

const read = (name: string): unknown => JSON.parse(readFileSync(new URL(`../golden/estimators/${name}.json`, import.meta.url), 'utf8'))
const { x, counts, values } = read('rows') as Record<'x' | 'counts', number[][]> & { values: number[] }
const golden = read('clustering-attributes') as {
  dbscan: { x: Name; weighted: boolean; options: object; labels: number[]; cores: number[] }[]
  hierarchies: { x: Name; options: object; children: number[]; distances: number[] }[]
  mixtures: (Learned & { type: 'full' | 'tied' | 'diag' | 'spherical' })[]
  distances: number[]
}

const virtual = { fabric: 'virtual' } as const
const three = { ...virtual, workers: 3 } as const

function scattered(rows: number): Float64Array[] {
  let state = 1
  const next = (): number => {
    state = (state * 48_271) % 2_147_483_647
    return state / 2_147_483_647
  }
  return Array.from({ length: rows }, () => Float64Array.of(next(), next()))
}

const rowsOf = (name: Name, size: number) => (name === 'scattered' ? scattered(size) : { x, counts }[name])

function expectNear(found: ArrayLike<number>, expected: ArrayLike<number>, most: number): void {
  expect(found.length).toBe(expected.length)
  expect(Array.from(found).reduce((off, value, at) => Math.max(off, Math.abs(value - expected[at]!)), 0)).toBeLessThan(most)
}

async function runOnnx(bytes: Uint8Array, output: string): Promise<Float32Array> {
  const found = await (await InferenceSession.create(bytes)).run({ x: new Tensor('float32', Float32Array.from(x.flat()), [150, 4]) })
  return found[output]!.data as Float32Array
}

describe('DBSCAN', () => {
  it.each(golden.dbscan)('finds the labels and core rows of scikit-learn on three workers: $x $options', async (expected) => {
    const rows = rowsOf(expected.x, 1200)
    const sampleWeight = rows.map((_, row) => (row % 4) / 2)
    const model = new DBSCAN(expected.options)
    expect([...(await model.fitPredict(rows, { ...three, ...(expected.weighted && { sampleWeight }) }))]).toEqual(expected.labels)
    expect([...model.coreSampleIndices_]).toEqual(expected.cores)
    expect([...model.components_]).toEqual(expected.cores.flatMap((row) => [...rows[row]!]))
  })

  it('loses no neighbour to the filter for many columns, also in predictions', async () => {
    // Repeating each column 16 times multiplies all distances by exactly 4.
    const wide = (rows: number[][]) => rows.map((row) => [...row.flatMap((value) => Array<number>(16).fill(value)), 7])
    const narrow = await new DBSCAN({ eps: 1, minSamples: 7 }).fit(counts, virtual)
    const model = await new DBSCAN({ eps: 4, minSamples: 7 }).fit(wide(counts), virtual)
    expect([...model.labels_]).toEqual(golden.dbscan[2]!.labels)
    expect(model.predict(wide(x))).toEqual(narrow.predict(x))
    expect(new Set(narrow.predict(x)).size).toBeGreaterThan(1)
  })

  it('connects 100,000 rows that are all neighbours, whose pairs would need 40 GB', async () => {
    expect(new Set(await new DBSCAN({ eps: 2 }).fitPredict(scattered(100_000), { workers: 2 }))).toEqual(new Set([0]))
  })

  it('predicts noise if there is no core row, also after loading', async () => {
    const model = await new DBSCAN({ eps: 1e-3 }).fit(x, virtual)
    expect(new Set(new DBSCAN().fromBytes(model.toBytes(), 'bytes').predict(x))).toEqual(new Set([-1]))
  })
})

describe('AgglomerativeClustering', () => {
  it.each(golden.hierarchies)('merges like scikit-learn, also with ties: $x $options', async (expected) => {
    const model = await new AgglomerativeClustering(expected.options).fit(rowsOf(expected.x, 2100), virtual)
    expect([...model.children_.slice(-expected.children.length)]).toEqual(expected.children)
    expectNear(model.distances_.slice(-expected.distances.length), expected.distances, 1e-8)
  })

  it.each(['single', 'average', 'ward'] as const)('breaks ties in the same way on three workers: %s', async (linkage) => {
    const rows = scattered(linkage === 'ward' ? 2100 : 300).map((row) => row.map((value) => Math.floor(30 * value)))
    const [one, many] = await Promise.all([virtual, three].map((how) => new AgglomerativeClustering({ linkage }).fit(rows, how)))
    expect(many!.children_).toEqual(one!.children_)
  })

  it('rejects too many rows and conflicting options', async () => {
    const rows = { values: new Float32Array(30_001), rows: 30_001 }
    await expect(new AgglomerativeClustering({ linkage: 'average' }).fit(rows)).rejects.toThrow('expected at most 30000 rows, got 30001')
    await expect(new AgglomerativeClustering({ metric: 'cosine' }).fit(x)).rejects.toThrow('expected euclidean, got cosine')
    expect(() => new AgglomerativeClustering({ nClusters: 3, distanceThreshold: 1 })).toThrow('got both')
    expect(() => new AgglomerativeClustering({ nClusters: null })).toThrow('got neither')
  })
})

describe('GaussianMixture', () => {
  const converged = { nComponents: 3, tol: 1e-12, maxIter: 2000 }

  it.each(golden.mixtures)('reaches the optimum of scikit-learn, and exports and samples it: $type', async (expected) => {
    const meansInit = expected.means.map(Math.round)
    const model = await new GaussianMixture({ ...converged, covarianceType: expected.type, meansInit }).fit(x, virtual)
    for (const name of ['weights', 'means', 'covariances', 'precisions'] as const) expectNear(model[`${name}_`], expected[name], 1e-3)
    for (const name of ['score', 'bic', 'aic'] as const) expect(model[name](x)).toBeCloseTo(expected[name], 6)
    expect(model.converged_).toBe(true)
    expect(model.lowerBound_).toBeCloseTo(expected.score, 6)
    expectNear(await runOnnx(model.toOnnx(), 'probabilities'), model.predictProba(x), 1e-5)
    const drawn = model.sample(10_000)
    expect(drawn.labels.filter((label) => label === 0).length / drawn.rows).toBeCloseTo(expected.weights[0]!, 1)
    const again = await new GaussianMixture({ ...model.options, tol: 1e-4 }).fit(drawn, virtual)
    expectNear(again.covariances_, model.covariances_, 0.12)
  })

  it.each(['kmeans', 'k-means++', 'random', 'random_from_data'] as const)('starts by %s, whatever the workers', async (initParams) => {
    const make = (options: object) => new GaussianMixture({ ...converged, covarianceType: 'diag', initParams, ...options })
    expect((await make({ nInit: 3, tol: 1e-6 }).fit(x, virtual)).score(x)).toBeCloseTo(golden.mixtures[2]!.score, 3)
    const [one, many] = await Promise.all([virtual, three].map((how) => make({ maxIter: 2, tol: 0 }).fit(x, how)))
    expectNear(many!.means_, one!.means_, 1e-9)
  })

  it('keeps the best of nInit runs', async () => {
    const boundOf = async (options: object) => (await new GaussianMixture({ nComponents: 6, ...options }).fit(x, virtual)).lowerBound_
    const bounds = await Promise.all([1, 2, 3].map((seed) => boundOf({ seed })))
    expect(new Set(bounds).size).toBe(3)
    expect(await boundOf({ nInit: 3 })).toBe(Math.max(...bounds))
  })

  it('learns the same from timestamps', async () => {
    const far = x.map((row) => Float64Array.from(row, (value) => value + 1.7e9))
    const [near, moved] = await Promise.all([x, far].map((rows) => new GaussianMixture({ nComponents: 3 }).fit(rows, virtual)))
    expectNear(moved!.covariances_, near!.covariances_, 1e-5)
  })

  it('rejects a singular covariance and a wrong start', async () => {
    const constant = x.map((row) => [...row, 1])
    await expect(new GaussianMixture({ regCovar: 0 }).fit(constant, virtual)).rejects.toThrow(/is singular — .*raise regCovar/)
    await expect(new GaussianMixture({ meansInit: [1, 2] }).fit(x)).rejects.toThrow('expected [1, 4] finite numbers, got 2 numbers')
    await expect(new GaussianMixture({ weightsInit: [2] }).fit(x)).rejects.toThrow('sum to 1')
    await expect(new GaussianMixture({ covarianceType: 'spherical', precisionsInit: [-1] }).fit(x)).rejects.toThrow('positive definite')
  })
})

describe('KMeans', () => {
  const make = () => new KMeans({ k: 3, init: x.slice(0, 3) })

  it('transforms dense and sparse rows into the distances of scikit-learn', async () => {
    const model = make()
    const distances = await model.fitTransform(x, virtual)
    expect(distances.featureNames).toEqual(['kmeans0', 'kmeans1', 'kmeans2'])
    expectNear(distances.features.values.slice(0, 60), golden.distances, 1e-5)
    const sparse = data.fromSparse({ starts: Int32Array.of(0, 1, 1), columns: Int32Array.of(2), values: Float32Array.of(5), width: 4 })
    const dense = { values: Float32Array.of(0, 0, 5, 0, 0, 0, 0, 0), rows: 2 }
    expectNear(model.transform(sparse).features.values, model.transform(dense).features.values, 1e-6)
    expect(await make().fitPredict(x, virtual)).toEqual(model.predict(x))
    expect(await new Pipeline([make()]).fitPredict(x, virtual)).toEqual(model.labels_)
  })

  it('is a step of a pipeline, also after loading and as ONNX', async () => {
    const model = await new Pipeline([make(), new LinearRegression()]).fit(x, Float64Array.from(values), virtual)
    expect(model.estimator_.nFeaturesIn_).toBe(3)
    expect(await Pipeline.from(model.toBytes(), 'bytes')!.predict(x)).toEqual(model.predict(x))
    expectNear(await runOnnx(model.toOnnx(), 'value'), model.predict(x), 1e-4)
  })
})
