/** The workflow of `tutti run --group`: train a network with the defaults of any other table, and score it at the sites. */
import { join } from 'node:path'
import { replaceFile, writeFailure } from '../../base/files/replace-file.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import { recordedScore } from '../../estimators/trust/held-out-scores.ts'
import { reportPage } from '../../estimators/trust/report/page.ts'
import { describeRows } from '../../workflows/fit/describe-rows.ts'
import type { Judgement } from '../../workflows/fit/judge.ts'
import { rewritten, trainSpec } from '../../experiments/workloads/run.ts'
import type { OwnWorkload, WorkloadOptions } from '../../experiments/workloads/workload.ts'
import type { RunOptions } from '../../run/options/spec.ts'
import { partsAtSites } from './group-workflow.ts'
import { judgeAtSites } from './judge-at-sites.ts'
import type { SiteTable } from './site-table.ts'
import { defaultNetworkSystem } from './train-network.ts'
import type { StageClock } from '../../base/stage-clock.ts'
import { withTimes } from '../../estimators/trust/report/times.ts'
import { generates } from '../../nn/inference/generation/generates.ts'
import { isRefusal } from './gather.ts'
import { scorePerplexity } from './score-model.ts'

/** Rows from which a workload can take its head and its defaults. They count as divided already. */
export async function rowsForWorkload(table: SiteTable): Promise<Dataset> {
  const rows = table.selection.target ? (await table.prepare([], 'scaled')).rows : table.dataset()
  return changeDataset(rows, { test: table.dataset('test') })
}

/** An interrupted run has only its record. */
interface GroupRun {
  readonly record: RunRecord
  readonly judged?: Judgement
  /** The path of the report, if it could be written. */
  readonly report?: string | undefined
}

/** @param workload - The result of `workloadAtSites` @param note - Receives a line if a file cannot be written */
export async function runGroupNetwork(
  table: SiteTable,
  workload: OwnWorkload,
  options: WorkloadOptions & { readonly out: string },
  run: RunOptions,
  { onNote, clock }: { readonly onNote: (text: string) => void; readonly clock: StageClock },
): Promise<GroupRun> {
  const system = options.system ?? defaultNetworkSystem(table)
  const parts = partsAtSites(table)
  const { evaluateEvery: _, ...spec } = trainSpec(workload, { ...options, system }, parts.train)
  const { model, ...record } = await table.train(spec, { ...run, workload: workload.id })
  const { summary } = record
  describeRows(options.out, parts.train, model, onNote)
  if (summary.status !== 'done') return { record }

  clock.enter('score')
  if (generates(model)) {
    // The model is complete, so a site that refuses does not end the command.
    const score = await scorePerplexity(table, model, run.signal).catch((error: unknown) => {
      if (!isRefusal(error)) throw error
      onNote(`the model has no score, because the ${error.message}`)
    })
    return { record: score ? rewritten({ ...record, summary: { ...summary, score } }, options.out) : record }
  }
  const judged = await judgeAtSites(table, model, run.signal)
  clock.enter('report')
  const scored = judged.scores && rewritten({ ...record, summary: { ...summary, score: recordedScore(judged.scores) } }, options.out)
  const training = { name: `the network ${model.model.name}`, parts, seconds: summary.trainSeconds, restarts: summary.restarts ?? [] }
  const report = join(options.out, 'report.html')
  const page = withTimes(reportPage({ ...judged, ...training }, 'run'), clock.times())
  const failure = writeFailure(() => replaceFile(report, Buffer.from(page)))
  if (failure) onNote(failure.message)
  return { record: scored ?? record, judged, report: failure ? undefined : report }
}
