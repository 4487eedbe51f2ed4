import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { AsciiTokens } from './ascii-tokens.ts'
import { analyzers, asciiForm } from './strings/grams.ts'
import { matchesOf, termFinder, termsIn } from './terms.ts'

const texts = fc.string({ unit: fc.oneof(fc.constantFrom('a', 'A', 'abcdefghijk', ' ', '\0'), fc.nat(127).map(String.fromCharCode)) })

it('finds the tokens of the pattern for all scripts', async () => {
  const [tokens, known] = [new AsciiTokens(asciiForm), [] as string[]]
  const isSame = fc.property(texts, (text) => {
    const found = tokens.numbersIn(text, (token) => known.push(token) - 1).map((number) => known[number])
    expect(found).toEqual(matchesOf(analyzers.word.pattern, text.toLowerCase()))
  })
  await fc.assert(isSame, { numRuns: 500 })
})

it('finds the terms of a vocabulary that exceeds its cache', () => {
  const text = Array.from({ length: 40_000 }, (_, at) => `${['Longer_term', 'a-', ''][at % 3]}${at.toString(36)}`).join(' ')
  const terms = termsIn(text, {})
  const placesIn = termFinder(terms, {})
  for (const places of [placesIn(text), placesIn(text)]) expect(places.map((place) => terms[place]).join()).toBe(terms.join())
})
