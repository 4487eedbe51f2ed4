/** `tutti explain --by worker` shows what each client or worker contributed to the score of a run. */
import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { present } from '../../../base/present.ts'
import { formatCount, formatMetric, isShareMetric } from '../../../base/text/format.ts'
import { hasFingerprint } from '../../../data/fingerprint.ts'
import type { PartitionSpec } from '../../../engine/job/job.ts'
import { readConfig, readRun } from '../../../engine/records/run-folder.ts'
import { scoreTitle } from '../../../engine/records/run-score.ts'
import { label } from '../../../estimators/explain/effect-text.ts'
import { repeatFit } from '../../../workflows/fit/repeat-fit.ts'
import { ownersOfFit, ownersOfRun, planContributions, refuse, requireSplittable } from '../../../experiments/worker-contributions.ts'
import { hasGivenHash } from '../../../run/launch/same-rows.ts'
import { requireNamedCode } from '../../../run/user-code/named-code.ts'
import { settingsFile } from '../../files/record-folder.ts'
import { type RunSettings, settingsOf } from '../../options/run-options.ts'
import { systemNamed } from '../../options/user-system.ts'
import { workloadOptions } from '../../options/workload-options.ts'
import { formatTable, wrapText } from '../../terminal/table.ts'
import { loadForFit } from '../../../workflows/fit/read-for-fit.ts'
import { asksForSearch, type FitFlags, shared, workflowTask } from '../fit/fit-flags.ts'
import { optionsOf } from '../fit/run-fit.ts'
import { loadAgain } from '../run/run.ts'
import { recallSettings } from '../run/saved-settings.ts'
import type { Explaining } from '../../../workflows/explain/explaining.ts'
import { workerPicture } from '../../../workflows/explain/pictures.ts'
import { effectColumns, sizeText } from './wording.ts'
import { showLongWork } from '../../../workflows/caller.ts'
import type { ExplainCommandFlags } from './explain.ts'
import type { Output } from '../../terminal/output.ts'
import { forWorkflow } from '../../options/workflow-flags.ts'

type Asked = Pick<Explaining, 'signal' | 'target' | 'table'> & { readonly flags: ExplainCommandFlags; readonly output: Output }

export async function explainWorkers(dir: string, asked: Asked): Promise<void> {
  const { flags, output, target, table } = asked
  const owners = await openOwners(dir, asked)
  const plan = planContributions(owners, readConfig(dir)!.seed, asked.signal, flags.trainings)
  output.note(`training ${formatCount(plan.trainings)} times, each time on a part of the rows`)
  const result = await showLongWork(output, { title: 'contributions', unit: 'trainings' }, plan.compute)
  const { by, score, base, baseline, trainings, isExact, contributions, failures } = result
  if (failures[0])
    output.note(`${failures.length} of ${trainings} trainings failed, and count as ${baseline}; the first: ${failures[0].error}`)
  const views = contributions.reduce((sum, { rows }) => sum + rows, 0) / result.rows
  if (views > 1)
    output.note(
      `a row was seen by ${views.toFixed(1)} workers on average, so their effects are alike (to compare separate rows, train with --partition)`,
    )
  const unit = isShareMetric(score.name) ? 'probability' : 'score'
  const parts = contributions
    .map((each) => ({
      ...each,
      size: each.contribution,
      name: `${by} ${each.id}${each.groups.length > 0 ? ` (${label(each.groups.join(', '))})` : ''}`,
    }))
    .sort((a, b) => (score.better === 'higher' ? b.size - a.size : a.size - b.size))
  const lead = `The ${scoreTitle(score)} is ${formatMetric(score.name, score.value)}, and ${formatMetric(score.name, base)} for ${baseline}`
  if (table ?? target) {
    const title = `Contributions to ${basename(resolve(dir))}`
    const names = ['id', 'groups', 'rows', 'contribution', 'standardError'] as const
    await table?.write(
      names.map((name) => ({ name, type: name === 'groups' ? 'text' : 'number' })),
      contributions.map((each) => names.map((name) => (name === 'groups' ? each.groups.join(', ') : each[name]))),
    )
    await target?.sink.write(workerPicture(title, lead, parts, unit, target.format))
    await (table ?? target?.sink)?.finish()
    return output.result({ ...result, file: resolve(flags.output!) }, () => `${flags.output}: the contributions of ${parts.length} ${by}s`)
  }
  const effects = formatTable(parts, [
    { title: 'owner', value: ({ name }) => name },
    { title: 'rows', align: 'right', value: ({ rows }) => formatCount(rows) },
    ...effectColumns(parts, unit),
  ])
  const error = sizeText(Math.max(...parts.map(({ standardError }) => standardError)), unit)
  const how = isExact
    ? `all ${trainings} smaller sets of ${by}s`
    : `${trainings} sets of ${by}s, with a standard error of up to ${error} (raise --trainings)`
  const method = `The effects are Data Shapley values, from trainings with ${how}. Each set was trained once, so small differences may be chance.`
  output.result(result, () => `${lead}. The difference comes from:\n\n${effects}\n\n${wrapText(method)}`)
}

/** The trainings run on this machine, so the hosts and links of the run are left out. */
async function openOwners(dir: string, { flags, output, signal }: Asked) {
  if (!existsSync(dir)) refuse(`${dir} does not exist — expected the folder of a run`)
  const fit = readConfig(dir)?.options?.['fit'] as { flags: FitFlags; fingerprint: string } | undefined
  if (fit ? asksForSearch(fit.flags) : !existsSync(join(dir, settingsFile)))
    refuse(`--by worker cannot repeat the training of ${dir} — expected a folder of tutti run, or of tutti fit with one --estimator`)
  if (fit && workflowTask(fit.flags)) refuse(`--by worker does not apply to the task ${fit.flags.task} — expected classes or values`)
  const record = readRun(dir)
  const settings = fit ? (settingsOf(fit.flags, shared) as RunSettings) : recallSettings(dir)
  const { workers, seed, options: recorded } = record.config
  const named = (fit?.flags ?? settings).system ?? record.config.system
  requireNamedCode('explain', { system: named, model: settings.model }, flags)
  const system = await systemNamed(named)
  const { fabric = system.fabrics.includes('virtual') ? 'virtual' : 'threads' } = flags
  requireSplittable(record, system)
  if (fit) {
    const options = await optionsOf(fit.flags, present({ workers, fabric, seed: settings.seed }))
    const table = await loadForFit(fit.flags.data, forWorkflow(settings), options, output)
    if (!hasFingerprint(table, fit.fingerprint)) refuse(`${table.name} has changed since the fit — expected the same rows (fit again)`)
    const again = (await repeatFit(table, { ...options, signal })) ?? refuse('the fit has no score to split, because it held out no rows')
    return { ...again, ...ownersOfFit(record, system, again.train) }
  }
  const { workload, data } = await loadAgain(settings, system, output)
  if (!hasGivenHash(data, record.config.givenHash))
    refuse(`${data.name} does not match the fingerprint in the record — expected the rows of the run (train again)`)
  const { until, train, systemOptions } = workloadOptions(settings, workload)
  const partition = recorded['partition'] as PartitionSpec | undefined
  const options = { system, workers, seed, ...present({ fabric, until, systemOptions }), train: { ...present({ partition }), ...train } }
  return ownersOfRun({ record, workload, data, options, signal })
}
