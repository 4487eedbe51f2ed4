import { warn, warningScope } from '../../base/warn.ts'
import { checkOptions } from '../../data/metrics/options.ts'
import { blockRange } from '../../base/block-range.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { take } from '../../data/rows/take.ts'
import { ConfigError } from '../../base/errors.ts'
import { scoresByError } from '../model-selection/scoring.ts'
import { signalOf, throwIfAborted } from '../../base/abort.ts'
import { type Kind, kinds } from '../../base/option-checks.ts'
import { permutation } from '../../base/rng.ts'
import type { Work } from '../../systems/explain/parts/explaining.ts'
import { upTo } from '../../base/up-to.ts'
import { alignRows } from './aligned-rows.ts'
import { type Explainable, taskOf } from './model-outputs.ts'
import { usesWorkers, withWorkersFor, workHere, workOnWorkers, type WorkOptions, workOptions } from './run-work.ts'
import type { Pipeline } from '../pipeline.ts'
import { shuffledRows } from './shuffled-rows.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'

/** The importance of one feature to a model. */
export interface Importance {
  readonly column: string
  /** The drop in the score when the values of this feature are shuffled, or the mean absolute contribution of the feature. */
  readonly importance: number
}

/** Options of {@link permutationImportance}. */
export interface ImportanceOptions extends WorkOptions {
  /** Maximum number of rows to score (default: 2000). */
  readonly maxSamples?: number
  /** Number of times each feature is shuffled (default: 3). */
  readonly nRepeats?: number
}

const rowLimit: Kind = {
  expected: kinds.count.expected,
  fits: (value) => (kinds.number.fits(value) ? value >= 1 : value === Number.POSITIVE_INFINITY),
}
const known = { ...workOptions, seed: kinds.number, maxSamples: rowLimit, nRepeats: kinds.count }

/** Any model that can score rows. */
export interface Scoring {
  score(x: Dataset): number | Promise<number>
  predict?(x: Dataset): unknown
}

/**
 * Measures the importance of each feature as the drop in the model's score when that feature is shuffled. Use rows that the model was not
 * trained on. The result is sorted by descending importance. With `workers`, the model must be a classifier or a regressor of this package.
 * @see Breiman, Random forests, Machine Learning 45, 2001
 */
export async function permutationImportance(
  model: { score(x: Dataset): number | Promise<number> },
  rows: Dataset,
  options: ImportanceOptions = {},
): Promise<readonly Importance[]> {
  return await importanceOf(model, rows, options)
}

/** Another score than the model's own. Its argument may be the last step of the model, which then gets prepared rows. */
export type OtherScore<Model> = (model: Model | Pipeline) => Scoring

/** @param chosen - The positions of the columns to shuffle (default: all) */
export async function importanceOf<Model extends object>(
  model: Model,
  rows: Dataset,
  options: ImportanceOptions,
  chosen?: readonly number[],
  otherScore?: OtherScore<Model>,
): Promise<Importance[]> {
  using _warnings = warningScope()
  const who = 'permutationImportance'
  const { maxSamples = 2000, nRepeats = 3, seed = 1 } = options
  checkOptions(who, options, known)
  throwIfAborted(signalOf(who, options))
  const unused = (['mpirunArgs', 'threadsPerProcess'] as const).find((name) => options[name] !== undefined)
  if (unused && !usesWorkers(options)) warn(`${who}: ${unused} has no effect without workers (set workers and fabric)`)
  const evenly = (): Int32Array => Int32Array.from({ length: maxSamples }, (_, i) => Math.floor((i * rows.rows) / maxSamples))
  const some = rows.rows > maxSamples ? take(rows, evenly()) : rows
  const places = chosen ?? upTo(widthOf(some))
  const canDivide = !otherScore && (taskOf(model) ?? 'nothing') !== 'nothing'
  const how = canDivide ? withWorkersFor(options, model as unknown as Explainable, some, places.length * nRepeats) : options
  let drops: Float64Array
  if (usesWorkers(how)) {
    if (!canDivide)
      throw new ConfigError(
        `${who}: the workers cannot divide this score — expected a classifier or a regressor (leave out workers and fabric)`,
      )
    // The model reports invalid rows before any worker starts.
    await (model as Scoring).score(some)
    const labelled = changeDataset(alignRows(who, [some])[0], { target: some.target, classes: some.classes })
    const run = { system: 'permutation', systemOptions: { repeats: nRepeats }, rows: labelled, details: places } as const
    drops = await workOnWorkers({ ...run, model: model as unknown as Explainable }, places.length, how)
  } else drops = await workHere(shuffleColumns(model, some, { repeats: nRepeats, seed, places, otherScore }), options)
  return rankedColumns(some, places, drops)
}

/** Names and sorts the drops in the score for the columns at `places`. */
export function rankedColumns({ featureNames }: Dataset, places: readonly number[], drops: ArrayLike<number>): Importance[] {
  return Array.from(drops, (drop, at) => ({
    column: featureNames?.[places[at]] ?? `x${places[at]}`,
    // A difference this small is only rounding error.
    importance: Math.abs(drop) < 1e-12 ? 0 : drop,
  })).sort((a, b) => b.importance - a.importance)
}

/** The random stream for the shuffles. */
const importanceStream = 11

interface Shuffling<Model> {
  readonly repeats: number
  readonly seed: number
  readonly places: readonly number[]
  readonly otherScore?: OtherScore<Model> | undefined
}

/** Each step measures the drop in the score for one column. */
export function shuffleColumns<Model extends object>(
  given: Model,
  raw: Dataset,
  { repeats, seed, places, otherScore }: Shuffling<Model>,
): Work {
  const { model: used, rows, shuffled } = shuffledRows(given, raw)
  const model = otherScore?.(used) ?? (used as Scoring)
  let before: number | undefined
  return {
    steps: places.length,
    async partOf(step, rank, worldSize) {
      const column = places[step]
      const score = (all: Dataset): number | Promise<number> =>
        worldSize === 1 && !scoresByError(model) ? model.score(all) : partOfScore(model, all, blockRange(rows.rows, worldSize, rank))
      before ??= await score(rows)
      let after = 0
      for (let time = 0; time < repeats; time++) {
        const order = permutation(seed, importanceStream, rows.rows, column * repeats + time)
        after += (await score(shuffled(column, order))) / repeats
      }
      return Float64Array.of(before - after)
    },
    topImportance: ([drop]) => drop,
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

/** The part of the accuracy or of R² that comes from the rows `[start, end)`, apart from a constant. */
async function partOfScore(model: Scoring, all: Dataset, { start, end }: RowRange): Promise<number> {
  const own = take(
    all,
    upTo(end - start).map((i) => start + i),
  )
  if (all.classes) return ((await model.score(own)) * own.rows) / all.rows
  const truth = Float64Array.from(all.target!.values)
  const mean = truth.reduce((sum, value) => sum + value, 0) / all.rows
  const total = truth.reduce((sum, value) => sum + (value - mean) ** 2, 0)
  const predicted = (await model.predict!(own)) as Float64Array
  return total === 0 ? 0 : -predicted.reduce((sum, value, i) => sum + (truth[start + i] - value) ** 2, 0) / total
}
