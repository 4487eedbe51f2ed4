/**
 * Cells of a table, and the rows that are made of them: the typed face of assembly/rows-of-cells.ts.
 * @packageDocumentation
 */
import type { F64 } from '../memory/dtype.ts'
import { Segment } from '../memory/segment.ts'
import { exportsFor } from './load.ts'

/** What becomes of cells. */
export interface RowPlan {
  readonly dtype: 'float32' | 'float64'
  /** Cell of each feature within its record. */
  readonly places: Int32Array
  /** Numbers that stand for a missing value. */
  readonly gaps: readonly number[]
}

/** Fields of `RowPass` in assembly/rows-of-cells.ts, in their order. */
const fieldNames = [
  ...(['cells', 'step', 'numRecords', 'places', 'width', 'limits', 'meanings', 'numMeanings'] as const),
  ...(['gaps', 'numGaps', 'missing', 'rows', 'isDouble', 'record', 'feature'] as const),
]
const field = Object.fromEntries(fieldNames.map((name, i) => [name, i])) as Record<(typeof fieldNames)[number], number>

/** Texts with larger numbers, times the features, are judged each time. */
const mostMeanings = 2 ** 20
const mostGaps = 64
/** Of columns: what is made of them stays in the processor's cache. */
export const recordsAtOnce = 1024
/** Of float32. */
const largestFloat = (2 - 2 ** -23) * 2 ** 127
/** Whole numbers beyond have neighbours that float32 does not tell apart. */
const exactLimit = 2 ** 24

/** Of records, one more than there are: two are written at a time. */
function roomForRows(numCells: number, numColumns: number, numRecords: number): number {
  return Math.min(numCells, (numRecords + 1) * numColumns)
}

function roomForMeanings(numTexts: number, numColumns: number): number {
  return Math.min(mostMeanings, numTexts * numColumns)
}

/**
 * Room for records of cells, which follow each other, or for columns `columnStep` cells apart. A cell is a number, or a NaN whose low word is the number of a text, 0 for none.
 */
export class CellBlock {
  readonly cells: F64
  /** The same memory: `words[2 * i]` is the text of cell i, where that is NaN. */
  readonly words: Uint32Array
  /** By record, how many of its values are missing. */
  readonly missing: Uint32Array
  readonly segment: Segment
  /** Cells from one column to the next. */
  readonly columnStep: number
  readonly #pass: Uint32Array
  readonly #places: Int32Array
  /** By feature, numbers up to which float32 is not asked whether it keeps them. */
  readonly #limits: Float64Array
  readonly #gaps: Float64Array
  readonly #meanings: Float64Array
  readonly #meaningWords: Uint32Array
  readonly #run: () => boolean
  #plan: RowPlan | undefined
  #rows: Float32Array | Float64Array = new Float32Array(0)
  /** No text is known from here on. */
  #knownEnd = 0

  /** Bytes that a block takes of its segment. Address space is taken for them, memory as it is needed. */
  static sizeBytes(numCells: number, numColumns: number, numRecords: number, numTexts = mostMeanings): number {
    return (
      8 * numCells +
      8 * roomForRows(numCells, numColumns, numRecords) +
      12 * numColumns +
      4 * numRecords +
      8 * (roomForMeanings(numTexts, numColumns) + mostGaps) +
      1024
    )
  }

  /** A block for so many records, column after column, in a segment with room for more. `start` takes up to `recordsAtOnce` of them. */
  static ofColumns(numColumns: number, numRecords: number, moreBytes = 0): CellBlock {
    // Not a power of two apart: cells of one record would push each other out of the processor's cache.
    const columnStep = numRecords + 24
    const numCells = numColumns * columnStep
    const atOnce = Math.min(numRecords, recordsAtOnce)
    const segment = Segment.create(CellBlock.sizeBytes(numCells, numColumns, atOnce) + moreBytes, 'columns')
    return new CellBlock(segment, numCells, numColumns, atOnce, columnStep)
  }

