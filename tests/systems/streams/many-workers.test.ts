/** With more than two workers, the systems for streams send along a tree, and only rank 0 scores. */
import { expect, it } from 'vitest'
import { data, fit as fitSystem, type FitRun } from '../../../dist/index.js'
import { slow } from '../../slow.ts'

const fabric = 'virtual'
const valuesOf = ({ state }: FitRun, name: string): number[] => Array.from(state[name]!.values)

it('st-kmeans sends at most 10 bytes per row from each of eight workers', async () => {
  const rows = await data.load('moving-blobs', { rows: 3000, testRows: 0 })
  const { traffic } = await fitSystem({ system: 'st-kmeans', data: rows, systemOptions: { k: 5 }, maxSteps: 3, fabric, workers: 8 })
  const sent = new Float64Array(8)
  for (const { from, bytes } of traffic.links) sent[from]! += bytes
  expect(Math.max(...sent) / rows.rows).toBeLessThanOrEqual(10)
})

/** Wide rows whose classes change after row 700, and whose clusters change after row 1400. */
const x = Array.from({ length: 2000 }, (_, row) =>
  Array.from({ length: 17 }, (_, j) => Math.sin(row * (j + 1.3)) * (row < 1400 || j === 0 ? 1 : 4)),
)
const y = x.map(([first = 0], row) => Number(first > 0 === row < 700))

it.each([
  ['st-ogd', { batchRows: 5 }],
  ['st-kmeans', { k: 3 }],
  ['st-hht', { exchangeRows: 100 }],
  ['st-vht', {}],
])('%s resets seven workers after the drifts that one worker finds', slow, async (system, options) => {
  const rows = data.fromArrays({ features: x, target: y, classes: ['a', 'b'] })
  const learn = (workers: number) =>
    fitSystem({ system, data: rows, systemOptions: { ...options, onDrift: 'reset' }, maxSteps: 2, fabric, workers })
  const [one, many] = [await learn(1), await learn(7)]
  expect(valuesOf(one, 'stream:drifts')).not.toEqual([])
  for (const name of Object.keys(one.state))
    expect(valuesOf(many, name), name).toEqual(valuesOf(one, name).map((value) => expect.closeTo(value, 8) as unknown))
})
