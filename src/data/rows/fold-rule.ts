/** A split by time or by groups marks its rows, so that cross-fitted encoders divide them alike. Copies and selections keep the mark. */

import type { Tensor } from '../dataset.ts'

/** Loads the group of each row. `tensor` has the same groups, and stays with the workers of a large table. */
type Groups = (() => ArrayLike<unknown>) & { readonly tensor?: Tensor | undefined }

/** Either the rows are in order of time, or they belong to groups. */
export type FoldRule = 'time' | Groups

const rules = new WeakMap<object, FoldRule>()

/**
 * The rule of a dataset or a list of rows.
 * @param selected - The row numbers, to get the rule of a selection
 * @param pick - Selects the same rows of a tensor
 */
export function foldRuleOf(rows: object, selected?: () => ArrayLike<number>, pick?: (tensor: Tensor) => Tensor): FoldRule | undefined {
  const rule = rules.get(rows)
  if (typeof rule !== 'function' || !selected) return rule
  const load = (): unknown[] => {
    const groups = rule()
    return Array.from(selected(), (row) => groups[row])
  }
  return Object.assign(load, { tensor: rule.tensor && pick?.(rule.tensor) })
}

/** Marks and returns `rows`, which must not be the user's own object. */
export function setFoldRule<Rows extends object>(rows: Rows, rule: FoldRule | undefined): Rows {
  if (rule) rules.set(rows, rule)
  return rows
}
