/** Clustering of sensors, columns, samples and classifiers: the defining step of each system, its bytes, and its estimator. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { ClusteredTreesClassifier, KMeans, loadEstimator } from '../../../dist/estimators/index.js'
import { data, type Dataset, fit as learn, metrics } from '../../../dist/index.js'
import { packLabels, unpackLabels } from '../../../src/systems/clustering/parts/packed-labels.ts'
import { classOf, treeClustersFrom } from '../../../src/systems/clustering/parts/tree-clusters.ts'
import { encodeTree } from '../../../src/systems/trees/parts/tree.ts'
import type { FitRun } from '../../../dist/run/fit.js'
import { tempFolder } from '../../temp-folder.ts'

const folder = tempFolder('clustering')
const fabric = 'virtual'
const [n, d, k] = [300, 6, 5]
const blobs = await data.load('blobs', { rows: n, testRows: 0, dims: d, classes: k })
const apart = await data.load('blobs', { rows: n, testRows: 0, dims: d, classes: k, noise: 0.05 })
const concepts = await data.load('concepts', { testRows: 600 })

const tableOf = (rows: readonly number[][]): Dataset => data.fromArrays({ features: rows, shape: [rows.length, rows[0]!.length] })
const centresOf = ({ state }: FitRun): number[] => [...state['centers']!.values]
const agreement = ({ target }: Dataset, { ofRows }: FitRun): number => metrics.adjustedRandScore(target!.values, ofRows['labels']!)

/** The links of a run, without those that only start it, stop it or save it. */
const linksOf = ({ traffic }: FitRun) => traffic.links.filter(({ phase }) => !['start', 'barrier', 'agree', 'checkpoint'].includes(phase))
const bytesOf = (run: FitRun): number => linksOf(run).reduce((sum, { bytes }) => sum + bytes, 0)

it.each([1, 2, 5, 256, 257, 70_000])('labels below %i take the fewest bits', (count) => {
  const labels = Int32Array.from({ length: 37 }, (_, i) => (count - 1 + i * 7919) % count)
  const bytes = packLabels(labels, count)
  expect(bytes).toHaveLength(Math.ceil((37 * Math.ceil(Math.log2(count))) / 8))
  expect(unpackLabels(bytes, 37, count)).toEqual(labels)
})

describe('km-oliva', () => {
  const system = 'km-oliva'

  it('finds the means of clusters whose sensors are not neighbours', async () => {
    const rows = tableOf([[0], [10], [1], [11], [2], [15]])
    const input = { initialCenters: [0, 10] }
    const run = await learn({ system, data: rows, fabric, workers: 6, input, systemOptions: { k: 2, links: 'ring' } })
    expect(centresOf(run)).toEqual([1, 12])
    expect(linksOf(run).filter(({ from, to, bytes }) => bytes > 0 && ![1, 5].includes(Math.abs(from - to)))).toEqual([])
  })

  it('gives all workers the same centres, even if their averages differ', async () => {
    const systemOptions = { links: 'ring', epsilon: 0.5 }
    const model = await new KMeans({ k, maxIterations: 2 }).fit(blobs, { system, systemOptions, fabric, workers: 12 })
    expect(model.labels_).toEqual(model.predict(blobs))
  })

  it('sends the bytes of its formula', async () => {
    // If all workers are neighbours, the diameter is 1, and one round gives the average.
    const [p, q, D, L] = [4, 1, 1, k * (d + 1) + 1]
    const upTo = (maxSteps: number) => learn({ system, data: blobs, fabric, workers: p, maxSteps, systemOptions: { k, links: 'full' } })
    expect(bytesOf(await upTo(3)) - bytesOf(await upTo(2))).toBe(p * 8 * (p - 1) * (q * (3 * L + 2) + D * (L + 4)))
  })

  it.each([0, 0.01])('takes the steps of km-lloyd with tol %f', async (tol) => {
    const options = { k, tol, init: blobs.features.values.slice(0, k * d) }
    const [own, central] = [
      await new KMeans(options).fit(blobs, { system, fabric, workers: 4 }),
      await new KMeans(options).fit(blobs, { fabric }),
    ]
    expect([own.nIter_, own.labels_]).toEqual([central.nIter_, central.labels_])
    expect(own.inertia_ / central.inertia_).toBeCloseTo(1, 6)
  })
})

