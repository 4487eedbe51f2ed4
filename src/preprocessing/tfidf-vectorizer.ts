import { faultText } from '../data/fault-text.ts'
import { GrowableArray } from '../data/growable-array.ts'
import { ConfigError, DataError } from '../errors.ts'
import { type Kind, kinds, oneOf } from '../option-checks.ts'
import type { SparsePiece } from './feature-writer.ts'
import { spelledInCases } from './letter-cases.ts'
import { remembered } from './remembered.ts'
import { atOnce, type Lowered, type Rule } from './rule.ts'
import { englishStopWords } from './stop-words.ts'
import type { Column } from './table.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link TfidfVectorizer}. */
export interface TfidfVectorizerOptions {
  /** Minimum and maximum number of words in a term (default: `[1, 1]`, which means single words). */
  readonly ngramRange?: readonly [fewest: number, most: number]
  /** Drop terms that occur in fewer texts than this. A value below 1 is a fraction of all texts (default: 1). */
  readonly minDf?: number
  /** Drop terms that occur in more texts than this. A value up to 1 is a fraction of all texts (default: 1, which drops none). */
  readonly maxDf?: number
  /** Keep only this many of the most frequent terms (default: all). */
  readonly maxFeatures?: number
  /** Whether to use 1 + log(count) instead of the count of a term (default: false). */
  readonly sublinearTf?: boolean
  /** Words to drop: a list, or `english` for common English words (default: none). */
  readonly stopWords?: 'english' | readonly string[] | null
  /** The norm in which each row is scaled to length 1, or null for no scaling (default: `l2`). */
  readonly norm?: 'l2' | 'l1' | null
  /** Whether to give rare terms more weight (default: true). With `useIdf: false, norm: null`, the values are plain counts. */
  readonly useIdf?: boolean
  /** Whether to smooth the weights, as if one extra text contained every term (default: true). */
  readonly smoothIdf?: boolean
  /** Whether to lower-case the texts, so that `Cat` and `cat` are one word (default: true). */
  readonly lowercase?: boolean
}

/** The sorted terms, and the inverse document frequency of each. */
interface Vocabulary {
  readonly terms: readonly string[]
  readonly idf: readonly number[]
}

const vectorizing: Rule<TfidfVectorizerOptions, Vocabulary> = {
  kind: 'TfidfVectorizer',
  takesTexts: true,

  learn: atOnce((column, options) => {
    const { minDf = 1, maxDf = 1, maxFeatures, useIdf = true, smoothIdf = true } = options
    const texts = textsOf(column)
    const [inTexts, inAll] = [new Map<string, number>(), new Map<string, number>()]
    // A text that occurs in several rows is tokenised only once.
    for (const [code, count] of countCodes(column)) {
      for (const [term, times] of countTerms(texts[code], options)) {
        inTexts.set(term, (inTexts.get(term) ?? 0) + count)
        inAll.set(term, (inAll.get(term) ?? 0) + count * times)
      }
    }
    const rows = column.values.length
    const [least, most] = [minDf < 1 ? minDf * rows : minDf, maxDf <= 1 ? maxDf * rows : maxDf]
    const kept = [...inTexts].flatMap(([term, count]) => (count >= least && count <= most ? [term] : []))
    const terms = kept.sort(byLetters)
    const often =
      maxFeatures === undefined
        ? terms
        : terms
            .toSorted((a, b) => inAll.get(b)! - inAll.get(a)!)
            .slice(0, maxFeatures)
            .sort(byLetters)
    if (often.length === 0)
      throw new DataError(
        faultText(
          `TfidfVectorizer: no term of column ${column.name} is left`,
          'words in its texts',
          `${inTexts.size} terms before filtering`,
          'change minDf, maxDf or stopWords',
        ),
      )
    const more = smoothIdf ? 1 : 0
    return { terms: often, idf: often.map((term) => (useIdf ? Math.log((rows + more) / (inTexts.get(term)! + more)) + 1 : 1)) }
  }),

  apply(column, fact, options) {
    const { starts, columns, values } = this.sparse!(column, fact, options)
    const dense = fact.terms.map((term) => ({ name: `${column.name}_${term}`, values: new Float64Array(column.values.length) }))
    for (let row = 0; row < column.values.length; row++)
      for (let at = starts[row]; at < starts[row + 1]; at++) dense[columns[at]].values[row] = values[at]
    return dense
  },

  sparse(column, { terms, idf }, options): SparsePiece {
    const texts = textsOf(column)
    const places = placesOfTerms(terms)
    const starts = new Int32Array(column.values.length + 1)
    const [columns, values] = [new GrowableArray('int32'), new GrowableArray('float64')]
    for (const [row, code] of column.values.entries()) {
      const found = Number.isNaN(code) ? [] : weighed(texts[code], places, idf, options)
      for (const [place, value] of found) {
        columns.push(place)
        values.push(value)
      }
      starts[row + 1] = columns.length
    }
    return { width: terms.length, starts, columns: columns.toArray(), values: values.toArray() }
  },

  lower(x, step) {
    const { onnx, facts } = step
    const each = facts.map((fact, at) => {
      const [column] = onnx.node('Gather', [x, onnx.constant([at], [1], 'int64')], { axis: 1 }, 1) as [string]
      return lowerColumn(column, fact, step)
    })
    return each.length === 1 ? each[0] : onnx.node('Concat', each, { axis: 1 }, 1)[0]
  },
}

