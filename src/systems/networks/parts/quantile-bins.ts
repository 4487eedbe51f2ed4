import type { Dataset } from '../../../data/dataset.ts'
import { copiedRows } from '../../../data/disk/blocks.ts'
import { widthOf } from '../../../data/sparse.ts'
import type { Bin } from '../../../nn/models/perceptron.ts'

/** The number of rows, and of values, from which the quantiles are estimated. */
const sample = { rows: 10_000, values: 2 ** 22 }

/** Maximum number of bins of all columns, which limits the cost of the first layer. */
const mostBins = 512

/** Wider rows get no bins, because the matrix that computes them would be too large. */
const mostColumns = 4096

/** Fewer bins than this add too little to a column. */
const fewestBins = 4

/**
 * Divides each column with more than two values into at most `count` bins with about equally many rows. Wide tables get fewer bins per
 * column, or none.
 */
export function quantileBins(data: Pick<Dataset, 'features' | 'rows' | 'normalize'>, count: number): Bin[] {
  if (count < 2 || widthOf(data) > mostColumns) return []
  const numeric = sampledColumns(data).flatMap((values, column) => (hasThreeValues(values) ? [{ column, values }] : []))
  const each = Math.min(count, Math.floor(mostBins / numeric.length))
  if (each < Math.min(count, fewestBins)) return []
  return numeric.flatMap(({ column, values }) => {
    const edges = edgesOf(values.sort(), each)
    return edges.slice(1).map((high, at): Bin => [column, edges[at], high])
  })
}

/** The normalised values of evenly spaced rows, by column. */
function sampledColumns(data: Pick<Dataset, 'features' | 'rows' | 'normalize'>): Float32Array[] {
  const width = widthOf(data)
  const { scale, shift } = data.normalize
  const every = Math.ceil(data.rows / Math.min(sample.rows, sample.values / width))
  const numbers = new Int32Array(Math.ceil(data.rows / every)).map((_, at) => at * every)
  const { values } = copiedRows(data.features, numbers)
  return Array.from({ length: width }, (_, j) => new Float32Array(numbers.length).map((_, row) => values[row * width + j] * scale + shift))
}

function hasThreeValues(values: Float32Array): boolean {
  const second = values.find((value) => value !== values[0])
  return values.some((value) => value !== values[0] && value !== second)
}

/**
 * The edges of at most `count` bins. A frequent value counts only a few times, so that a column that is mostly 0 keeps most of its
 * bins for the other values.
 */
function edgesOf(sorted: Float32Array, count: number): number[] {
  const mostRepeats = Math.ceil(sorted.length / count ** 2)
  const thinned = sorted.filter((value, at) => sorted[at - mostRepeats] !== value)
  const quantiles = Array.from({ length: count + 1 }, (_, at) => thinned[Math.round((at * (thinned.length - 1)) / count)])
  // A bin that is narrow compared with its position would only amplify the rounding errors of float32.
  const isApart = (low: number, high: number): boolean => high - low > 1e-4 * Math.max(Math.abs(low), 1e-20)
  return quantiles.filter((edge, at) => at === 0 || isApart(quantiles[at - 1], edge))
}
