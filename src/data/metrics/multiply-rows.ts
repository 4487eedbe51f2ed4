import type { Dataset } from '../dataset.ts'
import { tensorBlocks } from '../disk/blocks.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { fromZero, sparseOf, widthOf } from '../sparse.ts'
import { padded, powerBytes, productKernels } from '../../base/kernels/products.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { workbench } from './workbench.ts'

/** Bytes of rows that are multiplied at a time. */
const blockBytes = 2 ** 21

/**
 * Computes (x − origin)·Wᵀ + b for every normalised row, as float64 `[rows, k]`. Sparse rows stay sparse.
 * @param weights - W, `[k, width]`
 * @param offsets - b, `[k]`
 * @param origin - `[width]` (default: 0)
 * @param answers - Receives the result, `[rows, k]` (default: a new array)
 */
export function multiplyRows(
  data: Pick<Dataset, 'features' | 'rows' | 'normalize'>,
  weights: ArrayLike<number>,
  offsets: ArrayLike<number>,
  origin?: ArrayLike<number>,
  answers = new Float64Array(data.rows * offsets.length),
): F64 {
  const { features, rows, normalize } = data
  const width = widthOf(data)
  const k = offsets.length
  if (lazyOf(features)) {
    for (const { first, block } of tensorBlocks(features))
      multiplyRows({ features: block, rows: block.shape[0], normalize }, weights, offsets, origin, answers.subarray(first * k))
    return answers
  }
  const sparse = sparseOf(features)
  const stored = sparse ? sparse.values : features.values
  const perRow = sparse ? (stored.length / rows) * (stored.BYTES_PER_ELEMENT + 4) + 4 : width * stored.BYTES_PER_ELEMENT
  const step = Math.max(1, Math.min(rows, Math.floor(blockBytes / (perRow + 8 * k))))
  const ends = (first: number): number => Math.min(rows, first + step)
  let most = 0
  if (sparse) for (let first = 0; first < rows; first += step) most = Math.max(most, sparse.starts[ends(first)] - sparse.starts[first])
  const memory = workbench((allocate) => ({
    features: allocate(features.dtype, sparse ? 0 : step * width, 'rows'),
    sparse: sparse && {
      starts: allocate('int32', step + 1, 'starts'),
      columns: allocate('int32', most, 'columns'),
      values: allocate(features.dtype as 'float32', most, 'values'),
    },
    factors: { weights: allocate('float64', width * padded(k), 'weights'), offsets: allocate('float64', padded(k), 'offsets') },
    origin: allocate('float64', width, 'origin'),
    into: allocate('float64', step * padded(k), 'products'),
    scratch: allocate('uint8', powerBytes(width, k), 'scratch'),
  }))
  const { factors, into } = memory
  factors.weights.fill(0)
  factors.offsets.fill(0)
  factors.offsets.set(offsets)
  for (let o = 0; o < k; o++) for (let j = 0; j < width; j++) factors.weights[j * padded(k) + o] = weights[o * width + j]
  for (let j = 0; j < width; j++) memory.origin[j] = (origin?.[j] ?? 0) - normalize.shift
  // The kernel sees only the non-zero values of sparse rows, so their origin goes into the offsets.
  if (sparse) for (let o = 0; o < k; o++) for (let j = 0; j < width; j++) factors.offsets[o] -= weights[o * width + j] * memory.origin[j]
  const kernels = productKernels({ features: memory.features, sparse: memory.sparse, width, scale: normalize.scale })
  for (let first = 0; first < rows; first += step) {
    const end = ends(first)
    if (sparse && memory.sparse) {
      const [from, to] = [sparse.starts[first], sparse.starts[end]]
      memory.sparse.starts.set(fromZero(sparse.starts.subarray(first, end + 1)))
      memory.sparse.columns.set(sparse.columns.subarray(from, to))
      memory.sparse.values.set(sparse.values.subarray(from, to))
    } else memory.features.set(stored.subarray(first * width, end * width))
    kernels.multiply(0, end - first, memory.origin, factors, into, memory.scratch)
    if (k === padded(k)) answers.set(into.subarray(0, (end - first) * k), first * k)
    else copyUnpadded(into, k, answers.subarray(first * k, end * k))
  }
  return answers
}

function copyUnpadded(products: Float64Array, k: number, answers: Float64Array): void {
  for (let to = 0, at = 0, step = padded(k); to < answers.length; at += step) for (let o = 0; o < k; o++) answers[to++] = products[at + o]
}
