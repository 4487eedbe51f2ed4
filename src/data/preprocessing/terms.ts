/** Splits texts into terms, and chooses the terms of a vocabulary. */
import { faultText } from '../../base/text/fault-text.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { AsciiTokens } from './ascii-tokens.ts'
import { type Learning, type Summaries, summaryOf } from './passes/pass.ts'
import type { LearnedColumn } from './rule.ts'
import { remembered } from './remembered.ts'
import { englishStopWords } from './stop-words.ts'
import type { Column } from './table.ts'
import type { TfidfVectorizerOptions } from './tfidf-vectorizer.ts'
import { sampledShare } from '../splits/kept-texts.ts'
import { fewestRowsOf, hiddenMark } from './private-values.ts'

/** The options of a vectorizer, and whether it stores a weight for each term (default: false). */
export type Weighting = TfidfVectorizerOptions & { readonly hasIdf?: boolean }

/** The sorted terms, and the inverse document frequency of each. */
export interface Vocabulary {
  readonly terms: readonly string[]
  readonly idf?: readonly number[]
}

/**
 * A word has at least two characters: letters, digits, `_`, and the marks that scripts such as Devanagari write around letters. Zero-width
 * joiners do not end it.
 */
export const wordPattern = /[\p{L}\p{N}_](?:[\u200c\u200d]?[\p{L}\p{M}\p{N}_])+/gu

/** The scripts that have no spaces between words: Thai, Lao, Myanmar, Khmer, Japanese and Chinese. */
const unspaced = '\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3005\u3040-\u30ff\u3400-\u9fff\uf900-\ufaff\uff66-\uff9f\u{20000}-\u{323af}'
const startsUnspaced = new RegExp(`^[${unspaced}]`, 'u')

/** The pattern of a letter of any other script. */
export const spacedLetter = `[^\\P{L}${unspaced}]`

/** Like {@link wordPattern}, but in scripts without spaces, each character with its marks counts as a word. */
export const multilingualPattern = `(?:${spacedLetter}|[\\p{N}_])(?:[\u200c\u200d]?(?:${spacedLetter}|[\\p{M}\\p{N}_]))+|[${unspaced}]\\p{M}*`

const compiled = new Map<string, RegExp>()

/** All matches of a pattern. It is compiled at its first use, because Unicode classes would slow down the start of the program. */
export function matchesOf(pattern: string, text: string): string[] {
  if (!compiled.has(pattern)) compiled.set(pattern, new RegExp(pattern, 'gu'))
  return text.match(compiled.get(pattern)!) ?? []
}

/** A faster pattern that finds the same words in ASCII text. */
const asciiWord = /\w\w+/g
export const beyondAscii = /[\u0080-\uffff]/

const setOfWords = remembered((list: readonly string[]): ReadonlySet<string> => new Set(list.map((word) => word.normalize())))
const noWords: readonly string[] = []

export function stopSet(given: 'english' | readonly string[] | null): ReadonlySet<string> {
  return setOfWords(given === 'english' ? englishStopWords : (given ?? noWords))
}

/** The terms of a text, each as often as it occurs. */
export function termsIn(text: string, options: Weighting): string[] {
  const { analyzer = 'word', ngramRange: [fewest, most] = [1, 1], stopWords = null, lowercase = true } = options
  const cased = lowercase ? text.toLowerCase() : text
  const isAscii = !beyondAscii.test(cased)
  // The text is normalised, because `é` may be one code point, or an `e` with a combining mark.
  const normal = isAscii ? cased : cased.normalize()
  if (analyzer === 'char') return sequences([...normal.replace(/\s\s+/g, ' ')], fewest, most, '')
  if (analyzer === 'char_wb') {
    const padded = (normal.match(/\S+/g) ?? []).map((word) => [...` ${word} `])
    return padded.flatMap((word) => sequences(word, Math.min(fewest, word.length), most, ''))
  }
  const mayLackSpaces = analyzer === 'multilingual' && !isAscii
  const all = mayLackSpaces ? matchesOf(multilingualPattern, normal) : (normal.match(isAscii ? asciiWord : wordPattern) ?? [])
  const stops = stopSet(stopWords)
  const words = stops.size === 0 ? all : all.filter((word) => !stops.has(word))
  if (most > 1) return sequences(words, fewest, most, ' ')
  if (!mayLackSpaces) return words
  return words.concat(sequences(all, 2, 2, ' ').filter((_, at) => startsUnspaced.test(all[at]) && startsUnspaced.test(all[at + 1])))
}

