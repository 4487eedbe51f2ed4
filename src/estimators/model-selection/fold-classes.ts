/** Finds folds whose rows lack a class. Rows with the weight 0 do not count. */
import type { Label } from '../../data/metrics/labels.ts'
import { sumOf } from '../../base/sums.ts'
import type { Dataset } from '../../data/dataset.ts'
import { classCounts } from '../../data/rows/class-counts.ts'
import type { FoldView } from './fold-views.ts'
import type { Fold } from './folds.ts'

/** The class of each row. */
export interface RowClasses {
  readonly labels: ArrayLike<Label>
  /** The names of the classes, if `labels` contains class numbers. */
  readonly names?: readonly string[] | undefined
  readonly weights?: ArrayLike<number> | undefined
}

/** The number of rows of each class that occurs in `rows`. */
export function classesIn({ labels, weights }: RowClasses, rows: ArrayLike<number>): Map<Label, number> {
  const counts = new Map<Label, number>()
  for (let at = 0; at < rows.length; at++) {
    const label = labels[rows[at]]
    if (weights?.[rows[at]] !== 0) counts.set(label, (counts.get(label) ?? 0) + 1)
  }
  return counts
}

type Unseen = { share: number; message: string } | undefined

/** The fraction of the test rows whose class is not among the training rows of their fold, and a message. Undefined if there are none. */
export function unseenClasses(who: string, classes: RowClasses, folds: readonly Fold[]): Unseen {
  let [tested, unseen] = [0, 0]
  let example: Label | undefined
  for (const [train, test] of folds) {
    const lacking = classesIn(classes, test)
    for (const count of lacking.values()) tested += count
    for (let at = 0; at < train.length && lacking.size > 0; at++)
      if (classes.weights?.[train[at]] !== 0) lacking.delete(classes.labels[train[at]])
    for (const [label, count] of lacking) {
      unseen += count
      example ??= classes.names?.[Number(label)] ?? label
    }
  }
  return describeUnseen(who, example, unseen, tested)
}

/** {@link unseenClasses} for folds that test each row of a large table once. */
export function unseenInViews(who: string, table: Dataset, folds: readonly FoldView[]): Unseen {
  const { sizes } = classCounts(table)
  const lacking = folds.flatMap(({ test }) =>
    classCounts(test).sizes.flatMap((size, label) => (size > 0 && size === sizes[label] ? label : [])),
  )
  return describeUnseen(who, table.classes![lacking[0]], sumOf(lacking.map((label) => sizes[label])), table.rows)
}

function describeUnseen(who: string, example: Label | undefined, unseen: number, tested: number): Unseen {
  if (unseen === 0) return undefined
  const what = `${who}: the training rows of a fold lack the class '${example}', so ${unseen} of ${tested} test rows cannot be predicted`
  const fix = 'use StratifiedKFold, add rows or groups of this class, or merge rare classes'
  return { share: unseen / tested, message: `${what} — expected every class in every fold (${fix})` }
}
