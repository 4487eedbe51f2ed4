import { signalOf, throwIfAborted } from '../../base/abort.ts'
import { DataError } from '../../base/errors.ts'
import type { Similarity } from '../../systems/neighbours/parts/term-index.ts'
import { shown } from '../../base/option-checks.ts'
import { CountVectorizer, type CountVectorizerOptions } from '../../data/preprocessing/count-vectorizer.ts'
import { anySteps } from '../../engine/records/record.ts'
import { runFit } from '../../run/fit.ts'
import type { RunOptions, SpreadOptions } from '../../run/options/spec.ts'
import { upTo } from '../../base/up-to.ts'

/** Options of {@link recommendTexts}, in addition to those for workers and fabric. */
export interface RecommendTextsOptions {
  /** The texts to recommend for, such as the profiles of applicants (default: each item gets the most similar other items). */
  readonly queries?: readonly string[]
  /** Maximum number of recommendations per query (default: 10). */
  readonly count?: number
  /** `cosine` or `euclidean` compare TF-IDF vectors, and `jaccard` compares sets of terms (default: `cosine`). */
  readonly similarity?: Similarity
  /** The options of the `CountVectorizer` that splits the texts into terms, such as `{ stopWords: 'english' }`. */
  readonly terms?: CountVectorizerOptions
}

/** One recommended text. */
export interface RecommendedText {
  /** The position of the text in `items`. */
  readonly item: number
  /** 0 to 1. For `euclidean`, it is 1 / (1 + distance). */
  readonly similarity: number
}

/**
 * Recommends texts by their content, with the system `rec-cosine-mr`.
 * @returns for each query, the most similar items, with the best first; items with a similarity of 0 are left out
 * @throws {DataError} if `items` or `queries` is not a list of texts
 * @throws The reason of an aborted `signal`
 */
export async function recommendTexts(
  items: readonly string[],
  options: RecommendTextsOptions & Omit<SpreadOptions, 'system'> & RunOptions = {},
): Promise<RecommendedText[][]> {
  throwIfAborted(signalOf('recommendTexts', options), 'recommendTexts: the call')
  const { queries, count, similarity, terms, ...how } = options
  requireTexts('items', items)
  if (queries !== undefined) requireTexts('queries', queries)
  const data = new CountVectorizer(terms).fitTransform([...items, ...(queries ?? [])])
  const systemOptions = { count, similarity, ...how.systemOptions, jobs: queries ? items.length : 0 }
  const { state, summary } = await runFit({ ...how, system: 'rec-cosine-mr', systemOptions, data, maxSteps: anySteps }, how)
  if (summary.status !== 'done') throwIfAborted(how.signal)
  const { shape, values: recommended } = state['recommended']
  const [lists, length] = shape
  return upTo(lists).map((list) =>
    upTo(length)
      .map((place) => ({ item: recommended[list * length + place], similarity: state['similarities'].values[list * length + place] }))
      .filter(({ item }) => item >= 0),
  )
}

function requireTexts(name: string, texts: unknown): void {
  if (Array.isArray(texts) && texts.length > 0 && texts.every((text) => typeof text === 'string')) return
  throw new DataError(`recommendTexts: invalid ${name} — expected a list of at least one text, got ${shown(texts)}`)
}
