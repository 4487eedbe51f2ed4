/**
 * Bins the rows of a worker for gradient boosting. The workers may have different rows or different columns. In both cases they find the
 * cuts and the shared columns that a single worker would find, so the trees are the same, even if two splits have equal gains.
 */
import { blockRange } from '../../../base/block-range.ts'
import { concatenate } from '../../../base/memory/concatenate.ts'
import { type Bins, numBins, type TreeKernels } from '../../../base/kernels/trees.ts'
import { upTo } from '../../../base/up-to.ts'
import { defineRecord } from '../../../engine/roles/records.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import { placeOf, visibleRows } from '../../../engine/rows/row-window.ts'
import { type BinEnds, type BinMemory, cutsOf, narrowed, sampleRows, valueBlocks } from './bins.ts'
import { flagsOf, type Groups, groupsOf, inColumnOrder, meet, partClashing, type PlacedColumns, placeColumns } from './placed-columns.ts'
import { type ValueKind, valueKindOf, type Values, valuesIn } from './value-kind.ts'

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
  // Each worker computes the cuts and flags of some features.
  const all = overColumns ?? site
  const own = overColumns ? site.columns : blockRange(d, site.worldSize, site.rank)
  const width = own.end - own.start
  const ofOwn = (table: Values): Values => table.subarray(own.start * numBins, own.end * numBins)
  const stored = yield* sampleOf(site, kernels, own.start - start, width)
  const isWide = width > 0 && valueKindOf({ features: stored, width, scale: 1, shift: 0 }) === Float64Array
  const Kind = (yield* all.sumOf(Number(isWide))) > 0 ? Float64Array : Float32Array
  const sample = stored instanceof Kind ? stored : new Float32Array(stored)
  const [cuts, block] = [valuesIn(Kind, memory.cuts), valuesIn(Kind, memory.block)]
  const bothEnds = memory.ends && valuesIn(Kind, memory.ends)
  const isWhole = site.rows <= sampleRows
  const ends = bothEnds && { lowest: bothEnds.subarray(0, cuts.length), highest: bothEnds.subarray(cuts.length), isWhole }
  const ownEnds = ends && { isWhole, lowest: ofOwn(ends.lowest), highest: ofOwn(ends.highest) }
  if (width > 0) cutsOf(sample, width, maxBins, ofOwn(cuts), ownEnds)
  // Each worker has filled some features, and the others are 0. A sum of the bits keeps every value as it is.
  for (const table of [cuts, bothEnds]) if (table) yield* site.sum(new Int32Array(table.buffer, table.byteOffset, table.byteLength / 4))
  for (const f of categorical) for (let c = 0; c < 255; c++) cuts[f * 256 + c] = c < 254 ? c + 0.5 : Number.POSITIVE_INFINITY
  const flags = flagsOf(sample, width, ofOwn(cuts), (f) => isApart(own.start + f))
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

  for (let groups = groupsOf(site.worldSize > 1 ? (yield* gatherSets(all.gather, flags)).flat() : flags); ; ) {
    const columns = placeColumns(
      groups.filter((features) => features.some(isOwn)),
      cuts,
      memory.places,
    )
    const bins = narrowed(memory.bins, columns.count)
    for (const some of valueBlocks(site, block)) {
      kernels.bin(some.values, { of: of.subarray(start, end), clashes }, cuts.subarray(start * numBins, end * numBins), bins, some.first)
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

/**
 * A sample that does not depend on the number of workers: one random row from each range of rows, unless its weight is 0. It has `width`
 * columns of `data`, from `first` on.
 */
function* sampleOf(site: Site<BinMemory>, kernels: TreeKernels, first: number, width: number): Task<Values> {
  const { data, rows: n, seed, gather, memory } = site
  const seesAll = site.worldSize === 1 || (site.inPlace !== undefined && !data.window)
  const rows = drawRows(kernels.wordsOfRows(seed, sampleStream, 0, 0, memory.draws), n, data, seesAll ? { start: 0, end: n } : site.range)
  if (seesAll) return pick(data, rows, first, width)
  const own = pick(data, rows, 0, data.width)
  const Stored = own.constructor as ValueKind
  const parts = (yield* gather(new Uint8Array(own.buffer))).map(({ buffer }) => new Stored(buffer))
  const features = concatenate<Values>(Stored, parts)
  const { window: _, ...inMemory } = data
  return pick({ ...inMemory, features, scale: 1, shift: 0 }, upTo(features.length / data.width), first, width)
}

function drawRows(words: Uint32Array, n: number, { firstRow = 0, weight }: PlacedRows, range: Site['range']): number[] {
  const rows: number[] = []
  for (let i = 0, count = words.length; i < count; i++) {
    const start = Math.floor((i * n) / count)
    const row = start - firstRow + Math.floor(((words[i] + 0.5) / 2 ** 32) * (Math.floor(((i + 1) * n) / count) - start))
    if (row >= range.start && row < range.end && weight?.[row] !== 0) rows.push(row)
  }
  return rows
}

/** The normalised values of some rows and columns. Floats and bytes need only float32. For other types, the whole sample decides later. */
function pick(data: PlacedRows, rows: readonly number[], first: number, width: number): Values {
  const { features, width: d, scale, shift } = visibleRows(data)
  const values = new (features instanceof Float32Array || features instanceof Uint8Array ? Float32Array : Float64Array)(rows.length * width)
  // Adding −0 keeps every value, also −0.
  const offset = features.constructor === values.constructor && scale === 1 && shift === 0 ? -0 : shift
  for (let i = 0, to = 0; i < rows.length; i++)
    for (let at = placeOf(data, rows[i]) * d + first, end = at + width; at < end; at++) values[to++] = features[at] * scale + offset
  return values
}

/** The random stream that chooses the sample. */
const sampleStream = 8
