/** Binning of rows. A feature has at most 255 bins, so a split search reads only 255 sums, and a value takes one byte instead of four. */
import { type Bins, numBins, type Places } from '../../../base/kernels/trees.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site } from '../../../engine/roles/role.ts'
import { placeOf, visibleRows, windowStep } from '../../../engine/rows/row-window.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { placeIn } from './coded-rows.ts'
import { type ValueKind, type Values, widestKind } from './value-kind.ts'

/** Maximum number of bins for values. One more bin is for missing values. */
export const mostBins = numBins - 1

/** Maximum size of the sample from which cuts are computed. */
export const sampleRows = 10_000

/** Number of rows that are converted to floats at a time, if they are stored as another type. */
const blockRows = windowStep

/** If the rows are on the disk, a column-major copy of the bins is kept only if those of all workers take at most this many bytes. */
const mostCopiedBytes = 2 ** 25

/** A view on the same memory for fewer columns. */
export function narrowed({ values, columns, width }: Bins, count: number): Bins {
  const fewer = Math.ceil(count / 4) * 4
  const length = (values.length / width) * fewer
  return { values: values.subarray(0, length), columns: columns.subarray(0, length), width: fewer }
}

/** The binned rows of one worker, and the cuts between the bins. */
export interface BinMemory {
  readonly bins: Bins
  /** `[d, 256]`, ascending, padded with +∞. */
  readonly cuts: Values
  /** Room for {@link BinEnds}, if thresholds are moved midway between the rows of their leaf. */
  readonly ends: Values | undefined
  readonly places: Places & { readonly clashes: I32 }
  /** One random word for each row of the sample. */
  readonly draws: I32
  /** A buffer for some rows, with the element type of the cuts. */
  readonly block: Values
}

/** Allocates the bins of one worker, which has at most `ownColumns` of the columns. */
export function layOutBins(shape: RoleShape, ownColumns: number, needsEnds: boolean, allocate: Allocate): BinMemory {
  const { rows, ownRows, width: d, featureDtype: dtype, windowRows } = shape
  const width = Math.ceil(ownColumns / 4) * 4
  const copiedRows = windowRows && rows * width > mostCopiedBytes ? 0 : ownRows
  return {
    bins: { values: allocate('uint8', ownRows * width, 'bins'), width, columns: allocate('uint8', copiedRows * width, 'columns of bins') },
    cuts: allocate(widestKind(dtype), d * numBins, 'cuts'),
    ends: needsEnds ? allocate(widestKind(dtype), 2 * d * numBins, 'ends of bins') : undefined,
    places: { of: allocate('int32', d, 'places of features'), clashes: allocate('int32', width, 'clashes') },
    draws: allocate('int32', Math.min(rows, sampleRows), 'random words'),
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

/**
 * Computes the cuts of each feature from a sample `[n, d]`. A feature with few distinct values is cut between all of them. Otherwise the
 * bins hold equal parts of the sample.
 * @param maxBins - 2 to 255
 * @param cuts - Receives the cuts, `[d, 256]`
 * @param ends - If given, receives the smallest and largest value of each bin
 */
export function cutsOf(sample: Values, d: number, maxBins: number, cuts: Values, ends?: BinEnds): void {
  const n = sample.length / d
  const column = new (sample.constructor as ValueKind)(n)
  cuts.fill(Number.POSITIVE_INFINITY)
  for (let f = 0; f < d; f++) {
    const values = column.subarray(0, copyPresent(sample, f, d, column))
    sort(values)
    const isFew = hasFew(values, maxBins)
    for (let bin = 0, first = 0, at = f * numBins; first < values.length; bin++, at++) {
      const least = isFew ? 1 : Math.ceil((values.length - first) / (maxBins - bin))
      const next = endOfEqual(values, first + least - 1)
      if (next < values.length) cuts[at] = between(values[next - 1], values[next], cuts)
      if (ends) [ends.lowest[at], ends.highest[at]] = [values[first], values[next - 1]]
      first = next
    }
  }
}

/** Copies the values of feature f that are not missing, and returns their number. */
function copyPresent(sample: Values, f: number, d: number, into: Values): number {
  let count = 0
  for (let at = f; at < sample.length; at += d) if (!Number.isNaN(sample[at])) into[count++] = sample[at]
  return count
}

/** The first position in a sorted column whose value is above that at `at`, or its length. */
function endOfEqual(column: Values, at: number): number {
  let end = column[at + 1] === column[at] ? column.length : at + 1
  for (let low = at + 1; low < end; ) {
    const middle = (low + end) >> 1
    if (column[middle] === column[at]) low = middle + 1
    else end = middle
  }
  return end
}

/** Sorts numbers other than NaN. V8 sorts integers three times as fast as floats, and their bits differ in order only below 0. */
function sort(values: Values): void {
  if (values instanceof Float64Array) return void values.sort()
  const bits = new Int32Array(values.buffer, values.byteOffset, values.length).sort()
  bits.subarray(0, bits[bits.length - 1] < 0 ? bits.length : placeIn(bits, 0)).reverse()
}

/** Whether a sorted column has at most this many distinct values. */
function hasFew(column: Values, most: number): boolean {
  let at = 0
  for (let count = 0; count < most && at < column.length; count++) at = endOfEqual(column, at)
  return at === column.length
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
