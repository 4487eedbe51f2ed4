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

/** Returns 1 for any spelling of `true`, 0 for `false`, and undefined for other texts. */
export function truthOf(word: string): number | undefined {
  const place = truths.findIndex((spellings) => spellings.includes(word))
  return place < 0 ? undefined : place
}
