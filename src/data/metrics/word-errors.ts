/** The counts behind the word and character error rates. As in jiwer, a rate divides the errors of all texts by their total length. */
export interface TextErrors {
  readonly words: number
  readonly wordErrors: number
  readonly letters: number
  readonly letterErrors: number
}

export function textErrors(truth: string, predicted: string): TextErrors {
  const [words, predictedWords] = [truth, predicted].map((text) => text.match(/\S+/g) ?? [])
  const [letters, predictedLetters] = [truth, predicted].map((text) => [...text.trim()])
  return {
    words: words.length,
    wordErrors: editDistance(words, predictedWords),
    letters: letters.length,
    letterErrors: editDistance(letters, predictedLetters),
  }
}

/** The fewest insertions, deletions and substitutions that turn one list into the other. `fastest-levenshtein` cannot compare words. */
function editDistance(from: readonly string[], to: readonly string[]): number {
  const costs = Int32Array.from({ length: to.length + 1 }, (_, at) => at)
  for (const item of from) {
    let diagonal = costs[0]++
    for (let at = 1; at <= to.length; at++) {
      const cost = Math.min(diagonal + Number(item !== to[at - 1]), costs[at] + 1, costs[at - 1] + 1)
      diagonal = costs[at]
      costs[at] = cost
    }
  }
  return costs[to.length]
}
