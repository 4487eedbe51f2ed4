/**
 * Decoding without a key-value cache, for any model whose output has the scores of the next token at each position. Such a model computes
 * all positions at once, so each pass also guesses the later tokens. A guess that the next pass confirms saves a pass, and the result stays
 * the same (Jacobi decoding).
 */
import { joined } from '../../../data/rows/row-numbers.ts'
import type { Predictor } from '../../predictor.ts'
import { greedy, sampleToken } from './sample-token.ts'

export interface Decoding {
  /** The number of tokens in the input of the model. Its output belongs to the last of them. */
  readonly width: number
  readonly padding: number
  readonly batchSize: number
  /** Chooses the next token of a text. Undefined ends the text. @param ids - The token of each logit (default: its position) */
  next(row: number, logits: Float32Array, ids?: Int32Array): number | undefined
  /** Is awaited after each pass. */
  onPass(): Promise<void> | void
}

/** Later guesses are hardly ever right. */
const guessedTokens = 8

/** Extends each prompt until `next` ends it, or the input is full. */
export async function decodeUncached(predictor: Predictor, prompts: readonly ArrayLike<number>[], decoding: Decoding): Promise<void> {
  const { width, padding, batchSize } = decoding
  const [steps, vocabulary] = predictor.shape as [number, number]
  let batch: { readonly row: number; readonly tokens: Int32Array; length: number }[] = []
  for (let row = 0; row < prompts.length || batch.length > 0;) {
    for (; row < prompts.length && batch.length < batchSize; row++) {
      const tokens = new Int32Array(width).fill(padding)
      tokens.set(prompts[row]!)
      batch.push({ row, tokens, length: prompts[row]!.length })
    }
    const { values } = await predictor.predict(joined(batch.map(({ tokens }) => tokens)))
    batch = batch.filter((text, slot) => {
      const logitsFor = (place: number): Float32Array => {
        const start = (slot * steps + place - 1 - (width - steps)) * vocabulary
        return values.subarray(start, start + vocabulary)
      }
      for (let wasGuessed = true; wasGuessed; text.length++) {
        const token = decoding.next(text.row, logitsFor(text.length))
        if (token === undefined || text.length === width) return false
        wasGuessed = text.tokens[text.length] === token
        text.tokens[text.length] = token
      }
      for (let place = text.length; place < Math.min(width, text.length + guessedTokens); place++)
        text.tokens[place] = Math.max(0, sampleToken(logitsFor(place), greedy, 0))
      return true
    })
    await decoding.onPass()
  }
}
