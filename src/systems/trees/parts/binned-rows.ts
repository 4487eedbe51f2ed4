/**
 * Bins the rows of a worker for gradient boosting. The workers may have different rows or different columns. In both cases they find the
 * cuts and the shared columns that a single worker would find, so the trees are the same, even if two splits have equal gains.
 */
import { blockRange } from '../../../base/block-range.ts'
import { concatenate } from '../../../base/memory/concatenate.ts'
import { type Bins, numBins, type TreeKernels } from '../../../base/kernels/trees.ts'
import { defineRecord } from '../../../engine/roles/records.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { placeOf, visibleRows } from '../../../engine/rows/row-window.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { type BinEnds, type BinMemory, cutsOf, narrowed, sampleRows, valueBlocks } from './bins.ts'
import { flagsOf, type Groups, groupsOf, inColumnOrder, meet, partClashing, type PlacedColumns, placeColumns } from './placed-columns.ts'
import { valueKindOf, type Values, valuesIn } from './value-kind.ts'

/** The options of {@link binRows}. Features have their numbers in the whole dataset. */
export interface Binning {
  readonly maxBins: number
  readonly categorical: readonly number[]
  /** Whether a feature must not share its column. */
  isApart(feature: number): boolean
  /** Receives the targets if the rows are on the disk. */
  readonly targets: Site['data']['targets']
}

/** The bins of one worker. `cuts` and `ends` have room for all features, but only those of this worker are filled. */
export interface BinnedRows extends Pick<BinMemory, 'cuts' | 'block'> {
  readonly bins: Bins
  readonly columns: PlacedColumns
  readonly ends: BinEnds | undefined
  /** All features, in the order in which a single worker searches them. */
  readonly order: readonly number[]
}

/** One bit set of rows for each feature or group. An empty array stands for none. */
const rowSets = defineRecord('row sets', { sets: [{ rows: 'int32[]' }] })

function* gatherSets(gather: Site['gather'], sets: readonly (Int32Array | undefined)[]): Task<(Int32Array | undefined)[][]> {
  const ofRanks = yield* gather(rowSets.encode({ sets: sets.map((rows = new Int32Array()) => ({ rows })) }))
  return ofRanks.map((bytes) => rowSets.decode(bytes).sets.map(({ rows }) => (rows.length > 0 ? rows : undefined)))
}

/**
 * Computes the cuts, and bins this worker's values. Features share a column only if no row has two of them.
 * @param site - Its collectives reach the workers that have other rows
 * @param overColumns - The collectives of the workers that have other columns, if there are any
 */
