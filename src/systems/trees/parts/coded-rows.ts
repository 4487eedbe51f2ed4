/**
 * Encodes rows for impurity-based trees. Each value becomes its index among the sorted values of its column, and targets become integers,
 * whose sums are exact. The workers of a process each encode some columns, and share the result.
 */
import { type Codes, type Growth, type GrowthKernels, mostCodes } from '../../../base/kernels/impurity.ts'
import { DataError } from '../../../base/errors.ts'
import type { F64, I32 } from '../../../base/memory/dtype.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape } from '../../../engine/roles/role.ts'
import { type ValueKind, valuesIn, widestKind } from './value-kind.ts'

/** Encoded training rows for trees. */
export interface CodedRows extends Codes {
  /** Class numbers, or regression targets as scaled integers. */
  readonly targets: I32 | F64
  /** `[offset, scale]`: a target y is stored as round((y − offset) · scale). */
  readonly origin: F64
  /** The number of columns that workers have claimed for encoding. */
  readonly taken: I32
}

/** Number of columns that are read at a time, which reduces the passes over row-major data. */
const together = 4

/** Allocates the codes of `rows` rows. */
export function layOutCodes(
  rows: number,
  { width: d, classes, featureDtype }: Pick<RoleShape, 'width' | 'classes' | 'featureDtype'>,
  allocate: Allocate,
): CodedRows {
  const most = Math.min(mostCodes, rows)
  const kind = widestKind(featureDtype)
  return {
    codes: allocate('uint8', 2 * rows * d, 'codes'),
    lowest: allocate(kind, most * d, 'lowest values'),
    highest: allocate(kind, most * d, 'highest values'),
    numCodes: allocate('int32', 2 * d, 'numbers of codes'),
    targets: classes > 0 ? allocate('int32', rows, 'classes') : allocate('float64', rows, 'values'),
    origin: allocate('float64', 2, 'origin'),
    taken: allocate('int32', 1, 'taken columns'),
  }
}

/** Allocates the memory to grow trees of at most `leaves` leaves (0: no limit) on `rows` rows. */
export function layOutGrowth(
  rows: number,
  leaves: number,
  { width: d, classes }: Pick<RoleShape, 'width' | 'classes'>,
  allocate: Allocate,
): Growth {
  return {
    weights: allocate('float64', rows, 'weights'),
    order: allocate('int32', rows, 'row numbers'),
    spare: allocate('int32', Math.max(32, rows), 'spare row numbers'),
    records: allocate('float64', 2 * rows, 'records'),
    items: allocate('float64', Math.max(3 * rows, (together / 2) * rows + 3072), 'items'),
    links: allocate('int32', Math.max(32, rows), 'links'),
    lists: allocate('int32', 4096 + 128, 'lists'),
    totals: allocate('float64', 3 * Math.max(classes, 1), 'sums'),
    choice: allocate('int32', 2 * d, 'order of columns'),
    frontier: allocate('float64', 8 * (leaves > 0 ? Math.min(leaves, rows) + 1 : 64), 'open nodes'),
    nodes: allocate('int32', 5 * rows, 'nodes'),
    leaves: allocate('float32', Math.max(classes, 1) * rows, 'leaves'),
    gains: allocate('float64', d, 'gains'),
    job: allocate('float64', 64, 'job'),
  }
}

/**
 * Encodes the columns of rows [start, end) that no other worker has claimed yet. Returns `into`, with thresholds of type `Kind`.
 * @param areCounts - If true, targets are only scaled, without an offset
 */
