/** Maximum number of non-English letters for which all combinations of cases are listed. */
const mostLetters = 3

/** Matches one non-English letter. Turkish `İ` becomes two characters in lower case. */
const otherLetters = /i\u0307|[^ -~]/gu

/**
 * The spellings of a lower-case word that differ in the case of its non-English letters, such as `été`, `Été`, `étÉ` and `ÉtÉ`. They are
 * needed because ONNX Runtime lower-cases such letters only with a locale, and no suitable locale exists on all systems. English letters
 * stay lower-case.
 * @returns all spellings, or only the common ones (`москва`, `Москва`, `МОСКВА`) if the word has more than three such letters
 */
export function spelledInCases(word: string): readonly string[] {
  const letters = Array.from(word.matchAll(otherLetters), ([letter]) => letter).filter((letter) => upper(letter) !== letter)
  const forms = letters.length <= mostLetters ? inAllCases(word, letters.length) : [word, capitalised(word), upper(word)]
  return [...new Set(forms.map(lowerEnglish))].filter((form) => form.toLowerCase().normalize() === word)
}

/** A word in lower case, in upper case, with a capital, and with a capital in each of its parts. */
export function usualCases(word: string): readonly string[] {
  const lower = word.toLowerCase()
  return [lower, upper(word), capitalised(lower), lower.replace(/\p{L}+/gu, capitalised)]
}

function inAllCases(word: string, letters: number): string[] {
  return Array.from({ length: 2 ** letters }, (_, choice) => {
    let at = 0
    return word.replace(otherLetters, (letter) => (upper(letter) !== letter && (choice >> at++) & 1 ? upper(letter) : letter))
  })
}

const upper = (text: string): string => text.toUpperCase().normalize()
const capitalised = (word: string): string => word.replace(/^(i\u0307|.)/u, upper)
const lowerEnglish = (text: string): string => text.replace(/[A-Z]/g, (letter) => letter.toLowerCase())
