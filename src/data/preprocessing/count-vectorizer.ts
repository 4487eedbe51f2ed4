import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import { termRule } from './term-rule.ts'
import type { Vocabulary } from './terms.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link CountVectorizer}. */
export interface CountVectorizerOptions {
  /**
   * The units of a term: `word`, `char` for characters, or `char_wb` for characters within a word. `multilingual` is like `word`, but reads
   * Chinese, Japanese and Thai as characters and their pairs (default: `word`).
   */
  readonly analyzer?: 'word' | 'char' | 'char_wb' | 'multilingual'
  /** Minimum and maximum number of words or characters in a term (default: `[1, 1]`). */
  readonly ngramRange?: readonly [fewest: number, most: number]
  /** Drop terms that occur in fewer texts than this. A value below 1 is a fraction of all texts (default: 1). */
  readonly minDf?: number
  /** Whether to save no term that only one row or person has (default: false). */
  readonly hideRare?: boolean
  /** Drop terms that occur in more texts than this. A value up to 1 is a fraction of all texts (default: 1, which drops none). */
  readonly maxDf?: number
  /** Keep only this many of the most frequent terms (default: all). */
  readonly maxFeatures?: number
  /** Words to drop: a list, or `english` for common English words (default: none). */
  readonly stopWords?: 'english' | readonly string[] | null
  /** Whether to lower-case the texts, so that `Cat` and `cat` are one word (default: true). */
  readonly lowercase?: boolean
  /** Whether to count each term at most once per text (default: false). */
  readonly binary?: boolean
}

const stopWords: Kind = {
  expected: "'english', a list of words or null",
  fits: (value) => value === null || value === 'english' || Array.isArray(value),
}
const ngramRange: Kind = {
  expected: 'the minimum and maximum number of words, such as [1, 2]',
  fits: (value) => Array.isArray(value) && value.length === 2 && value.every(kinds.count.fits) && value[0] <= value[1],
}

/** The validation rule of each option. */
export const countOptions = {
  analyzer: oneOf('word', 'char', 'char_wb', 'multilingual'),
  ngramRange,
  minDf: kinds.positive,
  hideRare: kinds.flag,
  maxDf: kinds.positive,
  maxFeatures: kinds.count,
  stopWords,
  lowercase: kinds.flag,
  binary: kinds.flag,
} as const

const counting = termRule('CountVectorizer', { norm: null })

/**
 * Converts texts to sparse rows with the count of each term, as in scikit-learn.
 * @example
 * ```ts
 * new CountVectorizer({ stopWords: 'english' }).fitTransform(['a cat sat', 'the cat ran'])
 * ```
 */
export class CountVectorizer extends Transformer {
  constructor(options: CountVectorizerOptions = {}) {
    super([{ rule: counting, options }], countOptions)
  }

  /** The terms of the first text column, in the order of their output columns. */
  get vocabulary_(): readonly string[] {
    return this.facts<Vocabulary>()[0].terms
  }
}
