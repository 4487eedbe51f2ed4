import { expect, it } from 'vitest'
import { hashRows } from './hash-rows.ts'

it('gives equal hashes to rows that are equal in the listed columns, in any dtype', () => {
  const hashes = hashRows(Float64Array.of(0, 7, Number.NaN, -0, 8, -Number.NaN, 0, 7, 1), 3, [0, 2])
  expect(hashes[1]).toBe(hashes[0])
  expect(hashes[2]).not.toBe(hashes[0])
  expect(hashRows(Uint8Array.of(0, 9, 1), 3, [0, 2])[0]).toBe(hashes[2])
})

it.each([1, 0.25, 1e9])('spreads a grid with steps of %d evenly, also over the highest bits', (step) => {
  const grid = Float64Array.from({ length: 3 * 40 ** 3 }, (_, at) => step * (Math.floor(at / 3 / 40 ** (at % 3)) % 40))
  const hashes = hashRows(grid, 3, [0, 1, 2])
  expect(new Set(hashes).size).toBeGreaterThan(40 ** 3 - 10)
  const sizes = Map.groupBy(hashes, (hash) => hash >>> 28)
  expect(Math.min(...Array.from(sizes.values(), ({ length }) => length))).toBeGreaterThan(3800)
  expect(sizes.size).toBe(16)
})
