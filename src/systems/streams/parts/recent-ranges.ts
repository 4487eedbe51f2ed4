/**
 * Notices that the range of a column was set by extreme values that have stopped, for example after an outage of a sensor. It samples the
 * rows, and follows a column row by row only while its values stay close together, so an ordinary stream costs almost nothing.
 */
import type { F64 } from '../../../base/memory/dtype.ts'
import { upTo } from '../../../base/up-to.ts'

/** One in this many rows is sampled. A prime number avoids the usual periods of data. */
const sampleRows = 101
/** The recent range is tiny if it stays below this fraction of the doubted width while the value changes at least `leastChanges` times. */
const [tiny, leastChanges] = [0.1, 200]
/** The mean must lie within this fraction of the doubted width. So trends stay, and so do columns that alternate between two levels. */
const nearMean = 0.25

/** The positions in the head of the state: the rows until the next sample, and the number of followed columns. */
const [countdown, numFollowed, headWords] = [0, 1, 2] as const
/** The positions in the record of a column. `changes` is 0 unless the column is followed. */
const [doubtedWidth, neededChanges, numSamples, mean, last, changes, low, high, recordWords] = [0, 1, 2, 3, 4, 5, 6, 7, 8] as const

export class RecentRanges {
  readonly #state: F64
  readonly #all: readonly number[]
  /** The followed columns. Only a sample can add one, so the list is rebuilt after it. */
  #followed: readonly number[] | undefined

  /** The length of the state. */
  static words(numColumns: number): number {
    return headWords + numColumns * recordWords
  }

  constructor(state: F64) {
    this.#state = state
    this.#all = upTo((state.length - headWords) / recordWords)
  }

  restart(): void {
    this.#state.fill(0)
  }

  /** Records a width that may come from extreme values. @param quietRows - The number of rows without them that shows that they have stopped */
  doubt(column: number, width: number, quietRows = 0): void {
    const at = headWords + column * recordWords
    this.#state[at + doubtedWidth] = width
    this.#state[at + neededChanges] = Math.max(leastChanges, quietRows)
  }

  /** Counts a row. @returns whether {@link add} needs its values */
  wantsRow(): boolean {
    const state = this.#state
    state[countdown] = (state[countdown] || sampleRows) - 1
    return state[countdown] === 0 || state[numFollowed] > 0
  }

  /** The columns that {@link add} needs of a wanted row. */
  wantedColumns(): readonly number[] {
    const state = this.#state
    if (state[countdown] === 0) this.#followed = undefined
    else if (this.#followed?.length !== state[numFollowed])
      this.#followed = (this.#followed ?? this.#all).filter((column) => state[headWords + column * recordWords + changes] > 0)
    return this.#followed ?? this.#all
  }

  /** @returns the recent range, if it should replace the range of the column */
  add(column: number, value: number): [low: number, high: number] | undefined {
    const state = this.#state
    const at = headWords + column * recordWords
    const isSample = state[countdown] === 0
    if ((!isSample && state[at + changes] === 0) || Number.isNaN(value)) return undefined
    if (isSample) state[at + mean] += (value - state[at + mean]) / ++state[at + numSamples]
    if (value === state[at + last]) return undefined
    if (state[at + changes]++ === 0) {
      state[numFollowed]++
      state[at + low] = state[at + high] = state[at + last]
    }
    state[at + last] = value
    state[at + low] = Math.min(state[at + low], value)
    state[at + high] = Math.max(state[at + high], value)
    const width = state[at + doubtedWidth]
    const isTiny = state[at + high] - state[at + low] < tiny * width && Math.abs(value - state[at + mean]) < nearMean * width
    if (isTiny && state[at + changes] < state[at + neededChanges]) return undefined
    state[at + changes] = 0
    state[numFollowed]--
    if (!isTiny) return undefined
    state[at + numSamples] = state[at + mean] = 0
    return [state[at + low], state[at + high]]
  }
}
