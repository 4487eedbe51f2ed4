import { type Dataset, isDataset } from '../../dataset.ts'
import { lazyOf } from '../../disk/lazy-tensor.ts'

let isUnsplit = false

/**
 * Runs synchronous `work`. If `isOn`, it fits large tables like those in memory, in the calling thread. A run of tutti 0.4.0 needs that
 * to resume, because the summaries of splits give other folds and other last digits.
 */
export function withoutSplits<Result>(isOn: boolean, work: () => Result): Result {
  const before = isUnsplit
  isUnsplit ||= isOn
  try {
    return work()
  } finally {
    isUnsplit = before
  }
}

/** The rows, if preprocessing learns from the summaries of their splits. */
export const ifLarge = (rows: unknown): Dataset | undefined => (!isUnsplit && isDataset(rows) && lazyOf(rows.features) ? rows : undefined)