export function* binRows(
  site: Site<BinMemory>,
  overColumns: Pick<Site, 'gather' | 'sum' | 'sumOf'> | undefined,
  kernels: TreeKernels,
  { maxBins, categorical, isApart, targets }: Binning,
): Task<BinnedRows> {
  const { data, width: d, memory } = site
  const { start, end } = site.columns
  const ofOwn = (table: Values): Values => table.subarray(start * numBins, end * numBins)
  const stored = yield* sampleOf(site, kernels)
  const isWide = Number(valueKindOf({ features: stored, width: data.width, scale: 1, shift: 0 }) === Float64Array)
  const Kind = (overColumns ? yield* overColumns.sumOf(isWide) : isWide) > 0 ? Float64Array : Float32Array
  const sample = stored instanceof Kind ? stored : Float32Array.from(stored)
  const [cuts, block] = [valuesIn(Kind, memory.cuts), valuesIn(Kind, memory.block)]
  const bothEnds = memory.ends && valuesIn(Kind, memory.ends)
  const isWhole = site.rows <= sampleRows
  const ends = bothEnds && { lowest: bothEnds.subarray(0, cuts.length), highest: bothEnds.subarray(cuts.length), isWhole }
  const ownEnds = ends && { isWhole, lowest: ofOwn(ends.lowest), highest: ofOwn(ends.highest) }
  cutsOf(sample, data.width, maxBins, ofOwn(cuts), ownEnds, overColumns ? undefined : blockRange(d, site.worldSize, site.rank))
  // Each worker has filled some features, and the others are 0. A sum of the bits keeps every value as it is.
  for (const table of [cuts, bothEnds]) if (table) yield* site.sum(new Int32Array(table.buffer, table.byteOffset, table.byteLength / 4))
  for (const f of categorical) for (let c = 0; c < 255; c++) cuts[f * 256 + c] = c < 254 ? c + 0.5 : Number.POSITIVE_INFINITY
  const flags = flagsOf(sample, data.width, ofOwn(cuts), (f) => isApart(start + f))
  const { of, clashes } = memory.places
  const isOwn = (f: number): boolean => f >= start && f < end

  /** The groups in which some row has two features, if the workers have different columns. */
  function* clashesOverColumns({ sum, gather }: Pick<Site, 'gather' | 'sum'>, groups: Groups, bins: Bins): Task<Int32Array> {
    const columns = groups.map((features) => (features.length > 1 && features.some(isOwn) ? of[features[0]] >> 8 : undefined))
    const counts = Int32Array.from(columns, (column) => (column === undefined ? 0 : clashes[column]))
    yield* sum(counts)
    const sets = columns.map((column, group) =>
      column === undefined || groups[group].every(isOwn) ? undefined : rowsWithFlag(bins, column),
    )
    const ofRanks = yield* gatherSets(gather, sets)
    return counts.map((count, group) => {
      const parts = ofRanks.flatMap((each) => each[group] ?? [])
      return count + Number(parts.some((rows, at) => parts.slice(0, at).some((other) => meet(rows, other))))
    })
  }

  for (let groups = groupsOf(overColumns ? (yield* gatherSets(overColumns.gather, flags)).flat() : flags); ; ) {
    const columns = placeColumns(
      groups.filter((features) => features.some(isOwn)),
      cuts,
      memory.places,
    )
    const bins = narrowed(memory.bins, columns.count)
    for (const some of valueBlocks(site, block)) {
      kernels.bin(some.values, { of: of.subarray(start, end), clashes }, ofOwn(cuts), bins, some.first)
      if (data.window) targets.set(some.targets, some.first)
    }
    if (columns.alone < columns.count) yield* site.sum(clashes)
    const counts = overColumns ? yield* clashesOverColumns(overColumns, groups, bins) : groups.map(([f]) => clashes[of[f] >> 8])
    if (counts.every((count) => count === 0)) return { bins, columns, cuts, block, ends, order: inColumnOrder(groups).flat() }
    groups = partClashing(groups, (_, group) => counts[group] > 0)
  }
}

/** A bit set of the rows that have one of the features of a shared column. */
function rowsWithFlag({ values, width }: Bins, column: number): Int32Array {
  const rows = new Int32Array(Math.ceil(values.length / width / 32))
  for (let at = column, row = 0; at < values.length; at += width, row++) if (values[at] > 0) rows[row >> 5] |= 1 << (row & 31)
  return rows
}

/** A sample `[rows, d]` that does not depend on the number of workers: one random row from each range of rows, unless its weight is 0. */
function* sampleOf({ data, range, rows: n, seed, gather, memory }: Site<BinMemory>, kernels: TreeKernels): Task<Values> {
  const d = data.width
  const { firstRow = 0 } = data
  const words = kernels.wordsOfRows(seed, sampleStream, 0, 0, memory.draws)
  const own: number[] = []
  // Callbacks are small, so V8 optimises them in a fraction of the time that this generator would take.
  words.forEach((word, i) => {
    const start = Math.floor((i * n) / words.length)
    const row = start - firstRow + Math.floor(((word + 0.5) / 2 ** 32) * (Math.floor(((i + 1) * n) / words.length) - start))
    if (row >= range.start && row < range.end && data.weight?.[row] !== 0) own.push(row)
  })
  // Rows stored as float32 or bytes need only float32. For other types, the whole sample decides.
  const Stored = data.features instanceof Float32Array || data.features instanceof Uint8Array ? Float32Array : Float64Array
  const rows = new Stored(own.length * d)
  own.forEach((row, i) => {
    const place = placeOf(data, row)
    rows.set(rowsAs<Values>(Stored, visibleRows(data), place, place + 1), i * d)
  })
  const parts = yield* gather(new Uint8Array(rows.buffer))
  const samples = parts.map(({ buffer }) => new Stored(buffer))
  return concatenate<Values>(Stored, samples)
}

/** The random stream that chooses the sample. */
const sampleStream = 8
