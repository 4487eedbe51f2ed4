/** A split by time or by groups marks its rows, so that cross-fitted encoders divide them alike. Copies and selections keep the mark. */
import type { Tensor } from '../dataset.ts'

/** Either the rows are in order of time, or a function loads the group of each row. `tensor` has the groups for the workers. */
export type FoldRule = 'time' | { (): ArrayLike<unknown>; readonly tensor?: Tensor }

const rules = new WeakMap<object, FoldRule>()

/** The rule of a dataset or a list of rows. @param selected - The row numbers, to get the rule of a selection */
export function foldRuleOf(rows: object, selected?: () => ArrayLike<number>): FoldRule | undefined {
  const rule = rules.get(rows)
  if (typeof rule !== 'function' || !selected) return rule
  return () => {
    const groups = rule()
    return Array.from(selected(), (row) => groups[row])
  }
}

/** Marks and returns `rows`, which must not be the user's own object. */
export function setFoldRule<Rows extends object>(rows: Rows, rule: FoldRule | undefined): Rows {
  if (rule) rules.set(rows, rule)
  return rows
}
