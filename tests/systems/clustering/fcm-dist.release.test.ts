/** Fuzzy c-means that chooses its number of clusters. */
import { once } from 'node:events'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { FuzzyCMeans, loadEstimator } from '../../../dist/estimators/index.js'
import { data, fit as learn, metrics, runWorkload } from '../../../dist/index.js'
import { tempFolder } from '../../temp-folder.ts'
import { resumedFit } from '../resumed-fit.ts'
import { summedBytes } from '../traffic.ts'

const folder = tempFolder('fcm')
const how = { fabric: 'virtual', workers: 3 } as const
const blobs = await data.load('blobs', { rows: 300, testRows: 0, dims: 6, classes: 5, noise: 0.1 })
const spec = { ...how, system: 'fcm-dist', data: blobs, systemOptions: { k: 'auto', maxK: 6 }, maxSteps: 30 }

it('finds the clusters, and saves them', async () => {
  const model = await new FuzzyCMeans({ nClusters: 'auto', maxIter: 30 }).fit(blobs, how)
  expect(metrics.adjustedRandScore(blobs.target!.values, model.labels_)).toBe(1)
  model.save(join(folder, 'model.safetensors'))
  expect((loadEstimator(join(folder, 'model.safetensors')) as FuzzyCMeans).nClusters_).toBe(5)
})

it('records the number that it chose for a workload', async () => {
  const { summary } = await runWorkload('kmeans/blobs-small', { ...how, system: 'fcm-dist', systemOptions: spec.systemOptions }, {}, blobs)
  expect(summary.clusters).toBe(5)
})

it('computes the index from the rows of all workers', async () => {
  // Each row is about 1 from its centre, and the centres are 100 apart.
  const { run_ } = await new FuzzyCMeans({ k: 'auto' }).fit([[-1], [1], [99], [101]], how)
  expect([...run_.state['xieBeni']!.values]).toEqual([expect.closeTo(1e-4, 7)])
})

it('never prefers centres that coincide', async () => {
  const rows = Array.from({ length: 60 }, (_, row) => [0.1 * (row % 3), 7])
  expect((await new FuzzyCMeans({ k: 'auto' }).fit(rows, how)).nClusters_).toBe(3)
})

it('warns if it chooses the most clusters that it tried', async () => {
  const warned = once(process, 'warning')
  await learn({ ...spec, systemOptions: { k: 'auto', maxK: 5 } })
  expect((await warned)[0].message).toContain('k=auto chose 5, the most')
})

it('warns if many columns draw all centres into one point', async () => {
  const warned = once(process, 'warning')
  const noise = await data.load('linear', { rows: 200, testRows: 0, dims: 50 })
  await learn({ ...spec, data: noise, systemOptions: { k: 3 } })
  expect((await warned)[0].message).toContain('some centres coincide')
})

it('resumes all candidates', async () => {
  expect((await resumedFit(spec, 8, folder)).state).toEqual((await learn(spec)).state)
})

it('sends the bytes of its formula', async () => {
  const [one, two] = [await learn({ ...spec, maxSteps: 1 }), await learn({ ...spec, maxSteps: 2 })]
  expect(summedBytes(two) - summedBytes(one)).toBe(((2 + 3 + 4 + 5 + 6) * 7 + 5) * 8 * 2 * 2)
})

it('rejects options that contradict each other', async () => {
  await expect(learn({ ...spec, systemOptions: { k: 'best' } })).rejects.toThrow('an integer ≥ 1 or auto')
  await expect(learn({ ...spec, systemOptions: { maxK: 4 } })).rejects.toThrow('maxK has no effect')
  await expect(new FuzzyCMeans({ k: 'auto', init: [[0], [1]] }).fit(blobs, how)).rejects.toThrow('init needs a fixed nClusters')
})