describe('km-distdim', () => {
  const system = 'km-distdim'

  it('weights each combination of labels by its rows', async () => {
    // Without weights, the single far row would be a cluster.
    const rows = tableOf([...Array.from({ length: 198 }, (_, i) => [10 * (i % 2), 0]), [10, 25]])
    const input = { initialCenters: [0, 0, 10, 14] }
    const run = await learn({ system, data: rows, fabric, workers: 2, systemOptions: { k: 2 }, seed: 2 })
    expect(centresOf(run).toSorted((a, b) => a - b)).toEqual([0, 0, 0.25, 10])
    // These initial centres lead to that local minimum.
    expect(centresOf(await learn({ system, data: rows, fabric, workers: 2, systemOptions: { k: 2 }, input }))).toEqual([5, 0, 10, 25])
  })

  it('finds clusters that no worker sees, and sends the bytes of its formula', async () => {
    const run = await learn({ system, data: apart, fabric, workers: d, systemOptions: { k } })
    expect(agreement(apart, run)).toBe(1)
    expect(bytesOf(run)).toBe((d - 1) * (2 * Math.ceil((n * 3) / 8) + 16 * k + 36))
  })
})

describe('cl-consensus', () => {
  const system = 'cl-consensus'

  it('finds the clusters although single samples miss them', async () => {
    const wide = await data.load('blobs', { rows: 200, testRows: 0, dims: 90, classes: 10 })
    const withSamples = async (samples: number) =>
      agreement(wide, await learn({ system, data: wide, fabric, systemOptions: { k: 10, samples } }))
    expect(await withSamples(1)).toBeLessThan(0.95)
    expect(await withSamples(40)).toBe(1)
  })

  it('chooses k, extends the clusters beyond the paired rows, and sends the bytes of its formula', async () => {
    const [p, samples] = [3, 36]
    const run = await learn({ system, data: apart, fabric, workers: p, systemOptions: { minK: 3, k: 8, samples, pairedRows: 40 } })
    expect(run.state['centers']!.shape).toEqual([k, d])
    expect(agreement(apart, run)).toBe(1)
    const labels = [2, 3, 3, 3, 3, 4].reduce((sum, bits) => sum + 4 + Math.ceil((n * bits) / 8), 0)
    expect(bytesOf(run)).toBe((samples * (16 + labels) * (p - 1)) / p)
  })

  it.each([
    [{ k: 250 }, 'too many clusters — expected at most 240'],
    [{ k: 3, minK: 4 }, 'option minK — expected 0, or 2 to k = 3, got 4'],
  ])('rejects %o', async (systemOptions, text) => {
    await expect(learn({ system, data: blobs, fabric, systemOptions })).rejects.toThrow(text)
  })
})

describe.each(['km-oliva', 'km-distdim', 'cl-consensus'])('KMeans with %s', (system) => {
  it('predicts, saves and loads', async () => {
    const model = await new KMeans({ k, maxIterations: 5 }).fit(apart, { system, fabric, workers: 2 })
    expect(metrics.adjustedRandScore(apart.target!.values, model.labels_)).toBe(1)
    expect(model.inertia_ / -model.score(apart)).toBeCloseTo(1, 4)
    expect(model.nIter_).toBe({ 'km-oliva': 2, 'km-distdim': 2, 'cl-consensus': 100 }[system])
    model.save(join(folder, `${system}.safetensors`))
    expect(await loadEstimator(join(folder, `${system}.safetensors`)).predict(apart)).toEqual(model.labels_)
  })

  it('separates timestamps that float32 would merge', async () => {
    const features = Float64Array.from({ length: 80 }, (_, i) => 1.7e9 + (i % 4 < 2 ? 0 : 20) + (i % 3))
    const model = await new KMeans({ k: 2 }).fit({ values: features, rows: 40 }, { system, fabric, workers: 2 })
    expect(
      metrics.adjustedRandScore(
        Array.from({ length: 40 }, (_, i) => i % 2),
        model.labels_,
      ),
    ).toBe(1)
    expect(model.predict({ values: features, rows: 40 })).toEqual(model.labels_)
  })
})

