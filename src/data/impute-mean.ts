import type { Dataset } from './dataset.ts'
import { denseValues, storedValues } from './disk/blocks.ts'
import { rowLength } from './disk/lazy-tensor.ts'
import { RowWriter } from './disk/row-writer.ts'
import { changeDataset } from './make-dataset.ts'

/**
 * Returns a copy in which each missing value (NaN) is replaced by the mean of its column. A categorical column uses its most frequent code,
 * or the lowest one in a tie. A column without any value is filled with 0.
 * @param fill - The replacement for each column, such as `fillers` of the training rows (default: computed from `dataset`).
 */
export function imputeMean(dataset: Dataset, fill?: ArrayLike<number>): Dataset {
  const { features } = dataset
  if (!dataset.missingValues && !hasMissing(features)) return dataset
  const values = fill ?? fillers(dataset)
  const writer = new RowWriter(features.dtype, dataset.rows * rowLength(features))
  for (const block of denseValues(features))
    for (let i = 0; i < block.length; i++) writer.push(Number.isNaN(block[i]) ? values[i % values.length] : block[i])
  return changeDataset(dataset, { features: writer.finish(features.shape.slice(1)), missingValues: undefined, source: undefined })
}

/** The value that {@link imputeMean} uses for each column. */
export function fillers({ features, categories }: Dataset): Float64Array {
  const width = rowLength(features)
  const [sums, counts] = [new Float64Array(width), new Float64Array(width)]
  const codes = Array.from({ length: width }, (_, column) => (categories?.[column] ? new Map<number, number>() : undefined))
  for (const block of denseValues(features))
    for (let i = 0, column = 0; i < block.length; i++, column = column + 1 === width ? 0 : column + 1) {
      const value = block[i]
      if (Number.isNaN(value)) continue
      sums[column] += value
      counts[column]++
      const seen = codes[column]
      seen?.set(value, (seen.get(value) ?? 0) + 1)
    }
  return sums.map((sum, column) => (codes[column] ? mostFrequent(codes[column]) : sum / Math.max(1, counts[column])))
}

function hasMissing(features: Dataset['features']): boolean {
  for (const values of storedValues(features)) if (values.some(Number.isNaN)) return true
  return false
}

function mostFrequent(counts: ReadonlyMap<number, number>): number {
  const [best] = [...counts].sort((a, b) => b[1] - a[1] || a[0] - b[0])
  return best?.[0] ?? 0
}
