/** The graphs along which labels spread. A worker stores the rows `[start, end)` of the weight matrix W. Every row is its own neighbour. */
import { ConfigError } from '../../../base/errors.ts'
import { sumAlongEdges } from '../../../base/kernels/edge-sums.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F64, I32 } from '../../../base/memory/dtype.ts'
import { OnnxBuilder } from '../../../base/files/onnx.ts'
import { OrtSession, type OrtTensor } from '../../../nn/runtime/ort.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { layOutSearch, search, type SearchMemory } from '../../neighbours/parts/search.ts'

/** The kind of graph. `knn` has weight 1 for the nearest rows, and `rbf` has exp(−γ·|x − y|²) for all pairs. */
export interface GraphKernel {
  readonly kernel: 'knn' | 'rbf'
  readonly neighbours: number
  readonly gamma: number
}

/** The arrays of a graph: those of the neighbour search for `knn`, and the rows of W for `rbf`. */
export type GraphMemory = KnnMemory | { readonly weights: F64 }

interface KnnMemory {
  readonly search: SearchMemory
  readonly edges: I32
}

/** One worker's rows of W. */
export interface LabelGraph extends Disposable {
  /** Adds the sum of every column to `sums`, `[rows]`. */
  addColumns(sums: Float64Array): void
  /** Computes this worker's rows of W·F. */
  multiply(): void
}

/** The product of a graph. Its arrays must be in the same segment as those of the graph. */
export interface Product {
  readonly start: number
  readonly end: number
  /** F, `[rows, classes]` */
  readonly factor: F64
  /** This worker's rows of W·F, `[end − start, classes]` */
  readonly into: F64
  /** Whether the diagonal of W is 1 instead of 0. */
  readonly hasLoops: boolean
}

/** The largest number of rows for `rbf`. W then takes 2 GB. */
export const mostRbfRows = 16_000

/** @param own - The largest number of rows of one worker @throws {ConfigError} if the kernel does not suit the number of rows */
export function layOutGraph(
  { kernel, neighbours }: GraphKernel,
  rows: number,
  own: number,
  width: number,
  allocate: Allocate,
): GraphMemory {
  if (kernel === 'knn' && neighbours > rows)
    throw new ConfigError(`label propagation: too many neighbours — expected at most ${rows}, the number of rows, got ${neighbours}`)
  if (kernel === 'knn')
    return {
      search: layOutSearch({ questions: own, width, k: neighbours - 1 }, allocate),
      edges: allocate('int32', own * neighbours, 'edges'),
    }
  if (rows > mostRbfRows)
    throw new ConfigError(
      `label propagation: the kernel rbf stores all pairs of rows — expected at most ${mostRbfRows} rows, got ${rows} (set kernel to knn)`,
    )
  return { weights: allocate('float64', own * rows, 'weights of the graph') }
}

/** Computes this worker's rows of W. */
export function buildGraph(data: PlacedRows, { neighbours, gamma }: GraphKernel, memory: GraphMemory, product: Product): LabelGraph {
  return 'search' in memory ? knnGraph(data, neighbours - 1, memory, product) : rbfGraph(data, gamma, memory.weights, product)
}

/** @param k - The number of neighbours besides the row itself */
function knnGraph(data: PlacedRows, k: number, memory: KnnMemory, { start, end, factor, into, hasLoops }: Product): LabelGraph {
  const classes = factor.length / data.rows
  const places = k === 0 ? new Int32Array(0) : search(data, { references: data.rows, start, end, k, power: 2 }, memory.search).places
  const degree = hasLoops ? k + 1 : k
  // The search leaves −1 if a distance overflows, and the row itself then takes that place.
  const edges = memory.edges.subarray(0, (end - start) * degree)
  for (let row = start, edge = 0, at = 0; row < end; row++) {
    if (hasLoops) edges[edge++] = row
    for (let i = 0; i < k; i++, at++) edges[edge++] = places[at] < 0 ? row : places[at]
  }
  return {
    addColumns(sums) {
      for (const edge of edges) sums[edge]++
    },
    multiply: () => sumAlongEdges(edges, factor, classes, into),
    [Symbol.dispose]() {},
  }
}

