import { expect, it } from 'vitest'
import type { F32 } from '../../../base/memory/dtype.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { rng } from '../../../base/rng.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import { layOutScatter, scatterOfAll } from './scatter.ts'

const [rows, width] = [2200, 1000]

/** The scatter matrix of one worker's rows, which are mostly zeros, in units of `size` squared. */
function scatter(size: number, digits: 'all' | 'few'): Float64Array {
  const segment = Segment.create(2 ** 26, 'scatter')
  const features = segment.allocate('float32', rows * width) as F32
  const random = rng(2)
  for (let row = 0; row < rows; row++)
    for (let some = 0; some < 8; some++) features[row * width + random.integer(width)] = size * random.normal()
  const data = { features, rows, width, scale: 1, shift: 0 } as unknown as PlacedRows
  const site = { data, width, rank: 0, worldSize: 1, *sum() {} }
  const into = segment.allocate('float64', width ** 2)
  const memory = layOutScatter(site, (dtype, length, label) => segment.allocate(dtype, length, label))
  const task = scatterOfAll(site, memory, { start: 0, end: rows }, into, digits)
  while (!task.next().done);
  return into.map((value) => value / size / size)
}

it('sums many float32 products to eight digits, even if their squares overflow or underflow float32', () => {
  const largest = (values: Float64Array): number => values.reduce((most, value) => Math.max(most, Math.abs(value)), 0)
  const exact = scatter(1, 'all')
  for (const size of [1, 1e25, 1e-25]) {
    const off = scatter(size, 'few').map((value, at) => value - exact[at])
    expect(largest(off) / largest(exact)).toBeLessThan(1e-6)
  }
})
