import type { Dataset } from '../../data/dataset.ts'
import { datasetBlocks } from '../../data/disk/dataset-blocks.ts'
import { widthOf } from '../../data/sparse.ts'
import { take } from '../../data/rows/take.ts'
import { permutation } from '../../base/rng.ts'
import { evenRows, evenSample, isCheckable, rowsAtHand } from './sample.ts'
import type { Warning } from './warning.ts'
import { formatShare } from '../../base/text/format.ts'
import { sumOf } from '../../base/sums.ts'
import { overSplits, type SplitTask } from '../../data/splits/over-splits.ts'
import { columnKinds } from '../../data/preprocessing/column-kinds.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { hashOfText } from '../../data/readers/splits/unique-texts.ts'

/** The held-out rows are sampled, and compared with the first training rows up to this number of values. */
const [sampledRows, mostValues] = [1000, 2 ** 24]
const [smallestShare, fewestCopies] = [0.1, 5]
/** Columns with few values often give equal rows, so copies must be this many times as frequent as in shuffled columns. */
const aboveChance = 3
/** A row with more copies is rather a frequent case, which new rows will have, too. */
const mostRepeats = 12
/** Of the equal rows, at least this share must have the same target. */
const sameTargets = 0.9
const shuffleStream = 44

const number = new Float64Array(1)
const halves = new Int32Array(number.buffer)

function mixed(hash: number, value: number): number {
  number[0] = value
  const product = Math.imul(hash ^ halves[1] ^ (halves[1] >>> 16), 0x9e3779b1) + Math.imul(halves[0] ^ (halves[0] >>> 16), 0x85ebca6b)
  return product ^ (product >>> 15)
}

/** Hashes the target and some features of a row. @param orders - For each of `columns`, the row that its value is taken from */
function hashOf({ features, target }: Dataset, row: number, columns: readonly number[], orders?: readonly ArrayLike<number>[]): number {
  const { values } = features
  const width = values.length / features.shape[0]
  let hash = mixed(1, target?.values[row] ?? 0)
  for (let at = 0; at < columns.length; at++) hash = mixed(hash, values[(orders ? orders[at][row] : row) * width + columns[at]])
  return hash
}

const hashes = (data: Dataset, columns: readonly number[], orders?: readonly ArrayLike<number>[]): Int32Array =>
  new Int32Array(data.rows).map((_, row) => hashOf(data, row, columns, orders))

/** Each sample and block has its own codes for free text, so those are replaced by 24 bits of a hash, which float32 can store. */
function comparable(rows: Dataset): Dataset {
  const { declared, categories, features } = rows
  if (!declared?.includes('free text')) return rows
  const values = features.values.map((value, at) => {
    const column = at % declared.length
    return declared[column] === 'free text' && value >= 0 ? hashOfText(categories![column]![value]) % 2 ** 24 : value
  })
  return changeDataset(rows, { features: { ...features, values } as Dataset['features'] })
}

/** The counts of several tables can be added. */
export interface Copies {
  /** The held-out rows that were compared. */
  readonly rows: number
  /** Those that occur among the training rows, and the same count after shuffling each column. */
  readonly copies: number
  readonly byChance: number
  /** The rows that were not compared. */
  readonly skippedTrain: number
  readonly skippedTest: number
}

interface Wanted {
  readonly columns: readonly number[]
  readonly hashes: Int32Array
  /** Their results of {@link headHashes}. */
  readonly heads: Int32Array
}

/** Most rows differ from all wanted ones in their first columns already, so their other columns need no hash. */
function headHashes({ features, rows }: Dataset, columns: readonly number[], orders?: readonly ArrayLike<number>[]): Int32Array {
  const [{ values }, width] = [features, widthOf({ features })]
  const heads = new Int32Array(rows)
  for (const [at, column] of columns.slice(0, 4).entries()) mixHeads(heads, values.subarray(column), width, orders?.[at])
  return heads
}

function mixHeads(heads: Int32Array, values: ArrayLike<number>, stride: number, order: ArrayLike<number> | undefined): void {
  for (let row = 0; row < heads.length; row++) heads[row] = Math.imul(heads[row] ^ (1021 * values[(order ? order[row] : row) * stride]), 0x9e3779b1)
}

