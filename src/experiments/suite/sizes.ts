/**
 * The sizes of the classical rows in the table. In a run of less than two seconds, Node's compiler hides the gain of a second worker.
 * So generated workloads get enough rows for that time on one worker, unless their slowest system would then need far too long.
 */
import { present } from '../../base/present.ts'
import type { CompareCase } from '../compare/spec.ts'
import { findWorkload } from '../workloads/index.ts'

type Size = Pick<CompareCase, 'rows' | 'reach' | 'until' | 'systemOptions'>

/**
 * By the id of a workload, or of a system that is its own baseline. The target of a workload would be easier with more rows, so it does
 * not apply. Where systems learn different models, `benchmarks/suite/targets.ts` gives a new one. All others time their whole budget.
 */
export const largerSizes: Readonly<Record<string, Size>> = {
  'ad-hst': { rows: 400_000 },
  'ad-iforest': { rows: 200_000, until: { steps: 3000 } },
  'boosting/thresholds': { rows: 131_072 },
  'boosting/waveform': { rows: 60_000, reach: 0.824 },
  'classifiers/concepts': { rows: 1_600_000 },
  'dbscan/blobs': { rows: 2_500_000 },
  'gbt/friedman': { rows: 300_000 },
  'gmm/blobs': { rows: 400_000 },
  'hoeffding/waveform': { rows: 1_200_000 },
  'itemsets/quest': { rows: 2_500_000 },
  'kmeans/blobs-small': { rows: 1_000_000, reach: 9.73 },
  'kmeans/blobs-wide': { rows: 400_000, reach: 90 },
  'knn/mnist': { systemOptions: { questions: 2500 } },
  'linear-svm/waveform': { rows: 100_000, reach: 0.866 },
  'matmul/normal': { rows: 24_576 },
  'ols/linear': { rows: 3_500_000 },
  pdp: { rows: 5000 },
  'perceptron/waveform': { rows: 100_000 },
  permutation: { rows: 16_000 },
  shapley: { rows: 5000, until: { steps: 100 } },
  'similar/profiles': { rows: 40_000 },
  'stream/moving-blobs': { rows: 2_500_000 },
  'stream/sea': { rows: 4_000_000 },
  'svm/ringnorm': { rows: 30_000 },
  'svr/bathymetry': { rows: 24_000 },
  treeshap: { rows: 5000, until: { steps: 100 } },
}

/** The rows and the target with which a system and its baseline run a workload. */
export function sizeOf(workload: string, system: string): Size {
  return largerSizes[system] ?? largerSizes[workload] ?? present({ reach: findWorkload(workload).target?.value })
}
