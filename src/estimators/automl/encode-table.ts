import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { isTable } from '../../data/is-table.ts'
import { widthOf } from '../../data/sparse.ts'
import { DataError } from '../../base/errors.ts'
import type { Embedded } from '../../data/preprocessing/automatic.ts'
import { embeddingSteps } from '../../data/preprocessing/embedding/embedding-steps.ts'
import { idColumns, isFreeText, preparationSteps } from '../../data/preprocessing/plain-preparation.ts'
import { type ColumnSteps, ColumnTransformer } from '../../data/preprocessing/column-transformer.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { TfidfVectorizer } from '../../data/preprocessing/tfidf-vectorizer.ts'
import { upTo } from '../../base/up-to.ts'
import type { ColumnLayout } from './families.ts'

/** The first step of every model of a search, and the kinds of the columns that it produces. */
export interface Encoding {
  /** Unfitted. It is absent for images and wide sparse rows, which are used as they are. */
  readonly encoder: ColumnTransformer | undefined
  readonly rows: Dataset
  readonly columns: ColumnLayout
}

/** Boosting splits on categories only if there are at most this many. */
const mostCategories = 255
/** The number of words that all text columns together may use. */
const mostWords = 4000

/**
 * Turns a table into numbers: it drops ids, replaces categories with codes, and free text with TF-IDF weights or embeddings.
 */
export function encodeTable(data: Dataset, embedded?: Embedded, hidesRows = true): Encoding {
  if (!isTable(data))
    return {
      encoder: undefined,
      rows: data,
      columns: { numbers: [], codes: [], fewCodes: [], unscaled: upTo(widthOf(data)), variance: rowVariance(data) },
    }
  const table = tableOf(data)
  const plain = upTo(table.columns.length).filter((at) => !embedded?.columns.includes(at))
  const texts = plain.filter((at) => isFreeText(table, at))
  const ids = new Set(idColumns(table))
  const others = plain.filter((at) => !ids.has(table.columns[at].name) && !texts.includes(at))
  const [numbers, words] = [others.filter((at) => !table.columns[at].words), others.filter((at) => table.columns[at].words)]
  if (others.length + texts.length === 0 && !embedded)
    throw new DataError(`autofit: ${data.name} has no column to learn from — expected at least one that is not an id`)
  const weighting = { maxFeatures: Math.floor(mostWords / texts.length), sublinearTf: true, ...(hidesRows && { hideRare: true }) }
  const ofTexts = texts.map((at): ColumnSteps => [`text ${at}`, new TfidfVectorizer(weighting), [at]])
  const encoder = new ColumnTransformer([
    ...preparationSteps('codes and gaps', numbers, words, hidesRows),
    ...ofTexts,
    ...embeddingSteps('codes and gaps', embedded),
  ])
  const rows = encoder.clone().fitTransform(data)
  const codes = words.map((_, at) => numbers.length + at)
  const fewCodes = codes.filter((_, at) => table.columns[words[at]].words!.length <= mostCategories)
  return { encoder, rows, columns: { numbers: upTo(numbers.length), codes, fewCodes, unscaled: upTo(widthOf(rows)).slice(others.length) } }
}

/** The variance of all values together, times the number of columns. The zeros of sparse rows are not read. */
function rowVariance(data: Dataset): number {
  let [sum, squares] = [0, 0]
  for (const values of storedValues(data.features))
    for (let at = 0; at < values.length; at++) {
      sum += values[at]
      squares += values[at] ** 2
    }
  const { rows, normalize } = data
  return (normalize.scale ** 2 * Math.max(0, squares - sum ** 2 / (rows * widthOf(data)))) / rows
}
