import { expect, it } from 'vitest'
import { Categories } from '../categories.ts'
import { MergedCategories } from './merged-categories.ts'

it('keeps ids that repeat in a later split only once', () => {
  const codes = new Categories()
  const merged = new MergedCategories(codes, { add() {} })
  for (const first of [0, 10_000, 15_000, 0]) {
    const ids = Array.from({ length: 10_000 }, (_, row) => `user ${first + row}`)
    expect(merged.add(ids, ids.length).every((place, row) => codes.texts[place] === ids[row])).toBe(true)
  }
  expect(codes.size).toBe(25_000)
})