const tokensOf = remembered((_numbering: object) => new AsciiTokens({ letter: /\w/, shortest: 2 }))

/** Returns a function that numbers the {@link termsIn} a text. @param numbering - The object that decides the results of `numberOf` */
function termNumberer(numbering: object, numberOf: (term: string) => number, options: Weighting): (text: string) => number[] {
  const { analyzer = 'word', ngramRange: [, most] = [1, 1], stopWords, lowercase = true } = options
  const tokens = lowercase && most === 1 && !stopWords && !analyzer.startsWith('char') && tokensOf(numbering)
  return (text) => (tokens && !beyondAscii.test(text) ? tokens.numbersIn(text, numberOf) : termsIn(text, options).map(numberOf))
}

function sequences(units: readonly string[], fewest: number, most: number, separator: string): string[] {
  const terms: string[] = []
  for (let at = 0; at < units.length; at++)
    for (let length = 1, term = units[at]; length <= most && at + length <= units.length; length++) {
      if (length > 1) term += separator + units[at + length - 1]
      if (length >= fewest) terms.push(term)
    }
  return terms
}

/** @throws {DataError} for a numeric column */
export function textsOf(who: string, { name, words }: Pick<Column, 'name' | 'words'>): readonly string[] {
  if (words) return words
  throw new DataError(`${who}: column ${name} contains numbers — expected texts (select the text columns with a ColumnTransformer)`)
}

/** The terms of some texts, numbered in order of appearance. */
export interface TermCounts {
  readonly numbers: ReadonlyMap<string, number>
  /** For each term, the number of rows that contain it, and the number of its occurrences. */
  readonly inTexts: readonly number[]
  readonly inAll: readonly number[]
}

/** The numbers of the terms in each text. */
type TermsOfTexts = Map<string, readonly number[]>

export class TermCounter {
  readonly counts = { numbers: new Map<string, number>(), inTexts: [] as number[], inAll: [] as number[] }
  readonly #lastText: number[] = []

