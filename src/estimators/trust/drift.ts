import { sumOf } from '../../base/sums.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { listed } from '../../base/text/fault-text.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { type ColumnInfo, matchColumns, type TableRows, tableOf, type Table } from '../../data/preprocessing/table.ts'
import { binOf, type ColumnProfile, nearDistance, type Profile, valueText } from './profile.ts'
import { evenSample } from './sample.ts'
import type { Warning } from './warning.ts'
import { counted, formatShare } from '../../base/text/format.ts'
import type { RowCheck } from '../../data/preprocessing/row-notes.ts'
import { remembered } from '../../data/preprocessing/remembered.ts'
import { type TrainedColumns, usedColumns } from '../../data/preprocessing/column-block.ts'
import { isDated } from '../../data/preprocessing/cell-formats.ts'

/** A number is far outside the training range if it exceeds the range by at least this fraction of its length. */
const smallestMargin = 0.5
/** A column is reported if this fraction of its numbers is far outside. */
const farShare = 0.05
/** A single number is reported if it exceeds the range by this many lengths. */
const extremeMargin = 10
/** A column is also reported if this fraction of its rows would have to change bins (total variation distance), in addition to noise. */
const largestDistance = 0.25
/** The distribution of fewer rows is not compared. */
const fewestRows = 20
const rowsPerBlock = 1000

/** The counts of the new rows in one column. */
interface Tally {
  readonly column: ColumnProfile
  readonly bins: number[]
  far: number
  farthest: number
}

interface DriftCounts {
  readonly sampled: number
  readonly tallies: readonly Omit<Tally, 'column'>[]
}

/** Compares new rows with the training rows. It takes the rows in blocks, and its memory does not grow with their number. */
export class DriftCheck implements RowCheck<DriftCounts> {
  readonly #profile: Profile
  readonly #tallies: readonly Tally[]
  readonly #margin: number
  #sampled = 0

  constructor(profile: Profile) {
    this.#profile = profile
    // With few training rows and many columns, an ordinary row often exceeds some range.
    this.#margin = Math.max(smallestMargin, 2 * Math.sqrt(profile.columns.length / profile.rows))
    this.#tallies = profile.columns.map((column) => ({ column, bins: column.shares.map(() => 0), far: 0, farthest: 0 }))
  }