export function codeRows(
  kernels: GrowthKernels,
  data: PlacedRows,
  { start, end }: { readonly start: number; readonly end: number },
  into: CodedRows,
  scratch: Growth,
  Kind: ValueKind,
  areCounts = false,
): CodedRows {
  const { width: d, targetWidth } = data
  const coded = { ...into, lowest: valuesIn(Kind, into.lowest), highest: valuesIn(Kind, into.highest) }
  if (targetWidth !== 1)
    throw new DataError(`trees: the target cannot be learned — expected one class or value per row, got ${targetWidth || 'none'}`)
  const n = end - start
  for (let first = Atomics.add(into.taken, 0, together); first < d; first = Atomics.add(into.taken, 0, together)) {
    if (first === 0) readTargets(data, start, end, into, areCounts)
    const count = Math.min(together, d - first)
    if (Kind === Float64Array) {
      for (let f = first; f < first + count; f++) codeExactly(kernels, data, start, end, f, coded, scratch)
      continue
    }
    const block = new Float32Array(scratch.items.buffer, scratch.items.byteOffset, count * n)
    copyColumns(data, start * d + first, n, count, block)
    for (let j = 0; j < count; j++) kernels.code(block.subarray(j * n, (j + 1) * n), first + j, coded, scratch)
  }
  return coded
}

function copyColumns({ features, width, scale, shift }: PlacedRows, at: number, n: number, count: number, into: Float32Array): void {
  for (let row = 0; row < n; row++, at += width) for (let j = 0; j < count; j++) into[j * n + row] = features[at + j] * scale + shift
}

/** Encodes a float64 column. The float32 kernel gets the index of each value among the distinct values, instead of the value. */
function codeExactly(
  kernels: GrowthKernels,
  { features, width: d, scale, shift }: PlacedRows,
  start: number,
  end: number,
  f: number,
  into: CodedRows,
  scratch: Growth,
): void {
  const values = Float64Array.from({ length: end - start }, (_, row) => features[(start + row) * d + f] * scale + shift)
  const different = values.toSorted().filter((value, i, sorted) => value !== sorted[i - 1] && !Number.isNaN(value))
  const places = new Float32Array(scratch.items.buffer, scratch.items.byteOffset, values.length)
  for (const [row, value] of values.entries()) places[row] = Number.isNaN(value) ? Number.NaN : placeIn(different, value)
  kernels.code(places, f, into, scratch)
  const most = into.lowest.length / d
  for (const table of [into.lowest, into.highest]) {
    const own = table.subarray(f * most, (f + 1) * most)
    const ofCodes = new Float32Array(own.buffer, own.byteOffset, into.numCodes[f]).slice()
    for (const [code, place] of ofCodes.entries()) own[code] = different[place]
  }
}

/** The first index of a value in an ascending array. */
export function placeIn(rising: ArrayLike<number>, value: number): number {
  let [low, high] = [0, rising.length - 1]
  while (low < high) {
    const middle = (low + high) >> 1
    if (rising[middle] < value) low = middle + 1
    else high = middle
  }
  return low
}

/** Converts regression targets to integers, so that their sums do not depend on the order. */
function readTargets(
  { targets, weight }: PlacedRows,
  start: number,
  end: number,
  { targets: into, origin }: CodedRows,
  areCounts: boolean,
): void {
  const own = targets.subarray(start, end)
  if (into instanceof Int32Array) {
    into.set(own)
    return
  }
  // Large weights must not cost precision, so sums are exact only up to an average row weight of 1000.
  const ofAll = weight ? weight.subarray(start, end).reduce((a, b) => a + b, 0) : 0
  const divisor = Math.max(1, ofAll / own.length / 1000)
  let [low, high, sum] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0]
  for (let i = 0; i < own.length; i++) {
    const w = weight ? weight[start + i] : 1
    sum += Math.max(w / divisor, 1)
    if (w === 0) continue
    low = Math.min(low, own[i])
    high = Math.max(high, own[i])
  }
  const middle = areCounts ? 0 : (low + high) / 2
  const largest = Math.max(high - middle, middle - low)
  const unit = largest > 0 ? 2 ** Math.floor(51 - Math.log2(sum * largest)) : 1
  for (let i = 0; i < own.length; i++) into[i] = Math.round((own[i] - middle) * unit)
  origin.set([middle, unit])
}
