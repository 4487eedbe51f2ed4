import type { Dataset } from '../../data/dataset.ts'
import { datasetBlocks } from '../../data/disk/dataset-blocks.ts'
import { widthOf } from '../../data/sparse.ts'
import { keyOfNumber, scrambled } from '../../data/rows/fold-plan.ts'
import { hashRows } from '../../data/rows/hash-rows.ts'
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

/** Each sample and block has its own codes for free text, so those are replaced by 24 bits of a hash, which float32 can store. */
function comparable(rows: Dataset): Dataset {
  const { declared, categories, features } = rows
  if (!declared?.includes('free text')) return rows
  const values = features.values.slice()
  for (const [column, type] of declared.entries()) {
    if (type !== 'free text') continue
    const texts = categories![column]!
    for (let at = column; at < values.length; at += declared.length)
      if (values[at] >= 0) values[at] = hashOfText(texts[values[at]]) % 2 ** 24
  }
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

/** The hashes of rows, without and with their targets. */
interface RowKeys {
  readonly ofFeatures: Int32Array
  readonly ofWholeRows: Int32Array
}

interface Wanted extends RowKeys {
  readonly columns: readonly number[]
}

const withTarget = (hash: number, { target }: Dataset, row: number): number => scrambled(hash ^ keyOfNumber(target?.values[row] ?? 0), 1)

/** Counts how often each wanted hash occurs in a split, up to 255. The counts of the features come first. */
export const findCopies: SplitTask<Wanted, Uint8ClampedArray> = {
  module: import.meta.url,
  name: 'findCopies',
  start({ columns, ofFeatures, ofWholeRows }) {
    const mayMatch = new Uint8Array(2 ** 18)
    for (const hash of ofFeatures) mayMatch[hash >>> 14] = 1
    return ({ rows }) => {
      const [features, wholeRows] = [new Map<number, number>(), new Map<number, number>()]
      for (const each of datasetBlocks(rows)) {
        const block = comparable(each.block)
        const hashes = hashRows(block.features.values, widthOf(block), columns)
        for (let row = 0; row < hashes.length; row++) {
          if (!mayMatch[hashes[row] >>> 14]) continue
          countIn(features, hashes[row])
          countIn(wholeRows, withTarget(hashes[row], block, row))
        }
      }
      const countsOf = (wanted: Int32Array, counts: Map<number, number>) => Array.from(wanted, (hash) => counts.get(hash) ?? 0)
      return Uint8ClampedArray.from([...countsOf(ofFeatures, features), ...countsOf(ofWholeRows, wholeRows)])
    }
  },
}

function countIn(counts: Map<number, number>, hash: number): void {
  counts.set(hash, (counts.get(hash) ?? 0) + 1)
}

/** The keys of the rows, and then those of the same rows after shuffling each column. */
function realAndShuffled(rows: Dataset, columns: readonly number[]): RowKeys {
  const { values } = rows.features
  const width = widthOf(rows)
  const shuffled = values.slice()
  // Each column takes the same random order from another start, because an order for each would cost more than the whole check.
  const order = permutation(1, shuffleStream, rows.rows)
  const starts = permutation(1, shuffleStream, rows.rows, 1)
  for (const [at, column] of columns.entries()) {
    const start = starts[at % starts.length]
    for (let row = 0; row < order.length; row++)
      shuffled[row * width + column] = values[order[(start + row) % order.length] * width + column]
  }
  const ofFeatures = Int32Array.of(...hashRows(values, width, columns), ...hashRows(shuffled, width, columns))
  return { ofFeatures, ofWholeRows: ofFeatures.map((hash, at) => withTarget(hash, rows, at % rows.rows)) }
}

/** How often each row of a sample occurs among the first rows of a table, and how many occur after shuffling each column. */
function occurrences(table: Dataset, sample: Dataset, columns: readonly number[]) {
  const wanted = { columns, ...realAndShuffled(comparable(sample), columns) }
  const compared = Math.min(table.rows, Math.ceil(mostValues / widthOf(table)))
  // With `missingValues`, the selection would need a pass to count them.
  const first = compared < table.rows ? take(changeDataset(table, { missingValues: undefined }), compared) : table
  const counts = [...overSplits(first, findCopies, wanted)].reduce((a, b) => a.map((count, at) => count + b[at]))
  const part = (index: number): number[] => [...counts.subarray(index * sample.rows, (index + 1) * sample.rows)]
  const found = (index: number) => ({ real: part(index), byChance: part(index + 1).filter(Boolean).length })
  return { features: found(0), wholeRows: found(2), compared }
}

/** @param columns - The positions of the features to compare */
export function countCopies(train: Dataset, test: Dataset, columns: readonly number[]): Copies {
  const { wholeRows, compared } = occurrences(train, evenSample(rowsAtHand(test), sampledRows), columns)
  const { real, byChance } = wholeRows
  const rows = real.length
  return { rows, copies: real.filter(Boolean).length, byChance, skippedTrain: train.rows - compared, skippedTest: test.rows - rows }
}

/** Fewer copies raise the score on a fifth of the rows by less than its standard error. */
export const leastShareOfCopies = (rows: number): number => Math.min(smallestShare, 1 / Math.sqrt(0.2 * rows))

/** The share of the rows of a table that have a copy. It is 0 if they are few, or if new rows would repeat the known ones just as often. */
export function shareOfCopies(data: Dataset, columns: readonly number[]): number {
  const atHand = rowsAtHand(data)
  const sample = evenSample(atHand, sampledRows)
  const { features, wholeRows, compared } = occurrences(data, sample, columns)
  const { real, byChance } = features
  const [numbers, places] = [evenRows(data.rows, atHand.rows), evenRows(atHand.rows, sampledRows)]
  const othersOf = (counts: number[]): number[] => counts.map((count, row) => count - Number(numbers[places[row]] < compared))
  const others = othersOf(real)
  const copies = others.filter((count) => count > 0 && count <= mostRepeats).length
  // Shuffling changes nothing in a single column, but sentences are not equal by chance.
  const hasSentences = isCheckable(data) && columnKinds(tableOf(data)).some(({ kind }) => kind === 'text')
  const least = Math.max(fewestCopies, leastShareOfCopies(data.rows) * real.length, hasSentences ? 0 : aboveChance * byChance)
  if (copies < least || 2 * copies <= others.filter((count) => count > 0).length) return 0
  // Two flights on one route are equal apart from their target, but they are no copies.
  const sameTarget = data.target?.shape.length === 1 ? othersOf(wholeRows.real) : others
  return sumOf(sameTarget) >= sameTargets * sumOf(others) ? copies / real.length : 0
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