/** Counts how often each wanted hash occurs in a split, up to 255. */
export const findCopies: SplitTask<Wanted, Uint8ClampedArray> = {
  module: import.meta.url,
  name: 'findCopies',
  start({ columns, hashes: wanted, heads }) {
    const mayMatch = new Uint8Array(2 ** 18)
    for (const hash of heads) mayMatch[hash >>> 14] = 1
    return ({ rows }) => {
      const counts = new Map(Array.from(wanted, (hash) => [hash, 0]))
      for (const each of datasetBlocks(rows)) {
        const block = comparable(each.block)
        const own = headHashes(block, columns)
        for (let row = 0; row < own.length; row++) {
          if (!mayMatch[own[row] >>> 14]) continue
          const hash = hashOf(block, row, columns)
          if (counts.has(hash)) counts.set(hash, counts.get(hash)! + 1)
        }
      }
      return Uint8ClampedArray.from(wanted, (hash) => counts.get(hash)!)
    }
  },
}

/** How often each row of a sample occurs among the first rows of a table: as it is, and after shuffling each column. */
function occurrences(table: Dataset, sample: Dataset, columns: readonly number[]) {
  const some = comparable(sample)
  const orders = columns.map((at) => permutation(1, shuffleStream, some.rows, at))
  const realAndShuffled = (hash: typeof hashes) => Int32Array.of(...hash(some, columns), ...hash(some, columns, orders))
  const wanted = { columns, hashes: realAndShuffled(hashes), heads: realAndShuffled(headHashes) }
  const compared = Math.min(table.rows, Math.ceil(mostValues / widthOf(table)))
  // With `missingValues`, the selection would need a pass to count them.
  const first = compared < table.rows ? take(changeDataset(table, { missingValues: undefined }), compared) : table
  const counts = [...overSplits(first, findCopies, wanted)].reduce((a, b) => a.map((count, at) => count + b[at]))
  return { real: [...counts.subarray(0, some.rows)], byChance: counts.subarray(some.rows).filter(Boolean).length, compared }
}

/** @param columns - The positions of the features to compare */
export function countCopies(train: Dataset, test: Dataset, columns: readonly number[]): Copies {
  const { real, byChance, compared } = occurrences(train, evenSample(rowsAtHand(test), sampledRows), columns)
  const rows = real.length
  return { rows, copies: real.filter(Boolean).length, byChance, skippedTrain: train.rows - compared, skippedTest: test.rows - rows }
}

/** Fewer copies raise the score on a fifth of the rows by less than its standard error. */
export const leastShareOfCopies = (rows: number): number => Math.min(smallestShare, 1 / Math.sqrt(0.2 * rows))

/** The share of the rows of a table that have a copy. It is 0 if they are few, or if new rows would repeat the known ones just as often. */
export function shareOfCopies(data: Dataset, columns: readonly number[]): number {
  const withoutTarget = (rows: Dataset): Dataset => changeDataset(rows, { target: undefined, classes: undefined })
  const atHand = rowsAtHand(data)
  const sample = evenSample(atHand, sampledRows)
  const { real, byChance, compared } = occurrences(withoutTarget(data), withoutTarget(sample), columns)
  const [numbers, places] = [evenRows(data.rows, atHand.rows), evenRows(atHand.rows, sampledRows)]
  const othersOf = (counts: number[]): number[] => counts.map((count, row) => count - Number(numbers[places[row]] < compared))
  const others = othersOf(real)
  const copies = others.filter((count) => count > 0 && count <= mostRepeats).length
  // Shuffling changes nothing in a single column, but sentences are not equal by chance.
  const hasSentences = isCheckable(data) && columnKinds(tableOf(data)).some(({ kind }) => kind === 'text')
  const least = Math.max(fewestCopies, leastShareOfCopies(data.rows) * real.length, hasSentences ? 0 : aboveChance * byChance)
  if (copies < least || 2 * copies <= others.filter((count) => count > 0).length) return 0
  // Two flights on one route are equal apart from their target, but they are no copies.
  const withTarget = data.target?.shape.length === 1 ? othersOf(occurrences(data, sample, columns).real) : others
  return sumOf(withTarget) >= sameTargets * sumOf(others) ? copies / real.length : 0
}

/** Warns if many held-out rows are copies of training rows. @param means - The option that keeps related rows together */
export function warningsOfCopies({ rows, copies, byChance, skippedTrain, skippedTest }: Copies, means: string): Warning[] {
  if (copies < Math.max(fewestCopies, smallestShare * rows, aboveChance * byChance)) return []
  const share = `${skippedTrain > 0 && copies < rows ? 'At least' : skippedTest > 0 ? 'About' : ''} ${formatShare(copies / rows)}`.trim()
  const message = `${share} of the held-out rows also occur among the training rows, so the score may be too good for new rows. Remove the duplicates, or keep related rows together with ${means}.`
  return [{ code: 'duplicates', message }]
}

/** {@link warningsOfCopies} for one table. */
export function duplicateWarnings(train: Dataset, test: Dataset, columns: readonly number[]): Warning[] {
  return columns.length === 0 ? [] : warningsOfCopies(countCopies(train, test, columns), '--split distinct')
}