  /** @param numTexts - Most texts that there will be */
  constructor(segment: Segment, numCells: number, numColumns: number, numRecords: number, columnStep = 1, numTexts = mostMeanings) {
    this.segment = segment
    this.columnStep = columnStep
    this.cells = segment.allocate('float64', numCells, 'cells')
    this.words = new Uint32Array(segment.buffer, this.cells.byteOffset, 2 * numCells)
    this.missing = new Uint32Array(segment.buffer, segment.allocate('int32', numRecords, 'missing').byteOffset, numRecords)
    this.#places = segment.allocate('int32', numColumns, 'places')
    this.#limits = segment.allocate('float64', numColumns, 'limits')
    this.#gaps = segment.allocate('float64', mostGaps, 'gaps')
    this.#meanings = segment.allocate('float64', roomForMeanings(numTexts, numColumns), 'meanings')
    this.#meaningWords = new Uint32Array(segment.buffer, this.#meanings.byteOffset, 2 * this.#meanings.length)
    this.#pass = new Uint32Array(segment.buffer, segment.allocate('int32', fieldNames.length, 'pass').byteOffset, fieldNames.length)
    const addresses = { places: this.#places, limits: this.#limits, gaps: this.#gaps, meanings: this.#meanings, missing: this.missing }
    for (const [name, array] of Object.entries(addresses)) this.#pass[field[name as keyof typeof field]] = array.byteOffset
    this.#pass[field.rows] = segment.allocate('float64', roomForRows(numCells, numColumns, numRecords), 'rows').byteOffset
    const { rowsOfCells } = exportsFor(segment) as { rowsOfCells(pass: number): number }
    const at = this.#pass.byteOffset
    this.#run = () => rowsOfCells(at) === 0
  }

  /** Rows so far, one after another; used again for the next records. */
  get rows(): Float32Array | Float64Array {
    return this.#rows
  }

  /** The first record that is no row yet. */
  get record(): number {
    return this.#pass[field.record]
  }

  /** Its feature that has to be judged. */
  get feature(): number {
    return this.#pass[field.feature]
  }

  /** Where that lies. */
  get cell(): number {
    const pass = this.#pass
    return (pass[field.cells] - this.cells.byteOffset) / 8 + this.record * pass[field.step] + this.#places[this.feature]
  }

  /** Takes the records that begin with cell `at`, `step` cells each. What texts stand for is kept as long as the plan stays the same. */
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
    this.#meaningWords.fill(0, 0, 2 * this.#knownEnd)
    this.#knownEnd = 0
    pass[field.width] = places.length
    pass[field.isDouble] = isDouble ? 1 : 0
    pass[field.numGaps] = gaps.length
    pass[field.numMeanings] = this.#meanings.length
  }

  /** Goes on making rows. False where `feature` of `record` has to be judged: a text that is new, or a number that float32 rounds. */
  run(): boolean {
    return this.#run()
  }

  /** Says what the cell to be judged stands for, NaN for a missing value; of a text, for all that are like it. */
  judge(value: number): void {
    const pass = this.#pass
    const { record, feature, cell } = this
    const width = pass[field.width]
    const meaning = this.words[2 * cell] * width + feature
    if (!Number.isNaN(this.cells[cell])) this.#limits[feature] = largestFloat
    else if (meaning < this.#meanings.length) {
      this.#meanings[meaning] = value
      this.#meaningWords[2 * meaning] = ~this.#meaningWords[2 * meaning]
      this.#meaningWords[2 * meaning + 1] = ~this.#meaningWords[2 * meaning + 1]
      this.#knownEnd = Math.max(this.#knownEnd, meaning + 1)
    }
    if (Number.isNaN(value)) this.missing[record]++
    this.#rows[record * width + feature] = value
    pass[field.feature] = feature + 1
  }
}