it.each([
  ['km-oliva', { k, tol: 0, links: 'full' }, 100],
  ['cl-consensus', { k, samples: 20 }, 10],
  ['km-distdim', { k }, 5],
  ['clf-cluster', {}, 4],
])('%s resumes from a checkpoint with the same result', async (system, systemOptions, afterOperations) => {
  const out = join(folder, system)
  const spec = {
    system,
    systemOptions,
    data: system === 'clf-cluster' ? concepts : blobs,
    fabric,
    workers: 3,
    checkpointEverySeconds: 1e-9,
  } as const
  await expect(learn({ ...spec, out, faults: [{ rank: 1, kind: 'crash', afterOperations }] })).rejects.toMatchObject({ code: 'PEER_LOST' })
  const steps: number[] = []
  const resumed = await learn({ ...spec, out, resume: out }, { onEvent: (event) => event.type === 'step' && steps.push(event.step) })
  const whole = await learn(spec)
  expect(steps[0]).toBeGreaterThan(1)
  expect([resumed.state, resumed.ofRows, resumed.summary.steps]).toEqual([whole.state, whole.ofRows, whole.summary.steps])
})

describe('clf-cluster', async () => {
  const system = 'clf-cluster'
  const M = 12
  const run = await learn({ system, data: concepts, fabric, workers: M })
  const model = treeClustersFrom(run.state)

  it('compares two trees on the rows of all other databases, and clusters those with the same rule', () => {
    const { values } = concepts.features
    const others = Array.from({ length: concepts.rows }, (_, row) => 6 * row).filter((at) => values[at] !== 2 && values[at] !== 7)
    const differ = others.filter((at) => classOf(model.trees[2]!, values, at) !== classOf(model.trees[7]!, values, at))
    expect(model.distances[2 * M + 7]).toBe(differ.length / others.length)
    expect(
      metrics.adjustedRandScore(
        Array.from(model.databases, (name) => name % 3),
        model.clusters,
      ),
    ).toBe(1)
  })

  it('sends the bytes of its formula', () => {
    const [p, ofAllTrees] = [M, model.trees.reduce((sum, tree) => sum + 16 + encodeTree(tree).length, 0)]
    expect(bytesOf(run)).toBe((p - 1) * (4 * p + ofAllTrees) + 4 * M * (M - 1) * (p - 1))
  })

  it('keeps databases with one rule together', async () => {
    const rows = Int32Array.from({ length: concepts.rows / 3 }, (_, i) => 3 * i)
    expect([...(await new ClusteredTreesClassifier().fit(data.take(concepts, rows), { fabric })).groupClusters_]).toEqual([0, 0, 0, 0])
  })

  it('predicts with the cluster of a row, also after loading', async () => {
    const fitted = await new ClusteredTreesClassifier().fit(concepts, { fabric, workers: 2 })
    const together = await new ClusteredTreesClassifier({ nClusters: 1 }).fit(concepts, { fabric })
    expect(fitted.distances_).toEqual(model.distances)
    expect(fitted.score(concepts.test!)).toBeGreaterThan(together.score(concepts.test!) + 0.05)
    const ofNewGroup = [[99, 0.1, -0.4, 0.2, 0, 0]]
    expect(fitted.predictProba(ofNewGroup)).toEqual(together.predictProba(ofNewGroup))
    fitted.save(join(folder, 'trees.safetensors'))
    expect(await loadEstimator(join(folder, 'trees.safetensors')).predict(concepts.test!)).toEqual(fitted.predict(concepts.test!))
  })

  it.each([
    [{ groupColumn: 1 }, {}, 'column 1 does not name the databases — expected 3 to 200 different values'],
    [{ groupColumn: 'shop' }, {}, 'groupColumn is not a column — expected 0 to 5'],
    [{ nClusters: 13 }, {}, 'too many clusters — expected at most 12'],
    [{}, { workers: 2, partition: { kind: 'iid' } }, 'a database has rows on several workers'],
  ] as const)('rejects %o with %o', async (options, how, text) => {
    await expect(new ClusteredTreesClassifier(options).fit(concepts, { fabric, ...how })).rejects.toThrow(text)
  })
})
