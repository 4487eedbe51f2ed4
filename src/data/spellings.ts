/** The spellings of booleans in JSON and Parquet, in pandas, and in spreadsheets. */
const truths: readonly (readonly string[])[] = [
  ['false', 'False', 'FALSE'],
  ['true', 'True', 'TRUE'],
]

/**
 * The equivalent spellings of a text, starting with the given one. `true` equals `True` and `TRUE`, CR LF equals LF, and `é` can be one or
 * two code points.
 */
export function spellingsOf(word: string): readonly string[] {
  const others = word.includes('\r') ? [word.replaceAll(/\r\n?/g, '\n')] : (truths[truthOf(word) ?? -1] ?? [])
  return [...new Set([word, ...others, word.normalize('NFC'), word.normalize('NFD')])]
}

/** Finds the spelling of a text for which `has` is true, if there is one. */
export function findSpelling(word: string, has: (word: string) => boolean): string | undefined {
  return spellingsOf(word).find(has)
}

/** Like {@link findSpelling}, but then also tries the text without outer spaces, and a boolean for 0 or 1, as the readers do. */
export function findCategory(word: string, has: (word: string) => boolean): string | undefined {
  const trimmed = word.trim()
  const found = findSpelling(word, has) ?? (trimmed === word ? undefined : findSpelling(trimmed, has))
  return found ?? truths[flagOf(trimmed) ?? -1]?.find(has)
}

/** Like {@link truthOf}, but also for the numbers 0 and 1. */
export function flagOf(word: string): number | undefined {
  return truthOf(word) ?? (/^[01](\.0+)?$/.test(word) ? Number(word) : undefined)
}

/**
 * Gives booleans one spelling, if the distinct words have several for one value, or mix them with 0 and 1. Other words stay as they are.
 * @param order - The first spelling in this order is chosen
 */
export function withOneSpelling(words: readonly string[], order: 'given' | 'sorted' = 'given'): readonly string[] {
  if (!words.every((word) => flagOf(word) !== undefined)) return words
  const booleans = words.filter((word) => truthOf(word) !== undefined)
  if (booleans.length === 0) return words
  if (order === 'sorted') booleans.sort()
  const style = truths[truthOf(booleans[0])!].indexOf(booleans[0])
  return words.map((word) => booleans.find((each) => truthOf(each) === flagOf(word)) ?? truths[flagOf(word)!][style])
}

/** Returns 1 for any spelling of `true`, 0 for `false`, and undefined for other texts. */
export function truthOf(word: string): number | undefined {
  const place = truths.findIndex((spellings) => spellings.includes(word))
  return place < 0 ? undefined : place
}

/** A form that is the same for a word in any case. It passes through upper case, in which `ß` is `SS`. */
export const foldCase = (word: string): string => word.toUpperCase().toLowerCase().normalize()

/** Returns a function that gives the position of a word in any case, or −1. An exact match takes precedence. */
export function anyCaseFinder(words: readonly string[]): (word: string) => number {
  const exact = new Map(words.map((word, at) => [word, at]))
  const folded = new Map(words.map((word, at) => [foldCase(word), at]))
  return (word) => exact.get(word) ?? folded.get(foldCase(word)) ?? -1
}

/** The category of an empty text, in a column in which NULL is the missing value. */
export const blankText = '""'

/** Returns a function that gives the only one of the words that equals a text in any case, or else undefined. */
export function onlyInAnyCase(words: readonly string[]): (word: string) => string | undefined {
  const groups = Map.groupBy(words, foldCase)
  return (word) => {
    const found = groups.get(foldCase(word))
    return found?.length === 1 ? found[0] : undefined
  }
}
