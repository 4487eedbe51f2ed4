/** Clusters start from different rows, also if there are few of them. */
import { describe, expect, it } from 'vitest'
import { modelOf } from './exported-models.ts'

async function centresOf(name: string, nClusters: number, values: number[], seed: number, how: object = {}): Promise<number[]> {
  const model = modelOf(name, { nClusters, seed })
  await model.fit(
    values.map((value) => [value]),
    how,
  )
  return Array.from((model['means_'] ?? model['clusterCenters_']) as Float64Array, (value) => Math.abs(Math.round(value))).sort(
    (a, b) => a - b,
  )
}

describe.each(['GaussianMixture', 'FuzzyCMeans', 'MiniBatchKMeans', 'KMeans'])('%s', (name) => {
  it('gives each row its own cluster', async () => {
    for (const seed of [1, 2, 3]) {
      expect(await centresOf(name, 2, [9999, 0], seed)).toEqual([0, 9999])
      expect(await centresOf(name, 5, [40, 10, 0, 30, 20], seed, { workers: 2, fabric: 'virtual' })).toEqual([0, 10, 20, 30, 40])
    }
  })

  it('starts from light rows, but not from those without weight', async () => {
    expect(await centresOf(name, 3, [0, 10, 20, 999], 1, { sampleWeight: [1e5, 1, 1, 0], workers: 2, fabric: 'virtual' })).toEqual([
      0, 10, 20,
    ])
  })

  it('finds rare rows that a sample misses', async () => {
    const values = Array<number>(12_000).fill(5).with(17, 100).with(11_000, 200)
    expect(await centresOf(name, 3, values, 1, { workers: 2, fabric: 'virtual' })).toEqual([5, 100, 200])
  })
})
