/** Compares rows with centres `[k, d]` in float64, block by block, using |x − c|² = |x|² − 2x·c + |c|². Lazy rows stay on the disk. */
import { isSparse, sparseOf } from '../../data/sparse.ts'
import { middleOf } from '../../systems/clustering/parts/middle-of.ts'
import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import type { Graph } from '../form.ts'
import type { RowsInMemory } from '../new-columns.ts'
import { Doubles } from '../doubles.ts'
import { transposed } from '../matrix.ts'
import type { Dataset } from '../../data/dataset.ts'
import { sparseBlocks, tensorBlocks } from '../../data/disk/blocks.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { shifted } from '../../systems/clustering/parts/shifted.ts'
import { SparseCentres } from '../../systems/clustering/parts/sparse-centres.ts'
import { highestClass } from '../../systems/shared/highest-class.ts'
import type { SplitTask } from '../../data/splits/over-splits.ts'

/** −2c and |c|², measured from an origin near the centres, because the squares would lose precision far from 0. */
function termsOf({ values, shape: [k = 0, d = 0] }: NamedTensor, far?: number) {
  const origin = middleOf(values, k, d, far)
  const apart = new Float64Array(values).map((value, at) => value - origin[at % d])
  const squares = new Float64Array(k).map((_, c) => apart.subarray(c * d, (c + 1) * d).reduce((sum, value) => sum + value * value, 0))
  return { k, d, origin, squares, weights: apart.map((value) => -2 * value) }
}

/** Returns a function that computes the Euclidean distances of a block of rows, `[rows, k]`. Sparse rows stay sparse. */
export function centreDistances(centres: NamedTensor): (block: RowsInMemory) => F64 {
  const { k, d, origin, squares, weights } = termsOf(centres, 100)
  return (block) => {
    const distances = multiplyRows(block, weights, squares, origin)
    const { scale, shift } = block.normalize
    const sparse = sparseOf(block.features)
    const { values } = sparse ?? block.features
    const zeros = origin.map((value) => shift - value)
    const ofZeros = sparse ? zeros.reduce((sum, value) => sum + value * value, 0) : 0
    for (let row = 0; row < block.rows; row++) {
      let square = ofZeros
      if (sparse)
        for (let at = sparse.starts[row]; at < sparse.starts[row + 1]; at++)
          square += values[at] * scale * (values[at] * scale + 2 * zeros[sparse.columns[at]])
      else for (let j = 0; j < d; j++) square += (values[row * d + j] * scale + zeros[j]) ** 2
      for (let at = row * k; at < (row + 1) * k; at++) distances[at] = Math.sqrt(Math.max(0, distances[at] + square))
    }
    return distances
  }
}

/** Adds the distances to an ONNX graph, and returns the name of their tensor. */
export function lowerCentreDistances(centres: NamedTensor, { onnx, x, dtype }: Pick<Graph, 'onnx' | 'x' | 'dtype'>): string {
  const { k, d, origin, squares, weights } = termsOf(centres, 0)
  const doubles = new Doubles(onnx)
  const { node } = doubles
  const moved = node('Sub', [doubles.cast(x), onnx.stored(origin, [d])])
  const products = node('Add', [node('MatMul', [moved, onnx.stored(transposed(weights, k), [d, k])]), onnx.stored(squares, [k])])
  const lengths = doubles.sum(node('Mul', [moved, moved]), 1, 1)
  return doubles.cast(node('Sqrt', [node('Max', [node('Add', [products, lengths]), 0])]), dtype)
}

/** The nearest centre of every row. Sparse rows stay sparse. */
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

export const labelSplit: SplitTask<NamedTensor, Int32Array> = {
  module: import.meta.url,
  name: 'labelSplit',
  start: (centres) => (split) => nearestCentres(centres, split.rows),
}

const blockRows = 4096

function* assignedDense(tensor: NamedTensor, data: Dataset): Generator<AssignedBlock> {
  const { normalize } = data
  const { values: centres } = tensor
  // Only columns such as timestamps are measured from an origin. The others keep the origin 0, which is faster for zeros.
  const { k, d, origin, ...terms } = termsOf(tensor)
  // The terms are negated, so that the nearest centre has the highest score.
  const [twice, squares] = [terms.weights, terms.squares].map((values) => values.map((value) => -value))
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
