/**
 * Products of columns about their mean, Σ w·(x − m)(x − m)ᵀ, over the rows of all ranks in one exchange (Chan, Golub, LeVeque 1979): each rank counts from
 * values of its own, so that columns of time stamps keep their digits, and what lies between the means of ranks is added afterwards.
 * @packageDocumentation
 */
import { copySparse } from '../../data/sparse.ts'
import type { ColumnMemory } from '../../kernels/columns.ts'
import { padded, productKernels, scatterBytes } from '../../kernels/products.ts'
import type { F64, U8 } from '../../memory/dtype.ts'
import { hasOrtLibrary } from '../../runtime/ort-library.ts'
import type { Allocate } from '../../train/buffers/buffers.ts'
import type { RoleShape, Site, Task } from '../../train/roles/role.ts'
import { type Mean, mergedMean } from './merged-mean.ts'
import { addBlocks, layOutBlocks } from './native-scatter.ts'
import { setOrigin } from './origin.ts'
import { partsOf, visibleRows } from '../../train/rows/row-window.ts'

/** What a rank needs beside its rows. */
export interface ScatterMemory {
  readonly gram: F64
  readonly sums: F64
  readonly origin: F64
  /** Some sparse rows, dense. */
  readonly block: F64
  readonly scratch: U8
  readonly blocks: ColumnMemory
  /** `[packed upper triangle of the products | weight and mean of each rank]`, what is summed. */
  readonly statistic: F64
}

/** Columns that are turned into rows at a time. */
const tile = 16

/** Sparse rows that are made dense at a time. */
const blockRows = 256

export function layOutScatter({ width, worldSize }: Pick<RoleShape, 'width' | 'worldSize'>, allocate: Allocate): ScatterMemory {
  return {
    gram: allocate('float64', padded(width) ** 2, 'products of columns'),
    sums: allocate('float64', padded(width), 'sums of columns'),
    origin: allocate('float64', padded(width), 'origins of columns'),
    block: allocate('float64', blockRows * width, 'block of rows'),
    scratch: allocate('uint8', scatterBytes(width), 'kernel scratch'),
    blocks: layOutBlocks(width, allocate),
    statistic: allocate('float64', (width * (width + 1)) / 2 + worldSize * (width + 1), 'statistic'),
  }
}

type Rows = Pick<Site, 'data' | 'width' | 'rank' | 'worldSize' | 'sum'>

/**
 * Adds up rows `[start, end)` of every rank.
 * @param into - `[width, width]`: on and below the diagonal the products
 * @param digits - `few`: eight of the largest products will do, where the rows are float32
 */
export function* scatterOfAll(
  site: Rows,
  memory: ScatterMemory,
  { start, end }: Site['range'],
  into: Float64Array,
  digits: 'all' | 'few' = 'all',
): Task<Mean> {
  const { width: d, rank, worldSize } = site
  const { statistic } = memory
  const packed = statistic.length - worldSize * (d + 1)
  const weight = addRows(site, memory, start, end, digits)
  pack(memory, weight, d, packed + rank * (d + 1))
  yield* site.sum(statistic)
  const ranks = statistic.subarray(packed)
  const all = mergedMean(ranks, d)
  unpack(statistic, ranks, all, into)
  return all
}

// Loops of their own functions: those of a generator are interpreted as long as it runs.

/** What a rank has found, ready to be summed. @param at - Where its weight and mean stand */
function pack({ statistic, gram, sums, origin }: ScatterMemory, weight: number, d: number, at: number): void {
  statistic.fill(0)
  if (weight === 0) return
  for (let i = 0, to = 0; i < d; i++)
    for (let j = i, from = i * padded(d); j < d; j++) statistic[to++] = gram[from + j] - (sums[i] * sums[j]) / weight
  statistic[at] = weight
  for (let j = 0; j < d; j++) statistic[at + 1 + j] = origin[j] + sums[j] / weight
}

/** The products about the mean of all rows, from those of each rank about its own. */
function unpack(products: F64, ranks: F64, all: Mean, into: Float64Array): void {
  const d = all.mean.length
  // Some columns of a few rows at a time: what is read along rows is written along columns.
  for (let right = 0; right < d; right += tile)
    for (let i = 0; i < Math.min(d, right + tile); i++) {
      const row = i * d - (i * (i + 1)) / 2
      for (let j = Math.max(i, right); j < Math.min(d, right + tile); j++) into[j * d + i] = products[row + j]
    }
  for (let of = 0; of < ranks.length; of += d + 1) {
    const own = ranks[of]
    if (own === 0 || own === all.weight) continue
    const apart = all.mean.map((mean, j) => ranks[of + 1 + j] - mean)
    for (let i = 0; i < d; i++) for (let j = 0; j <= i; j++) into[i * d + j] = into[i * d + j] + own * apart[i] * apart[j]
  }
}

/** @returns what the rows weigh. Products and sums are about the origin, which has the shift of the rows in it. */
function addRows({ data, width: d }: Rows, memory: ScatterMemory, start: number, end: number, digits: 'all' | 'few'): number {
  const { gram, sums, origin, block, scratch } = memory
  gram.fill(0)
  sums.fill(0)
  const { sparse, weight: weights, shift } = data
  setOrigin(data, d, { start, end }, origin, 1)
  if (sparse) {
    const kernels = productKernels({ features: block, width: d, scale: data.scale })
    for (let first = start; first < end; first += blockRows) {
      const last = Math.min(end, first + blockRows)
      copySparse(sparse, d, { start: first, end: last }, block.subarray(0, (last - first) * d))
      kernels.scatter(0, last - first, origin, weights?.subarray(first, last), gram, sums, scratch)
    }
  } else {
    const visible = visibleRows(data)
    const kernels = productKernels(visible)
    const rest = addNatively(data, memory, { start, end }, digits)
    for (const part of partsOf(data, { start: rest, end }))
      kernels.scatter(part.start, part.end, origin, visible.weight, gram, sums, scratch)
  }
  for (let j = 0; j < d; j++) origin[j] = origin[j] + shift
  if (weights === undefined) return end - start
  let weight = 0
  for (let row = start; row < end; row++) weight += weights[row]
  return weight
}

/** Multiplications from which on the native library is worth its start. */
const nativeSize = 2 ** 31

/** Adds the rows that ONNX Runtime multiplies sooner, where it can be had and has the digits. @returns the first row that is left */
function addNatively(
  data: Rows['data'],
  { gram, sums, origin, blocks }: ScatterMemory,
  range: Site['range'],
  digits: 'all' | 'few',
): number {
  const { features, weight, width: d, scale } = visibleRows(data)
  const fits = features instanceof Uint8Array || (digits === 'few' && features instanceof Float32Array)
  if (!fits || weight || (range.end - range.start) * d ** 2 < nativeSize || !hasOrtLibrary()) return range.start
  for (let j = 0; j < d; j++) blocks.origin[j] = origin[j] / scale
  const rest = addBlocks({ ...data, features }, blocks, range, gram, sums)
  let most = 0
  for (let j = 0; j < d; j++) most = Math.max(most, gram[j * (padded(d) + 1)] / scale ** 2)
  if (most > 1e-24 && most < Number.POSITIVE_INFINITY) return rest
  // Squares of the largest and of the smallest numbers are none of float32.
  gram.fill(0)
  sums.fill(0)
  return range.start
}
