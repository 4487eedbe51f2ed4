/**
 * Splits texts into tokens, and hashes each short sequence of tokens (an n-gram) to an integer. `lower-strings.ts` does the same in ONNX.
 *
 *     Oslo  →  start o s l o end  →  start, start o, start o s, …, o, o s, o s l, …
 */
import { GrowableArray } from '../../growable-array.ts'
import { AsciiTokens, type TokenForm } from '../ascii-tokens.ts'
import { remembered } from '../remembered.ts'
import { type ColumnInfo, missingTexts } from '../table.ts'
import { beyondAscii, matchesOf, spacedLetter } from '../terms.ts'
import { sortByKey } from '../../rows/order.ts'
import type { Personal } from '../rule.ts'

/** The pattern of a token, and the most tokens in an n-gram. A character includes its combining marks. */
export const analyzers = {
  char: { pattern: '\\P{M}\\p{M}*', longest: 4 },
  word: { pattern: `(?:${spacedLetter}\\p{M}*)+|[^ \\t\\r\\n]\\p{M}*`, longest: 2 },
} as const

export type Analyzer = keyof typeof analyzers

/** The numbers of the special tokens, and of the first ordinary one. */
export const tokenIds = { padding: 0, start: 1, end: 2, unknown: 3, first: 4 } as const

export const numHashes = 2 ** 19
const mostKept = 2 ** 16 - 1
export const hashFactor = 324_029

/** Text `i` has the n-grams from `starts[i]` to `starts[i + 1]`. Its scale is 1 / √tokens, so that long texts do not dominate. */
export interface Grams {
  readonly starts: Int32Array
  readonly grams: Int32Array
  readonly scales: Float64Array
}

/** The tokens of the analyzer `word` in ASCII text. */
export const asciiForm: TokenForm = { letter: /[a-z]/, shortest: 1, sign: /[^ \t\r\n]/ }
const asciiTokensOf = remembered((_ids: object) => new AsciiTokens(asciiForm))

/** Returns a function that gives the numbers of the tokens in a text, or a text whose characters are the tokens. */
function tokenizer(analyzer: Analyzer, ids: Map<string, number>, mostTokens: number) {
  const add = (token: string): number => (ids.size < mostTokens ? ids.set(token, tokenIds.first + ids.size).get(token)! : tokenIds.unknown)
  const idOf = (token: string): number => ids.get(token) ?? add(token)
  const words = analyzer === 'word' && asciiTokensOf(ids)
  const tokensIn = (text: string): string | readonly number[] => {
    if (beyondAscii.test(text)) return matchesOf(analyzers[analyzer].pattern, text.normalize()).map((token) => idOf(token.toLowerCase()))
    return words ? words.numbersIn(text, idOf) : text.toLowerCase()
  }
  return { tokensIn, idOf }
}

/** Numbers the tokens that several texts and persons have. They are sorted, because the order of appearance would spell the first texts. */
export function commonTokens(texts: readonly string[], analyzer: Analyzer, mostTokens: number, personal?: Personal): Map<string, number> {
  const all = new Map<string, number>()
  const mostSeen = 4 * mostTokens
  const { tokensIn, idOf } = tokenizer(analyzer, all, mostSeen)
  const [counts, seenUntil] = [new Int32Array(tokenIds.first + mostSeen), new Int32Array(tokenIds.first + mostSeen)]
  const ofAscii: number[] = Array(128).fill(0)
  for (let next = 1; next <= texts.length; next++) {
    const tokens = tokensIn(texts[next - 1])
    for (let at = 0; at < tokens.length; at++) {
      if (typeof tokens === 'string') ofAscii[tokens.charCodeAt(at)] ||= idOf(tokens[at])
      const id = typeof tokens === 'string' ? ofAscii[tokens.charCodeAt(at)] : tokens[at]
      if (seenUntil[id] < next) counts[id]++
      seenUntil[id] = next
    }
  }
  const hidden =
    analyzer === 'word' ? personal?.words((text) => matchesOf(analyzers.word.pattern, text.normalize().toLowerCase())) : undefined
  const common = [...all].filter(([token, id]) => counts[id] > 1 && !hidden?.has(token)).slice(0, mostTokens)
  const sorted = common.map(([token]) => token).sort()
  return new Map(sorted.map((token, at) => [token, tokenIds.first + at]))
}

