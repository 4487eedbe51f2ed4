import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { modelBytes } from './model-bytes.ts'
import { type Explainable, estimatorOf } from './model-outputs.ts'
import { treeSumOf } from './tree-sum.ts'

/** A rough time to predict one of these rows, and the size of the model. No clock is used, so decisions are repeatable. */
export function predictionCost(model: Explainable, rows: Dataset): { readonly seconds: number; readonly bytes: number } {
  const last = estimatorOf(model)
  const trees = treeSumOf(last)?.trees
  const bytes = trees?.reduce((sum, { leaves }) => sum + leaves.byteLength, 0) ?? modelBytes(last).length
  // Large trees do not fit into the cache. Other models read all their numbers for each row.
  const own = trees?.reduce((sum, { leaves, outputs }) => sum + 1e-8 * (outputs + Math.sqrt(Math.min(4000, leaves.length / outputs))), 0)
  return { seconds: 1e-6 + 3e-8 * widthOf(rows) + (own ?? 3e-11 * bytes), bytes }
}
