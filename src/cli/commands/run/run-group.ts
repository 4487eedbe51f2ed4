/** `tutti run --group` trains a network at the sites of a group. */
import { ConfigError, DataError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import type { Dataset } from '../../../data/dataset.ts'
import type { RunRecord } from '../../../engine/records/record.ts'
import type { Findings } from '../../../estimators/trust/report/findings.ts'
import { warningText } from '../../../estimators/trust/warning.ts'
import { fineTuningWorkload } from '../../../experiments/workloads/fine-tuning.ts'
import { ownDefaults, plainModel } from '../../../experiments/workloads/own-defaults.ts'
import { tableWorkload } from '../../../experiments/workloads/table-workload.ts'
import type { OwnWorkload } from '../../../experiments/workloads/workload.ts'
import { defaultRunFolder } from '../../../run/launch/run-config.ts'
import type { RunEvent } from '../../../run/options/events.ts'
import { automatic } from '../../../run/options/spec.ts'
import { deliverAfterRun, runNameOf } from '../../../sites/coordinator/deliver.ts'
import { Group } from '../../../sites/coordinator/group.ts'
import { rowsForWorkload, runGroupNetwork } from '../../../sites/coordinator/group-network.ts'
import { defaultsOf, workloadAtSites } from '../../../sites/coordinator/site-defaults.ts'
import { defaultNetworkSystem } from '../../../sites/coordinator/train-network.ts'
import { offeredSystem } from '../../../sites/shared/offered.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { claimRunFolder, type FolderFlags } from '../../files/record-folder.ts'
import { type GroupFlags, refuseAtSites } from '../../options/group-flags.ts'
import type { RunSettings } from '../../options/run-options.ts'
import { workloadOptions } from '../../options/workload-options.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { type Section, siteScoreText, verdictText } from '../fit/fit-report.ts'
import { isTrained, openTrained, pinnedName, refuseFineTuning } from '../../../workflows/run/fine-tune.ts'
import { modelOf, ownWorkloadId } from '../../../workflows/run/model-flag.ts'
import { RunDisplay } from './run-display.ts'
import { rememberSettings } from './saved-settings.ts'
import { writeFailure } from '../../../base/files/replace-file.ts'
import { StageClock } from '../../../base/stage-clock.ts'
import { RunFolder } from '../../../engine/records/run-folder.ts'
import { timeRun } from '../../../run/options/time-stages.ts'
import { generates } from '../../../nn/inference/generation/generates.ts'
import { TrainedModel } from '../../../nn/inference/trained-model.ts'
import { shorten, stepsOf } from '../../../nn/shorten.ts'
import type { SiteTable } from '../../../sites/coordinator/site-table.ts'
import { languageColumns } from '../../../sites/coordinator/text-columns.ts'
import { labelsNote, mayBeLabels } from '../../../nn/pretrained/chat/are-labels.ts'
import { isTextTask } from '../../../workflows/run/own-settings.ts'

/** The settings that apply to the rows of a group. */
const atSites = [
  ...['group', 'epsilon', 'data', 'target', 'task', 'ignore', 'system', 'set', 'seed', 'model', 'adapt', 'freeze', 'maxTokens'],
  ...['epochs', 'steps', 'globalBatchSize', 'optimizer', 'learningRate', 'momentum', 'weightDecay', 'schedule', 'warmup'],
  ...['gradClipNorm', 'gradClipValue', 'checkpointEverySeconds', 'restarts', 'timeoutMs', 'rowRules'],
]

export async function runAtSites(
  given: RunSettings & GroupFlags,
  flags: FolderFlags,
  { output, startedMs }: CommandContext,
  stop: ReturnType<CommandContext['interrupts']>,
): Promise<{ readonly record: RunRecord; readonly dir: string; readonly findings: Section | undefined }> {
  refuseAtSites(Object.keys(present(given)), [...atSites, ...(isTrained(given.model) ? ['text'] : [])])
  const settings = { model: plainModel, ...given }
  const { data, target, task, ignore, epsilon, timeoutMs } = settings
  const opened = isTrained(settings.model) ? await openTrained(settings, output) : undefined
  const mayWrite =
    isTextTask(settings) || (task === undefined && [undefined, 'completion', opened?.table.text?.answerColumn].includes(target))
  const writes = mayWrite && opened !== undefined && generates(opened)
  if (isTextTask(settings) && !writes)
    throw new ConfigError('--task text: sites train only pretrained language models — expected one in --model, which all owners have')
  if (!writes) refuseAtSites(Object.keys(present(given)), atSites)
  if (data === undefined || (target === undefined && !writes))
    throw new ConfigError('--group: expected --data with the name of a table, and --target with the column to predict')
  stop.listen()
  const clock = new StageClock('start', startedMs)
  clock.enter('read')
  const onNote = (text: string): void => output.note(text)
  await using group = await Group.open(settings.group!, { timeoutMs, signal: stop.signal, onNote })
  const tableFor = (goal: object) => group.siteTable(data, { ...goal, ignore: ignore?.flat().map(String), epsilon })
  const mayPredict = writes && (task ?? settings.text) === undefined && mayBeLabels(opened.table.text!, target)
  const labelled = mayPredict ? await tableFor({ target }).catch(unlessClassesAreRare) : undefined
  if (labelled) onNote(labelsNote)
  const table = labelled ?? (await tableFor(writes ? { test: ownDefaults.testShare } : { target: String(target), task }))
  clock.enter('prepare')
  const system = offeredSystem((settings.system ?? automatic) === automatic ? defaultNetworkSystem(table) : settings.system!)
  const trained = writes && !labelled ? languageModelAt(table, opened, settings) : opened
  const { workload: pooled, model } = await workloadOf(settings, await rowsForWorkload(table), system, trained)
  const workload = workloadAtSites(table, pooled, system, defaultsOf(flags.resume))
  const dir = flags.out ?? flags.resume ?? defaultRunFolder(`${system.id}-${workload.id}`, new Date())
  claimRunFolder(dir, flags)
  output.watcher?.onFolder(dir, { ...settings })
  group.hub.runName = runNameOf(dir)
  using display = new RunDisplay(output, { title: (sites) => `${system.id} ×${sites}`, metricName: 'loss' })
  function onEvent(event: RunEvent): void {
    if (event.type === 'preflight') rememberSettings(dir, { ...settings, model })
    if (event.type === 'step') stop.listen('a checkpoint at the next common step')
    timeRun(clock, event)
    display.onEvent(event)
  }
  const folder = { out: dir, overwrite: flags.force === true, ...present({ resume: flags.resume }) }
  const options = { ...workloadOptions(settings, workload), system, ...folder }
  const { record, judged, report } = await runGroupNetwork(table, workload, options, { signal: stop.signal, onEvent }, { onNote, clock })
  if (record.summary.status === 'done') await deliverAfterRun(group, dir)
  const stages = clock.times()
  // The run has reported a record that cannot be written.
  writeFailure(() => new RunFolder(dir).addStages(stages))
  return { record: { ...record, summary: { ...record.summary, stages } }, dir, findings: judged && findingsSection(judged, report) }
}

/** A target without frequent classes has answers. Every other error is thrown again. */
function unlessClassesAreRare(error: unknown): undefined {
  if (error instanceof DataError && 'frequentClasses' in error.details) return undefined
  throw error
}

/** The coordinator does not know the longest text, and the memory of a site grows with this length. */
const usualTokens = 256

function languageModelAt(atGroup: SiteTable, opened: TrainedModel, settings: RunSettings): TrainedModel {
  const { text, target, maxTokens } = settings
  const { network } = languageColumns(atGroup, opened, { text: text && String(text), target, isRequired: isTextTask(settings) })
  const { model, values, table } = network
  const isLong = maxTokens === undefined && !table.text!.isUncached && stepsOf(model) > usualTokens
  return isLong ? new TrainedModel(shorten(model, usualTokens), values, table) : network
}

function findingsSection(judged: Findings, report: string | undefined): Section {
  const { scores, verdict, drivers, importances, warnings, siteScores } = judged
  const { interval, noise, persons } = scores ?? {}
  const texts = [siteScoreText(judged), verdictText(judged), ...warnings.map(warningText), report && `report    ${report}`]
  return {
    text: texts.filter(Boolean).join('\n\n'),
    facts: { interval, noise, persons, verdict, drivers, importances, warnings, siteScores, report },
  }
}

/** `model` replaces `--model` in the saved settings. */
async function workloadOf(
  settings: RunSettings & { readonly model: string },
  rows: Dataset,
  system: AnySystem,
  trained: TrainedModel | undefined,
): Promise<{ readonly workload: OwnWorkload; readonly model: string }> {
  const { model, seed, adapt, freeze, steps, epochs, globalBatchSize } = settings
  const id = ownWorkloadId(settings)
  if (trained) {
    const options = { ...present({ seed, adapt, freeze }), system, until: present({ steps, epochs }), train: present({ globalBatchSize }) }
    return { ...fineTuningWorkload(rows, trained, id, { ...options, findsNoAnswers: true }), model: pinnedName(model, trained) }
  }
  refuseFineTuning(settings)
  if (model === ownDefaults.network.name)
    throw new ConfigError(`--model: ${model} needs all rows in one place — expected hidden layer sizes, such as ${plainModel}`)
  return { ...tableWorkload(rows, { id, model: await modelOf(model), seed, system }), model }
}
