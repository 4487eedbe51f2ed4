import type { F64 } from '../../../base/memory/dtype.ts'
import { type Extreme, ExtremeValues, needsRestart } from './extreme-values.ts'
import { coarseRange } from '../../../data/preprocessing/private-values.ts'

/**
 * The features that a learner takes.
 *
 * - `scaled`: numbers with mean 0 and standard deviation 1, and one-hot categories. A missing number is 0, which is the mean.
 * - `shares`: numbers from 0 to 1 between their minimum and maximum, and the frequency of each category. A missing number is the mean.
 * - `codes and gaps`: the raw numbers and one code per category. A missing value is NaN.
 */
export type StreamTakes = 'scaled' | 'shares' | 'codes and gaps'

/** The largest number of features that one text column becomes. All further categories share the last one. */
export const mostCategories = 256

/** The statistics of a numeric column are its count, mean, squared distances from the mean, minimum and maximum. */
const numberWords = 5

/** Preprocessing that learns its statistics row by row. */
export class RunningPreparation {
  /** The number of features that a row becomes. */
  readonly width: number
  /**
   * The statistics of the target, and then those of each column. A text column has its count, and the count of each category. The state of
   * `extremes` follows. If a saved state ends before it, `extremes` starts anew.
   */
  readonly state: F64
  /** The part of `state` before that of `extremes`. */
  readonly statistics: F64
  /** The position of the statistics of each raw column, or −1 for text. */
  readonly numberStarts: Int32Array
  readonly hasText: boolean
  readonly takes: StreamTakes
  readonly extremes: ExtremeValues
  /** The last row of {@link clip}, followed by its target. */
  readonly clipped: F64
  /** The position of the statistics of each column, and their end. */
  readonly #starts: number[] = [numberWords]
  readonly #categories: Int32Array
  /** {@link clip} checks the first `#numWatched` of these columns. */
  readonly #watched: Int32Array
  #numWatched = 0

  /**
   * @param categories - For each raw column, its number of categories; 0 for numbers
   * @param dates - The columns whose values are days
   */
  constructor(takes: StreamTakes, categories: readonly number[], dates: readonly number[] = []) {
    this.takes = takes
    this.#categories = Int32Array.from(categories, (count) => Math.min(count, mostCategories))
    this.width = takes === 'scaled' ? this.#categories.reduce((sum, count) => sum + Math.max(1, count), 0) : categories.length
    let words = numberWords
    for (const count of this.#categories) {
      if (takes !== 'codes and gaps') words += count === 0 ? numberWords : 1 + count
      this.#starts.push(words)
    }
    this.state = new Float64Array(words + ExtremeValues.words(categories.length))
    this.extremes = new ExtremeValues(this.state.subarray(words), categories.length, dates)
    this.clipped = new Float64Array(categories.length + 1)
    this.statistics = this.state.subarray(0, words)
    this.numberStarts = this.#categories.map((count, j) => (count === 0 ? this.#starts[j] : -1))
    this.hasText = this.numberStarts.includes(-1)
    this.#watched = new Int32Array(categories.length)
    this.watch()
  }

  /**
   * Lets {@link clip} skip the columns whose next values are all normal. This holds until an extreme value restarts the statistics.
   * @param bounds - The lowest and highest of these values (default: unknown)
   */
  watch(bounds?: { readonly lows: F64; readonly highs: F64 }): void {
    const { ranges } = this.extremes
    this.#numWatched = 0
    for (let j = 0; j < this.#categories.length; j++) {
      const mayLeave = !bounds || bounds.lows[j] < ranges[2 * j] || bounds.highs[j] > ranges[2 * j + 1]
      if (mayLeave && this.#categories[j] === 0) this.#watched[this.#numWatched++] = j
    }
  }

  /** Rounds the smallest and the largest values, which are those of single rows. Afterwards, the state serves only for predictions. */
  forgetRows(): void {
    const { statistics } = this
    const starts = [0, ...this.numberStarts].filter((at) => at >= 0 && at < statistics.length)
    for (const at of new Set(starts)) statistics.set(coarseRange(statistics[at + 3], statistics[at + 4]), at + 3)
    this.extremes.forgetRows()
  }

  /** Forgets the statistics, but not the ranges of `extremes`. */
  restart(): void {
    this.statistics.fill(0)
  }

  /** Checks a row for extreme values. @returns whether it has changed one, so that {@link clipped} must replace the row */
  clip(raw: F64, from: number, target: number, row: number): boolean {
    const hasChanged = this.#isOutside(raw, from, target) && this.#admit(raw, from, target, row)
    if (this.extremes.recent.wantsRow()) this.#review(raw, from, target, row, hasChanged)
    return hasChanged
  }

  #review(raw: F64, from: number, target: number, row: number, hasChanged: boolean): void {
    const { extremes, clipped } = this
    const width = this.#categories.length
    for (const j of extremes.recent.wantedColumns()) extremes.review(j, hasChanged ? clipped[j] : j < width ? raw[from + j] : target, row)
  }