/**
 * Converts texts to sparse TF-IDF features, as in scikit-learn. Each term gets a column, whose value is high if the term is frequent in the
 * text and rare in the other texts.
 * @example
 * ```ts
 * new TfidfVectorizer({ ngramRange: [1, 2], minDf: 2 }).fitTransform(['a cat sat', 'the cat ran'])
 * ```
 */
export class TfidfVectorizer extends Transformer {
  constructor(options: TfidfVectorizerOptions = {}) {
    super([{ rule: vectorizing, options }], {
      ngramRange,
      minDf: kinds.positive,
      maxDf: kinds.positive,
      maxFeatures: kinds.count,
      sublinearTf: kinds.flag,
      stopWords,
      norm: { expected: `${norms.expected} or null`, fits: (value) => value === null || norms.fits(value) },
      useIdf: kinds.flag,
      smoothIdf: kinds.flag,
      lowercase: kinds.flag,
    })
  }

  /** The terms of the first text column, in the order of their output columns. */
  get vocabulary_(): readonly string[] {
    return this.facts<Vocabulary>()[0].terms
  }

  /** The inverse document frequency of each term. */
  get idf_(): readonly number[] {
    return this.facts<Vocabulary>()[0].idf
  }
}

const norms = oneOf('l1', 'l2')
const stopWords: Kind = {
  expected: "'english', a list of words or null",
  fits: (value) => value === null || value === 'english' || Array.isArray(value),
}
const ngramRange: Kind = {
  expected: 'the minimum and maximum number of words, such as [1, 2]',
  fits: (value) => Array.isArray(value) && value.length === 2 && value.every(kinds.count.fits) && value[0] <= value[1],
}

/**
 * A word has at least two characters: letters, digits, `_`, and the marks that scripts such as Devanagari write around letters. Zero-width joiners do not end it.
 */
const words = /[\p{L}\p{N}_](?:[\u200c\u200d]?[\p{L}\p{M}\p{N}_])+/gu
/** The same pattern in the regular expression syntax of ONNX Runtime. */
const tokenexp = words.source.replace(/\\u([\da-f]{4})/g, '\\x{$1}')

const placesOfTerms = remembered(
  (terms: readonly string[]): ReadonlyMap<string, number> => new Map(terms.map((term, place) => [term, place])),
)

const byLetters = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

/** @throws {DataError} for a numeric column */
function textsOf({ name, words }: Column): readonly string[] {
  if (words) return words
  throw new DataError(
    `TfidfVectorizer: column ${name} contains numbers — expected texts (select the text columns with a ColumnTransformer)`,
  )
}

/** Counts the rows of each text. Missing values are skipped. */
function countCodes({ values }: Column): Map<number, number> {
  const counts = new Map<number, number>()
  for (const code of values) if (!Number.isNaN(code)) counts.set(code, (counts.get(code) ?? 0) + 1)
  return counts
}

function countTerms(
  text: string,
  { ngramRange: [fewest, most] = [1, 1], stopWords: left = null, lowercase = true }: TfidfVectorizerOptions,
): Map<string, number> {
  const stops = stopSet(left)
  // The text is normalised, because `é` may be one code point, or an `e` with a combining mark.
  const all = (lowercase ? text.toLowerCase() : text).normalize().match(words) ?? []
  const kept = stops.size === 0 ? all : all.filter((word) => !stops.has(word))
  const counts = new Map<string, number>()
  for (let length = fewest; length <= most; length++)
    for (let at = 0; at + length <= kept.length; at++) {
      const term = length === 1 ? kept[at] : kept.slice(at, at + length).join(' ')
      counts.set(term, (counts.get(term) ?? 0) + 1)
    }
  return counts
}

