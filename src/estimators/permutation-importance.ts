import type { Dataset } from '../data/dataset.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { take } from '../data/take.ts'
import { widthOf } from '../data/sparse.ts'
import { permutation } from '../rng.ts'

/** The importance of one feature to a model. */
export interface Importance {
  readonly column: string
  /** The drop in the score when the values of this feature are shuffled. */
  readonly importance: number
}

/** Options of {@link permutationImportance}. */
export interface ImportanceOptions {
  /** Maximum number of rows to score (default: 2000). */
  readonly maxSamples?: number
  /** Number of times each feature is shuffled (default: 3). */
  readonly nRepeats?: number
  /** Seed of the shuffles (default: 1). */
  readonly seed?: number
  /** Aborts the computation before the next scoring. */
  readonly signal?: AbortSignal
  /** Called after each feature. */
  readonly onProgress?: (event: { readonly done: number; readonly total: number }) => void
}

/**
 * Measures the importance of each feature as the drop in the model's score when that feature is shuffled. Use rows that the model was not
 * trained on. The result is sorted by descending importance.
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
    // A difference this small is only rounding error.
    const importance = Math.abs(before - after) < 1e-12 ? 0 : before - after
    importances.push({ column: featureNames?.[column] ?? `x${column}`, importance })
    onProgress?.({ done: column + 1, total: width })
  }
  return importances.sort((a, b) => b.importance - a.importance)
}

/** The random stream for the shuffles. */
const importanceStream = 11
