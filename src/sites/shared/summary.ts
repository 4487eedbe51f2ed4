/** The pooled statistics of each column, from which the coordinator fits the preprocessing. */
import type { Dataset } from '../../data/dataset.ts'
import { pooledQuantiles, type ValueRange } from '../../systems/shared/pooled-quantiles.ts'
import type { Summed } from './fixed-point.ts'
import type { RequestFor } from './request.ts'

/** One column over the training rows of all sites. Missing values are not counted. */
export interface ColumnSummary {
  /** The rows of each category, or the one count of a column of numbers. */
  readonly counts: readonly number[]
  readonly mean: number
  readonly deviation: number
  readonly ranges?: readonly ValueRange[] | undefined
}

/**
 * Yields the terms of a site, which the caller must replace by their totals. The coordinator has no rows, and gets the same result from
 * the totals.
 * @returns the columns, and then the target
 */
export function* summarise(request: RequestFor<'summarise'>, own: Dataset | undefined): Generator<Summed, ColumnSummary[], void> {
  const { columns, target, rows, leastCount } = request
  const words = [...columns.map((column) => column.words), ...(target ? [target.classes] : [])]
  const width = columns.length
  function eachValue(visit: (column: number, value: number) => void): void {
    for (let row = 0; row < (own?.rows ?? 0); row++)
      for (let j = 0; j < words.length; j++) {
        const value = j < width ? own!.features.values[row * width + j]! : own!.target!.values[row]!
        if (!Number.isNaN(value)) visit(j, value)
      }
  }

  const starts = [0]
  for (const each of words) starts.push(starts.at(-1)! + (each?.length ?? 1))
  const counts = new Int32Array(starts.at(-1)!)
  eachValue((j, value) => counts[starts[j]! + (words[j] ? value : 0)]!++)
  yield counts

  // The mean of a few values would reveal them, so such a column counts as empty.
  const sizes = words.map((each, j) => (each || counts[starts[j]!]! < leastCount ? 0 : counts[starts[j]!]!))
  const means = new Float64Array(words.length)
  eachValue((j, value) => (means[j]! += sizes[j] ? value / sizes[j] : 0))
  yield means
  const variances = new Float64Array(words.length)
  eachValue((j, value) => (variances[j]! += sizes[j] ? (value - means[j]!) ** 2 / sizes[j] : 0))
  yield variances

  const values =
    request.hasQuantiles && Float32Array.from(own?.features.values ?? [], (value, at) => (sizes[at % width] ? value : Number.NaN))
  const ranges = values ? yield* pooledQuantiles(values, { width, rows, leastCount }) as Generator<Summed, ValueRange[][], void> : []
  return words.map((each, j) => ({
    counts: each ? [...counts.subarray(starts[j], starts[j + 1])] : [sizes[j]!],
    mean: means[j]!,
    deviation: Math.sqrt(variances[j]!),
    ranges: ranges[j],
  }))
}
