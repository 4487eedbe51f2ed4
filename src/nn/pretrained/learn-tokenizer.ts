/**
 * Learns a tokenizer from texts by byte-pair encoding. It starts from bytes, so it keeps the case, and has no unknown words in any script.
 * @see Sennrich, Haddow, Birch, Neural machine translation of rare words with subword units, ACL 2016
 */
import { upTo } from '../../base/up-to.ts'

/** These tokens have the ids `padId`, `beginId` and `endId`. */
const specialTokens = ['<pad>', '<begin>', '<end>']

/** A word with the space before it, or any other character. The limit is for scripts without spaces. */
const wordPattern = String.raw` ?[\p{L}\p{M}]{1,32}| ?\S|\s`

/** The model could not learn a rarer token. */
const leastCount = 3

/** A sample of this many characters shows the frequent words. */
const mostCharacters = 4e6

/** A pair of tokens is the number `first * pairBase + second`. */
const pairBase = 2 ** 15

/**
 * @param size - The most tokens, below 32768
 * @param form - A sentence gets a space before it and the end token after it
 * @returns the content of a `tokenizer.json`, and its number of tokens
 */
export function learnTokenizer(
  texts: readonly string[],
  size: number,
  form: 'sentences' | 'running text' = 'sentences',
): { readonly json: string; readonly size: number } {
  const names = byteNames()
  const merges: [string, string][] = []
  for (const [first, second] of frequentPairs(countWords(texts), size - specialTokens.length)) {
    merges.push([names[first]!, names[second]!])
    names.push(names[first]! + names[second]!)
  }
  const all = [...specialTokens, ...new Set(names)]
  const bytes = { type: 'ByteLevel', add_prefix_space: false, trim_offsets: false, use_regex: false }
  const words = { type: 'Split', pattern: { Regex: wordPattern }, behavior: 'Isolated', invert: false }
  const single = [{ Sequence: { id: 'A', type_id: 0 } }, { SpecialToken: { id: '<end>', type_id: 0 } }]
  const json = JSON.stringify({
    added_tokens: specialTokens.map((content, id) => ({ id, content, special: true, normalized: false })),
    normalizer: { type: 'Sequence', normalizers: [{ type: 'NFC' }, ...(form === 'sentences' ? [{ type: 'Prepend', prepend: ' ' }] : [])] },
    pre_tokenizer: { type: 'Sequence', pretokenizers: [words, bytes] },
    post_processor: form === 'sentences' ? { type: 'TemplateProcessing', single } : null,
    decoder: bytes,
    model: { type: 'BPE', vocab: Object.fromEntries(all.map((name, id) => [name, id])), merges },
  })
  return { json, size: all.length }
}

/** The printable character that stands for each byte in a `tokenizer.json`. */
function byteNames(): string[] {
  let next = 256
  return upTo(256).map((byte) => String.fromCharCode((byte > 32 && byte < 127) || (byte > 160 && byte !== 173) ? byte : next++))
}

const everyWord = new RegExp(wordPattern, 'gu')

/** The parts of a text that no token crosses. */
export const wordsOf = (text: string): string[] => text.normalize().match(everyWord) ?? []

interface Word {
  readonly tokens: number[]
  count: number
}

function countWords(texts: readonly string[]): Word[] {
  const stride = Math.ceil(texts.reduce((sum, { length }) => sum + length, 1) / mostCharacters)
  const words = new Map<string, Word>()
  for (let row = 0; row < texts.length; row += stride)
    for (const word of wordsOf(` ${texts[row]!}`))
      words.getOrInsertComputed(word, () => ({ tokens: [...Buffer.from(word)], count: 0 })).count++
  return [...words.values()]
}

interface Pair {
  readonly tokens: readonly [number, number]
  count: number
  /** The words that have had it. */
  readonly words: Set<Word>
}

/** Joins the most frequent pair of neighbours into a new token, until there are `size` tokens. */
function* frequentPairs(words: readonly Word[], size: number): Generator<Pair['tokens']> {
  const known = new Map<number, Pair>()
  let candidates: Pair[] = []
  function count(word: Word, sign: number): void {
    for (let at = 1; at < word.tokens.length; at++) {
      const tokens = [word.tokens[at - 1]!, word.tokens[at]!] as const
      const pair = known.getOrInsertComputed(tokens[0] * pairBase + tokens[1], () => ({ tokens, count: 0, words: new Set<Word>() }))
      if (pair.words.size === 0) candidates.push(pair)
      pair.count += sign * word.count
      pair.words.add(word)
    }
  }
  for (const word of words) count(word, 1)
  for (let token = 256; token < size; token++) {
    // The count of an existing pair never rises.
    candidates = candidates.filter((pair) => pair.count >= leastCount)
    if (candidates.length === 0) return
    const best = candidates.reduce((most, pair) => (pair.count > most.count ? pair : most))
    const [first, second] = best.tokens
    for (const word of best.words) {
      count(word, -1)
      const { tokens } = word
      for (let at = 0; at < tokens.length; at++) if (tokens[at] === first && tokens[at + 1] === second) tokens.splice(at, 2, token)
      count(word, 1)
    }
    yield best.tokens
  }
}
