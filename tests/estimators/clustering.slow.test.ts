import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { AgglomerativeClustering, DBSCAN, FuzzyCMeans, GaussianMixture, KMeans, MiniBatchKMeans } from '../../dist/estimators/index.js'
import { metrics } from '../../dist/index.js'
import { conform } from './conformance.ts'

const init = [
  [0, 0, 1, 2],
  [2, 1, 0, 2],
  [1, 3, 2, 0],
]

conform('clustering', {
  KMeans: {
    make: (options) => new KMeans(options) as never,
    options: { k: 3, init },
    target: null,
    refuses: 'lin-ols',
    alike: { tol: 'only stops earlier', numInit: 'all starts from given centres are identical' },
  },
  MiniBatchKMeans: {
    make: (options) => new MiniBatchKMeans(options) as never,
    options: { nClusters: 3, init },
    target: null,
    refuses: 'lin-ols',
    // scikit-learn samples other rows, and so does another row order.
    apart: { order: 0.1, golden: 0.1 },
    alike: { maxIter: 'stops earlier', batchSize: 'samples other rows', maxNoImprovement: 'as maxIter' },
  },
  GaussianMixture: {
    make: (options) => new GaussianMixture(options) as never,
    options: { nComponents: 3, meansInit: init },
    target: null,
    method: 'predictProba',
    refuses: 'km-lloyd',
    alike: { nInit: 'scikit-learn draws other starts; see clustering-attributes.slow.test.ts', initParams: 'as nInit' },
  },
  DBSCAN: {
    make: (options) => new DBSCAN(options) as never,
    // These options find one cluster, whose number cannot depend on the order of the rows.
    options: { eps: 1.5, minSamples: 8 },
    target: null,
    refuses: 'km-lloyd',
    // As in scikit-learn, a row of weight 0 can still be a core row.
    apart: { weights: 0.05, onnx: false },
  },
  AgglomerativeClustering: {
    make: (options) => new AgglomerativeClustering(options) as never,
    options: { nClusters: 3 },
    target: null,
    refuses: 'km-lloyd',
    apart: { weights: false, onnx: false },
  },
  FuzzyCMeans: {
    make: (options) => new FuzzyCMeans(options) as never,
    alike: { maxK: 'it only limits the search of nClusters: auto, which fcm-dist.test.ts tests' },
    options: { nClusters: 3, init },
    target: null,
    method: 'predictProba',
    refuses: 'lin-ols',
  },
})

it('clustering scores equal those of scikit-learn', () => {
  const { x, classes } = JSON.parse(readFileSync(new URL('../golden/estimators/rows.json', import.meta.url), 'utf8')) as {
    readonly x: number[][]
    readonly classes: number[]
  }
  expect(metrics.silhouetteScore(x, classes)).toBeCloseTo(0.3186215005718285, 6)
  expect(metrics.silhouetteScore({ values: Float64Array.from(x.flat(), (value) => value + 1.7e9), rows: 150 }, classes)).toBeCloseTo(
    0.31862,
    4,
  )
  expect(Math.abs(metrics.silhouetteScore(x, classes, { sampleSize: 100 }) - 0.3186)).toBeLessThan(0.1)
  expect(() => metrics.silhouetteScore(x, classes.fill(1))).toThrow(
    'silhouetteScore: wrong number of clusters — expected 2 to 149 for 150 rows, got 1',
  )
})

it.each(['k-means++', 'given'])('KMeans keeps the precision of timestamps: %s', async (start) => {
  const seconds = Array.from({ length: 60 }, (_, i) => [1.7e9 + (i % 3) * 10 + (i % 5) / 8, (i % 3) / 4])
  const near = Array.from({ length: 60 }, (_, i) => [(i % 3) * 10 + (i % 5) / 8, (i % 3) / 4])
  const centres = async (rows: number[][], workers: number) => {
    const init = start === 'given' ? rows.slice(0, 3) : ('k-means++' as const)
    const model = await new KMeans({ k: 3, init, seed: 3 }).fit(rows, { workers })
    return { model, firsts: [0, 1, 2].map((c) => model.exactCenters_[2 * c]!).sort((a, b) => a - b) }
  }
  const [far, own] = [await centres(seconds, 2), await centres(near, 1)]
  for (const [c, first] of far.firsts.entries()) expect(first - 1.7e9).toBeCloseTo(own.firsts[c]!, 5)
  expect(far.model.inertia_).toBeCloseTo(own.model.inertia_, 4)
  expect(far.model.nIter_).toBe(own.model.nIter_)
  expect([...far.model.predict(seconds)]).toEqual([...far.model.labels_])
  expect(far.model.run_.state['centers']!.values).toBeInstanceOf(Float32Array)
})
