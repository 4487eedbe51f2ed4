import { kinds } from '../base/option-checks.ts'
import { automaticPreparation, type Embedded, type ModelInput, ownTarget } from '../data/preprocessing/automatic.ts'
import type { ColumnTransformer } from '../data/preprocessing/column-transformer.ts'
import type { FitTarget } from '../data/preprocessing/fit-target.ts'
import { plainPreparation } from '../data/preprocessing/plain-preparation.ts'
import { type TableRows, tableOf } from '../data/preprocessing/table.ts'
import type { AutomaticTarget } from '../data/preprocessing/telling-gaps.ts'
import { withoutSplits } from '../data/preprocessing/passes/unsplit.ts'
import { rowRulesOf } from '../run/launch/same-rows.ts'
import { takesUnlabelled } from './few-labels/partly-labelled.ts'
import type { AnyEstimator } from './table.ts'

/** These estimators have a penalty and a solver that suit thousands of sparse columns. */
const takeSparse = ['LogisticRegression', 'LinearSVC', 'LinearSVR', 'Ridge', 'SGDClassifier', 'SGDRegressor']

/** The input that suits an estimator. Estimators with the same input and task can share their preprocessing. */
export function inputOf(estimator: AnyEstimator): ModelInput {
  const { name } = estimator.constructor
  return takeSparse.includes(name) ? 'sparse' : name === 'MultinomialNB' ? 'sparse shares' : estimator.takes
}

interface Circumstances {
  readonly embedded?: Embedded | undefined
  /** The target, unless the rows contain it. */
  readonly y?: unknown
  /** The folder of the fit that is resumed. */
  readonly resume?: string | undefined
  /** Whether other steps come before the estimator. They may not suit thousands of columns (default: false). */
  readonly hasMoreSteps?: boolean
}

/** Returns the unfitted automatic preprocessing of an estimator. */
export function preparationFor(
  estimator: AnyEstimator,
  rows: TableRows,
  { embedded, y, resume, hasMoreSteps }: Circumstances = {},
): ColumnTransformer {
  const rules = rowRulesOf(resume)
  if (fixesColumns(estimator, rows) || rules.preparation === 'plain') return plainPreparation(rows, estimator.takes, embedded, rules)
  const target = targetFor(estimator, rows, y as FitTarget | undefined)
  const takes = hasMoreSteps ? estimator.takes : inputOf(estimator)
  return withoutSplits(!rules.fitsOnSplits, () => automaticPreparation(rows, takes, embedded, target, rules))
}

/** Whether an estimator relies on the positions or the codes of its columns, as a list of first centres does. */
function fixesColumns({ options }: AnyEstimator, rows: TableRows): boolean {
  const { categoricalFeatures, monotonicCst, init, nominalAttributes } = options as Readonly<Record<string, unknown>>
  const isList = (value: unknown): boolean => kinds.array.fits(value) && (value as ArrayLike<unknown>).length > 0
  if ([categoricalFeatures, monotonicCst, init, nominalAttributes].some(isList)) return true
  return kinds.object.fits(monotonicCst) && tableOf(rows).columns.some(({ name, words }) => words && name in (monotonicCst as object))
}

function targetFor(estimator: AnyEstimator, rows: TableRows, y: FitTarget | undefined): AutomaticTarget | null {
  const task = estimator['task']
  if (task === 'nothing' || takesUnlabelled(estimator)) return null
  const isOnePerRow = y?.length === ('rows' in rows ? rows.rows : rows.length) && !kinds.array.fits(y[0])
  const target = y ? isOnePerRow && { read: () => y } : ownTarget(rows)
  return target ? { ...target, hasClasses: task === 'classes' } : null
}
