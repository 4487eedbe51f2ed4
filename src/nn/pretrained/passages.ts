/** Cuts a running text into the rows of a language model. */
import type { TextJSON } from '../onnx/metadata.ts'
import { wordsOf } from './learn-tokenizer.ts'
import { tokenizerOf } from './tokenizer.ts'

/** Each passage but the last is just longer than a row, so that its last target is a real token. The next one begins with its last word. */
export function passagesOf(lines: readonly string[], text: TextJSON, steps: number): string[] {
  const tokenizer = tokenizerOf(text)
  const lengths = new Map<string, number>()
  const lengthOf = (word: string): number => lengths.getOrInsertComputed(word, () => tokenizer.ids(word).length)
  const all: string[] = []
  let words: string[] = []
  let length = 0
  for (const line of lines)
    for (const word of wordsOf(line)) {
      words.push(word)
      length += lengthOf(word)
      if (length <= steps) continue
      all.push(words.join(''))
      words = [word]
      length = lengthOf(word)
    }
  return words.length > 1 ? [...all, words.join('')] : all
}
