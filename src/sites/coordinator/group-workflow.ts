/** The workflow of `tutti fit --group`. It has the stages of any other fit, but the rows are at the sites. */
import { ConfigError } from '../../base/errors.ts'
import { joinWords } from '../../base/text/format.ts'
import type { HeldOut } from '../../estimators/model-selection/hold-out.ts'
import { chooseEstimator } from '../../estimators/choose-estimator.ts'
import { fitOne } from '../../workflows/fit/fit-one.ts'
import { runStages } from '../../workflows/fit/run-stages.ts'
import type { Fitted, RowPlace, WorkflowListener, WorkflowOptions } from '../../workflows/fit/workflow.ts'
import { judgeAtSites } from './judge-at-sites.ts'
import { requireTaskOf } from './require-task.ts'
import type { SiteTable } from './site-table.ts'

/** Like `runWorkflow`. It needs `estimator`. */
export async function runGroupWorkflow(table: SiteTable, options: WorkflowOptions, listener: WorkflowListener): Promise<Fitted> {
  // A second private fit would spend the budget again.
  const refit = table.selection.epsilon === undefined && options.refit
  return await runStages(rowsAtSites(table, options), { ...options, refit }, listener)
}

function rowsAtSites(table: SiteTable, { estimator: id = '', set, seed, signal }: WorkflowOptions): RowPlace {
  requireTaskOf(id, table.selection)
  const parts = partsAtSites(table)
  const { estimator, task } = chooseEstimator(id, parts.train, set, seed)
  return {
    table: parts.train,
    task,
    divide: () => parts,
    fit(workflow, how) {
      const rare = table.selection.columns.filter(({ words }) => words?.length === 0).map(({ name }) => name)
      if (rare.length > 0) workflow.listener.onNote(`not used, because no category is frequent at any site: ${joinWords(rare)}`)
      return fitOne(workflow, { id, estimator, openAll: async () => (await table.whole()).dataset() }, how)
    },
    judge: (_, { scored }) => judgeAtSites(table, scored, signal),
  }
}

/** The parts into which the sites have divided their rows. They have no values. */
export function partsAtSites(table: SiteTable): HeldOut {
  const { heldOut } = table.selection
  const train = table.dataset()
  return {
    rule: { kind: 'random', share: heldOut / 10 },
    train,
    ...(heldOut > 0 ? { all: table.dataset('all'), test: table.dataset('test') } : { all: train }),
    folds() {
      throw new ConfigError('sites: the rows of a group have no folds')
    },
  }
}
