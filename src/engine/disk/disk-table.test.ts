import { expect, it } from 'vitest'
import type { F32 } from '../../base/memory/dtype.ts'
import { rng } from '../../base/rng.ts'
import { cacheLength, DiskTable, rowsTogether } from './disk-table.ts'

const [rows, width] = [23, 3]
const spec = { rowsAtOnce: 6, rowsPerBlock: 2, blocksKept: 3 }
const range = { name: 'table', offset: 16, length: 6 * width, shape: [6, width], decay: true, update: 'optimizer' } as const

/** A table whose parameters are initially 1, and whose optimiser state is 5. */
function open(weightDecay = 0) {
  const arrays = [1, 5].map((first) => new Float32Array(64).fill(first)) as [F32, F32]
  const table = new DiskTable({ spec, rows, range, arrays, cache: new Float32Array(cacheLength(spec, range, 2)), weightDecay })
  const all = (own: F32): number[] => {
    const values = new Float32Array(rows * width)
    table.read(own, values)
    return [...values]
  }
  return { table, arrays, all }
}

it.each(['together', 'hash'] as const)('matches a table in memory, arranged by %s', (by) => {
  const { table, arrays, all } = open()
  const [parameters, slot] = arrays
  const { integer } = rng(4)
  const memory = Float32Array.from({ length: rows * width }, (_, i) => i)
  table.write(parameters, memory)
  table.note(Int32Array.of(3, 9, 3, 20))
  table.arrange(by)
  for (let step = 0; step < 50; step++) {
    const asked = Int32Array.from({ length: 6 }, () => integer(rows))
    const places = asked.slice()
    table.bring(places)
    for (const [n, row] of asked.entries())
      for (let j = 0; j < width; j++) expect(parameters[16 + places[n] * width + j]).toBe(memory[row * width + j])
    for (const [row, place] of new Map([...asked].map((row, n) => [row, places[n]]))) {
      for (let j = 0; j < width; j++) {
        memory[row * width + j] += 1
        parameters[16 + place * width + j] += 1
      }
    }
    table.putBack(0.1)
  }
  expect(all(parameters)).toEqual([...memory])
  expect(new Set(all(slot))).toEqual(new Set([5]))
  expect(table.blockReads).toBeGreaterThan(0)
  table.close()
})

it('applies the weight decay that a row has missed', () => {
  const { table, arrays, all } = open(0.5)
  for (let step = 0; step < 3; step++) {
    table.bring(Int32Array.of(7))
    // The update itself decays the rows that are in memory.
    for (let j = 0; j < width; j++) arrays[0][16 + j] *= 1 - 0.1 * 0.5
    table.putBack(0.1)
  }
  for (const value of all(arrays[0])) expect(value).toBeCloseTo(0.95 ** 3, 6)
  table.close()
})

it('orders rows by how many batches read them, then by batch, with unused rows last', () => {
  const batches = [Int32Array.of(2, 7, 4), Int32Array.of(9, 7, 1), Int32Array.of(5, 7, 3, 1)]
  expect([...rowsTogether(batches, 10)]).toEqual([7, 1, 2, 4, 9, 3, 5, 0, 6, 8])
})
