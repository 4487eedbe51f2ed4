import { expect, it } from 'vitest'
import { word } from '../rng.ts'
import { rowWords } from './row-words.ts'

it.each([1, 2 ** 32 - 1])('gives the words of seed %i in any order', (seed) => {
  const rows = [...Array(3000).keys(), 7, 900_000, 0, 1024, 1023]
  expect(rows.map(rowWords(seed, 5, 1e6))).toEqual(rows.map((row) => word(seed, 5, row, 0)))
})
