/** Converts the cells of a table to rows of features. This is the typed wrapper of assembly/rows-of-cells.ts. */
import type { F64 } from '../memory/dtype.ts'
import { Segment } from '../memory/segment.ts'
import type { KernelExports } from './exports.ts'
import { type KernelMemory, kernelsIn } from './kernel-memory.ts'
import { firstPooled } from './text-pool.ts'

/** Describes how to convert cells to rows. */
export interface RowPlan {
  readonly dtype: 'float32' | 'float64'
  /** The index of each feature's cell within its record. */
  readonly places: Int32Array
  /** Numbers that mark a missing value. */
  readonly gaps: readonly number[]
}

/** Fields of `RowPass` in assembly/rows-of-cells.ts, in their order. */
const fieldNames = [
  ...(['cells', 'step', 'numRecords', 'places', 'width', 'limits', 'meanings', 'numMeanings'] as const),
  ...(['gaps', 'numGaps', 'missing', 'rows', 'isDouble', 'record', 'feature'] as const),
]
const field = Object.fromEntries(fieldNames.map((name, i) => [name, i])) as Record<(typeof fieldNames)[number], number>

/** Size of the cache of text values, by text id × features. Texts beyond it need a call of `judge` each time. */
const mostMeanings = 2 ** 20
const mostGaps = 64
/** Cells to convert at a time from columns. Large writes to a scratch file cost less for each byte. */
const cellsAtOnce = 2 ** 18
/** The least number of records to convert at a time. */
export const recordsAtOnce = 1024
/** The largest float32. */
const largestFloat = (2 - 2 ** -23) * 2 ** 127
/** float32 cannot represent all integers above this. */
const exactLimit = 2 ** 24

/** The size of the row buffer. It has one extra record, because the kernel writes two at a time. */
function roomForRows(numCells: number, numColumns: number, numRecords: number): number {
  return Math.min(numCells, (numRecords + 1) * numColumns)
}

const newSegment = (sizeBytes: number): KernelMemory => Segment.create(sizeBytes, 'columns')

function roomForMeanings(numTexts: number, numColumns: number): number {
  return Math.min(mostMeanings, numTexts * numColumns)
}

/**
 * A block of cells, stored record by record, or as columns that are `columnStep` cells apart.
 * A cell is a number, or a NaN whose low word is the id of a text (0 for an empty cell).
 */
export class CellBlock {
  readonly cells: F64
  /** The same memory as 32-bit words. If cell i is NaN, `words[2 * i]` is its text id. */
  readonly words: Uint32Array
  /** The number of missing values in each record. */
  readonly missing: Uint32Array
  readonly segment: KernelMemory
  /** Cells from one column to the next. */
  readonly columnStep: number
  /** The columns whose texts are in a `TextPool`. */
  pooled: ReadonlySet<number> | undefined
  readonly #pass: Uint32Array
  readonly #places: Int32Array
  /** For each feature, the magnitude up to which rounding to float32 is not checked. */
  readonly #limits: Float64Array
  readonly #gaps: Float64Array
  readonly #meanings: Float64Array
  readonly #meaningWords: Uint32Array
  readonly #numbers: Float64Array
  readonly #kernels: KernelExports
  #plan: RowPlan | undefined
  #rows: Float32Array | Float64Array = new Float32Array(0)
  /** The ends of the used parts of `#meanings`, for ordinary and for pooled texts. */
  #knownEnd = 0
  #pooledEnd = 0

  /** The size of a block in its segment. This is address space; pages take memory only when they are used. */
  static sizeBytes(numCells: number, numColumns: number, numRecords: number, numTexts = mostMeanings): number {
    return (
      8 * numCells +
      8 * roomForRows(numCells, numColumns, numRecords) +
      12 * numColumns +
      12 * numRecords +
      8 * (roomForMeanings(numTexts, numColumns) + mostGaps) +
      1024
    )
  }

