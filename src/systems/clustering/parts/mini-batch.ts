/** One step of mini-batch k-means: assign some rows to their nearest centres, and move the centres towards them. */
import { countOf, numberAt, type RowNumbers } from '../../../data/rows/row-numbers.ts'
import { kernelsFor } from '../../../base/kernels/load.ts'
import { lloydScratchBytes, surveyBytes } from '../../../base/kernels/scratch.ts'
import type { F32, F64, U8 } from '../../../base/memory/dtype.ts'
import { Segment } from '../../../base/memory/segment.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { nearRows } from '../../shared/near-rows.ts'
import type { Start } from './starting-centres.ts'
import { middleOf } from './middle-of.ts'
import { addSparseRow, SparseCentres } from './sparse-centres.ts'

/** `statistic` has k·d sums of rows, k counts, and one element for the inertia. */
type BatchMemory = ReturnType<typeof layOutBatch> & { readonly statistic: F64 }

/** Allocates the arrays for a batch of at most `batchRows` rows. All but `labels` are for the kernels of dense rows. */
export function layOutBatch(
  { k, width, batchRows, isSparse }: { readonly k: number; readonly width: number; readonly batchRows: number; readonly isSparse: boolean },
  allocate: Allocate,
) {
  const denseWidth = isSparse ? 0 : width
  return {
    numbers: allocate('int32', batchRows, 'row numbers of a batch'),
    labels: allocate('int32', batchRows, 'labels'),
    block: allocate('float32', batchRows * denseWidth, 'rows of a batch'),
    centers: allocate('float32', k * denseWidth, 'centres'),
    sums: allocate('float64', k * (denseWidth + 1), 'sums and counts'),
    survey: allocate('uint8', surveyBytes(batchRows, denseWidth), 'row survey'),
    scratch: allocate('uint8', lloydScratchBytes(k, denseWidth), 'kernel scratch'),
  }
}

/** Sparse or dense rows, matching `isSparse` of {@link layOutBatch}. */
export type BatchRows = Pick<PlacedRows, 'features' | 'sparse' | 'scale'>

/** Assigns rows to centres. */
export interface Batches {
  /** Clears the statistic, and reads the centres as they are now. */
  begin(): void
  /** Adds rows to the statistic, and writes their labels. Returns their inertia. @param weights - One for each of these rows (default: 1) */
  add(data: BatchRows, numbers: RowNumbers, weights?: ArrayLike<number>): number
}

/** Assigns batches to `start.centres`, which the caller moves. The origin of sparse rows must be 0. */
export function openBatches(memory: BatchMemory, start: Start): Batches {
  if (memory.block.length === 0) return sparseBatches(memory, start)
  const { statistic, labels, centers, sums, scratch } = memory
  const kernels = kernelsFor(Segment.of(scratch) as Segment)
  const d = start.origin.length
  const k = centers.length / d
  const hasOrigin = start.origin.some((value) => value !== 0)

  function isReadable(data: BatchRows): data is BatchRows & { readonly features: F32 | U8 } {
    const { features, scale } = data
    const isPlain = features instanceof Uint8Array || (features instanceof Float32Array && scale === 1)
    return isPlain && !hasOrigin && features.buffer === scratch.buffer
  }

  /** The kernel copies random rows faster, because their cache misses overlap. It also converts bytes faster. */
  function blockOf(data: BatchRows, numbers: RowNumbers): F32 {
    if (!isReadable(data)) return nearRows(data, numbers, start.origin, memory.block)
    const rows = memory.numbers.subarray(0, countOf(numbers))
    const rowAt = numberAt(numbers)
    for (let i = 0; i < rows.length; i++) rows[i] = rowAt(i)
    kernels.gather(data.features, rows, d, memory.block, data.scale, 0)
    return memory.block.subarray(0, rows.length * d)
  }

  /** Consecutive rows need no copy if the kernels can read them. */
  function inPlace(data: BatchRows, numbers: RowNumbers): BatchRows['features'] | undefined {
    return 'start' in numbers && isReadable(data) ? data.features.subarray(numbers.start * d, numbers.end * d) : undefined
  }

  return {
    begin() {
      statistic.fill(0)
      centers.set(start.centres)
    },
    add(data, numbers, weights) {
      const stored = weights ? undefined : inPlace(data, numbers)
      const [block, scale] = stored ? [stored, data.scale] : [blockOf(data, numbers), 1]
      if (block.length === 0) return 0
      const survey = kernels.survey(block, 0, block.length / d, d, memory.survey)
      const inertia = kernels.lloyd(block, scale, survey, centers, k, sums.fill(0), sums.subarray(k * d), labels, scratch)
      if (weights) return addWeighted(memory, weights, d)
      for (let at = 0; at < sums.length; at++) statistic[at] += sums[at]
      return inertia
    },
  }
}

/** Adds the labelled rows of `block` to the statistic. Returns Σ w·|x − m|². */
function addWeighted({ block, centers, labels, statistic }: BatchMemory, weights: ArrayLike<number>, d: number): number {
  let inertia = 0
  for (let row = 0; row < weights.length; row++) {
    const weight = weights[row]
    let squares = 0
    for (let from = row * d, to = labels[row] * d; from < (row + 1) * d; from++, to++) {
      squares += (block[from] - centers[to]) ** 2
      statistic[to] += weight * block[from]
    }
    statistic[centers.length + labels[row]] += weight
    inertia += weight * squares
  }
  return inertia
}

function sparseBatches({ statistic, labels }: BatchMemory, { origin, centres }: Start): Batches {
  const d = origin.length
  const k = centres.length / d
  const table = new SparseCentres(k, d, middleOf(centres, k, d))
  return {
    begin() {
      statistic.fill(0)
      table.set(centres)
    },
    add(data, numbers, weights) {
      const rows = { ...data.sparse!, scale: data.scale }
      const rowAt = numberAt(numbers)
      let inertia = 0
      for (let i = 0; i < countOf(numbers); i++) {
        const row = rowAt(i)
        const weight = weights ? weights[i] : 1
        const label = table.nearest(rows, row)
        labels[i] = label
        addSparseRow(rows, row, weight, statistic, label * d)
        statistic[k * d + label] += weight
        inertia += weight * table.distance(rows, row, label)
      }
      return inertia
    },
  }
}

/** Moves each centre to the mean of all rows ever assigned to it. @param seen - The count of these rows per centre, which is updated */
export function moveCentres(centres: Float64Array, seen: Float64Array, statistic: Float64Array): void {
  const d = centres.length / seen.length
  for (let c = 0; c < seen.length; c++) {
    const count = statistic[centres.length + c]
    if (count === 0) continue
    seen[c] += count
    for (let at = c * d; at < (c + 1) * d; at++) centres[at] += (statistic[at] - count * centres[at]) / seen[c]
  }
}
