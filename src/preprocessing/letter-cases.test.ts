import { describe, expect, it } from 'vitest'
import { spelledInCases } from './letter-cases.ts'

describe('spellings of a word', () => {
  it.each([
    ['plain', ['plain']],
    ['été', ['été', 'Été', 'étÉ', 'ÉtÉ']],
    ['москва', ['москва', 'Москва', 'МОСКВА']],
    // No upper case: the letters stay as they are.
    ['東京タワー', ['東京タワー']],
    // `SS` becomes `ss`, which is another word.
    ['straße', ['straße']],
    // Greek writes the last sigma in another way.
    ['σοφός', ['σοφός', 'Σοφός', 'ΣΟΦΌΣ']],
    ['İstanbul'.toLowerCase(), ['i̇stanbul', 'İstanbul']],
  ])('%s', (word, expected) => expect(spelledInCases(word)).toEqual(expected))
})
