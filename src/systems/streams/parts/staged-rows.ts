/**
 * A copy of some raw rows, which is clipped in place and then converted to features.
 *
 * Each row is scaled by the statistics of all rows before it, so every worker adds all rows to them. With kernels, that costs less than
 * sending the rows or the statistics. A worker converts only the rows that its learner reads.
 */
import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { workbench } from '../../../data/metrics/workbench.ts'
import type { StoredRows } from './live-rows.ts'
import type { RunningPreparation } from './running-preparation.ts'

/** The bits that say what happens to a row: the statistics learn from it, and the learner reads it. */
export const [learnedBit, readBit] = [1, 2] as const

/** Fewer columns or values than these do not repay the calls of the kernels. */
const [leastColumns, leastValues] = [16, 2048]

export class StagedRows {
  /** The largest number of rows. They fit into the cache. */
  readonly capacity: number
  /** For each row, {@link learnedBit} and {@link readBit}. The caller sets them. */
  readonly uses: Uint8Array
  /** The rows of the last {@link load}. They are valid only until the worker waits. */
  values: F64
  readonly #plain: F64
  readonly #preparation: RunningPreparation
  readonly #width: number
  #bench: ReturnType<typeof benchFor> | undefined

  constructor(preparation: RunningPreparation, mostRows: number) {
    const width = preparation.numberStarts.length
    this.capacity = Math.min(mostRows, Math.max(16, Math.ceil(2 ** 16 / width)))
    this.uses = new Uint8Array(this.capacity)
    this.#plain = new Float64Array(width < leastColumns ? this.capacity * width : leastValues)
    this.values = this.#plain
    this.#preparation = preparation
    this.#width = width
  }

  /** Copies rows, and tells the preparation which columns may have extreme values. */
  load({ features, scale = 1, shift = -0 }: StoredRows, start: number, rows: number): void {
    const width = this.#width
    const bench = width < leastColumns || rows * width < leastValues ? undefined : benchFor(this.#preparation, rows)
    const values = bench?.values ?? this.#plain
    this.#bench = bench
    this.values = values
    if (bench) {
      const { lows, highs } = bench
      const { boundRow } = exportsOn(values)
      values.set(features.subarray(start * width, (start + rows) * width))
      lows.fill(Number.POSITIVE_INFINITY)
      highs.fill(Number.NEGATIVE_INFINITY)
      for (let row = 0; row < rows; row++)
        boundRow(values.byteOffset + 8 * row * width, width, scale, shift, lows.byteOffset, highs.byteOffset)
    } else for (let at = 0, from = start * width; at < rows * width; at++) values[at] = features[from + at] * scale + shift
    this.#preparation.watch(bench)
  }

  /** Converts the first rows to the features from `into[to]` on. It may skip those that the learner does not read. */
  convert(rows: number, into: F64, to: number): void {
    const { values, uses } = this
    const preparation = this.#preparation
    const width = this.#width
    const bench = this.#bench
    if (preparation.takes === 'codes and gaps') return into.set(values.subarray(0, rows * width), to)
    if (bench) this.#convertNumbers(bench, rows)
    for (let row = 0, from = 0, out = to; row < rows; row++, from += width, out += preparation.width) {
      const learns = (uses[row] & learnedBit) !== 0
      // With `shares`, the conversion also counts the categories.
      if ((uses[row] & readBit) === 0 && preparation.takes === 'scaled') {
        if (learns && !bench) preparation.learnNumbers(values, from)
      } else if (bench && !preparation.hasText) into.set(values.subarray(from, from + width), out)
      else preparation.convert(values, from, into, out, learns, bench !== undefined)
    }
  }

  #convertNumbers({ values, statistics, starts, pairs }: ReturnType<typeof benchFor>, rows: number): void {
    const preparation = this.#preparation
    const width = this.#width
    const wasm = exportsOn(values)
    const convertRow = preparation.takes === 'scaled' ? wasm.standardiseRow : wasm.shareRow
    statistics.set(preparation.statistics)
    starts.set(preparation.numberStarts)
    wasm.copyColumnPairs(statistics.byteOffset, starts.byteOffset, width, pairs.byteOffset, 0)
    for (let row = 0, at = values.byteOffset; row < rows; row++, at += 8 * width) {
      if (this.uses[row] & learnedBit) wasm.addToColumnPairs(at, width, pairs.byteOffset)
      if (this.uses[row] & readBit) convertRow(at, width, pairs.byteOffset)
    }
    wasm.copyColumnPairs(statistics.byteOffset, starts.byteOffset, width, pairs.byteOffset, 1)
    preparation.statistics.set(statistics)
  }
}

/** The arrays of assembly/running-columns.ts. */
function benchFor({ statistics, numberStarts: { length: width } }: RunningPreparation, rows: number) {
  return workbench((allocate) => ({
    values: allocate('float64', rows * width + 1, 'rows'),
    lows: allocate('float64', width + 1, 'lowest values'),
    highs: allocate('float64', width + 1, 'highest values'),
    statistics: allocate('float64', statistics.length, 'statistics'),
    starts: allocate('int32', width, 'starts of the statistics'),
    pairs: allocate('float64', 6 * (width + 1), 'statistics in pairs'),
  }))
}
