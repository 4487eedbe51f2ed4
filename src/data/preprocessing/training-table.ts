/** The parts of a large dataset that workers need for its preprocessing. */
import type { Dataset, Tensor } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { ifLarge } from './passes/unsplit.ts'
import { makeDataset } from '../make-dataset.ts'
import { foldRuleOf } from '../rows/fold-rule.ts'
import { type Table, tableOf } from './table.ts'

/** A view of a target or of groups. */
export const tableOfTensor = (tensor: Tensor): Table => tableOf(makeDataset({ name: 'rows', features: tensor as Dataset['features'] }))

/** The group of each row, if a large table was split by a column. */
export function groupsOf(rows: object): Tensor | undefined {
  const rule = ifLarge(rows) && foldRuleOf(rows)
  return typeof rule === 'function' && lazyOf(rule.tensor)?.recipe ? rule.tensor : undefined
}

export const withGroups = (table: Table, groups: Tensor | undefined): Table =>
  groups ? { ...table, groups: tableOfTensor(groups) } : table

/** Leaves out the categories of unused columns, because such a column may have an id for every row. */
export function usedCategories({ categories }: Dataset, isUsed: (column: number) => boolean): Dataset['categories'] {
  return categories?.map((words, at) => (words && !isUsed(at) ? [] : words))
}
