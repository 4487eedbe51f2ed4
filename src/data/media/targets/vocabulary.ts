/** Commands and digits have few words. A transcript is then the most likely sequence of these words, which avoids most spelling mistakes. */
import { sumOf } from '../../../base/sums.ts'

const mostWords = 1000
/** The share of the words that occur only once estimates how often a new recording has an unknown word (Good and Turing). */
const mostUnknown = 0.01

/** Undefined for free speech. */
export function closedVocabulary(texts: readonly string[]): string[] | undefined {
  const counts = new Map<string, number>()
  for (const text of texts) for (const word of text.match(/\S+/g) ?? []) counts.set(word, (counts.get(word) ?? 0) + 1)
  const all = [...counts.values()]
  const isClosed = counts.size <= mostWords && all.filter((count) => count === 1).length < mostUnknown * sumOf(all)
  return isClosed ? [...counts.keys()].sort() : undefined
}

/** The sum of the logits along a path, and the words that it has finished. */
interface Path {
  readonly score: number
  readonly text: string
}

const noPath: Path = { score: Number.NEGATIVE_INFINITY, text: '' }
const better = (a: Path, b: Path): Path => (b.score > a.score ? b : a)

/** The best paths within one word. Its states are its letters, each followed by a blank. */
class WordPaths {
  readonly #word: string
  readonly #labels: readonly number[]
  readonly #scores: number[]
  readonly #texts: string[]

  constructor(word: string, letters: readonly string[]) {
    this.#word = word
    this.#labels = [...word].flatMap((letter) => [letters.indexOf(letter) + 1, 0])
    this.#scores = this.#labels.map(() => noPath.score)
    this.#texts = this.#labels.map(() => '')
  }

  /** Takes one step. @param entering - The path that may begin the word now @returns the best path that has finished the word */
  advance(logits: Float32Array, entering: Path): Path {
    const [labels, scores, texts] = [this.#labels, this.#scores, this.#texts]
    for (let state = labels.length - 1; state > 0; state--) {
      let from = scores[state - 1] > scores[state] ? state - 1 : state
      if (state > 1 && labels[state] !== labels[state - 2] && scores[state - 2] > scores[from]) from = state - 2
      scores[state] = scores[from] + logits[labels[state]]
      texts[state] = texts[from]
    }
    if (entering.score > scores[0]) texts[0] = entering.text
    scores[0] = Math.max(entering.score, scores[0]) + logits[labels[0]]
    const end = scores.at(-1)! > scores.at(-2)! ? -1 : -2
    return { score: scores.at(end)!, text: texts.at(end) + this.#word }
  }
}

/** Viterbi's search through the words, with a space between them. @param logits - `[steps, letters + 1]`, with the blank first */
export function bestWords(logits: Float32Array, letters: readonly string[], words: readonly string[]): string {
  const [width, spaceLabel] = [letters.length + 1, letters.indexOf(' ') + 1]
  const inWords = words.map((word) => new WordPaths(word, letters))
  let [pause, space, finished]: Path[] = [{ score: 0, text: '' }, noPath, noPath]
  for (let start = 0; start < logits.length; start += width) {
    const own = logits.subarray(start, start + width)
    const between = better(pause, space)
    const toSpace = better(space, { ...finished, text: `${finished.text} ` })
    pause = { ...between, score: between.score + own[0] }
    if (spaceLabel > 0) space = { ...toSpace, score: toSpace.score + own[spaceLabel] }
    finished = inWords.reduce((best, word) => better(best, word.advance(own, between)), noPath)
  }
  return [finished, pause, space].reduce(better).text
}
