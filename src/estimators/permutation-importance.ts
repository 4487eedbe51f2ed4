import type { Dataset } from '../data/dataset.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { take } from '../data/take.ts'
import { widthOf } from '../data/sparse.ts'
import { permutation } from '../rng.ts'

/** How much a column matters to a model. */
export interface Importance {
  readonly column: string
  /** By how much the score falls when the values of the column are dealt out anew. */
  readonly importance: number
}

/** Options of {@link permutationImportance}. */
export interface ImportanceOptions {
  /** Rows that are looked at, at most (default 2,000). */
  readonly maxSamples?: number
  /** Times that a column is shuffled (default 3). */
  readonly nRepeats?: number
  /** Default 1. */
  readonly seed?: number
  /** Ends it between two looks at the score. */
  readonly signal?: AbortSignal
  /** After each column. */
  readonly onProgress?: (event: { readonly done: number; readonly total: number }) => void
}

/**
 * What a model makes of each column of rows that it did not learn from, the most important first: its score less that on the same rows with the column shuffled.
 * @see Breiman, Random forests, Machine Learning 45, 2001
 */
export async function permutationImportance(
  model: { score(x: Dataset): number | Promise<number> },
  rows: Dataset,
  { maxSamples = 2000, nRepeats = 3, seed = 1, signal, onProgress }: ImportanceOptions = {},
): Promise<readonly Importance[]> {
  const some =
    rows.rows > maxSamples
      ? take(
          rows,
          Int32Array.from({ length: maxSamples }, (_, i) => Math.floor((i * rows.rows) / maxSamples)),
        )
      : rows
  const width = widthOf(some)
  const { features, featureNames } = some
  const before = await model.score(some)
  const values = features.values.slice()
  const shuffled = changeDataset(some, { features: { ...features, values } as Dataset['features'], source: undefined, test: undefined })
  const importances: Importance[] = []
  for (let column = 0; column < width; column++) {
    let after = 0
    for (let time = 0; time < nRepeats; time++) {
      signal?.throwIfAborted()
      const order = permutation(seed, importanceStream, some.rows, column * nRepeats + time)
      for (const [row, other] of order.entries()) values[row * width + column] = features.values[other * width + column]
      after += (await model.score(shuffled)) / nRepeats
    }
    for (let at = column; at < values.length; at += width) values[at] = features.values[at]
    // What rounding leaves is nothing.
    const importance = Math.abs(before - after) < 1e-12 ? 0 : before - after
    importances.push({ column: featureNames?.[column] ?? `x${column}`, importance })
    onProgress?.({ done: column + 1, total: width })
  }
  return importances.sort((a, b) => b.importance - a.importance)
}

/** Of the random numbers that shuffle. */
const importanceStream = 11
