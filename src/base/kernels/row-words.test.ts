import { expect, it } from 'vitest'
import { word } from '../rng.ts'
import { rowWords } from './row-words.ts'

it.each([1, 2 ** 32 - 1])('gives the words of seed %i', (seed) => {
  const words = rowWords(seed, 5, 900, 70_000)
  for (const at of [0, 1, 1023, 65_535, 65_536, 69_999]) expect(words[at]).toBe(word(seed, 5, 900 + at, 0))
})
