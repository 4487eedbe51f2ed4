import { type Dataset, isDataset } from '../../dataset.ts'
import { lazyOf } from '../../disk/lazy-tensor.ts'

let isUnsplit = false

/**
 * Runs synchronous `work`. If `isOn`, it fits large tables like those in memory, in the calling thread. A run that began in this way
 * needs that to resume, because the summaries of splits give other folds and other last digits.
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

/**
 * The rows, if preprocessing learns from the summaries of their splits. The stand-in rows of sites have no splits, and approvals and
 * checkpoints depend on every digit of their steps.
 */
export function ifLarge(rows: unknown): Dataset | undefined {
  if (isUnsplit || !isDataset(rows)) return undefined
  const lazy = lazyOf(rows.features)
  return lazy && !lazy.isStandIn ? rows : undefined
}
