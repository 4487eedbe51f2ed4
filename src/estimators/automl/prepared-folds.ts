/** Fits the automatic preprocessing inside each fold of a search, so that the test rows of a fold are as new as rows to predict. */
import { serialize } from 'node:v8'
import type { CrossFits } from '../../data/preprocessing/learn-steps.ts'
import type { Dataset } from '../../data/dataset.ts'
import { emptyArray } from '../../data/disk/lazy-tensor.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { automaticPreparation, type Embedded, type ModelInput } from '../../data/preprocessing/automatic.ts'
import { type ColumnSteps, ColumnTransformer } from '../../data/preprocessing/column-transformer.ts'
import { MinMaxScaler } from '../../data/preprocessing/min-max-scaler.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { sparseFeatures, sparseOf, widthOf } from '../../data/sparse.ts'
import type { FoldPreparation } from '../../systems/search/parts/trials.ts'
import { modelFrom } from '../recipe.ts'
import { usualRowRules } from '../../data/row-rules.ts'

/** The rows of a trial, and the time that their preprocessing took. */
export interface FoldRows {
  readonly train: Dataset
  readonly test: Dataset
  readonly seconds?: number
}

/** `known` has the costly encodings, which all inputs of a fold share. */
type Cached = FoldRows & Readonly<{ name: string; known: CrossFits; bytes: number }>

/** The prepared folds of one worker. Above `cacheBytes`, it forgets those that were used least recently. */
export class PreparedFolds {
  readonly #settings: FoldPreparation
  readonly #cache = new Map<string, Cached>()

  constructor(settings: FoldPreparation) {
    this.#settings = settings
  }

  /** @param name - Identifies the rows that `raw` returns */
  get(name: string, input: ModelInput, raw: () => FoldRows): FoldRows {
    const key = `${name} ${input}`
    const fold = this.#cache.get(key) ?? this.#prepare(name, raw(), input)
    this.#cache.delete(key)
    this.#cache.set(key, fold)
    let bytes = 0
    for (const [other, cached] of [...this.#cache].reverse()) {
      bytes += cached.bytes
      if (bytes > this.#settings.cacheBytes) this.#cache.delete(other)
    }
    return fold
  }

  #prepare(name: string, raw: FoldRows, input: ModelInput): Cached {
    const started = performance.now()
    const { embedded, embeddings = [], fixed, hidesRows = false } = this.#settings
    const skipped = embedded && { model: 'computed', columns: [...embedded, ...embeddings] }
    const automatic = fixed
      ? modelFrom<ColumnTransformer>(fixed.encoder)
      : automaticPreparation(raw.train, input, skipped, undefined, { ...usualRowRules, hidesRows })
    const preparation = withoutEmbedder(automatic, embeddings, input)
    const known: CrossFits = [...this.#cache.values()].find((other) => other.name === name)?.known ?? new Map()
    const [train, test] = [preparation.fitSharing(raw.train, known), preparation.transform(raw.test)].map((rows) =>
      padded(rows, fixed?.width),
    )
    let bytes = bytesOf(train) + bytesOf(test)
    for (const { fact, training } of known.values())
      bytes += serialize(fact).length + ('readers' in training ? 8 * train.rows * training.readers.length : serialize(training).length)
    return { name, train, test, known, bytes, seconds: (performance.now() - started) / 1000 }
  }
}

const isEmbedder = ([name]: ColumnSteps): boolean => name === 'embeddings'

/** Replaces the embedder with the columns that {@link withEmbeddings} has appended. */
export function withoutEmbedder(preparation: ColumnTransformer, embeddings: readonly number[], input: ModelInput): ColumnTransformer {
  if (embeddings.length === 0) return preparation
  const computed: ColumnSteps = ['embeddings', input.endsWith('shares') ? new MinMaxScaler({ clip: true }) : 'passthrough', embeddings]
  const steps = preparation.transformers.map((entry) => (isEmbedder(entry) ? computed : entry))
  return new ColumnTransformer(steps, preparation.options)
}

/** Appends columns of zeros, because a fold may have fewer words than all rows have. */
function padded(data: Dataset, width = 0): Dataset {
  const [{ rows, features }, own, sparse] = [data, widthOf(data), sparseOf(data.features)]
  if (own >= width) return data
  const featureNames = Array.from({ length: width }, (_, at) => data.featureNames?.[at] ?? `padding ${at}`)
  if (sparse) return changeDataset(data, { featureNames, features: sparseFeatures(sparse, width, data.name) })
  const values = emptyArray(features.dtype, rows * width)
  for (let row = 0; row < rows; row++) values.set(features.values.subarray(row * own, (row + 1) * own), row * width)
  return changeDataset(data, { featureNames, features: { dtype: features.dtype, shape: [rows, width], values } })
}

function bytesOf(data: Dataset): number {
  const sparse = sparseOf(data.features)
  return sparse ? 2 * sparse.values.byteLength : data.rows * widthOf(data) * (data.features.dtype === 'float64' ? 8 : 4)
}

/** Appends the embeddings to a table, so that the workers need no encoder. A pretrained encoder learns nothing from the rows. */
export function withEmbeddings(data: Dataset, embedded: Embedded): Dataset {
  const embedder = new ColumnTransformer(automaticPreparation(data, 'codes', embedded).transformers.filter(isEmbedder))
  const tables = [data, embedder.fitTransform(data)].map(tableOf)
  const columns = tables.flatMap((table) => table.columns.map((column, at) => ({ ...column, read: () => table.read(at, 0, data.rows) })))
  const { dtype } = tables[0]
  const values = emptyArray(dtype, data.rows * columns.length)
  for (const [at, { read }] of columns.entries()) for (const [row, value] of read().entries()) values[row * columns.length + at] = value
  return changeDataset(data, {
    features: { dtype, shape: [data.rows, columns.length], values } as Dataset['features'],
    featureNames: columns.map(({ name }) => name),
    categories: columns.map(({ words }) => words ?? null),
    normalize: { scale: 1, shift: 0 },
  })
}
