import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Tokenizer as Library } from '@huggingface/tokenizers'
import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { tokenizerOf } from './tokenizer.ts'

it.each(['bert', 'gpt2'])('the tokens of %s are the same word by word as for the whole text', async (name) => {
  const tokenizer = readFileSync(join(import.meta.dirname, '../../../tests/golden/pretrained', name, 'tokenizer.json'), 'utf8')
  const [ours, theirs] = [tokenizerOf({ tokenizer, padding: 0 }), new Library(JSON.parse(tokenizer), {})]
  const pieces = fc.array(fc.constantFrom(' ', ' ', '\n', 'a', 'film', 's', 'é', ',', '"', '€'), { maxLength: 20 })
  await fc.assert(
    fc.property(pieces, (each) => void expect(ours.encode(each.join(''))).toEqual(theirs.encode(each.join('')).ids)),
    { seed: 1, numRuns: 200 },
  )
})
