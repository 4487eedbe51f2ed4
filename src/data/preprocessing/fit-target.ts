import { type Dataset, isDataset } from '../dataset.ts'
import { copiedRows } from '../disk/blocks.ts'
import { lazyOf, rowLength } from '../disk/lazy-tensor.ts'
import { DataError, ShapeError } from '../../base/errors.ts'
import { kinds, shown } from '../../base/option-checks.ts'
import { unlabelled } from '../rows/unlabelled.ts'
import { ifLarge } from './passes/unsplit.ts'
import type { TableRows } from './table.ts'
import { type FoldRule, foldRuleOf } from '../rows/fold-rule.ts'

/** The target for a transformer, with one number or text per row. */
export type FitTarget = ArrayLike<number> | readonly string[]

/** The kind of target that the model after a transformer learns. With `some classes`, −1 marks an unlabelled row. */
export type TargetUse = 'values' | 'classes' | 'some classes'

/** The target of a fit. It is loaded only if a step needs it; `who` starts the message of an error. */
export interface GivenTarget {
  readonly exists: boolean
  /** Undefined if only the values can tell. */
  readonly hasClasses: boolean | undefined
  /** The names of the classes, if the values are class numbers. */
  readonly classes: readonly string[] | undefined
  readonly foldRule: FoldRule | undefined
  /** The dataset, if the target is its own and workers can summarise it. */
  readonly large: Dataset | undefined
  read(who: string): FitTarget
  labelledRows(who: string): Int32Array
}

export function givenTarget(rows: TableRows, count: number, y: FitTarget | undefined, use?: TargetUse): GivenTarget {
  const dataset = !y && isDataset(rows) ? rows : undefined
  const classes = dataset?.classes
  const gaps = new Set<unknown>([null, undefined, Number.NaN, ...(classes || use === 'some classes' ? [unlabelled] : [])])
  const read = (who: string): FitTarget => targetOf(who, rows, count, y)
  return {
    exists: dataset?.target ? rowLength(dataset.target) === 1 : Boolean(y),
    hasClasses: use ? use !== 'values' : dataset && classes !== undefined,
    classes,
    foldRule: foldRuleOf(rows),
    large: ifLarge(dataset),
    read,
    labelledRows(who) {
      const values = read(who)
      return new Int32Array(count).map((_, row) => row).filter((row) => !gaps.has(values[row]))
    },
  }
}

/**
 * Returns `y`, or else the target of a dataset. A target on the disk is copied, so that the dataset stays there.
 * @throws {DataError} if there is no target
 * @throws {ShapeError} unless it has one value per row
 */
export function targetOf(who: string, rows: TableRows, count: number, y: FitTarget | undefined): FitTarget {
  const own = isDataset(rows) ? rows.target : undefined
  const found = y ?? (own && (lazyOf(own) ? copiedRows(own, { start: 0, end: count }) : own).values)
  if (!found || !kinds.array.fits(found))
    throw new DataError(`${who}: the target is missing — expected a dataset with a target, or y with one value per row, got ${shown(y)}`)
  if (found.length === count) return found
  throw new ShapeError(`${who}: the target has the wrong length — expected ${count}, one value per row, got ${found.length}`)
}