  /**
   * A block that stores `numRecords` records by column. `start` accepts as many records as `missing` has.
   * @param reserve - Returns memory with room for the bytes of the block
   * @param numPooled - Maximum number of texts in a `TextPool`
   */
  static ofColumns(numColumns: number, numRecords: number, reserve = newSegment, numPooled = 0): CellBlock {
    // Avoid a power of two, because the cells of one record would evict each other from the processor's cache.
    const columnStep = numRecords + 24
    const numCells = numColumns * columnStep
    const atOnce = Math.min(numRecords, Math.max(recordsAtOnce, 2 ** Math.floor(Math.log2(cellsAtOnce / numColumns))))
    const segment = reserve(CellBlock.sizeBytes(numCells, numColumns, atOnce) + 8 * numPooled)
    return new CellBlock(segment, numCells, numColumns, atOnce, columnStep, mostMeanings, numPooled)
  }

  /** @param numTexts - Maximum number of distinct texts */
  constructor(
    segment: KernelMemory,
    numCells: number,
    numColumns: number,
    numRecords: number,
    step = 1,
    numTexts = mostMeanings,
    numPooled = 0,
  ) {
    this.segment = segment
    this.columnStep = step
    this.cells = segment.allocate('float64', numCells, 'cells')
    this.words = new Uint32Array(segment.buffer, this.cells.byteOffset, 2 * numCells)
    this.missing = new Uint32Array(segment.buffer, segment.allocate('int32', numRecords, 'missing').byteOffset, numRecords)
    this.#places = segment.allocate('int32', numColumns, 'places')
    this.#limits = segment.allocate('float64', numColumns, 'limits')
    this.#gaps = segment.allocate('float64', mostGaps, 'gaps')
    this.#meanings = segment.allocate('float64', roomForMeanings(numTexts, numColumns) + numPooled, 'meanings')
    this.#meaningWords = new Uint32Array(segment.buffer, this.#meanings.byteOffset, 2 * this.#meanings.length)
    this.#pass = new Uint32Array(segment.buffer, segment.allocate('int32', fieldNames.length, 'pass').byteOffset, fieldNames.length)
    const addresses = { places: this.#places, limits: this.#limits, gaps: this.#gaps, meanings: this.#meanings, missing: this.missing }
    for (const [name, array] of Object.entries(addresses)) this.#pass[field[name as keyof typeof field]] = array.byteOffset
    this.#pass[field.rows] = segment.allocate('float64', roomForRows(numCells, numColumns, numRecords), 'rows').byteOffset
    this.#pass[field.numMeanings] = this.#meanings.length - numPooled
    this.#numbers = segment.allocate('float64', numRecords, 'numbers')
    this.#kernels = kernelsIn(segment)
  }

  /** The rows converted so far. The next records overwrite them. */
  get rows(): Float32Array | Float64Array {
    return this.#rows
  }

  /** The first record that is not converted yet. */
  get record(): number {
    return this.#pass[field.record]
  }

  /** The feature of `record` that needs a call of {@link judge}. */
  get feature(): number {
    return this.#pass[field.feature]
  }

  /** The index of that feature's cell. */
  get cell(): number {
    const pass = this.#pass
    return (pass[field.cells] - this.cells.byteOffset) / 8 + this.record * pass[field.step] + this.#places[this.feature]
  }

  /** The first of the records `[start, end)` that has a missing value, or `end`. */
  firstMissing(start: number, end: number): number {
    const { missing } = this
    while (start < end && missing[start] === 0) start++
    return start
  }

  /** The number of missing values in the records `[start, end)`. */
  countMissing(start: number, end: number): number {
    const { missing } = this
    let count = 0
    for (let record = start; record < end; record++) count += missing[record]
    return count
  }

  /** The finite numbers at the start of `count` cells that are `step` apart. The next call overwrites them. */
  numbersFrom(cell: number, step: number, count: number): Float64Array {
    return this.#numbers.subarray(0, this.#kernels.copyNumbers(this.cells.byteOffset + 8 * cell, step, count, this.#numbers.byteOffset))
  }

  /** Starts on the records at cell `at`, with `step` cells each. The values of texts stay cached while `plan` is the same. */
  start(plan: RowPlan, at: number, step: number, numRecords: number): void {
    const pass = this.#pass
    if (plan !== this.#plan) this.#follow(plan)
    this.missing.fill(0, 0, numRecords)
    pass[field.cells] = this.cells.byteOffset + 8 * at
    pass[field.step] = step
    pass[field.numRecords] = numRecords
    pass[field.record] = 0
    pass[field.feature] = 0
  }

  #follow(plan: RowPlan): void {
    const pass = this.#pass
    const { dtype, places, gaps } = plan
    const isDouble = dtype === 'float64'
    const { buffer } = this.cells
    this.#plan = plan
    this.#rows = new (isDouble ? Float64Array : Float32Array)(
      buffer,
      pass[field.rows],
      roomForRows(this.cells.length, this.#places.length, this.missing.length),
    )
    this.#places.set(places.map((place) => place * this.columnStep))
    this.#limits.fill(isDouble ? Number.MAX_VALUE : exactLimit, 0, places.length)
    this.#gaps.set(gaps)
    this.#meaningWords.fill(0, 0, 2 * this.#knownEnd).fill(0, 2 * pass[field.numMeanings], 2 * this.#pooledEnd)
    this.#knownEnd = this.#pooledEnd = 0
    pass[field.width] = places.length
    pass[field.isDouble] = isDouble ? 1 : 0
    pass[field.numGaps] = gaps.length
  }

  /** Continues converting. Returns false at a cell that needs {@link judge}: a new text, or a number that float32 would round. */
  run(): boolean {
    return this.#kernels.rowsOfCells(this.#pass.byteOffset) === 0
  }

  /** Before `run`, replaces the pooled texts of a feature by their values. @param codeOf - Judges new texts, faster than `judge` */
  resolve(feature: number, codeOf?: (id: number) => number): void {
    const [pass, { buffer, byteOffset: list }] = [this.#pass, this.#numbers]
    if (pass[field.numGaps] > 0) return
    const ids = new Int32Array(buffer, list, this.#kernels.resolvePooled(pass.byteOffset, feature, list))
    if (!codeOf || ids.length === 0) return
    const [meanings, offset] = [this.#meaningWords, pass[field.numMeanings] - firstPooled]
    for (let i = 0; i < ids.length; i++) if (meanings[2 * (ids[i] + offset) + 1] === 0) this.#remember(ids[i] + offset, codeOf(ids[i]))
    this.#kernels.resolvePooled(pass.byteOffset, feature, list)
  }

  #remember(meaning: number, value: number): void {
    this.#meanings[meaning] = value
    this.#meaningWords[2 * meaning] = ~this.#meaningWords[2 * meaning]
    this.#meaningWords[2 * meaning + 1] = ~this.#meaningWords[2 * meaning + 1]
    if (meaning < this.#pass[field.numMeanings]) this.#knownEnd = Math.max(this.#knownEnd, meaning + 1)
    else this.#pooledEnd = Math.max(this.#pooledEnd, meaning + 1)
  }

  /** Sets the value of the current cell, or NaN if it is missing. For a text, this also applies to equal texts of the same feature. */
  judge(value: number): void {
    const pass = this.#pass
    const { record, feature, cell } = this
    const width = pass[field.width]
    const id = this.words[2 * cell]
    const isPooled = id >= firstPooled
    const meaning = isPooled ? pass[field.numMeanings] + id - firstPooled : id * width + feature
    if (!Number.isNaN(this.cells[cell])) this.#limits[feature] = largestFloat
    else if (isPooled || meaning < pass[field.numMeanings]) this.#remember(meaning, value)
    if (Number.isNaN(value)) this.missing[record]++
    this.#rows[record * width + feature] = value
    pass[field.feature] = feature + 1
  }
}
