/** The Euclidean distances of rows from all centres `[k, d]`, as √(|x|² − 2x·c + |c|²) in float64. */
import { sparseOf } from '../../data/sparse.ts'
import { middleOf } from '../../systems/clustering/parts/middle-of.ts'
import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import type { Graph } from '../form.ts'
import type { RowsInMemory } from '../new-columns.ts'
import { Doubles } from '../doubles.ts'
import { transposed } from '../matrix.ts'

/** −2c and |c|², measured from an origin near the centres, because the squares would lose precision far from 0. */
function termsOf({ values, shape: [k = 0, d = 0] }: NamedTensor, far: number) {
  const origin = middleOf(values, k, d, far)
  const apart = Float64Array.from(values, (value, at) => value - origin[at % d])
  const squares = new Float64Array(k).map((_, c) => apart.subarray(c * d, (c + 1) * d).reduce((sum, value) => sum + value * value, 0))
  return { k, d, origin, squares, weights: apart.map((value) => -2 * value) }
}

/** Returns a function that computes the distances of a block of rows, `[rows, k]`. Sparse rows stay sparse. */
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