  /** Counts a block of raw rows, or a sample of a large block. Columns that the rows lack are skipped. */
  add(rows: TableRows): this {
    const { width, isNamed, columns } = this.#profile
    if (columns.length === 0) return this
    const isLarge = isDataset(rows) && rows.rows > rowsPerBlock
    const given = tableOf(isLarge ? evenSample(rows, rowsPerBlock) : rows)
    const weight = isLarge ? (rows as Dataset).rows / given.rows : 1
    const isByName = isNamed && given.isNamed
    if (!isByName && given.columns.length !== width) return this
    const places = columnPlaces(given.columns, columns)
    const present = this.#tallies.filter((_, at) => !isByName || places[at] >= 0)
    const like = Array.from({ length: width }, (_, at): ColumnInfo => ({ name: `x${at}` }))
    for (const { column } of present) like[column.at] = column
    const table = matchColumns(given, { columns: like, isNamed }, new Set(present.map(({ column }) => column.at)))
    for (const tally of present) count(tally, table.read(tally.column.at, 0, table.rows), weight, this.#margin)
    this.#sampled += given.rows
    return this
  }

  count(table: Table, start: number, end: number, like: TrainedColumns): void {
    const used = usedColumns(like)
    const places = placesByName(like)
    const scratch = new Float64Array(end - start)
    for (const tally of this.#tallies) {
      const { name, words: frequent } = tally.column
      const at = places.get(name) ?? -1
      if (!used.has(at) || !table.columns[at].words !== !frequent) continue
      const values = table.read(at, start, end, scratch)
      if (frequent) countWords(tally, values, table.columns[at].words!)
      else count(tally, values, 1, this.#margin)
    }
    this.#sampled += end - start
  }

  counts(): DriftCounts {
    return { sampled: this.#sampled, tallies: this.#tallies.map(({ column: _, ...counts }) => counts) }
  }

  merge({ sampled, tallies }: DriftCounts): void {
    for (const [at, { bins, far, farthest }] of tallies.entries()) {
      for (const [bin, rows] of bins.entries()) this.#tallies[at].bins[bin] += rows
      if (far > 0) countFar(this.#tallies[at], farthest, far)
    }
    this.#sampled += sampled
  }

  notes(): Warning[] {
    const mayDiffer = this.#sampled >= fewestRows || this.#tallies.some(({ far }) => far > 0)
    return [...(this.#profile.notes ?? []), ...(mayDiffer ? this.warnings() : [])]
  }

  /**
   * Returns at most one warning. It describes the column that differs most, and names the others.
   * @param subject - What the message calls the rows
   */
  warnings(subject: 'new' | 'held-out' = 'new'): Warning[] {
    const found = this.#tallies.flatMap(
      (tally) => largerOf(farOutside(tally, this.#sampled), shifted(tally, this.#sampled, this.#profile.rows)) ?? [],
    )
    const [worst, ...others] = found.sort((a, b) => b.size - a.size)
    if (!worst) return []
    const head = this.#sampled === 1 ? `The ${subject} row differs` : `The ${subject} rows differ`
    const more = others.length > 0 ? ` Other columns differ, too: ${listed(others.map(({ label }) => label))}.` : ''
    const fix =
      subject === 'new'
        ? 'The predictions may be wrong, so check the units and spellings, or fit the model again on such rows.'
        : 'If the data keeps changing, fit the model again regularly, or leave out such columns with --ignore.'
    return [{ code: 'drift', column: worst.label, message: `${head} strongly from the training rows: ${worst.text}.${more} ${fix}` }]
  }
}

function count(tally: Tally, values: Float64Array, weight: number, margin: number): void {
  const { column, bins } = tally
  const [least, most] = column.range ?? [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY]
  const [middle, reach] = [(least + most) / 2, (most - least) / 2 + Math.max(nearDistance(column), margin * (most - least))]
  const grid = column.words ? undefined : gridOf(column)
  for (let row = 0; row < values.length; row++) {
    const value = values[row]
    bins[grid && !Number.isNaN(value) ? 1 + grid.edgesBelow(value) : binOf(column, value)] += weight
    if (Math.abs(value - middle) > reach) countFar(tally, value, weight)
  }
}

const lastCell = 255

/** Finds bins with a table of equal cells. A search is slower, because the processor cannot predict its branches. */
class EdgeGrid {
  readonly #edges: Float64Array
  readonly #scale: number
  /** The number of edges in earlier cells. */
  readonly #before = new Int32Array(lastCell + 1)

  constructor(edges: readonly number[]) {
    this.#edges = Float64Array.of(...edges, Number.POSITIVE_INFINITY)
    this.#scale = edges.length > 1 ? (lastCell - 2) / (edges.at(-1)! - edges[0]) : 1
    for (const [at, edge] of edges.entries()) this.#before.fill(at + 1, this.#cellOf(edge) + 1)
  }

  edgesBelow(value: number): number {
    let below = this.#before[this.#cellOf(value)]
    while (value > this.#edges[below]) below++
    return below
  }

  #cellOf(value: number): number {
    const cell = (value - this.#edges[0]) * this.#scale
    return cell < 0 ? 0 : cell > lastCell ? lastCell : cell | 0
  }
}

const gridOf = remembered(({ edges = [] }: ColumnProfile) => new EdgeGrid(edges))

function countFar(tally: Tally, value: number, weight: number): void {
  const [least, most] = tally.column.range!
  const middle = (least + most) / 2
  if (tally.far === 0 || Math.abs(value - middle) > Math.abs(tally.farthest - middle)) tally.farthest = value
  tally.far += weight
}

const placesByName = remembered(({ columns }: TrainedColumns) => new Map(columns.map(({ name }, at) => [name, at])))
const binsOfWords = remembered((column: ColumnProfile) => new Map(column.words!.map((word, code) => [word, binOf(column, code)])))

/** @param words - The texts of the codes */
function countWords({ column, bins }: Tally, codes: Float64Array, words: readonly string[]): void {
  const known = binsOfWords(column)
  const binAt = (code: number): number => known.get(words[code]) ?? bins.length - 1
  const ofCodes = words.length < codes.length ? words.map((_, code) => binAt(code)) : undefined
  for (let row = 0; row < codes.length; row++) bins[Number.isNaN(codes[row]) ? 0 : (ofCodes?.[codes[row]] ?? binAt(codes[row]))]++
}

/** How much a column differs, and the words for it. */
type Difference = { readonly label: string; readonly size: number; readonly text: string } | undefined

const largerOf = (a: Difference, b: Difference): Difference => (a && b ? (b.size > a.size ? b : a) : (a ?? b))

function farOutside({ column, bins, far, farthest }: Tally, sampled: number): Difference {
  const share = far / sumOf(bins)
  const { label, range } = column
  if (!range || far === 0) return undefined
  const isExtreme = Math.max(range[0] - farthest, farthest - range[1]) > extremeMargin * (range[1] - range[0])
  if (share < farShare && !isExtreme) return undefined
  const rows = share < farShare ? counted(Math.round(far), 'row') : `${formatShare(share)} of the rows`
  const known = `far outside the training range of ${valueText(column, range[0])} to ${valueText(column, range[1])}`
  const text =
    sampled === 1
      ? `${valueText(column, farthest)}, which is ${known}`
      : `${known} in ${rows}, with values such as ${valueText(column, farthest)}`
  return { label, size: share < farShare ? share : 1 + share, text: `${label} is ${text}` }
}

function shifted({ column, bins }: Tally, sampled: number, trainRows: number): Difference {
  // New rows are expected to have later dates.
  if (isDated(column)) return undefined
  const { label, words, edges = [], shares } = column
  const total = sumOf(bins)
  const now = bins.map((rows) => rows / total)
  const size = sumOf(now.map((share, bin) => Math.abs(share - shares[bin]))) / 2
  const noise = 0.5 * Math.sqrt(shares.filter(Boolean).length * (1 / sampled + 1 / trainRows))
  if (sampled < fewestRows || !(size > largestDistance + noise)) return undefined
  // The message names the category, or the side of an edge, whose share has grown most.
  const events = [
    { is: 'missing', from: 0, to: 1 },
    ...(words?.map((word, at) => ({ is: word, from: at + 1, to: at + 2 })) ?? []),
    ...(words ? [{ is: 'a new or rare category', from: words.length + 1, to: words.length + 2 }] : []),
    ...edges.flatMap((edge, at) => [
      { is: `at most ${valueText(column, edge)}`, from: 1, to: at + 2 },
      { is: `above ${valueText(column, edge)}`, from: at + 2, to: shares.length },
    ]),
  ].map(({ is, from, to }) => ({ is, after: sumOf(now.slice(from, to)), before: Math.min(1, sumOf(shares.slice(from, to))) }))
  // Fewer gaps raise the shares of all values, although these have not changed.
  const hasFewerGaps = shares[0] - now[0] > size / 2
  const { is, after, before } = hasFewerGaps ? events[0] : events.reduce((a, b) => (b.after - b.before > a.after - a.before ? b : a))
  return { label, size, text: `${label} is ${is} in ${formatShare(after)} of the rows, but in ${formatShare(before)} of the training rows` }
}

/** Warns if rows differ strongly from the training rows of a profile. Without a profile, there are no warnings. */
export function driftWarnings(profile: Profile | undefined, rows: TableRows): Warning[] {
  return profile ? new DriftCheck(profile).add(rows).warnings() : []
}
