import { blockRange } from '../../base/block-range.ts'
import type { Dataset } from '../../data/dataset.ts'
import { listed } from '../../base/text/fault-text.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import type { RawRows } from '../pipeline.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { integerIn, kinds, type KnownOptions, requireOptions, shown } from '../../base/option-checks.ts'
import { warningScope } from '../../base/warn.ts'
import { type Table, tableOf } from '../../data/preprocessing/table.ts'
import type { Work } from '../../systems/explain/parts/explaining.ts'
import { alignRows, rowRange, sampleRows, type ShownValue, shownValue, withValues } from './aligned-rows.ts'
import { knownColumns, tableRowsFor } from './model-inputs.ts'
import {
  type ClassName,
  chosenClass,
  className,
  type Explainable,
  type ModelOutputs,
  openOutputs,
  outputWidth,
  requireModel,
  type Unit,
} from './model-outputs.ts'
import { usesWorkers, withWorkersFor, workHere, workOnWorkers, type WorkOptions, workOptions } from './run-work.ts'

/** Options of {@link partialDependence}. */
export interface DependenceOptions extends WorkOptions {
  /** The columns, by name or by position among the columns that the model uses (default: all). */
  readonly columns?: readonly (string | number)[]
  /** The class whose prediction is averaged (default: the second of two classes, or else every class). */
  readonly class?: ClassName
  /** Maximum number of values of each column (default: 20). */
  readonly gridResolution?: number
  /** Maximum number of rows. More rows are sampled (default: 500). */
  readonly maxSamples?: number
}

/** The mean prediction for each value of one column. */
export interface Dependence {
  readonly column: string
  /** Whether the values are categories, which have no order. */
  readonly isCategorical: boolean
  /** The class that `average` refers to. Only for classifiers. */
  readonly class?: ClassName
  readonly unit: Unit
  /** Numbers and dates in ascending order, or categories from the most frequent one. */
  readonly values: readonly ShownValue[]
  readonly average: readonly number[]
}

const known: KnownOptions = {
  ...workOptions,
  columns: { expected: 'a list of names or positions', fits: (value) => Array.isArray(value) && value.length > 0 },
  class: className,
  gridResolution: integerIn(2, 1000),
  maxSamples: kinds.count,
}

/**
 * Computes how the mean prediction depends on each column: it sets the column to one value in all rows, and averages the predictions.
 * @returns one curve for each column and class, in the order of `columns`
 * @throws {ConfigError} for an unknown column or class
 * @see Friedman, Greedy function approximation: a gradient boosting machine, Annals of Statistics 29, 2001
 */
export async function partialDependence(
  model: Explainable,
  rows: RawRows,
  options: DependenceOptions = {},
): Promise<readonly Dependence[]> {
  using _warnings = warningScope()
  const who = 'partialDependence'
  requireModel(who, model)
  requireOptions(who, options, known)
  const { gridResolution: grid = 20, maxSamples = 500, seed = 1 } = options
  const sample = sampleRows(tableRowsFor(who, 'rows', model, rows), maxSamples, seed)
  await using outputs = await openOutputs(model, sample)
  const chosen = chosenClass(who, outputs, options.class)
  const [aligned] = alignRows(who, [sample], knownColumns(model))
  const table = tableOf(aligned)
  const names = table.columns.map(({ name }) => name)
  const places = (options.columns ?? [...names.keys()]).map((column) => {
    const at = typeof column === 'string' ? names.indexOf(column) : column
    if (Number.isInteger(at) && at >= 0 && at < names.length) return at
    throw new ConfigError(`${who}: unknown column ${shown(column)} — expected one of ${listed(names)}${didYouMean(String(column), names)}`)
  })
  const how = withWorkersFor(options, model, aligned, places.length * grid)
  const results = usesWorkers(how)
    ? await workOnWorkers({ system: 'pdp', systemOptions: { grid }, model, rows: aligned, details: places }, places.length, how)
    : await workHere(averageRows(outputs, aligned, places, grid), options)
  const K = outputWidth(outputs)
  let end = 0
  return places.flatMap((place) => {
    const column = table.columns[place]
    const values = gridOf(table, place, grid).map((value) => shownValue(column, value, table.dtype))
    const first = end
    end += values.length * K
    return (chosen === undefined ? [...outputs.classes.keys()] : [chosen]).map((label) => ({
      column: column.name,
      isCategorical: column.words !== undefined,
      ...(outputs.classes.length > 0 && { class: outputs.classes[label] }),
      unit: outputs.unit,
      values,
      average: values.map((_, at) => results[first + at * K + label]),
    }))
  })
}

/** Maximum number of values in one call of the model, unless the rows alone have more. */
const batchValues = 2 ** 20

/** Each step averages the predictions for one column, as `[grid, classes]`. */
export function averageRows(outputs: ModelOutputs, rows: Dataset, places: readonly number[], resolution: number): Work {
  const [width, K] = [widthOf(rows), outputWidth(outputs)]
  return {
    steps: places.length,
    async partOf(step, rank, worldSize) {
      const grid = gridOf(tableOf(rows), places[step], resolution)
      const { start, end } = blockRange(rows.rows, worldSize, rank)
      const own = rowRange(rows, start, end).features.values
      const sums = new Float64Array(grid.length * K)
      const atOnce = Math.max(1, Math.floor(batchValues / own.length))
      for (let first = 0; first < grid.length; first += atOnce) {
        const some = grid.slice(first, first + atOnce)
        const batch = new (own.constructor as Float64ArrayConstructor)(some.length * own.length)
        for (const [i, value] of some.entries()) {
          batch.set(own, i * own.length)
          for (let at = places[step]; at < own.length; at += width) batch[i * own.length + at] = value
        }
        const found = await outputs.of(withValues(rows, batch))
        for (let at = 0; at < found.length; at++) sums[(first + Math.floor(at / (K * (end - start)))) * K + (at % K)] += found[at]
      }
      return sums.map((sum) => sum / rows.rows)
    },
    topImportance(averages) {
      const ofClass = (label: number): Float64Array => averages.filter((_, at) => at % K === label)
      return Math.max(...Array.from({ length: K }, (_, label) => Math.max(...ofClass(label)) - Math.min(...ofClass(label))))
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

/**
 * The values to try for a column: its most frequent categories, all its numbers if there are few, or else its quantiles from 5 % to 95 %.
 * They all occur in the rows, so integers and dates stay whole.
 */
function gridOf(table: Table, place: number, resolution: number): number[] {
  const sorted = table
    .read(place, 0, table.rows)
    .filter((value) => !Number.isNaN(value))
    .sort()
  if (sorted.length === 0) return [Number.NaN]
  const counts = new Map<number, number>()
  for (const value of sorted) counts.set(value, (counts.get(value) ?? 0) + 1)
  const distinct = [...counts.keys()]
  if (table.columns[place].words) return distinct.sort((a, b) => counts.get(b)! - counts.get(a)!).slice(0, resolution)
  if (distinct.length <= resolution) return distinct
  const quantiles = (of: ArrayLike<number>): number[] =>
    Array.from({ length: resolution }, (_, i) => of[Math.round((0.05 + (0.9 * i) / (resolution - 1)) * (of.length - 1))])
  const usual = [...new Set(quantiles(sorted))]
  // If nearly all rows have the same value, such as 0, the quantiles of the rows miss the other values.
  return usual.length > resolution / 4 ? usual : [...new Set([...usual, ...quantiles(distinct)])].sort((a, b) => a - b).slice(0, resolution)
}