/** The number of rows of W that are computed at a time, so that the intermediate values stay small. */
const blockRows = 64

/** W is float64, because the weights of far rows are below the range of float32, and still decide the labels of outliers. */
function rbfGraph(data: PlacedRows, gamma: number, memory: F64, { start, end, factor, into, hasLoops }: Product): LabelGraph {
  const { rows: n, width: d } = data
  const classes = factor.length / n
  const weights = memory.subarray(0, (end - start) * n)
  const values = rowsAs(Float64Array, data, 0, n) as F64
  const affinity = sessionOf((onnx) => {
    onnx.input('x', ['batch', d], 'float64')
    return onnx.node('Exp', [lowerExponents(onnx, 'x', values, d, gamma)], {}, 1)[0]
  })
  try {
    for (let first = start; first < end; first += blockRows) {
      const last = Math.min(end, first + blockRows)
      const x = matrix(values.subarray(first * d, last * d), d)
      affinity.bind(new Map([['x', x]]), new Map([['y', matrix(weights.subarray((first - start) * n, (last - start) * n), n)]]))()
    }
  } finally {
    affinity.close()
  }
  for (let row = start; row < end; row++) weights[(row - start) * n + row] = hasLoops ? 1 : 0
  const product = sessionOf((onnx) => {
    for (const name of ['w', 'f']) onnx.input(name, ['batch', 'batch'], 'float64')
    return onnx.node('Gemm', ['w', 'f'], {}, 1)[0]
  })
  const inputs = new Map(Object.entries({ w: matrix(weights, n), f: matrix(factor, classes) }))
  return {
    addColumns(sums) {
      for (let at = 0; at < weights.length;) for (let column = 0; column < n; column++) sums[column] += weights[at++]
    },
    multiply: product.bind(inputs, new Map([['y', matrix(into, classes)]])),
    [Symbol.dispose]: () => product.close(),
  }
}

/**
 * Adds −γ·|x − r|² for every row r of `known` to an ONNX graph, as one matrix product. The rows are first moved to their mean, so that
 * large numbers such as timestamps keep their precision.
 * @param x - The name of a float64 tensor, `[batch, d]`
 * @returns the name of the result, `[batch, rows]`
 */
export function lowerExponents(onnx: OnnxBuilder, x: string, known: ArrayLike<number>, d: number, gamma: number): string {
  const n = known.length / d
  const mean = new Float64Array(d)
  for (let at = 0; at < known.length; at++) mean[at % d] += known[at] / n
  // The factors of [x, |x|², 1], with one column per row r.
  const factors = new Float64Array((d + 2) * n).fill(-gamma, d * n, (d + 1) * n)
  for (let row = 0; row < n; row++)
    for (let j = 0; j < d; j++) {
      const value = known[row * d + j] - mean[j]
      factors[j * n + row] = 2 * gamma * value
      factors[(d + 1) * n + row] -= gamma * value * value
    }
  const node = (kind: string, inputs: readonly string[], attributes = {}): string => onnx.node(kind, inputs, attributes, 1)[0]
  const moved = node('Sub', [x, onnx.stored(mean, [d])])
  const squares = node('ReduceSum', [node('Mul', [moved, moved]), onnx.constant([1], [1], 'int64')], { keepdims: 1 })
  const ones = node('Pow', [squares, onnx.constant([0], [1], 'float64')])
  return node('MatMul', [node('Concat', [moved, squares, ones], { axis: 1 }), onnx.stored(factors, [d + 2, n])])
}

/** A session with the float64 output `y`. @param add - Declares the inputs, adds the nodes, and returns the name of the result */
export function sessionOf(add: (onnx: OnnxBuilder) => string): OrtSession {
  const onnx = new OnnxBuilder()
  onnx.node('Identity', [add(onnx)], {}, ['y'])
  onnx.output('y', ['batch', 'batch'], 'float64')
  return OrtSession.create(onnx.finish('label propagation'), { intraOpThreads: 1, arena: 'own' })
}

/** Describes an array as a matrix for ONNX Runtime. */
export function matrix(data: F64, columns: number): OrtTensor {
  return { shape: [data.length / columns, columns], type: 'float64', data }
}
