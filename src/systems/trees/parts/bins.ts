/** Binning of rows. A feature has at most 255 bins, so a split search reads only 255 sums, and a value takes one byte instead of four. */
import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { type Bins, numBins } from '../../../base/kernels/trees.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site } from '../../../engine/roles/role.ts'
import { placeOf, visibleRows, windowStep } from '../../../engine/rows/row-window.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { type ValueKind, type Values, widestKind } from './value-kind.ts'

/** Maximum number of bins for values. One more bin is for missing values. */
export const mostBins = numBins - 1

/** Maximum size of the sample from which cuts are computed. */
export const sampleRows = 10_000

/** Number of rows that are converted to floats at a time, if they are stored as another type. */
const blockRows = windowStep

/** Without spare memory, a column-major copy of rows on the disk is kept only if the bins of all workers take at most this many bytes. */
const mostCopiedBytes = 2 ** 25

/** A view on the same memory for fewer columns. */
export function narrowed({ values, columns, width }: Bins, count: number): Bins {
  const fewer = Math.ceil(count / 4) * 4
  const length = (values.length / width) * fewer
  return { values: values.subarray(0, length), columns: columns.subarray(0, length), width: fewer }
}

/** The binned rows of one worker, and the cuts between the bins. */
export type BinMemory = ReturnType<typeof layOutBins>

/** Allocates the bins of one worker, which has at most `ownColumns` of the columns. */
export function layOutBins(shape: RoleShape, ownColumns: number, needsEnds: boolean, allocate: Allocate) {
  const { rows, ownRows, width: d, featureDtype: dtype, windowRows } = shape
  const width = Math.ceil(ownColumns / 4) * 4
  const copiedRows = windowRows && !shape.hasSpareMemory && rows * width > mostCopiedBytes ? 0 : ownRows
  return {
    bins: { values: allocate('uint8', ownRows * width, 'bins'), width, columns: allocate('uint8', copiedRows * width, 'columns of bins') },
    /** `[d, 256]`, ascending, padded with +∞. */
    cuts: allocate(widestKind(dtype), d * numBins, 'cuts'),
    /** Room for {@link BinEnds}, if thresholds are moved midway between the rows of their leaf. */
    ends: needsEnds ? allocate(widestKind(dtype), 2 * d * numBins, 'ends of bins') : undefined,
    places: { of: allocate('int32', d, 'places of features'), clashes: allocate('int32', width, 'clashes') },
    /** One random word for each row of the sample. */
    draws: allocate('int32', Math.min(rows, sampleRows), 'random words'),
    cutting: layOutCutting(Math.min(rows, sampleRows), allocate),
    /** A buffer for some rows, with the element type of the cuts. */
    block: allocate(widestKind(dtype), blockRows * ownColumns, 'block of rows'),
  }
}

/** The smallest and the largest value of each bin in the sample, `[d, 256]`. */
export interface BinEnds {
  readonly lowest: Values
  readonly highest: Values
  /** Whether the sample contains all rows that have a weight. */
  readonly isWhole: boolean
}

/** A threshold midway between two neighbouring values, in the precision of the cuts. */
export function between(below: number, above: number, cuts: Values): number {
  const middle = below / 2 + above / 2
  const stored = cuts instanceof Float32Array ? Math.fround(middle) : middle
  return stored < above ? stored : below
}

type CutMemory = ReturnType<typeof layOutCutting>

/** Allocates the buffers for one feature of a sample. */
export function layOutCutting(rows: number, allocate: Allocate) {
  return {
    column: allocate('float32', rows, 'sampled values'),
    codes: allocate('uint8', 64 * Math.ceil(rows / 32), 'bins of sampled values'),
    lowest: allocate('float32', numBins, 'lowest values of bins'),
    highest: allocate('float32', numBins, 'highest values of bins'),
    pairs: allocate('int32', 4 * rows, 'sorted values'),
    counts: allocate('int32', 6144, 'counts of digits'),
  }
}

/**
 * Computes the cuts of feature f from a sample of its values. A feature with few distinct values is cut between all of them. Otherwise the
 * bins hold equal parts of the sample.
 * @param maxBins - 2 to 255
 * @returns a bit set of the rows above the first cut, unless there is a second cut or a missing value
 */
export function cutFeature(
  sample: Values,
  f: number,
  maxBins: number,
  { cuts, ends }: { readonly cuts: Values; readonly ends?: BinEnds | undefined },
  { column, codes, lowest, highest, pairs, counts }: CutMemory,
): Int32Array | undefined {
  const wasm = exportsOn(codes)
  // The kernel sorts float32, so it gets the positions of wider values.
  const sorted = cuts instanceof Float64Array ? sample.toSorted() : undefined
  if (sorted) writePlaces(sorted, column)
  else column.set(sample)
  const found = wasm.codeColumn(column.byteOffset, sample.length, maxBins, ...addressesOf(codes, lowest, highest, pairs, counts))
  const [low, high] = [lowest, highest].map((table) => {
    const used = table.subarray(0, Math.max(found, ~found))
    return sorted ? Float64Array.from(used, (place) => sorted[place]) : used
  })
  cuts.fill(Number.POSITIVE_INFINITY, f * numBins, (f + 1) * numBins)
  for (let bin = 1; bin < low.length; bin++) cuts[f * numBins + bin - 1] = between(high[bin - 1], low[bin], cuts)
  ends?.lowest.set(low, f * numBins)
  ends?.highest.set(high, f * numBins)
  if (found < 0 || found > 2) return undefined
  // The codes of wider values are in sorted order so far.
  if (sorted) for (let row = 0; row < sample.length; row++) codes[2 * row] = Number(sample[row] > high[0])
  const words = Math.ceil(sample.length / 32)
  wasm.packCodes(codes.fill(0, 2 * sample.length).byteOffset, 32 * words, pairs.byteOffset)
  return pairs.slice(0, words)
}

/** Writes the first position of each sorted value, or NaN for a missing one. */
function writePlaces(sorted: Values, into: Float32Array): void {
  for (let at = 0; at < sorted.length; at++)
    into[at] = Number.isNaN(sorted[at]) ? Number.NaN : at > 0 && sorted[at] === sorted[at - 1] ? into[at - 1] : at
}

/** One pass over the rows of a worker, as values of the same type as `block`. `first` counts from the start of its range. */
export function* valueBlocks(
  { data, range }: Pick<Site, 'data' | 'range'>,
  block: Values,
): Generator<{ readonly first: number; readonly values: Values; readonly targets: ArrayLike<number> }> {
  const rows = visibleRows(data)
  for (let row = range.start; row < range.end; row += blockRows) {
    const count = Math.min(blockRows, range.end - row)
    const place = placeOf(data, row, row + count, range.end)
    const values = rowsAs<Values>(block.constructor as ValueKind, rows, place, place + count, block)
    yield { first: row - range.start, values, targets: rows.targets.subarray(place, place + count) }
  }
}