/** @param ids - The number of each token. New tokens are added until it has `mostTokens`. */
export function hashGrams(texts: readonly string[], analyzer: Analyzer, ids: Map<string, number>, mostTokens = 0): Grams {
  const { longest } = analyzers[analyzer]
  const { tokensIn, idOf } = tokenizer(analyzer, ids, mostTokens)
  const [starts, scales] = [new Int32Array(texts.length + 1), new Float64Array(texts.length)]
  const expected = texts.reduce((sum, { length }) => sum + longest * (2 + (analyzer === 'char' ? length : length >> 2)), 0)
  const grams = new GrowableArray('int32', Math.min(expected, 2 ** 26))
  const ofAscii: number[] = Array(128).fill(0)
  let [own, hashes] = [new Int32Array(0), new Int32Array(0)]
  for (let text = 0; text < texts.length; text++) {
    const tokens = tokensIn(texts[text])
    const length = tokens.length + 2
    if (own.length < length) [own, hashes] = [new Int32Array(length), new Int32Array(longest * length)]
    own[0] = tokenIds.start
    if (typeof tokens === 'string')
      for (let at = 0; at < tokens.length; at++) own[at + 1] = ofAscii[tokens.charCodeAt(at)] ||= idOf(tokens[at])
    else for (let at = 0; at < tokens.length; at++) own[at + 1] = tokens[at]
    own[length - 1] = tokenIds.end
    grams.append(hashSequences(own, length, longest, hashes))
    starts[text + 1] = grams.length
    scales[text] = 1 / Math.sqrt(length)
  }
  return { starts, grams: grams.view(), scales }
}

/** The hashes of all sequences of up to `longest` of the first `length` tokens. */
function hashSequences(tokens: Int32Array, length: number, longest: number, into: Int32Array): Int32Array {
  const [factor, mask] = [hashFactor | 0, (numHashes - 1) | 0]
  let count = 0
  for (let first = 0; first < length; first++)
    for (let at = first, hash = 0, end = Math.min(length, first + longest); at < end; at++) {
      hash = Math.imul(hash + tokens[at], factor) & mask
      into[count++] = hash
    }
  return into.subarray(0, count)
}

/**
 * The hashes that occur in the most texts, and the numbers of those texts. The first entry, −1, stands for all other hashes.
 * @param least - Above 1, rarer hashes are left out, and the others are sorted as in {@link commonTokens}
 */
export function commonHashes({ starts, grams }: Grams, least = 1): { readonly hashes: number[]; readonly counts: number[] } {
  const [counts, seenUntil] = [new Int32Array(numHashes), new Int32Array(numHashes)]
  const found: number[] = []
  for (let next = 1; next < starts.length; next++)
    for (let at = starts[next - 1]; at < starts[next]; at++) {
      const hash = grams[at]
      if (seenUntil[hash] < next && counts[hash]++ === 0) found.push(hash)
      seenUntil[hash] = next
    }
  const order = least > 1 ? new Int32Array(found.filter((hash) => counts[hash] >= least)).sort() : new Int32Array(found)
  if (order.length > mostKept) sortByKey(new Uint32Array(order.map((hash) => ~counts[hash])), order)
  const kept = Array.from(order.subarray(0, mostKept))
  return { hashes: [-1, ...kept], counts: [0, ...kept.map((hash) => counts[hash])] }
}

export const gramsAt = ({ starts, grams }: Grams, text: number): Int32Array => grams.subarray(starts[text], starts[text + 1])

/** The scaled sum of the weights of the n-grams in a text. */
export function project({ starts, grams, scales }: Grams, text: number, weights: Float64Array): number {
  let sum = 0
  for (let at = starts[text], end = starts[text + 1]; at < end; at++) sum += weights[grams[at]]
  return sum * scales[text]
}

/** {@link project} for all texts. */
export const projectAll = (rows: Grams, weights: Float64Array): Float64Array => rows.scales.map((_, text) => project(rows, text, weights))

/** The learned state of a column. Each output column has the ending of its name, and a weight for each of the `hashes`. */
export interface Projection {
  readonly analyzer: Analyzer
  readonly tokens: readonly string[]
  readonly hashes: readonly number[]
  readonly outputs: readonly { readonly ending: string; readonly weights: readonly number[] }[]
}

const placesOf = remembered((hashes: readonly number[]): Uint16Array => {
  const places = new Uint16Array(numHashes)
  for (let place = 1; place < hashes.length; place++) places[hashes[place]] = place
  return places
})

/** Replaces each hash by its position in `hashes`. */
export function renumber({ grams }: Grams, hashes: readonly number[]): void {
  const places = placesOf(hashes)
  for (let at = 0; at < grams.length; at++) grams[at] = places[grams[at]]
}

const unpacked = remembered(({ tokens, outputs }: Projection) => ({
  ids: new Map(tokens.map((token, at) => [token, tokenIds.first + at])),
  weights: outputs.map(({ weights }) => [new Float64Array(weights)]),
}))

/** The weights of each output column, as those of a single fold. */
export const weightsOf = (fact: Projection): readonly Float64Array[][] => unpacked(fact).weights

/** The n-grams of new texts, numbered like the weights. */
export function gramsOf(texts: readonly string[], fact: Projection): Grams {
  const rows = hashGrams(texts, fact.analyzer, unpacked(fact).ids)
  renumber(rows, fact.hashes)
  return rows
}

/** The texts that count as empty. They do not depend on the categories, because a saved model may not list those. */
export const emptyTexts = (column: ColumnInfo): string[] => missingTexts([{ ...column, words: [] }])
