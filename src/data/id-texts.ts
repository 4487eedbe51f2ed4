/** Tells ids from names and free text by their spelling. Readers and preprocessing share these rules. */
import { isIdName } from './row-id.ts'

/** In a column of ids, at least this fraction of the rows have a unique value. Frequent gaps would be information. */
export const nearlyAll = 0.98
/** The different values of free text have at least this many words on average. */
const wordsOfText = 3

export const isPostcodeName = (name: string): boolean =>
  /(^|[^a-z])(zip|plz|cep|fips)([^a-z]|$)|(zip|post|pin).?code|postal|postleitzahl/i.test(name)

/** The starts of at most 500 evenly spaced texts. */
export function judgedTexts(texts: readonly string[]): string[] {
  const step = Math.ceil(texts.length / 500)
  return texts.filter((_, at) => at % step === 0).map((text) => text.slice(0, 200))
}

/** Whether the {@link judgedTexts} of a column of unique values tell a model nothing. */
export function lookLikeIds(name: string, texts: readonly string[]): boolean {
  return !areSentences(texts) && !isPostcodeName(name) && (isIdName(name) || !haveMeaningfulParts(texts))
}

/** In scripts without spaces, two characters count as one word. */
const unspacedWord = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}\p{sc=Tibetan}]{1,2}/gu

/** Whether these different values are free text, in any language. */
export function areSentences(texts: readonly string[]): boolean {
  const words = texts.flatMap((text) => text.replace(unspacedWord, ' $& ').split(/\s+/)).filter((word) => /\p{L}/u.test(word))
  return words.length >= wordsOfText * texts.length
}

/** Whether unique values are names, or share parts that divide them into groups, such as `red` in `red-1042`. */
function haveMeaningfulParts(texts: readonly string[]): boolean {
  const names = texts.filter((text) => !/\d/.test(text) && /[\p{Ll}\p{Lo}\s]/u.test(text))
  if (names.length > texts.length / 2) return true
  const parts = texts.map((text) => text.match(/(?<![\p{L}\d])\p{L}+(?=\d*(?![\p{L}\d]))/gu) ?? [])
  const counts = new Map<string, number>()
  for (const own of parts) for (const part of new Set(own)) counts.set(part, (counts.get(part) ?? 0) + 1)
  const isShared = (part: string): boolean => counts.get(part)! >= 3 && counts.get(part)! < 0.9 * texts.length
  const areHashes = texts.every((text) => /[\da-f]{8}/i.test(text))
  return !areHashes && parts.filter((own) => own.some(isShared)).length > texts.length / 2
}