  #isOutside(raw: F64, from: number, target: number): boolean {
    const { ranges } = this.extremes
    const watched = this.#watched
    const width = this.#categories.length
    // Almost all rows are within the ranges, so this loop is kept short.
    for (let at = 0; at < this.#numWatched; at++) {
      const j = watched[at]
      const value = raw[from + j]
      if (value < ranges[2 * j] || value > ranges[2 * j + 1]) return true
    }
    return target < ranges[2 * width] || target > ranges[2 * width + 1]
  }

  #admit(raw: F64, from: number, target: number, row: number): boolean {
    const { extremes, clipped } = this
    const { ranges } = extremes
    const width = this.#categories.length
    let hasChanged = false
    for (let at = 0; at <= this.#numWatched; at++) {
      const j = at < this.#numWatched ? this.#watched[at] : width
      const value = j < width ? raw[from + j] : target
      if (!(value < ranges[2 * j] || value > ranges[2 * j + 1])) continue
      const admitted = extremes.admit(j, value, row)
      if (admitted === value) continue
      if (!hasChanged) clipped.fill(target).set(raw.subarray(from, from + width))
      clipped[j] = admitted
      hasChanged = true
    }
    return hasChanged
  }

  /** Call it after the rows are converted. It restarts the statistics that already contain an extreme value, and returns the values to report. */
  takeExtremes(): Extreme[] {
    const found = this.extremes.found.splice(0)
    for (const { column } of found.filter(needsRestart)) {
      if (column === this.#categories.length) this.state.fill(0, 0, numberWords)
      else this.state.fill(0, this.#starts[column], this.#starts[column + 1])
    }
    return found
  }

  /** Learns from a row without a target, and converts it in place. Only for `shares`. */
  learnInPlace(rows: F64, at: number, row: number): void {
    if (this.clip(rows, at, Number.NaN, row)) this.convert(this.clipped, 0, rows, at, true)
    else this.convert(rows, at, rows, at, true)
    if (this.extremes.found.length > 0) this.takeExtremes()
  }

  /** Adds the numbers of a row to the statistics, without converting them. */
  learnNumbers(raw: F64, from: number): void {
    const { state, numberStarts } = this
    for (let j = 0; j < numberStarts.length; j++)
      if (numberStarts[j] >= 0 && !Number.isNaN(raw[from + j])) addNumber(state, numberStarts[j], raw[from + j])
  }

  /**
   * Converts one row, which starts at `raw[from]`, to the features from `into[to]` on. Not for `codes and gaps`.
   * @param learns - Whether the row is added to the statistics first
   * @param isTextOnly - The numbers are already learned and converted, so they are only copied
   */
  convert(raw: F64, from: number, into: F64, to: number, learns: boolean, isTextOnly = false): void {
    const { state } = this
    const categories = this.#categories
    const isScaled = this.takes === 'scaled'
    for (let j = 0, at = numberWords, out = to; j < categories.length; j++) {
      const value = raw[from + j]
      const isThere = !Number.isNaN(value)
      const count = categories[j]
      if (count === 0) {
        if (learns && isThere && !isTextOnly) addNumber(state, at, value)
        if (isTextOnly) into[out++] = value
        else
          into[out++] = isScaled ? (isThere ? standardised(state, at, value) : 0) : shareOfRange(state, at, isThere ? value : state[at + 1])
        at += numberWords
        continue
      }
      const code = isThere ? Math.min(value, count - 1) | 0 : -1
      if (isScaled) {
        for (let c = 0; c < count; c++) into[out + c] = 0
        if (isThere) into[out + code] = 1
        out += count
      } else {
        if (learns) state[at]++
        if (learns && isThere) state[at + 1 + code]++
        into[out++] = (isThere ? state[at + 1 + code] : state[at] - sumOf(state, at + 1, count)) / Math.max(1, state[at])
      }
      at += 1 + count
    }
  }

  /** The mean of the targets so far. It is NaN before the first one, so that row gets no prediction. */
  get targetMean(): number {
    return this.state[0] === 0 ? Number.NaN : this.state[1]
  }

  /** The standard deviation of the targets so far. */
  get targetDeviation(): number {
    return Math.sqrt(this.state[2] / Math.max(1, this.state[0]))
  }

  /** Adds a regression target to the statistics, and returns it standardised. */
  convertTarget(value: number): number {
    addNumber(this.state, 0, value)
    return standardised(this.state, 0, value)
  }
}

function addNumber(state: F64, at: number, value: number): void {
  const count = ++state[at]
  const distance = value - state[at + 1]
  state[at + 1] += distance / count
  state[at + 2] += distance * (value - state[at + 1])
  if (count === 1 || value < state[at + 3]) state[at + 3] = value
  if (count === 1 || value > state[at + 4]) state[at + 4] = value
}

/** A column that varies only by rounding errors counts as constant. */
function standardised(state: F64, at: number, value: number): number {
  const varies = state[at + 2] > 0 && state[at + 4] - state[at + 3] > 1e-15 * Math.abs(state[at + 1])
  return varies ? (value - state[at + 1]) * Math.sqrt(state[at] / state[at + 2]) : 0
}

function shareOfRange(state: F64, at: number, value: number): number {
  const range = state[at + 4] - state[at + 3]
  return range > 0 ? Math.max(0, Math.min(1, (value - state[at + 3]) / range)) : 0.5
}

function sumOf(values: F64, start: number, count: number): number {
  let sum = 0
  for (let i = 0; i < count; i++) sum += values[start + i]
  return sum
}
