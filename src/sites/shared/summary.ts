/** The pooled statistics of each column, from which the coordinator fits the preprocessing. */
import type { Dataset } from '../../data/dataset.ts'
import { pooledQuantiles, type ValueRange } from '../../systems/shared/pooled-quantiles.ts'
import type { Summed } from './fixed-point.ts'
import type { RequestFor } from './request.ts'
import { columnsAndTarget } from './selection.ts'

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
 * @param persons - The person of each row (default: each row is one)
 * @returns the columns, and then the target
 */
export function* summarise(
  request: RequestFor<'summarise'>,
  own: Dataset | undefined,
  persons?: Uint32Array,
): Generator<Summed, ColumnSummary[], void> {
  const { columns, rows, leastCount } = request
  const words = columnsAndTarget(request).map((column) => column.words)
  const width = columns.length
  function eachValue(visit: (column: number, value: number, row: number) => void): void {
    for (let row = 0; row < (own?.rows ?? 0); row++)
      for (let j = 0; j < words.length; j++) {
        const value = j < width ? own!.features.values[row * width + j]! : own!.target!.values[row]!
        if (!Number.isNaN(value)) visit(j, value, row)
      }
  }

  const starts = [0]
  for (const each of words) starts.push(starts.at(-1)! + (each?.length ?? 1))
  const counts = new Int32Array(starts.at(-1)!)
  eachValue((j, value) => counts[starts[j]! + (words[j] ? value : 0)]!++)
  yield counts

  // A sum reveals the values of a few persons, even among many who have the usual one. So such a column counts as empty.
  const tallies = words.map(() => new PersonTally(leastCount))
  eachValue((j, value, row) => {
    if (!words[j]) tallies[j]!.add(value, persons?.[row] ?? row)
  })
  const numPersons = Int32Array.from(tallies.flatMap((tally) => [tally.numPersons, tally.numUnusual, tally.numStrays]))
  yield numPersons
  const isSafe = (j: number): boolean =>
    numPersons[3 * j]! >= leastCount &&
    (numPersons[3 * j + 1] || leastCount) >= leastCount &&
    (numPersons[3 * j + 2] !== 1 || leastCount === 1)
  const sizes = words.map((each, j) => (each || !isSafe(j) ? 0 : counts[starts[j]!]!))
  const means = new Float64Array(words.length)
  eachValue((j, value) => (means[j]! += sizes[j] ? value / sizes[j] : 0))
  yield means
  const variances = new Float64Array(words.length)
  eachValue((j, value) => (variances[j]! += sizes[j] ? (value - means[j]!) ** 2 / sizes[j] : 0))
  yield variances

  let ranges: ValueRange[][] = []
  if (request.hasQuantiles) {
    const values = new Float32Array((own?.rows ?? 0) * words.length).fill(Number.NaN)
    eachValue((j, value, row) => {
      if (sizes[j]) values[row * words.length + j] = value
    })
    ranges = yield* pooledQuantiles(values, { width: words.length, rows, leastCount, persons })
  }
  return words.map((each, j) => ({
    counts: each ? [...counts.subarray(starts[j], starts[j + 1])] : [sizes[j]!],
    mean: means[j]!,
    deviation: Math.sqrt(variances[j]!),
    ranges: ranges[j],
  }))
}

/** Counts the persons of a column at one site, but only up to `leastCount`. */
class PersonTally {
  readonly #most: number
  /** Some persons for each value. */
  readonly #byValue = new Map<number, Set<number>>()
  /** Some persons with any value. */
  readonly #all = new Set<number>()

  constructor(leastCount: number) {
    this.#most = leastCount
  }

  add(value: number, person: number): void {
    // One of the values may be the usual one, so the others need enough persons without it.
    if (this.#all.size >= 3 * this.#most && this.#byValue.size > this.#most + 1) return
    const own = this.#byValue.getOrInsertComputed(value, () => new Set())
    if (own.size >= this.#most) return
    own.add(person)
    this.#all.add(person)
  }

  get numPersons(): number {
    return Math.min(this.#most, this.#all.size)
  }

  /** The persons who differ from the usual value. That is 0 or any value of `leastCount` persons, whichever leaves the fewest. */
  get numUnusual(): number {
    const entries = [...this.#byValue]
    const common = entries.filter(([, own]) => own.size >= this.#most).map(([value]) => value)
    const others = (usual: number): number => new Set(entries.flatMap(([value, own]) => (value === usual ? [] : [...own]))).size
    return Math.min(this.#most, ...[0, ...common.slice(0, 2)].map(others))
  }

  /** The persons who have neither of the two most usual values, up to 2. The mean and the variance together would reveal a single one. */
  get numStrays(): number {
    const others = [...this.#byValue.values()].sort((a, b) => b.size - a.size).slice(2)
    return Math.min(2, new Set(others.flatMap((own) => [...own])).size)
  }
}
