/**
 * Tells whether a file has many training rows, without storing any row. Each row adds 1 or −1 to one of a few sums (a count sketch:
 * Charikar, Chen and Farach-Colton, ICALP 2002). A sum mixes several rows, so it cannot confirm a single one.
 */
import { sumOf } from '../../base/sums.ts'
import type { Dataset } from '../../data/dataset.ts'
import { datasetBlocks } from '../../data/disk/dataset-blocks.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { remembered } from '../../data/preprocessing/remembered.ts'
import { type Table, tableOf } from '../../data/preprocessing/table.ts'
import { hashOfText } from '../../data/readers/splits/unique-texts.ts'
import { scrambled } from '../../data/rows/fold-plan.ts'
import { foldRuleOf } from '../../data/rows/fold-rule.ts'
import { cachedRows } from '../../data/rows/hash-rows.ts'
import { overSplits, type SplitTask } from '../../data/splits/over-splits.ts'
import { sampleColumns } from './sample.ts'

/** The sketch of the training rows. Plain data. */
export interface SeenRows {
  /** The columns that identify a row. */
  readonly columns: readonly string[]
  readonly sums: readonly number[]
  /** How many training rows a new row equals on average, as it may in a table of a few categories. */
  readonly usual: number
}

export type SketchLayout = Pick<SeenRows, 'columns'> & { readonly size: number }

const mostColumns = 8
const sizes = { least: 16, most: 2 ** 14, rowsEach: 4 } as const
/** Chance gives this many standard errors for about one of 5,000 files. */
const clearLead = 3.5
/** A smaller share of known rows hardly changes a score. */
const leastShare = 0.05

/** The hashes of the texts of a column, which are computed on demand. */
const wordHashes = remembered((words: readonly string[]) => new Int32Array(words.length))

function rowHashes(table: Table, columns: readonly string[]): Int32Array {
  const hashes = new Int32Array(table.rows)
  const wanted = columns.map((name) => ({ name }))
  const floats = table.blockRows === undefined ? table.floats : undefined
  const stored = floats?.read(0, table.rows)
  const places = columnPlaces(table.columns, wanted).filter((place) => place >= 0)
  const length = floats ? cachedRows(floats.width) : table.rows
  for (let first = 0; first < table.rows; first += length) {
    const some = hashes.subarray(first, first + length)
    for (const at of places) {
      const place = floats?.places[at]
      const { words } = table.columns[at]
      const stride = place === undefined ? 1 : floats!.width
      const values =
        place === undefined ? new Float32Array(table.read(at, first, first + some.length)) : stored!.subarray(first * stride + place)
      if (words) addWords(some, values, stride, words)
      else addNumbers(some, values, stride)
    }
  }
  return hashes
}

/** @param stride - The distance between the values of two rows */
function addNumbers(hashes: Int32Array, values: Float32Array, stride: number): void {
  const bits = new Int32Array(values.buffer, values.byteOffset, values.length)
  for (let row = 0, at = 0; row < hashes.length; row++, at += stride)
    hashes[row] = scrambled(hashes[row] ^ (Number.isNaN(values[at]) ? -1 : bits[at]), 1)
}

function addWords(hashes: Int32Array, codes: Float32Array, stride: number, words: readonly string[]): void {
  const known = wordHashes(words)
  for (let row = 0, at = 0; row < hashes.length; row++, at += stride) {
    const code = Number.isNaN(codes[at]) ? -1 : codes[at] | 0
    if (code >= 0 && known[code] === 0) known[code] = hashOfText(words[code].trim())
    hashes[row] = scrambled(hashes[row] ^ (code < 0 ? -1 : known[code]), 1)
  }
}

/** Adds rows to sums. @param placeOf - Where the sums for a row begin (default: at 0) */
export function addRows(sums: Int32Array, table: Table, { columns, size }: SketchLayout, placeOf?: (row: number) => number): void {
  const hashes = rowHashes(table, columns)
  for (let row = 0; row < hashes.length; row++) sums[(placeOf?.(row) ?? 0) + ((hashes[row] >>> 1) % size)] += 2 * (hashes[row] & 1) - 1
}

/** The sums of two random halves of the rows, one after the other. */
export const sketchHalves: SplitTask<SketchLayout, Int32Array | Int8Array> = {
  module: import.meta.url,
  name: 'sketchHalves',
  start: (layout) => (split) => {
    const sums = new Int32Array(2 * layout.size)
    let first = split.first
    for (const { block } of datasetBlocks(split.rows)) {
      addRows(sums, tableOf(block), layout, (row) => (scrambled(first + row, 1) & 1) * layout.size)
      first += block.rows
    }
    // Every split sends its sums, and they are mostly small.
    return sums.every((sum) => Math.abs(sum) < 128) ? Int8Array.from(sums) : sums
  },
}

/** The number of pairs of equal rows in two sketches, and its standard error. */
function equalPairs(one: ArrayLike<number>, other: ArrayLike<number>): { readonly pairs: number; readonly error: number } {
  const product = (a: ArrayLike<number>, b: ArrayLike<number>): number => sumOf(Float64Array.from(a, (sum, at) => sum * b[at]))
  return { pairs: product(one, other), error: Math.sqrt((product(one, one) * product(other, other)) / one.length) }
}

/** Undefined for a table with too few rows, or without plain columns. @param isUsed - Whether new rows have a column */
export function sketchOf(data: Dataset, isUsed: (name: string) => boolean): SeenRows | undefined {
  const size = Math.min(sizes.most, Math.floor(data.rows / sizes.rowsEach))
  const used = sampleColumns(data).columns.filter(({ name }) => isUsed(name))
  const varied = used.map(({ name, values }) => ({ name, count: new Set(values.subarray(0, 200)).size })).sort((a, b) => b.count - a.count)
  const columns = varied.slice(0, mostColumns).map(({ name }) => name)
  if (size < sizes.least || columns.length === 0) return undefined
  const halves = [...overSplits(data, sketchHalves, { columns, size })].reduce(
    (a: Int32Array, b) => a.map((sum, at) => sum + b[at]),
    new Int32Array(2 * size),
  )
  const [one, other] = [halves.subarray(0, size), halves.subarray(size)]
  const { pairs, error } = equalPairs(one, other)
  // If a split has kept copies or persons together, new rows are not expected to equal them.
  const usual = typeof foldRuleOf(data) !== 'function' && pairs > 2 * error ? (4 * pairs) / data.rows : 0
  return { columns, sums: Array.from(one, (sum, at) => sum + other[at]), usual }
}

/**
 * The estimated share of some rows that the model has learned from, and whether that is certain.
 * @param sums - Their sketch, from {@link addRows}
 */
export function seenShare({ sums: trained, usual }: SeenRows, sums: ArrayLike<number>, rows: number) {
  const { pairs, error } = equalPairs(trained, sums)
  const share = pairs / rows - usual
  // The usual number of equal rows is an estimate, too.
  const noise = Math.hypot(error / rows, (3 * usual) / Math.sqrt(trained.length), usual / 4)
  return { share: Math.min(1, share), isClear: share > Math.max(leastShare, clearLead * noise) }
}
