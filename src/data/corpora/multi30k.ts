import { DataError } from '../../base/errors.ts'
import type { Dataset } from '../dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { makeDataset } from '../make-dataset.ts'
import { type Corpus, wholeOption } from './corpus.ts'
import { readLines } from './read-content.ts'
import { beginId, countVocabulary, endId, tokenise, type Vocabulary } from './vocabulary.ts'

/** The vocabularies come from this many rows, regardless of how many rows are loaded. */
const vocabularyRows = 10_000

/**
 * English sentences and their German translations. A row has two halves of `length` + 1 tokens: the source with `<end>`, then `<begin>`
 * with the translation. The target is the translation with `<end>`, padded with −1. The vocabularies contain the words that occur at least
 * twice in the first 10,000 training rows.
 *
 *     features   a dog runs . <end> <pad> … │ <begin> ein hund rennt . <pad> …
 *     target                                  ein hund rennt . <end> −1 …
 *
 * @see D. Elliott, S. Frank, K. Sima'an, L. Specia, Multi30K: multilingual English-German image descriptions, 2016
 */
export const multi30k: Corpus = {
  options: ['length'],
  async read(name, paths, options, context) {
    const length = wholeOption(name, 'length', options.length ?? 40, 1)
    const texts: string[][][] = []
    for (const path of paths) texts.push((await readLines(path, context)).map(tokenise))
    const [trainSource, trainTarget, testSource, testTarget] = texts
    const [source, target] = [trainSource, trainTarget].map((text) => countVocabulary(text.slice(0, vocabularyRows), { leastCount: 2 }))
    return {
      train: paired(name, trainSource, trainTarget, source, target, length),
      test: paired(`${name} test`, testSource, testTarget, source, target, length),
    }
  },
}

function paired(
  name: string,
  sources: readonly string[][],
  translations: readonly string[][],
  source: Vocabulary,
  target: Vocabulary,
  length: number,
): Dataset {
  const rows = sources.length
  if (translations.length !== rows) {
    throw new DataError(
      faultText(
        `${name}: the two languages have different numbers of sentences`,
        `${rows} sentences in both`,
        translations.length,
        'fetch the files again',
      ),
    )
  }
  const width = length + 1
  const features = new Int32Array(rows * 2 * width)
  const targets = new Int32Array(rows * width).fill(-1)
  for (let row = 0; row < rows; row++) {
    const own = idsOf(sources[row], source, length)
    const other = idsOf(translations[row], target, length)
    features.set([...own, endId], row * 2 * width)
    features.set([beginId, ...other], (row * 2 + 1) * width)
    targets.set([...other, endId], row * width)
  }
  return makeDataset({
    name,
    features: { dtype: 'int32', shape: [rows, 2 * width], values: features },
    target: { dtype: 'int32', shape: [rows, width], values: targets },
    classes: target.words,
    vocabulary: source.words,
    order: { kind: 'bucketed', block: 6400 },
  })
}

function idsOf(words: readonly string[], vocabulary: Vocabulary, length: number): number[] {
  return words.slice(0, length).map((word) => vocabulary.idOf(word))
}
