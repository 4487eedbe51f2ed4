/** The summaries of a column that a step can ask for. Requests and summaries are plain data, so workers can summarise their own rows. */
import type { ColumnSums } from '../../../base/kernels/scale-columns.ts'
import type { FoldPlan } from '../../rows/fold-plan.ts'
import type { TermCounts, Weighting } from '../terms.ts'
import type { Spread } from './spread.ts'
import type { Cells } from './tally.ts'

/** Sums the target for each value and fold, in a `share` of the rows. The tag of a cell is `class · (numFolds + 1) + fold`. */
export interface TargetPass {
  readonly kind: 'targets'
  readonly folds: FoldPlan
  readonly hasClasses: boolean
  readonly share: number
}

export type Pass =
  | { readonly kind: 'spread' | 'range' | 'counts' }
  | { readonly kind: 'sums'; readonly origin: number }
  | { readonly kind: 'sample'; readonly share: number }
  | { readonly kind: 'terms'; readonly options: Weighting }
  | TargetPass

/** The result of each kind of pass. Only `counts` and `targets` include missing values. */
export interface Summaries {
  readonly spread: Spread
  readonly range: { readonly min: number; readonly max: number }
  readonly counts: Pick<Cells, 'values' | 'counts'>
  readonly sums: ColumnSums
  readonly sample: Float64Array
  readonly terms: TermCounts
  readonly targets: Cells
}

export type Summary = Summaries[Pass['kind']]

/** A generator that fits a step to one column. It yields each pass that it needs, and returns the learned state. */
export type Learning<Fact> = Generator<Pass, Fact, Summary>

export function* summaryOf<const Asked extends Pass>(pass: Asked): Learning<Summaries[Asked['kind']]> {
  return (yield pass) as Summaries[Asked['kind']]
}
