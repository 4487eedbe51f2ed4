import { type Dataset, isDataset } from '../../data/dataset.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { classCounts, hasClassPerRow } from '../../data/rows/class-counts.ts'
import { consecutiveFilters, stratifiedFilters } from '../../data/rows/fold-filters.ts'
import { selectRows } from '../../data/rows/select-rows.ts'
import { hasUnlabelled } from '../../data/rows/unlabelled.ts'
import type { RawRows } from '../pipeline.ts'
import { type FoldMaker, KFold, StratifiedKFold } from './folds.ts'

/** The rows of one fold of a large table. They stay with its workers. */
export type FoldView = Readonly<Record<'train' | 'test', Dataset>>

/**
 * The same folds as `splitter.split(x)`, but without a list of rows on the driver.
 * @returns undefined for rows in memory, for folds that need such a list, and for too few rows
 */
export function foldViews(x: RawRows, splitter: FoldMaker): FoldView[] | undefined {
  if (!isDataset(x) || !lazyOf(x.features)?.recipe || (x.classes && !hasClassPerRow(x))) return undefined
  const isStratified = splitter.constructor === StratifiedKFold && x.classes !== undefined
  if (!isStratified && splitter.constructor !== KFold) return undefined
  const { nSplits, shuffle } = (splitter as KFold).options
  if (shuffle || hasUnlabelled(x)) return undefined
  if ((isStratified ? classCounts(x).sizes : [x.rows]).every((rows) => rows < nSplits)) return undefined
  return (isStratified ? stratifiedFilters : consecutiveFilters)(x, nSplits).map((filter) => {
    const partOf = selectRows(x, filter)
    return { train: partOf('rest'), test: partOf('passing') }
  })
}
