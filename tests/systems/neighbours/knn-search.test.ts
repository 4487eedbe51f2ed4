import { expect, it } from 'vitest'
import { data, fit as fitSystem } from '../../../dist/index.js'

it('knn-search breaks ties like one worker if the workers divide the rows', async () => {
  const rows = data.fromArrays({ features: Float32Array.from({ length: 200 }, (_, at) => (at * at) % 23), shape: [100, 2] })
  const systemOptions = { questions: 3, neighbours: 6 }
  const search = (workers: number) =>
    fitSystem({ system: 'knn-search', data: rows, systemOptions, maxSteps: 1, fabric: 'virtual', workers })
  for (const workers of [2, 3, 21]) expect((await search(workers)).state).toEqual((await search(1)).state)
})
