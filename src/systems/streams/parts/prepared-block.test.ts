import { expect, it } from 'vitest'
import { rng } from '../../../base/rng.ts'
import { PreparedBlock } from './prepared-block.ts'
import type { StreamTakes } from './running-preparation.ts'

const [rows, width] = [700, 19]
const random = rng(1, 1)

/** The first columns have codes, a constant, an outage at the start, and rare extreme values. */
function valueAt(row: number, column: number): number {
  if (random.uniform() < 0.05) return Number.NaN
  if (column < 2) return column === 0 ? random.integer(3) : 7
  const isExtreme = (column === 2 && row < 8) || (column === 3 && row % 211 === 5)
  return isExtreme ? 1e6 : random.uniform()
}
const features = Float64Array.from({ length: rows * width }, (_, at) => valueAt(Math.floor(at / width), at % width))
const targets = Float64Array.from({ length: rows }, (_, row) => (row % 17 === 3 ? Number.NaN : row % 2))

/** The features of every third row, and what the preparation has learned and found. */
function prepare(takes: StreamTakes, codes: number, blockRows: number, worldSize: number) {
  const categories = Array.from({ length: width }, (_, column) => (column === 0 ? codes : 0))
  const block = new PreparedBlock({ task: 'classification', categories }, takes, {}, blockRows)
  const { width: length, state } = block.preparation
  const read: string[] = []
  const actions: string[] = []
  for (; block.first < rows; block.first += block.rows) {
    block.fill({ rows, features, targets }, block.first, Math.min(rows, block.first + blockRows), true, { rank: 0, worldSize })
    for (let row = 0; row < block.rows; row++)
      if ((block.first + row) % 3 === 0) read.push(block.features.subarray(row * length, (row + 1) * length).join())
    actions.push(...block.extremes.map(({ action }) => action))
  }
  return { read, actions, state }
}

it.each([
  ['scaled', 0],
  ['scaled', 3],
  ['shares', 3],
  ['codes and gaps', 3],
] as const)('prepares %s rows with %i categories alike with and without kernels, and on any worker', (takes, codes) => {
  const plain = prepare(takes, codes, 1, 1)
  expect(plain.actions).toEqual(expect.arrayContaining(['forgotten', 'clipped']))
  expect(prepare(takes, codes, 250, 3)).toEqual(plain)
  expect(prepare(takes, codes, 7, 3)).toEqual(plain)
})
