/**
 * Gives a cross-fitted step its rows. The workers of a large table reduce all rows with the same value, fold and class to one cell. The
 * step is fitted to these cells as if they were weighted rows.
 */
import { byGroups, type FoldPlan } from '../rows/fold-plan.ts'
import { sampleOf } from './column-kinds.ts'
import { type CrossFitOptions, type CrossFitted, type FoldedTarget, foldedTarget, type OutOfFold, type Readers } from './cross-fitting.ts'
import { targetFault, typeOfClasses } from './cross-fitting.ts'
import type { GivenTarget } from './fit-target.ts'
import { type Learning, summaryOf } from './passes/pass.ts'
import { joinSpreads, noSpread, type Spread } from './passes/spread.ts'
import type { Cells } from './passes/tally.ts'
import type { LearnedColumn } from './rule.ts'
import type { Column } from './table.ts'
import { groupsOf, tableOfTensor } from './training-table.ts'

/** The result of a step on rows or cells. `ofFolds` is needed only for cells. */
export type Encoded<Fact> = Pick<OutOfFold, 'ofFolds'> & { readonly fact: Fact; readonly readers: Readers }

interface Encoder<Fact> {
  readonly kind: string
  /** The fraction of the rows of a large table to learn from (default: all). */
  share?(column: LearnedColumn): number
  fit(column: Column, target: FoldedTarget): Encoded<Fact>
  /** Is used if no row has a label (default: an error). */
  readonly unlabelled?: ((column: LearnedColumn) => Learning<CrossFitted<Fact>>) | undefined
}

/** Returns a function that fits a column. @throws {DataError} if the target cannot be used */
export function crossFitter<Fact>(
  given: GivenTarget,
  options: CrossFitOptions,
  encoder: Encoder<Fact>,
): (column: LearnedColumn) => Learning<CrossFitted<Fact>> {
  const { kind, unlabelled } = encoder
  const plan = planFor(given, options)
  if (!plan) {
    if (unlabelled && given.labelledRows(kind).length === 0) return unlabelled
    const target = foldedTarget(kind, given, options)
    return function* (column) {
      yield* []
      const { fact, readers } = encoder.fit({ ...column, ...column.whole() }, target)
      return { fact, training: { readers } }
    }
  }
  return function* (column) {
    const cells = yield* summaryOf({ kind: 'targets', folds: plan, hasClasses: !!given.classes, share: encoder.share?.(column) ?? 1 })
    if (cells.tags.every((tag) => tag === plan.numFolds)) {
      if (unlabelled) return yield* unlabelled(column)
      throw targetFault(kind, 'some labelled rows', 'none')
    }
    const { fact, readers, ofFolds } = encoder.fit({ ...column, values: cells.values }, targetOfCells(kind, cells, plan, given, options))
    return { fact, training: { plan, ofFolds }, spreads: readers.map((read) => spreadOfCells(read, cells, column.rows)) }
  }
}

/** Undefined if the folds need a list of all rows, or if the classes are not those of the dataset. */
function planFor({ large, exists, classes, hasClasses, foldRule }: GivenTarget, options: CrossFitOptions): FoldPlan | undefined {
  const { targetType = 'auto', cv: numFolds = 5, shuffle = true, seed = options.randomState ?? 1 } = options
  if (!large || !exists || (targetType === 'auto' ? hasClasses : targetType !== 'continuous') !== !!classes) return undefined
  const plan: FoldPlan = { by: 'row', numFolds, seed, rows: large.rows }
  if (foldRule === 'time') return { ...plan, by: 'time' }
  if (!foldRule) return shuffle ? plan : undefined
  const groups = groupsOf(large)
  const sample = groups && sampleOf(tableOfTensor(groups), 0)
  return sample && new Set(sample).size > 1 ? byGroups(plan, sample) : undefined
}

function targetOfCells(
  who: string,
  cells: Cells,
  { numFolds, by }: FoldPlan,
  { classes }: GivenTarget,
  options: CrossFitOptions,
): FoldedTarget {
  const { tags, counts, means, squares } = cells
  const folds = new Uint8Array(tags.map((tag) => tag % (numFolds + 1)))
  const shared = { numFolds, folds, counts, followsSplit: by !== 'row' }
  if (!classes) return { ...shared, type: 'continuous', classes: [], values: means, squares }
  const labels = tags.map((tag) => (tag === numFolds ? -1 : Math.floor(tag / (numFolds + 1))))
  const present = [...new Set(labels)].filter((label) => label >= 0).sort((a, b) => a - b)
  const places = new Map(present.map((label, place) => [label, place]))
  const values = labels.map((label) => places.get(label) ?? Number.NaN)
  return { ...shared, type: typeOfClasses(who, present.length, options), classes: present.map((label) => classes[label]), values }
}

/** The spread of an output column in all `rows`. The cells may be a sample of them. */
function spreadOfCells(read: Readers[number], { counts }: Cells, rows: number): Spread {
  let spread = noSpread
  for (let cell = 0; cell < counts.length; cell++) spread = joinSpreads(spread, { count: counts[cell], mean: read(cell), squares: 0 })
  return { count: rows, mean: spread.mean, squares: spread.squares * (rows / spread.count) }
}
