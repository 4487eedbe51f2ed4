import { DataError } from '../../../base/errors.ts'
import { isSupervised, type StreamBlock } from './block.ts'
import { type Extreme, needsRestart } from './extreme-values.ts'
import { RunningPreparation, type StreamTakes } from './running-preparation.ts'
import { requireMemory } from '../../../base/memory/machine.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { RawShape, StoredRows } from './live-rows.ts'
import { learnedBit, readBit, StagedRows } from './staged-rows.ts'
import type { StreamShape } from './stream-code.ts'

/** A worker that reads the rows `rank`, `rank + worldSize` and so on of the stream. */
type Reader = { readonly rank: number; readonly worldSize: number }
const readsAll: Reader = { rank: 0, worldSize: 1 }

/** The block that a learner sees. It converts raw rows to features, and the predictions back to the unit of the raw targets. */
export class PreparedBlock implements StreamBlock {
  first = 0
  rows = 0
  classes = 0
  readonly features: F64
  readonly targets: F64
  readonly predictions: F64
  readonly details: F64
  readonly preparation: RunningPreparation
  readonly shape: StreamShape
  /** The extreme values to report. A block ends with the row that reveals one in the statistics. */
  extremes: Extreme[] = []
  /** The number of rows that are not learned, because they have an extreme value. */
  extremeRows = 0
  readonly #staged: StagedRows
  readonly #clips: boolean
  /** The mean and the standard deviation of the targets before each row. It is empty if targets are not standardised. */
  readonly #units: F64
  readonly #rawWidth: number
  /** The learner gets raw rows, although it cannot handle missing values. */
  readonly #needsAllValues: boolean

  /** @param capacity - The largest number of rows */
  constructor({ task, categories, dates }: RawShape, takes: StreamTakes, options: StreamShape['options'], capacity: number) {
    const taken = options['prepare'] === false ? 'codes and gaps' : takes
    this.preparation = new RunningPreparation(taken, categories, dates)
    const { width } = this.preparation
    this.shape = { task, width, categories: takes === 'codes and gaps' ? categories : new Array<number>(width).fill(0), options }
    requireMemory(8 * capacity * width, `${capacity} rows of ${width} features`, undefined, 'lower blockRows or maxCategories')
    this.features = new Float64Array(capacity * width)
    this.targets = new Float64Array(capacity)
    this.predictions = new Float64Array(capacity)
    this.details = new Float64Array(capacity)
    this.#units = new Float64Array(task === 'regression' && taken === 'scaled' ? 2 * capacity : 0)
    this.#staged = new StagedRows(this.preparation, capacity)
    this.#clips = options['prepare'] !== false && options['clip'] !== false
    this.#rawWidth = categories.length
    this.#needsAllValues = taken !== takes
  }

  /**
   * Takes the rows `[start, end)`, or the first of them.
   * @param learns - Whether the statistics of the preprocessing learn from the rows. They never learn from a row that lacks its target.
   * @param reader - Only its rows need features (default: all rows)
   */
  fill(raw: StoredRows, start: number, end: number, learns: boolean, reader = readsAll): void {
    const { preparation, features } = this
    const staged = this.#staged
    this.rows = end - start
    this.extremeRows = 0
    for (let first = 0; first < this.rows; first += staged.capacity) {
      staged.load(raw, start + first, Math.min(staged.capacity, this.rows - first))
      const count = this.#check(raw.targets, start, first, learns, reader)
      staged.convert(count, features, first * preparation.width)
    }
    this.extremes = preparation.takeExtremes()
    if (this.#needsAllValues && features.subarray(0, this.rows * preparation.width).includes(Number.NaN))
      throw new DataError('stream: a value is missing — expected numbers, because prepare is false (fill missing values, or set prepare)')
    this.predictions.fill(0, 0, this.rows)
    this.details.fill(0, 0, this.rows)
  }

  /**
   * Clips the staged rows, which begin at row `first` of the block, and converts their targets. It may end the block.
   * @returns the number of these rows that stay in the block
   */
  #check(rawTargets: F64, start: number, first: number, learns: boolean, { rank, worldSize }: Reader): number {
    const { preparation, targets } = this
    const { values, uses, capacity } = this.#staged
    const { found } = preparation.extremes
    const units = this.#units
    const hasTargets = isSupervised(this.shape.task)
    const hasValues = this.shape.task === 'regression'
    const width = this.#rawWidth
    let owner = ((this.first + first) % worldSize) | 0
    let at = 0
    for (let row = first; at < capacity && row < this.rows; row++, at++) {
      const numFound = found.length
      let target = hasTargets && learns ? rawTargets[start + row] : Number.NaN
      const isLearned = hasTargets ? !Number.isNaN(target) : learns
      const isClipped = isLearned && this.#clips && preparation.clip(values, at * width, hasValues ? target : Number.NaN, this.first + row)
      if (isClipped) values.set(preparation.clipped.subarray(0, width), at * width)
      // The squared error of even a clipped feature would move the model so far that the next rows look like drift.
      const isLeftOut = isClipped && hasValues
      if (isLeftOut) {
        target = Number.NaN
        this.extremeRows++
      }
      uses[at] = (isLearned && !isLeftOut ? learnedBit : 0) | (owner === rank ? readBit : 0)
      if (++owner === worldSize) owner = 0
      targets[row] = target
      if (units.length > 0) {
        units[2 * row] = preparation.targetMean
        units[2 * row + 1] = preparation.targetDeviation
        if (!Number.isNaN(target)) targets[row] = preparation.convertTarget(target)
      }
      if (found.length > numFound && found.some(needsRestart)) this.rows = row + 1
    }
    return at
  }

  /** Converts the predictions to the unit of the raw targets. */
  restoreUnits(): void {
    const units = this.#units
    if (units.length > 0)
      for (let row = 0; row < this.rows; row++) this.predictions[row] = units[2 * row] + units[2 * row + 1] * this.predictions[row]
  }
}
