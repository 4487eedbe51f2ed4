import { expect, it } from 'vitest'
import { sparseOf } from '../sparse.ts'
import { fromSparse } from './from-sparse.ts'

it('stores plain arrays as typed ones, and copies no typed ones', () => {
  const typed = { starts: Int32Array.of(0, 1, 2), columns: Int32Array.of(0, 1), values: Float64Array.of(0.1, 2) }
  const stored = (rows: object) => sparseOf(fromSparse({ ...typed, ...rows, width: 2 }).features)
  expect(stored({ starts: [0, 1, 2], columns: [0, 1], values: [0.1, 2] })).toEqual(typed)
  expect(stored(typed)?.values).toBe(typed.values)
})
