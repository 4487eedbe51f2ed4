import { expect, it } from 'vitest'
import { data, fit as fitSystem } from '../../../dist/index.js'
import { slowExcept } from '../../slow.ts'
import { bytesExcept } from '../traffic.ts'

/** Points on a grid, so that there are duplicates, and many distances equal `eps`. */
const grid = (rows: number, width: number, side: number) =>
  data.fromArrays({
    features: Float32Array.from({ length: rows * width }, (_, at) => Math.floor(Math.abs(1e6 * Math.sin(at))) % side),
    shape: [rows, width],
  })

it.each([
  [7, { eps: 1 }, grid(6001, 2, 80)],
  [32, { eps: 1, distance: 'chebyshev' }, grid(6001, 3, 35)],
  [5, { eps: 1e-4, distance: 'cosine' }, grid(5000, 3, 30)],
  [3, { eps: 0, distance: 'minkowski', power: 3 }, grid(5000, 1, 1000)],
  [7, { eps: 1 }, grid(70, 2, 8)],
])('dbscan-pds finds the labels of one worker in %i regions: %j', slowExcept(0), async (workers, systemOptions, rows) => {
  const spec = { system: 'dbscan-pds', data: rows, systemOptions, fabric: 'virtual' } as const
  const [one, many] = [await fitSystem({ ...spec, workers: 1 }), await fitSystem({ ...spec, workers })]
  expect(new Set(one.state['labels']!.values).size).toBeGreaterThan(1)
  expect(many.state).toEqual(one.state)
  expect(bytesExcept(many) / workers / rows.rows).toBeLessThan(16)
})
