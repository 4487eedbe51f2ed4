/** The tokens with the lowest ids: padding, begin, end, and the replacement for unknown words. */
const specialTokens = ['<pad>', '<begin>', '<end>', '<unknown>'] as const

/** The ids of {@link specialTokens}. */
export const [padId, beginId, endId, unknownId] = [0, 1, 2, 3] as const

/** Words and their ids. */
export interface Vocabulary {
  /** The word of each id, starting with {@link specialTokens}. */
  readonly words: readonly string[]
  /** The id of a word, or {@link unknownId} if the word is not in the vocabulary. */
  idOf(word: string): number
}

/** Options of {@link countVocabulary}. */
export interface VocabularyOptions {
  /** Minimum number of occurrences that a word needs to get an id (default: 1). */
  readonly leastCount?: number
  /** Maximum number of ids, including the special tokens (default: no limit). */
  readonly most?: number
}

/** Builds a vocabulary from tokenised texts. Words are sorted by descending frequency, then by code units. */
export function countVocabulary(texts: readonly (readonly string[])[], options: VocabularyOptions = {}): Vocabulary {
  const { leastCount = 1, most = Number.POSITIVE_INFINITY } = options
  const counts = new Map<string, number>()
  for (const text of texts) for (const word of text) counts.set(word, (counts.get(word) ?? 0) + 1)
  const chosen = [...counts].filter(([, count]) => count >= leastCount).sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1))
  const words = [...specialTokens, ...chosen.map(([word]) => word)].slice(0, most)
  const ids = new Map(words.map((word, id) => [word, id]))
  return { words, idOf: (word) => ids.get(word) ?? unknownId }
}

const tokenPattern = /[\p{L}\p{N}_]+|[^\p{L}\p{N}_\s]/gu

/** Splits a text into lower-case words (letters, digits, underscores) and single punctuation characters. */
export function tokenise(text: string): string[] {
  return text.toLowerCase().match(tokenPattern) ?? []
}
