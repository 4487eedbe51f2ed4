import type { Dataset } from '../dataset.ts'
import { makeDataset } from '../make-dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { sparseFeatures, type SparseRows } from '../sparse.ts'
import { type Corpus, wholeOption } from './corpus.ts'
import { readLines, unreadableLine } from './read-content.ts'
import { beginId, countVocabulary, tokenise, type Vocabulary } from './vocabulary.ts'

interface LabelledText {
  readonly label: string
  readonly text: string
}

/** Returns undefined for an invalid line. */
type LineReader = (line: string) => LabelledText | undefined

/**
 * Film reviews, alternately negative and positive. A row is `<begin>` and the first words of a review.
 * @see A. Maas et al., Learning word vectors for sentiment analysis, ACL 2011
 */
export const imdb: Corpus = labelledText(readJsonLine, ['0', '1'], ['negative', 'positive'], true)

const newsClasses = ['acq', 'crude', 'earn', 'grain', 'interest', 'money-fx', 'ship', 'trade'] as const

/**
 * News stories with one of eight topics. A row is `<begin>` and the first words of a story.
 * @see A. Cardoso-Cachopo, Improving methods for single-label text categorization, 2007
 */
export const r8: Corpus = labelledText(readStory, newsClasses, newsClasses, false)

/** The same stories as word counts. */
export const r8Counts: Corpus = labelledText(readStory, newsClasses, newsClasses, false, 'counts')

const diseases = Array.from({ length: 23 }, (_, at) => `C${String(at + 1).padStart(2, '0')}`)

/**
 * Medical abstracts about one of 23 groups of diseases, as word counts.
 * @see W. Hersh et al., OHSUMED: an interactive retrieval evaluation and new large test collection for research, SIGIR 1994
 */
export const ohsumedCounts: Corpus = labelledText(readJsonLine, diseases, diseases, true, 'counts')

/**
 * A text classification dataset. Its vocabulary contains the most frequent words of the training texts.
 * @param labels - The classes as written in the files, ordered by class number
 * @param classes - The names of the classes
 * @param alternates - Whether to interleave the classes, because the files are sorted by class
 * @param form - Whether a row has the ids of the first words, or the count of each word
 */
function labelledText(
  readLine: LineReader,
  labels: readonly string[],
  classes: readonly string[],
  alternates: boolean,
  form: 'ids' | 'counts' = 'ids',
): Corpus {
  return {
    options: form === 'ids' ? ['vocabulary', 'length'] : ['vocabulary'],
    async read(name, [trainPath, testPath], options, context) {
      const length = wholeOption(name, 'length', options.length ?? 128, 2)
      const most = wholeOption(name, 'vocabulary', options.vocabulary ?? 10_000, 5)
      const parts = []
      for (const path of [trainPath, testPath]) {
        const texts = await readTexts(path, readLine, labels, context)
        parts.push(alternates ? inTurn(texts, labels.length) : texts)
      }
      const [train, test] = parts as [Tokenised[], Tokenised[]]
      const vocabulary = countVocabulary(
        train.map(({ words }) => words),
        { most },
      )
      const datasetOf = (title: string, texts: readonly Tokenised[]): Dataset =>
        makeDataset({
          name: title,
          ...(form === 'ids'
            ? { features: idsOf(texts, vocabulary, length), vocabulary: vocabulary.words }
            : { features: sparseFeatures(countsOf(texts, vocabulary), vocabulary.words.length, title), featureNames: vocabulary.words }),
          target: { dtype: 'int32', shape: [texts.length], values: Int32Array.from(texts, ({ label }) => label) },
          classes,
        })
      return { train: datasetOf(name, train), test: datasetOf(`${name} test`, test) }
    },
  }
}

interface Tokenised {
  readonly label: number
  readonly words: readonly string[]
}

async function readTexts(path: string, readLine: LineReader, labels: readonly string[], context: ReadContext): Promise<Tokenised[]> {
  const lines = await readLines(path, context)
  return lines.map((line, i) => {
    const found = readLine(line)
    const label = found === undefined ? -1 : labels.indexOf(found.label)
    if (found !== undefined && label >= 0) return { label, words: tokenise(found.text) }
    throw unreadableLine('text', path, i + 1, `a text with a label of ${labels.join(', ')}`, line)
  })
}

function readJsonLine(line: string): LabelledText | undefined {
  try {
    const { label, text } = JSON.parse(line) as { label?: unknown; text?: unknown }
    return typeof text === 'string' ? { label: String(label), text: text.replaceAll('<br />', ' ') } : undefined
  } catch {
    return undefined
  }
}

function readStory(line: string): LabelledText | undefined {
  const tab = line.indexOf('\t')
  return tab < 0 ? undefined : { label: line.slice(0, tab), text: line.slice(tab + 1) }
}

function inTurn(texts: readonly Tokenised[], numLabels: number): Tokenised[] {
  const byLabel = Array.from({ length: numLabels }, (_, label) => texts.filter((text) => text.label === label))
  const most = Math.max(...byLabel.map((own) => own.length))
  return Array.from({ length: most }, (_, i) => byLabel.flatMap((own) => own.slice(i, i + 1))).flat()
}

function idsOf(texts: readonly Tokenised[], vocabulary: Vocabulary, length: number): Dataset['features'] {
  const values = new Int32Array(texts.length * length)
  for (const [row, { words }] of texts.entries()) {
    values[row * length] = beginId
    for (const [i, word] of words.slice(0, length - 1).entries()) values[row * length + 1 + i] = vocabulary.idOf(word)
  }
  return { dtype: 'int32', shape: [texts.length, length], values }
}

/** Sparse rows with one column for each word id. */
function countsOf(texts: readonly Tokenised[], vocabulary: Vocabulary): SparseRows {
  const starts = new Int32Array(texts.length + 1)
  const [columns, counts]: number[][] = [[], []]
  for (const [row, { words }] of texts.entries()) {
    const ids = Int32Array.from(words, (word) => vocabulary.idOf(word)).sort()
    for (let at = 0; at < ids.length; at++) {
      if (at > 0 && ids[at] === ids[at - 1]) counts[counts.length - 1]++
      else {
        columns.push(ids[at])
        counts.push(1)
      }
    }
    starts[row + 1] = columns.length
  }
  return { starts, columns: Int32Array.from(columns), values: Float32Array.from(counts) }
}
