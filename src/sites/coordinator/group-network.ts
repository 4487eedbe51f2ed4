/** The workflow of `tutti run --group`: train a network with the defaults of any other table, and score it at the sites. */
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import { recordedScore } from '../../estimators/trust/held-out-scores.ts'
import { describeRows } from '../../estimators/workflow/describe-rows.ts'
import { rewritten, trainSpec } from '../../experiments/workloads/run.ts'
import type { OwnWorkload, WorkloadOptions } from '../../experiments/workloads/workload.ts'
import type { RunOptions } from '../../run/options/spec.ts'
import { findSystem } from '../../systems/index.ts'
import { isRefusal } from './gather.ts'
import { scoreModel } from './score-model.ts'
import { workloadAtSites } from './site-defaults.ts'
import type { SiteTable } from './site-table.ts'
import { defaultNetworkSystem } from './train-network.ts'

/** Rows from which a workload can take its head and its defaults. They count as divided already. */
export async function rowsForWorkload(table: SiteTable): Promise<Dataset> {
  return changeDataset((await table.prepare([], 'scaled')).rows, { test: table.dataset('test') })
}

/** @param note - Receives a line if the model cannot be scored, or a file cannot be written */
export async function runGroupNetwork(
  table: SiteTable,
  workload: OwnWorkload,
  options: WorkloadOptions & { readonly out: string },
  run: RunOptions,
  note: (text: string) => void,
): Promise<RunRecord> {
  const system = findSystem(options.system ?? defaultNetworkSystem(table))
  const data = table.dataset()
  const { evaluateEvery: _, ...spec } = trainSpec(workloadAtSites(table, workload, system), { ...options, system }, data)
  const { model, ...record } = await table.train(spec, { ...run, workload: workload.id })
  describeRows(options.out, data, note)
  if (record.summary.status !== 'done') return record
  if (table.selection.epsilon !== undefined && !data.classes) {
    note('with differential privacy, the sites score only classes')
    return record
  }
  const { scores } = await scoreModel(table, model, false, run.signal).catch((error: unknown) => {
    if (!isRefusal(error)) throw error
    note(`the model is not scored, because ${error.message}`)
    return { scores: undefined }
  })
  if (!scores) return record
  return rewritten({ ...record, summary: { ...record.summary, score: recordedScore(scores) } }, options.out)
}