const setOfWords = remembered((list: readonly string[]): ReadonlySet<string> => new Set(list.map((word) => word.normalize())))

function stopSet(given: 'english' | readonly string[] | null): ReadonlySet<string> {
  if (given === null) return new Set()
  return setOfWords(given === 'english' ? englishStopWords : given)
}

/** The column and the value of each term in a text, sorted by column. */
function weighed(
  text: string,
  places: ReadonlyMap<string, number>,
  idf: readonly number[],
  options: TfidfVectorizerOptions,
): [number, number][] {
  const { sublinearTf = false, norm = 'l2' } = options
  const entries: [number, number][] = []
  let length = 0
  for (const [term, times] of countTerms(text, options)) {
    const place = places.get(term)
    if (place === undefined) continue
    const value = (sublinearTf ? 1 + Math.log(times) : times) * idf[place]
    length += norm === 'l1' ? value : value * value
    entries.push([place, value])
  }
  const whole = norm === null ? 1 : norm === 'l1' ? length : Math.sqrt(length)
  for (const entry of entries) entry[1] /= whole
  return entries.sort(([a], [b]) => a - b)
}

/** All spellings of a term that a graph may encounter. ONNX can neither normalise text nor lower-case non-English letters. */
function formsOf(term: string, lowercase: boolean): string[][] {
  const words = term.split(' ').map((word) => {
    const spellings = lowercase ? spelledInCases(word) : [word]
    return [...new Set(spellings.flatMap((form) => [form, form.normalize('NFD')]))]
  })
  return words.reduce<string[][]>((terms, forms) => terms.flatMap((begun) => forms.map((form) => [...begun, form])), [[]])
}

/** @throws {ConfigError} if stop words are combined with terms of several words, because ONNX cannot remove words between others */
function lowerColumn(x: string, { terms, idf }: Vocabulary, { onnx, dtype, options }: Lowered<TfidfVectorizerOptions, Vocabulary>): string {
  const { ngramRange: [fewest, most] = [1, 1], sublinearTf = false, norm = 'l2', lowercase = true } = options
  if (most > 1 && stopSet(options.stopWords ?? null).size > 0)
    throw new ConfigError('TfidfVectorizer: stopWords with terms of several words cannot be written as ONNX — expected one or the other')
  const node = (op: string, inputs: readonly string[], attributes = {}, domain = ''): string =>
    onnx.node(op, inputs, attributes, 1, domain)[0]
  const flat = node('Reshape', [x, onnx.constant([-1], [1], 'int64')])
  // The locale C lower-cases English letters. It is the only locale that all systems have.
  const text = lowercase ? node('StringNormalizer', [flat], { case_change_action: 'LOWER', locale: 'C' }) : flat
  const tokens = node('Tokenizer', [text], { mark: 0, mincharnum: 2, pad_value: '\u0000', tokenexp }, 'com.microsoft')
  const split = terms.flatMap((term, place) => formsOf(term, lowercase).map((own) => ({ own, place })))
  const pool = Array.from({ length: most }, (_, i) => split.filter(({ own }) => own.length === i + 1))
  const counts = node('TfIdfVectorizer', [tokens], {
    mode: 'TF',
    min_gram_length: fewest,
    max_gram_length: most,
    max_skip_count: 0,
    ngram_counts: pool.map((_, i) =>
      pool
        .slice(0, i)
        .flat()
        .reduce((sum, { own }) => sum + own.length, 0),
    ),
    ngram_indexes: pool.flat().map(({ place }) => place),
    pool_strings: pool.flat().flatMap(({ own }) => own),
  })
  const one = (): string => onnx.constant([1], [1], 'float32')
  const often = sublinearTf ? node('Add', [node('Log', [node('Max', [counts, one()])]), node('Min', [counts, one()])]) : counts
  const values = node('Mul', [often, onnx.constant(idf, [1, idf.length], 'float32')])
  const length = norm && node(norm === 'l1' ? 'ReduceL1' : 'ReduceL2', [values], { axes: [1], keepdims: 1 })
  const rows = length ? node('Div', [values, node('Max', [length, onnx.constant([1e-30], [1], 'float32')])]) : values
  return dtype === 'float32' ? rows : node('Cast', [rows], { to: 11 })
}
