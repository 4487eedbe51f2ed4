/** The settings of a search, as the driver sends them and as the searcher completes them. */
import type { TrialSetup } from '../../systems/search/parts/trials.ts'
import { DataError } from '../../base/errors.ts'
import type { Candidate } from '../../systems/search/parts/space.ts'
import type { Fold } from '../model-selection/folds.ts'
import { holdOut } from '../model-selection/hold-out.ts'
import { siteRows } from '../model-selection/site-rows.ts'
import { mean } from '../../base/statistics.ts'
import type { Site } from '../../engine/roles/role.ts'
import { upTo } from '../../base/up-to.ts'
import { type ColumnLayout, families, type TableShape } from './families.ts'
import { estimatorFor } from './describe-member.ts'
import { type MetricId, shownMetrics } from './search-metrics.ts'
import { availableCores } from '../../base/memory/machine.ts'
import type { LargeJob } from './final-time.ts'

/** The input of the system `automl-autofit`. */
export interface SearchRequest extends Pick<TrialSetup, 'preparation' | 'weights'> {
  /** Whether the first model gets all folds at once. */
  readonly isEager?: boolean | undefined
  readonly isPositive?: boolean | undefined
  /** Whether the models must save no values of single rows. */
  readonly hidesRows?: boolean | undefined
  readonly folds: readonly Fold[]
  readonly columns: ColumnLayout
  readonly estimators: readonly string[]
  /** Options that are not searched, by estimator. */
  readonly fixed: Readonly<Record<string, Candidate>>
  readonly metric: MetricId
  /** The number of the class that the metric scores, if there are two (default: 1). */
  readonly positive?: number | undefined
  /** The rows of each fit of the chosen model. The search leaves time for them. */
  readonly refitRows: readonly number[]
  readonly large?: LargeJob | undefined
}

/** Everything that the decisions of a search depend on, apart from the results. */
export interface SearchSetup extends Omit<SearchRequest, 'columns' | 'isPositive' | 'hidesRows'> {
  readonly shape: TableShape
  readonly seconds: number | undefined
  readonly trials: number | undefined
  readonly members: number
  readonly heldOutFolds: number
  /** The number of trials that run at once, and the number of final fits that do. */
  readonly workers: number
  readonly refitWorkers: number
}

/** The ids of the estimators that are searched by default. */
export function defaultEstimators(task: 'classes' | 'values', hidesRows = true): string[] {
  return Object.keys(families).filter((id) => !(hidesRows && families[id].keepsRows) && estimatorFor(id, task) !== undefined)
}

/** The `site` of `automl-autofit`. */
export type SearchSite = Site<unknown, Readonly<Record<'seconds' | 'trials' | 'members' | 'heldOutFolds', number>>, Partial<SearchRequest>>

/** Reads the settings of a search from its job. Without a request, it searches all families, and takes every column for a number. */
export function setupOfSite(site: SearchSite): SearchSetup {
  const { rows, width, classes, data, seed, options, input } = site
  if (data.targets.length === 0) throw new DataError('automl-autofit: the rows have no target — expected classes or values to predict')
  const task = classes > 0 ? 'classes' : 'values'
  const {
    folds = holdOut(siteRows(site), { split: 'random', test: 0, seed }).folds(),
    estimators = defaultEstimators(task),
    fixed = {},
  } = input
  const { columns = { numbers: upTo(width), codes: [], fewCodes: [], unscaled: [] }, metric = shownMetrics[task][0] } = input
  const [workers, refitWorkers] = firstWorkers(site)
  const { positive, preparation, weights, isEager, large, isPositive = false, hidesRows = false } = input
  return {
    shape: {
      ...columns,
      rows: Math.max(...folds.map(([train]) => train.length)),
      width: columns.derived?.width ?? preparation?.fixed?.width ?? width,
      classes,
      targetStd: stdOf(data.targets),
      isPositive,
      hidesRows,
    },
    ...{ folds, estimators, fixed, metric, workers, refitWorkers },
    ...{ positive, preparation, weights, isEager, large },
    refitRows: input.refitRows ?? [rows],
    seconds: options.seconds || undefined,
    trials: options.trials || undefined,
    members: options.members,
    heldOutFolds: Math.min(options.heldOutFolds, folds.length - 1),
  }
}

/** The standard deviation of a target or of scores. */
export function stdOf(values: ArrayLike<number>): number {
  const list = Array.from(values)
  const middle = mean(list)
  return Math.sqrt(mean(list.map((value) => (value - middle) ** 2)))
}

/** The numbers of workers with which the search began. They are in the journal, so that a run can resume with other numbers. */
function firstWorkers({ journal, worldSize }: Site): readonly number[] {
  const noted = journal.next()
  if (noted) return [...new Int32Array(noted.slice().buffer)]
  const workers = Math.max(1, worldSize - 1)
  const numbers = Int32Array.of(workers, Math.min(workers, availableCores()))
  journal.append(new Uint8Array(numbers.buffer))
  return [...numbers]
}
