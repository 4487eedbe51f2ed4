/** Divides training rows for cross-validation by the rule that has held out the test rows. */
import { ConfigError } from '../../base/errors.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { hasClassPerRow } from '../../data/rows/class-counts.ts'
import { scoredGroups } from '../../data/rows/held-out-rows.ts'
import { type Fold, GroupKFold, KFold, StratifiedKFold } from './folds.ts'
import { groupsIn, groupValuesOf, hasGroups, startOfLatest, timesIn, valuesOf } from './split-keys.ts'
import type { SplitRule } from './split-rule.ts'
import { TimeSeriesSplit } from './time-series-split.ts'

const atMost = (nSplits: number, most: number): number => Math.min(nSplits, Math.max(2, most))

/** There are fewer than `nSplits` folds if the rows, groups or times do not allow more. @throws {ConfigError} if they allow too few */
export function foldsBy(rule: SplitRule, rows: Dataset, seed: number, nSplits = 5): readonly Fold[] {
  if (rule.kind === 'random') {
    const stratify = hasClassPerRow(rows)
    // The largest class has at least the mean size.
    const most = stratify ? Math.ceil(rows.rows / rows.classes!.length) : rows.rows
    return new (stratify ? StratifiedKFold : KFold)({ nSplits: atMost(nSplits, most), shuffle: true, seed }).split(rows)
  }
  const groups = hasGroups(rule) ? groupValuesOf(groupsIn(rows)) : undefined
  if (rule.kind !== 'last') return new GroupKFold({ nSplits: atMost(nSplits, new Set(groups).size) }).split(rows, undefined, groups)
  const inTime =
    rule.time === undefined
      ? new TimeSeriesSplit({ nSplits: atMost(nSplits, rows.rows - 1) }).split(rows)
      : laterFolds(valuesOf(timesIn(rows, rule.time)), nSplits)
  const folds = groups ? inTime.map((fold) => withNewGroups(fold, groups, seed)) : inTime
  const usable = folds.filter(([train, test]) => train.length > 0 && test.length > 0)
  if (usable.length > 0) return usable
  throw new ConfigError(`split: the training rows of ${rows.name} allow no folds — expected more times or groups (use --split random)`)
}

/** Like {@link TimeSeriesSplit}, but the rows may have any order, and those of one time stay together. */
function laterFolds(times: Float64Array, nSplits: number): Fold[] {
  const sorted = times.toSorted()
  const starts = [...new Set(upTo(nSplits).flatMap((fold) => startOfLatest(sorted, (nSplits - fold) / (nSplits + 1)) ?? []))]
  const numbers = Int32Array.from(times.keys())
  return starts.map((start, fold) => [
    numbers.filter((row) => times[row] < start),
    numbers.filter((row) => times[row] >= start && times[row] < (starts[fold + 1] ?? Infinity)),
  ])
}

function withNewGroups([train, test]: Fold, groups: Float64Array, seed: number): Fold {
  const sizesIn = (rows: Int32Array): Map<number, number> => {
    const sizes = new Map<number, number>()
    for (const row of rows) sizes.set(groups[row], (sizes.get(groups[row]) ?? 0) + 1)
    return sizes
  }
  const scored = new Set(scoredGroups(sizesIn(train), sizesIn(test), seed))
  return [train.filter((row) => !scored.has(groups[row])), test.filter((row) => scored.has(groups[row]))]
}
