import type { Dataset } from '../dataset.ts'
import { makeDataset } from '../make-dataset.ts'
import { type ColumnMoments, columnMoments } from '../standardise.ts'
import { ifLarge } from './passes/unsplit.ts'
import { StandardScaler } from './standard-scaler.ts'

/** {@link columnMoments}, from the workers if the rows are on the disk. */
export function momentsOfSplits(columns: Pick<Dataset, 'features' | 'normalize'>): ColumnMoments {
  const rows = makeDataset({ name: 'the rows', ...columns })
  if (!ifLarge(rows)) return columnMoments(rows)
  const { mean_, var_ } = new StandardScaler().fit(rows)
  return { mean: Float64Array.from(mean_, (mean) => mean || 0), std: Float64Array.from(var_, (variance) => Math.sqrt(variance) || 0) }
}
