/** A made-up language in which every word is one token, so that all sides get texts of the same known length. */
import { type Rng, skewedBelow } from './random.ts'

export const paddingToken = 0
export const endToken = 1

const letters = 'abcdefghijklmnopqrstuvwxyz'
/** Byte-level tokenizers write a space like this. */
const space = 'Ġ'
/** The first tokens. The words follow them. */
const symbols = ['<pad>', '<end>', space, ...letters.split('')]

/** The words are `a` to `z`, then `aa` to `zz`, and so on. So each word is an earlier word and one letter. */
function wordOf(index: number): string {
  const start = index < letters.length ? '' : wordOf(Math.floor(index / letters.length) - 1)
  return start + letters[index % letters.length]
}

/** The token of a random word. */
export const randomToken = (vocabulary: number, rng: Rng): number => symbols.length + skewedBelow(vocabulary - symbols.length, rng)

/** Each word has a space before it. */
export function randomText(tokens: number, vocabulary: number, rng: Rng): string {
  return Array.from({ length: tokens }, () => ` ${wordOf(randomToken(vocabulary, rng) - symbols.length)}`).join('')
}

/** The `tokenizer.json` of a byte-level BPE with one merge for each word. It takes as long to load and to apply as a real one of its size. */
export function tokenizerJson(vocabulary: number): object {
  const words = Array.from({ length: vocabulary - symbols.length }, (_, index) => space + wordOf(index))
  const byteLevel = { type: 'ByteLevel', add_prefix_space: false, trim_offsets: false, use_regex: true }
  const flags = { special: true, single_word: false, lstrip: false, rstrip: false, normalized: false }
  return {
    version: '1.0',
    added_tokens: [paddingToken, endToken].map((id) => ({ id, content: symbols[id], ...flags })),
    normalizer: null,
    pre_tokenizer: byteLevel,
    post_processor: null,
    decoder: byteLevel,
    model: {
      type: 'BPE',
      vocab: Object.fromEntries([...symbols, ...words].map((token, id) => [token, id])),
      merges: words.map((word) => [word.slice(0, -1), word.at(-1)]),
    },
  }
}

export const tokenizerConfig = {
  tokenizer_class: 'PreTrainedTokenizerFast',
  pad_token: symbols[paddingToken],
  eos_token: symbols[endToken],
}
