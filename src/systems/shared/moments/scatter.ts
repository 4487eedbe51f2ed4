/**
 * The scatter matrix Σ w·(x − m)(x − m)ᵀ over the rows of all workers (Chan, Golub, LeVeque 1979). Each worker uses its own origin, so
 * that timestamps keep their precision. The scatter between the workers' means is added afterwards.
 */
import { copySparse } from '../../../data/sparse.ts'
import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { padded, productKernels, scatterBytes } from '../../../base/kernels/products.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { hasOrtLibrary } from '../../../nn/runtime/ort-library.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, Task } from '../../../engine/roles/role.ts'
import { MomentSum, slotsOf } from './moment-sum.ts'
import { type Mean, mergedMean } from './merged-mean.ts'
import { addBlocks, layOutBlocks } from './native-scatter.ts'
import { setOrigin } from './origin.ts'
import { partsOf, visibleRows } from '../../../engine/rows/row-window.ts'

/** The arrays that a worker needs besides its rows. */
export type ScatterMemory = ReturnType<typeof layOutScatter>

/** Sparse rows that are made dense at a time. */
const blockRows = 256

export function layOutScatter(shape: Pick<RoleShape, 'width' | 'worldSize' | 'owners'>, allocate: Allocate) {
  const { width } = shape
  return {
    gram: allocate('float64', padded(width) ** 2, 'products of columns'),
    sums: allocate('float64', padded(width), 'sums of columns'),
    origin: allocate('float64', padded(width), 'origins of columns'),
    /** A dense copy of some sparse rows. */
    block: allocate('float64', blockRows * width, 'block of rows'),
    scratch: allocate('uint8', scatterBytes(width), 'kernel scratch'),
    blocks: layOutBlocks(width, allocate),
    /** See {@link MomentSum}. */
    statistic: allocate('float64', (width * (width + 1)) / 2 + slotsOf(shape) * (width + 1), 'statistic'),
  }
}

type Rows = Pick<Site, 'data' | 'width' | 'rank' | 'worldSize' | 'sum' | 'owners'>

/**
 * Computes the scatter matrix of rows `[start, end)` of all workers.
 * @param into - Receives the lower triangle, `[width, width]`; it must be in the segment of `memory`, and may overlap its `gram`
 * @param digits - `few`: for float32 rows, eight digits relative to the largest products are enough
 * @param fromOwner - If one worker has all these rows, this broadcast replaces the sums
 */
export function* scatterOfAll(
  site: Rows,
  memory: ScatterMemory,
  { start, end }: Site['range'],
  into: F64,
  digits: 'all' | 'few' = 'all',
  fromOwner?: (statistic: F64) => Task,
): Task<Mean> {
  const { width: d } = site
  const total = new MomentSum(site, memory.statistic, d)
  const [{ slots, ownSlot }] = total.groups
  pack(memory, addRows(site, memory, start, end, digits), d, ownSlot)
  yield* fromOwner ? fromOwner(memory.statistic) : total.run(site.sum)
  const all = mergedMean(slots, d)
  unpack(memory, slots, all, into)
  return all
}

/** Packs this worker's result for the all-reduce. */
function pack({ statistic, gram, sums, origin }: ScatterMemory, weight: number, d: number, slot: F64): void {
  statistic.fill(0)
  if (weight === 0) return
  exportsOn(gram).packScatter(gram.byteOffset, padded(d), sums.byteOffset, weight, d, statistic.byteOffset)
  slot[0] = weight
  for (let j = 0; j < d; j++) slot[1 + j] = origin[j] + sums[j] / weight
}

/** Combines the workers' scatter matrices, each about its own mean, into the one about the overall mean. It overwrites `sums`. */
function unpack({ statistic, sums: apart }: ScatterMemory, ranks: F64, all: Mean, into: F64): void {
  const d = all.mean.length
  const wasm = exportsOn(statistic)
  wasm.unpackScatter(statistic.byteOffset, d, into.byteOffset)
  for (let of = 0; of < ranks.length; of += d + 1) {
    const own = ranks[of]
    if (own === 0 || own === all.weight) continue
    for (let j = 0; j < d; j++) apart[j] = ranks[of + 1 + j] - all.mean[j]
    wasm.addOuterProduct(apart.byteOffset, own, d, into.byteOffset)
  }
}

/** Sums products and values relative to the origin, which then includes the shift of the rows. @returns the total weight */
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

/** From this many multiplications on, ONNX Runtime is worth its start-up time. */
const nativeSize = 2 ** 31

/** Adds rows with `addBlocks` if it is available, faster and precise enough. @returns the first row that was not added */
function addNatively(
  data: Rows['data'],
  { gram, sums, origin, blocks }: ScatterMemory,
  range: Site['range'],
  digits: 'all' | 'few',
): number {
  const { features, weight, width: d, scale } = visibleRows(data)
  const isLarge = (range.end - range.start) * d ** 2 >= nativeSize
  if (weight || range.end - range.start < blockRows) return range.start
  if (!(features instanceof Uint8Array || (digits === 'few' && features instanceof Float32Array && isLarge && hasOrtLibrary())))
    return range.start
  for (let j = 0; j < d; j++) blocks.origin[j] = origin[j] / scale
  const rest = addBlocks({ ...data, features }, blocks, range, gram, sums)
  let most = 0
  for (let j = 0; j < d; j++) most = Math.max(most, gram[j * (padded(d) + 1)] / scale ** 2)
  if (most > 1e-24 && most < Number.POSITIVE_INFINITY) return rest
  // The squares overflowed or underflowed float32, so discard the result.
  gram.fill(0)
  sums.fill(0)
  return range.start
}