  /** Splits each text once, however many rows have it. @param ofTexts - Receives the terms of the first texts */
  add(texts: readonly string[], { values: codes, counts }: Summaries['counts'], options: Weighting, ofTexts?: TermsOfTexts): void {
    const { inTexts, inAll } = this.counts
    const numbersIn = termNumberer(this, (term) => this.#numberOf(term), options)
    let size = 0
    for (const [at, code] of codes.entries()) {
      if (Number.isNaN(code)) continue
      const own = numbersIn(texts[code])
      for (const number of own) {
        inAll[number] += counts[at]
        if (this.#lastText[number] !== code) inTexts[number] += counts[at]
        this.#lastText[number] = code
      }
      size += own.length + 16
      if (size < mostRemembered) ofTexts?.set(texts[code], own)
    }
  }

  merge({ numbers, inTexts, inAll }: TermCounts): void {
    for (const [term, theirs] of numbers) {
      const number = this.#numberOf(term)
      this.counts.inTexts[number] += inTexts[theirs]
      this.counts.inAll[number] += inAll[theirs]
    }
  }

  #numberOf(term: string): number {
    const { numbers, inTexts, inAll } = this.counts
    const known = numbers.get(term)
    if (known !== undefined) return known
    numbers.set(term, numbers.size)
    inTexts.push(0)
    inAll.push(0)
    return this.#lastText.push(-1) - 1
  }
}

function* countTerms(who: string, column: LearnedColumn, options: Weighting, ofTexts: TermsOfTexts): Learning<TermCounts> {
  const texts = textsOf(who, column)
  if (column.isLarge) return yield* summaryOf({ kind: 'terms', options })
  const counter = new TermCounter()
  counter.add(texts, yield* summaryOf({ kind: 'counts' }), options, ofTexts)
  return counter.counts
}

/** The terms of the training texts are kept up to about this number, so that `fitTransform` splits each text only once. */
const mostRemembered = 2 ** 23

/** The result of the last fit. The reference is weak, so its memory is freed after the caller has finished. */
let lastFit: WeakRef<{ readonly ofTexts: TermsOfTexts; readonly terms: readonly string[]; readonly places: Int32Array }> | undefined

const placesOfTerms = remembered((terms: readonly string[]): ReadonlyMap<string, number> => {
  const places = new Map<string, number>()
  for (let place = 0; place < terms.length; place++) places.set(terms[place], place)
  return places
})

/** Returns a function that gives the position in `terms` of each term of a text, or −1 for an unknown term. */
export function termFinder(terms: readonly string[], options: Weighting): (text: string) => number[] {
  const last = lastFit?.deref()
  const placesIn = termNumberer(terms, (term) => placesOfTerms(terms).get(term) ?? -1, options)
  return (text) => {
    const known = last?.terms === terms ? last.ofTexts.get(text) : undefined
    return known ? known.map((number) => last!.places[number]) : placesIn(text)
  }
}

/** @throws {DataError} if no term is left */
export function* learnVocabulary(who: string, column: LearnedColumn, options: Weighting): Learning<Vocabulary> {
  const { minDf = 1, maxDf = 1, maxFeatures, binary = false, hasIdf = false, useIdf = true, smoothIdf = true } = options
  if (options.stopWords && options.analyzer?.startsWith('char'))
    throw new ConfigError(faultText(`${who}: stopWords needs words`, "the analyzer 'word'", `'${options.analyzer}'`, 'leave out stopWords'))
  const ofTexts: TermsOfTexts = new Map()
  const { numbers, inTexts, inAll } = yield* countTerms(who, column, options, ofTexts)
  const share = (column.isLarge && sampledShare(column.words)) || 1
  // A random sample may have a few more rows than expected.
  const rows = inTexts.reduce((most, count) => Math.max(most, count), Math.round(share * column.rows))
  const [least, most] = [minDf < 1 ? minDf * rows : minDf, maxDf <= 1 ? maxDf * rows : maxDf]
  const kept: string[] = []
  const personal = column.personal?.words((text) => termsIn(text, options))
  const fewest = Math.max(least, options.hideRare ? fewestRowsOf(numbers.size) : 0)
  for (const [term, number] of numbers) if (inTexts[number] >= fewest && inTexts[number] <= most && !personal?.has(term)) kept.push(term)
  // A column without shared words must not stop an automatic fit.
  if (kept.length === 0 && options.hideRare) return { terms: [hiddenMark('rest')], ...(hasIdf && { idf: [1] }) }
  kept.sort()
  const timesOf = (term: string): number => (binary ? inTexts : inAll)[numbers.get(term)!]
  const byFrequency = (): string[] => kept.sort((a, b) => timesOf(b) - timesOf(a))
  const terms = maxFeatures === undefined ? kept : byFrequency().slice(0, maxFeatures).sort()
  if (terms.length === 0) {
    const [what, got] = [`${who}: no term of column ${column.name} is left`, `${numbers.size} terms before filtering`]
    throw new DataError(faultText(what, 'words in its texts', got, 'change minDf, maxDf or stopWords'))
  }
  const places = new Int32Array(numbers.size).fill(-1)
  for (const [place, term] of terms.entries()) places[numbers.get(term)!] = place
  lastFit = new WeakRef({ terms, places, ofTexts })
  if (!hasIdf) return { terms }
  const more = smoothIdf ? 1 : 0
  return { terms, idf: terms.map((term) => (useIdf ? Math.log((rows + more) / (inTexts[numbers.get(term)!] + more)) + 1 : 1)) }
}

/** The words of a text in any script. */
export const wordsIn = (text: string): string[] => termsIn(text, { analyzer: 'multilingual' })
