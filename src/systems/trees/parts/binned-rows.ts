/**
 * Bins the rows of a worker for gradient boosting. The workers may have different rows or different columns. In both cases they find the
 * cuts and the shared columns that a single worker would find, so the trees are the same, even if two splits have equal gains.
 */
import { blockRange } from '../../../base/block-range.ts'
import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { concatenate } from '../../../base/memory/concatenate.ts'
import { type Bins, numBins, type TreeKernels } from '../../../base/kernels/trees.ts'
import { upTo } from '../../../base/up-to.ts'
import { defineRecord } from '../../../engine/roles/records.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import { placeOf, visibleRows } from '../../../engine/rows/row-window.ts'
import { pooledQuantiles, sampleOfRanges } from '../../shared/pooled-quantiles.ts'
import { type BinEnds, type BinMemory, cutFeature, narrowed, sampleRows, valueBlocks } from './bins.ts'
import { allToAll } from './byte-exchange.ts'
import { type Groups, groupsOf, inColumnOrder, meet, partClashing, type PlacedColumns, placeColumns } from './placed-columns.ts'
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
  const { owners } = site
  const own = overColumns || owners ? site.columns : blockRange(d, site.worldSize, site.rank)
  const sample = yield* owners ? pooledSample(site) : sampleOf(site, kernels, overColumns === undefined && site.worldSize > 1)
  const isWide = sample.some((features) => valueKindOf({ features, width: 1, scale: 1, shift: 0 }) === Float64Array)
  const Kind = (yield* all.sumOf(Number(isWide))) > 0 ? Float64Array : Float32Array
  const [cuts, block] = [valuesIn(Kind, memory.cuts), valuesIn(Kind, memory.block)]
  const bothEnds = memory.ends && valuesIn(Kind, memory.ends)
  const isWhole = site.rows <= sampleRows && !owners
  const ends = bothEnds && { lowest: bothEnds.subarray(0, cuts.length), highest: bothEnds.subarray(cuts.length), isWhole }
  const flags = sample.map((values, at) => {
    const rows = cutFeature(values, own.start + at, maxBins, { cuts, ends }, memory.cutting)
    // A pooled sample does not show which features occur together.
    return owners || isApart(own.start + at) ? undefined : rows
  })
  // Each worker has filled some features, and the others are 0. A sum of the bits keeps every value as it is.
  for (const table of owners ? [] : [cuts, bothEnds])
    if (table) yield* site.sum(new Int32Array(table.buffer, table.byteOffset, table.byteLength / 4))
  for (const f of categorical) for (let c = 0; c < 255; c++) cuts[f * 256 + c] = c < 254 ? c + 0.5 : Number.POSITIVE_INFINITY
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

  for (let groups = groupsOf(site.worldSize > 1 && !owners ? (yield* gatherSets(all.gather, flags)).flat() : flags); ;) {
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

/** Columns with the distributions of all sites. No row leaves its site for them. */
function* pooledSample(site: Site<BinMemory>): Task<Values[]> {
  const { range, rows, width } = site
  const values = new Float32Array((range.end - range.start) * width)
  for (const some of valueBlocks(site, site.memory.block)) values.set(some.values, some.first * width)
  const counting = pooledQuantiles(values, { width, rows, ...site.owners! })
  let next = counting.next()
  for (; !next.done; next = counting.next()) yield* site.sum(next.value)
  return next.value.map((ranges) => sampleOfRanges(ranges, rows, Math.min(rows, sampleRows)))
}

/**
 * The columns of a sample that does not depend on the number of workers: one random row from each range of rows, unless its weight is 0.
 * @param isDivided - The workers have different rows, and each gets a block of the columns
 */
function* sampleOf(site: Site<BinMemory>, kernels: TreeKernels, isDivided: boolean): Task<Values[]> {
  const { data, rows: n, rank, worldSize, memory } = site
  const { draws } = memory
  const { weight, firstRow = 0 } = data
  const seesAll = !isDivided || (site.inPlace !== undefined && !data.window)
  const { start, end } = seesAll ? { start: 0, end: n } : site.range
  kernels.wordsOfRows(site.seed, sampleStream, 0, 0, draws)
  const drawn = draws.subarray(0, exportsOn(draws).drawSpacedRows(draws.byteOffset, draws.length, n, firstRow, start, end))
  const rows = weight ? drawn.filter((row) => weight[row] !== 0) : drawn
  const own = isDivided ? blockRange(data.width, worldSize, rank) : { start: 0, end: data.width }
  const width = own.end - own.start
  const columnOf = (part: Values, f: number): Values => part.subarray((f * part.length) / width, ((f + 1) * part.length) / width)
  const picked = pick(data, rows, seesAll ? own : site.columns, memory)
  if (seesAll) return upTo(width).map((f) => columnOf(picked, f))
  const Stored = picked.constructor as ValueKind
  const counts = new Float64Array(worldSize).fill(rows.length, rank, rank + 1)
  yield* site.sum(counts)
  const blocks = upTo(worldSize).map((to) => blockRange(data.width, worldSize, to))
  const sent = blocks.map((block) => picked.subarray(block.start * rows.length, block.end * rows.length))
  const parts = Array.from(counts, (count, from) => (from === rank ? sent[rank] : new Stored(count * width)))
  const lengthOf = (from: number, to: number): number => counts[from] * (blocks[to].end - blocks[to].start) * Stored.BYTES_PER_ELEMENT
  yield* allToAll(site, sent.map(bytesOf), parts.map(bytesOf), lengthOf)()
  const piecesOf = (f: number): Values[] => parts.map((part) => columnOf(part, f))
  return upTo(width).map((f) => concatenate<Values>(Stored, piecesOf(f)))
}

/**
 * The normalised values of some rows, column by column. Floats and bytes need only float32. For other types, the whole sample decides later.
 */
function pick(data: PlacedRows, rows: Int32Array, { start, end }: Site['columns'], { draws, cutting }: BinMemory): Values {
  const { features, width: d, scale, shift } = visibleRows(data)
  const n = rows.length
  const values = new (features instanceof Float32Array || features instanceof Uint8Array ? Float32Array : Float64Array)(n * (end - start))
  if (features instanceof Float32Array && scale === 1 && shift === 0 && !data.window) {
    const column = cutting.column.subarray(0, n)
    draws.set(rows)
    for (let f = start; f < end; f++) {
      exportsOn(draws).pickColumn(features.byteOffset + 4 * f, 4 * d, draws.byteOffset, n, column.byteOffset)
      values.set(column, (f - start) * n)
    }
    return values
  }
  for (let i = 0; i < n; i++)
    for (let at = placeOf(data, rows[i]) * d + start, to = i; to < values.length; to += n) values[to] = features[at++] * scale + shift
  return values
}

/** The random stream that chooses the sample. */
const sampleStream = 8
