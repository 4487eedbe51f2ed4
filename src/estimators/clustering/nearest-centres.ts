/** Assigns the rows of a dataset to centres `[k, d]`, block by block. Lazy rows stay on the disk, and sparse rows stay sparse. */
import type { Dataset } from '../../data/dataset.ts'
import { sparseBlocks, tensorBlocks } from '../../data/disk/blocks.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { isSparse } from '../../data/sparse.ts'
import { middleOf } from '../../systems/clustering/parts/middle-of.ts'
import { shifted } from '../../systems/clustering/parts/shifted.ts'
import { SparseCentres } from '../../systems/clustering/parts/sparse-centres.ts'
import { highestClass } from '../../systems/shared/highest-class.ts'
import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'

/** The nearest centre of every row. */
export function nearestCentres(centres: NamedTensor, data: Dataset): Int32Array {
  const all = new Int32Array(data.rows)
  let first = 0
  for (const { labels } of assigned(centres, data)) {
    all.set(labels, first)
    first += labels.length
  }
  return all
}

/** Sum of the squared distances of the rows from their nearest centres. */
export function inertiaOf(centres: NamedTensor, data: Dataset, weights?: ArrayLike<number>): number {
  let [sum, row] = [0, 0]
  for (const { labels, distance } of assigned(centres, data))
    for (let i = 0; i < labels.length; i++, row++) sum += distance(i) * (weights?.[row] ?? 1)
  return sum
}

interface AssignedBlock {
  readonly labels: Int32Array
  /** Squared distance of a row of the block from its centre. */
  readonly distance: (row: number) => number
}

function assigned(centres: NamedTensor, data: Dataset): Iterable<AssignedBlock> {
  return isSparse(data.features) ? assignedSparse(centres, data) : assignedDense(centres, data)
}

const blockRows = 4096

function* assignedDense({ values: centres, shape: [k = 0, d = 0] }: NamedTensor, data: Dataset): Generator<AssignedBlock> {
  const { normalize } = data
  // 2x·c − |c|² would lose the precision of timestamps, so such columns are measured from an origin. Other columns keep the origin 0, which
  // is faster for zeros.
  const origin = middleOf(centres, k, d)
  const apart = new Float64Array(centres).map((value, at) => value - origin[at % d])
  const squares = new Float64Array(k).map((_, c) => -apart.subarray(c * d, (c + 1) * d).reduce((sum, value) => sum + value * value, 0))
  const twice = apart.map((value) => 2 * value)
  const scores = new Float64Array(Math.min(data.rows, blockRows) * k)
  for (const { block } of tensorBlocks(data.features))
    for (const { start, end } of cutRange({ start: 0, end: block.shape[0] }, blockRows)) {
      const [rows, values] = [end - start, block.values.subarray(start * d, end * d)]
      const features = { dtype: block.dtype, shape: [rows, d], values } as Dataset['features']
      const labels = highestClass(multiplyRows({ features, rows, normalize }, twice, squares, origin, scores.subarray(0, rows * k)), k)
      const distance = (row: number): number => {
        const { scale, shift } = normalize
        let sum = 0
        for (let j = 0, of = labels[row] * d; j < d; j++) sum += (values[row * d + j] * scale + shift - centres[of + j]) ** 2
        return sum
      }
      yield { labels, distance }
    }
}

function* assignedSparse({ values, shape: [k = 0, d = 0] }: NamedTensor, data: Dataset): Generator<AssignedBlock> {
  const { scale, shift } = data.normalize
  const centres = shifted(values, -shift, new Float64Array(k * d))
  const table = new SparseCentres(k, d, middleOf(centres, k, d)).set(centres)
  for (const block of sparseBlocks(data.features, { start: 0, end: data.rows })) {
    const rows = { ...block, scale }
    const labels = new Int32Array(rows.starts.length - 1).map((_, row) => table.nearest(rows, row))
    yield { labels, distance: (row) => table.distance(rows, row, labels[row]) }
  }
}
