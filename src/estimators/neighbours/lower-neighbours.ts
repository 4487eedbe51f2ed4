import type { NeighbourWeights } from '../../systems/neighbours/parts/answers.ts'
import type { Graph, Lowered } from '../form.ts'
import { Doubles } from '../doubles.ts'
import { upTo } from '../../base/up-to.ts'

/** The training rows and the options of a nearest-neighbour model. */
export interface Asked {
  /** `[n, width]`, or `[n, width + 1]` if the last column is 1 for all-zero rows and 0 for others. */
  readonly rows: Float32Array | Float64Array
  /** Class or value of each row. */
  readonly target: ArrayLike<number>
  readonly k: number
  readonly weights: NeighbourWeights
  /** Whether the distance is the cosine distance. The rows in `rows` then have length 1. */
  readonly isCosine: boolean
}

/** Number of extra candidates beyond the k nearest. They are needed because the matrix product is less precise than a difference. */
const spare = 8

/**
 * Adds the search for the k nearest of `n` rows to an ONNX graph. It returns their row numbers and squared distances, both `[batch, k]`.
 *
 * With g the median of the training rows r, |x − r|² = |x − g|² + |r − g|² − 2 (x − g)·(r − g). So one matrix product finds the candidates,
 * and their exact differences decide. In a tie, the earlier row wins. The median is used because, unlike the mean, it stays near a column
 * of timestamps in which a few values are 0.
 */
export function lowerNearest(
  { rows, k, isCosine }: Pick<Asked, 'rows' | 'k' | 'isCosine'>,
  n: number,
  { onnx, x, width, dtype }: Graph,
): { readonly neighbours: string; readonly distances: string } {
  const doubles = new Doubles(onnx)
  const { node } = doubles
  const squares = (name: string, axis: number, keepdims = 0): string => doubles.sum(node('Mul', [name, name]), axis, keepdims)
  const least = (name: string, count: number) =>
    onnx.node('TopK', [name, doubles.integers(count)], { largest: 0 }, 2) as readonly [string, string]

  const d = rows.length / n
  const near = Math.min(n, k + spare)
  const known = doubles.cast(onnx.stored(dtype === 'float32' ? Float32Array.from(rows) : Float64Array.from(rows), [n, d]))
  const given = doubles.cast(x)
  const length = isCosine ? node('Sqrt', [squares(given, 1, 1)]) : ''
  const isZero = isCosine ? node('Equal', [length, 0]) : ''
  /** All-zero rows are equally far from every row. */
  const unlessZero = (distance: number, all: string): string => (isCosine ? node('Where', [isZero, distance, all]) : all)
  const directions = (): string => {
    const divided = node('Div', [given, node('Where', [isZero, 1, length])])
    // The query is rounded in the same way as the stored rows.
    const rounded = doubles.cast(doubles.cast(divided, dtype))
    return d > width ? node('Concat', [rounded, doubles.cast(isZero)], { axis: 1 }) : rounded
  }
  const asked = isCosine ? directions() : given
  const medianOf = (j: number): number => Float64Array.from({ length: n }, (_, row) => rows[row * d + j]).sort()[n >> 1]
  const middle = doubles.constant(upTo(d).map(medianOf), [1, d])
  const fromMiddle = node('Sub', [known, middle])
  const scores = node('Gemm', [node('Sub', [asked, middle]), fromMiddle, squares(fromMiddle, 1)], { alpha: { float: -2 }, transB: 1 })
  const [places] = least(least(unlessZero(0, scores), near)[1], near)
  const apart = node('Sub', [node('Unsqueeze', [asked, doubles.integers(1)]), node('Gather', [known, places])])
  const [distances, among] = least(unlessZero(2, squares(apart, 2)), k)
  return { neighbours: node('GatherElements', [places, among], { axis: 1 }), distances }
}

/** Adds a nearest-neighbour model to an ONNX graph. */
export function lowerNeighbours(asked: Asked, graph: Graph): Lowered {
  const { target, k, weights, isCosine } = asked
  const { onnx, classes, dtype } = graph
  const doubles = new Doubles(onnx)
  const { node } = doubles
  const n = target.length
  const { neighbours, distances } = lowerNearest(asked, n, graph)
  const answers = node('Gather', [onnx.stored(Float64Array.from(target), [n]), neighbours])

  /** The weight of each neighbour. Neighbours at distance 0 get all the weight. */
  const byDistance = (): string => {
    const isThere = doubles.cast(node('Equal', [distances, 0]))
    const isAnyThere = node('Greater', [node('ReduceMax', [isThere], { axes: [1] }), 0])
    const counts = node('Where', [isAnyThere, isThere, node('Reciprocal', [isCosine ? distances : node('Sqrt', [distances])])])
    return node('Div', [counts, doubles.sum(counts, 1, 1)])
  }
  const shares = weights === 'distance' ? byDistance() : doubles.constant([1 / k], [1, 1])
  if (classes === 0) return { values: doubles.cast(doubles.sum(node('Mul', [answers, shares]), 1, 1), dtype), columns: 1 }
  const numbers = doubles.constant(upTo(classes))
  const isOfClass = doubles.cast(node('Equal', [node('Unsqueeze', [answers, doubles.integers(2)]), numbers]))
  return { probabilities: doubles.cast(doubles.sum(node('Mul', [isOfClass, node('Unsqueeze', [shares, doubles.integers(2)])]), 1), dtype) }
}
