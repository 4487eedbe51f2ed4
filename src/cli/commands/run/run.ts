import { foreignOptions } from '../../../run/prepare/device.ts'
import { join, resolve } from 'node:path'
import type { RunEvent } from '../../../run/options/events.ts'
import { defaultSystem } from '../../../systems/default-system.ts'
import { automatic } from '../../../run/options/spec.ts'
import { ownDefaults } from '../../../experiments/workloads/own-defaults.ts'
import type { Workload } from '../../../experiments/workloads/workload.ts'
import { summarizeRun } from '../../../engine/records/summary.ts'
import { ConfigError } from '../../../base/errors.ts'
import { writeFailure } from '../../../base/files/replace-file.ts'
import { animationFile, readRun, readSummary, RunFolder } from '../../../engine/records/run-folder.ts'
import { namedSlots } from '../../../fabric/mpi/named-hosts.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { readManifest } from '../../../engine/checkpoint/checkpoint.ts'
import { hasCheckpoint } from '../../../workflows/fit/fit-state.ts'
import { requireSitePackages } from '../../../base/memory/optional-packages.ts'
import { present } from '../../../base/present.ts'
import { pathOption } from '../../files/declared-paths.ts'
import { addGroupFlags, type GroupFlags, refuseEpsilon } from '../../options/group-flags.ts'
import { asTyped } from '../../options/as-typed.ts'
import { chosenSystem, requirePlannable } from '../../options/chosen-system.ts'
import { readSettings } from '../../options/config-file.ts'
import { detachFlag } from '../../options/detach-flag.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { exitCodes } from '../../terminal/failure.ts'
import type { Output } from '../../terminal/output.ts'
import type { RunRecord } from '../../../engine/records/record.ts'
import { isTrained, refuseFineTuning } from '../../../workflows/run/fine-tune.ts'
import { ownWorkloadId } from '../../../workflows/run/model-flag.ts'
import { claimRunFolder, type FolderFlags } from '../../files/record-folder.ts'
import type { Section } from '../fit/fit-report.ts'
import { RunDisplay } from './run-display.ts'
import { addOptions, ownOptions, runOptions, type RunSettings, settingsOf, settingsOver, spreadOf } from '../../options/run-options.ts'
import { adviceForOverfitting, formatRun, judgementText, noteOfLostWorkers } from './run-report.ts'
import { requireNamedCode } from '../../../run/user-code/named-code.ts'
import { sharedCores } from '../../options/shared-cores.ts'
import { systemNamed } from '../../options/user-system.ts'
import { ownSettingsOf, workloadOptions } from '../../options/workload-options.ts'
import { resumeOrStartFlag, withResumeFlag } from '../../options/resume-or-start.ts'
import { hasSettings, recallSettings, rememberSettings, resumeCommand } from './saved-settings.ts'
import { withWhatIsSaved } from './what-is-saved.ts'
import { runStandby } from './standby.ts'
import { usesMpi } from '../../../fabric/launch.ts'
import { showStages } from '../../terminal/show-stages.ts'
import { timeRun } from '../../../run/options/time-stages.ts'
import { fabricOf, choosesOnHosts } from '../../../fabric/host-choice.ts'
import { defaultModelOf, type Loaded, loadListed, loadOwn, type WorkloadCheck } from '../../../workflows/run/load-workload.ts'
import { refuseForListed } from '../../../workflows/read/reading-settings.ts'

const { testShare, network, given, fineTuning } = ownDefaults
const rates = fineTuning.learningRates

const trainingText = ({ learningRate, batches, batchRows, steps, epochs }: typeof network | typeof given): string =>
  `learning rate ${learningRate}; about ${steps} steps, but ${epochs.least} to ${epochs.most} epochs;
                a batch has 1/${batches} of the rows, but ${batchRows.least} to ${batchRows.most}`

const examples = `
Examples:
  tutti run --workload lenet-5/mnist --workers 2
  tutti run --system bsp --workload lenet-5/mnist --fabric mpi --workers 4 --epochs 2 --set all-reduce=ring
  tutti run --system ./my-system.ts --workload mlp/waveform --workers 2
  tutti run --system km-lloyd --workload kmeans/mnist --fabric threads --workers 2 --json
  tutti run --data people.csv --target income
  tutti run --data recordings.csv --target sentence --task text
  tutti run --data photos/annotations.json --workers 2
  tutti run --model hf:sentence-transformers/all-MiniLM-L6-v2 --data reviews.csv --target label --workers 2
  tutti run --group clinics --data patients --target stroke --system diloco
  tutti run --environment cart-pole --system rl-ppo --workers 2 --until return=475
  tutti run --resume runs/2026-01-31T10-00-00-bsp-lenet-5-mnist

With --data, ${100 * testShare} % of the rows are held out for scoring. The default model, ${network.name}, has two hidden layers of up to ${network.units.most} units with dropout,
and also gets each numeric column as up to ${network.bins} bins. The learning rate follows a cosine schedule. Change these with the training flags:
  ${network.name}      adamW with a weight decay of ${network.weightDecay}, ${trainingText(network)}
  other models  adam, ${trainingText(given)}

A pretrained model gets a new head for the target. It is trained with adamW for ${fineTuning.epochs} epochs, with a warm-up and then a falling learning rate:
${rates.small} (${rates.large} above ${fineTuning.largeModel / 1e6} million parameters), ${rates.resnet} for a ResNet, ${rates.imageTransformer} for a transformer of images,
${rates.adapters} with --adapt, and ${rates.head} with --freeze body.
A language model learns the answers in the column messages, or in prompt and completion. Without --model, --task text trains a new translator,
or a new language model on a .txt file.

Recordings, images and clips get the network ${ownDefaults.media.name}, which learns classes, values, transcripts, masks or boxes.
--data is then a folder, a table with a column of paths, COCO JSON or the YAML file of YOLO. --text keeps paths as text.

A configuration file has the same options by name: {"workload": "lenet-5/mnist", "workers": 2, "set": {"allReduce": "ring"}}.
Ctrl-C stops all workers at the same step, saves a checkpoint and exits with code 130. Use --resume to continue.`

const folderFlags = ['resume', 'resumeOrStart', 'out', 'force']

/** `tutti run` trains one workload with one system on one fabric. */
export const addRun: AddCommand = (program, context) => {
  const command = program
    .command('run')
    .summary('train a workload with one system')
    .description('Trains a workload with one system. Writes the metrics, the traffic, a timeline and the model to a run folder.')
  addGroupFlags(addOptions(command, runOptions))
    .optionsGroup('Record and output:')
    .addOption(pathOption('input', '--config <file>', 'read options from a JSON file or a module; flags override them'))
    .addOption(pathOption('resumed', '--resume <dir>', 'resume the run in this folder, with its original options'))
    .addOption(resumeOrStartFlag())
    .addOption(
      pathOption('input', '--standby <dir>', 'wait, and take over the run in this shared folder if its driver is lost').conflicts(
        folderFlags,
      ),
    )
    .addOption(pathOption('run', '--out <dir>', 'the run folder, which may be s3://BUCKET/NAME (default: runs/TIME-SYSTEM-WORKLOAD)'))
    .addOption(detachFlag())
    .option('--force', 'overwrite the record in --out')
    .option('--json', 'print one JSON document')
    .addHelpText('after', examples)
    .action(async (parsed: RunFlags) => {
      const { standby } = parsed
      if (standby === undefined) return await run(await withResumeFlag(parsed), context)
      await runStandby(standby, context, async () => run(await withResumeFlag(takeoverFlags(standby, parsed)), context))
    })
}

interface RunFlags extends FolderFlags, GroupFlags, Readonly<Record<string, unknown>> {
  readonly config?: string
  readonly standby?: string
}

/** The host of the lost driver may have had workers, so a standby accepts fewer of them unless the user has set a minimum. */
function takeoverFlags(dir: string, flags: RunFlags): RunFlags {
  const settings = { ...recallSettings(dir), ...flags }
  const { minWorkers = 1, restarts, hosts, mpirunArg = [] } = settings
  const mayShrink = usesMpi(fabricOf(settings)) && restarts !== 0 && namedSlots(hosts, mpirunArg, 1).length > 0
  return { ...flags, ...(mayShrink && { minWorkers }), out: dir, resumeOrStart: true }
}

async function run(flags: RunFlags, context: CommandContext): Promise<void> {
  const { output, interrupts, endWith } = context
  using stop = interrupts()
  const api = await apiLayer()
  const settings = await gatherSettings(flags, output)
  // A table may have changed, which resuming checks.
  const checksRows = settings.data !== undefined && settings.group === undefined && flags.resume !== undefined
  if (flags.resumeOrStart && !checksRows && readSummary(flags.out!)?.status === 'done' && hasSettings(flags.out!, settings)) {
    output.note(`the run in ${flags.out} has finished: nothing was left to do`)
    return printRun(readRun(flags.out!), flags.out!, output)
  }
  if (settings.group !== undefined) {
    requireSitePackages()
    const { record, dir, findings } = await (await import('./run-group.ts')).runAtSites(settings, flags, context, stop)
    printRun(record, dir, output, findings)
    return noteInterrupt(record, dir, context)
  }
  refuseEpsilon(settings)
  if (settings.data === undefined || !isTrained(settings.model)) refuseFineTuning(settings)
  const isAutomatic = settings.system === automatic
  const system = await namedSystem(settings)
  const listed = settings.data === undefined ? await namedWorkload(api, settings, system) : undefined
  const listedOptions = listed && workloadOptions(settings, api.resumedWorkload(listed, flags.resume))
  const { id, defaultSystems } = listed ?? { id: ownWorkloadId(settings), defaultSystems: api.defaultSystems }
  if (isAutomatic) requirePlannable(listed)
  const systemId = system?.id ?? defaultSystem(defaultSystems, settings)
  const dir = flags.out ?? flags.resume ?? api.defaultRunFolder(`${isAutomatic ? automatic : systemId}-${id}`, new Date())
  const goesOn = claimRunFolder(dir, flags)
  output.watcher?.onFolder(dir, { ...settings, defaultSystems })
  await api.checkHostsOf(spreadOf({ ...settings }), stop.signal)
  const checkRoom: WorkloadCheck = async (planned, sample, factor) => {
    if (isAutomatic || choosesOnHosts(settings)) return
    const { described } = await api.describeWorkload(planned, { ...workloadOptions(settings, planned), system: system ?? systemId }, sample)
    described.requireRoom?.(factor)
  }
  using clock = showStages(context)
  clock.enter('read')
  const { workload, data, model, hasProfile, files } = await (listed
    ? loadListed(listed, settings, output, checkRoom)
    : loadOwn(ownSettingsOf(settings, system), output, checkRoom))
  using _files = files
  clock.enter('prepare')
  const options = listedOptions ?? workloadOptions(settings, api.resumedWorkload(workload, flags.resume))
  const known = isAutomatic
    ? await chosenSystem(workload, { ...options, ...present({ resume: flags.resume }) }, data, output, stop.signal)
    : (system ?? api.findSystem(systemId))
  const resumedAt = flags.resume === undefined ? -1 : stepIn(flags.resume)
  using display = new RunDisplay(output, {
    title: (workers) => `${known.id} ×${workers}`,
    metricName: api.metricOf(workload, known),
    scoreName: api.scoreOfStep(known),
    simulated: settings.fabric === 'virtual',
    stepsDone: Math.max(0, resumedAt),
    ...(workload.kind === 'agent' ? { samples: 'steps' } : {}),
    cores: sharedCores(settings),
  })
  let hasStepped = false
  let isRemembered = false
  let isUnrecorded = false
  const onEvent = (event: RunEvent): void => {
    // Before the first step there is nothing to save.
    if (event.type === 'preflight' || event.type === 'waiting' || event.type === 'scoring') stop.listen()
    else if (event.type !== 'chosen') stop.listen('a checkpoint at the next common step')
    hasStepped ||= event.type === 'step'
    // A resumed run may reject its checkpoint, or have nothing left to do. So the saved settings are replaced only after a new step.
    const hasBegun = goesOn ? 'step' in event && event.step > resumedAt : event.type !== 'lost' && event.type !== 'waiting'
    if (hasBegun && !isRemembered) {
      const unwritten = writeFailure(() =>
        rememberSettings(dir, { ...settings, ...(isAutomatic && { system: known.id }), ...(model && { model }) }),
      )
      // A resumed run still has the settings of its first part, so this failure is not fatal.
      if (unwritten && goesOn) output.note(unwritten.message)
      else if (unwritten) throw new ConfigError(unwritten.message, { ...unwritten.details })
    }
    isRemembered ||= hasBegun
    isUnrecorded ||= event.type === 'unsaved' && event.what === 'record'
    timeRun(clock, event)
    display.onEvent(event)
  }
  const spread = { system: known, out: dir, overwrite: flags.force === true, ...present({ resume: flags.resume }) }
  // A worker measures the environment before the run starts.
  if (workload.kind === 'agent') stop.listen()
  // The total time starts at 0, with the process.
  const record = await api
    .runWorkload(workload, { ...options, ...spread }, { signal: stop.signal, onEvent }, data, 0)
    .catch((error: unknown) => {
      throw asTyped(withWhatIsSaved(error, { dir, isResumed: goesOn, keepBest: settings.keepBest === true }))
    })
  display.close()
  clock.enter('report')
  if (hasProfile) {
    const { describeNetworkRows } = await import('../../../workflows/fit/describe-rows.ts')
    describeNetworkRows(dir, data, (text) => output.note(text))
  }
  const stages = clock.times()
  // The run has reported a record that cannot be written.
  if (hasStepped) writeFailure(() => new RunFolder(dir).addStages(stages))
  printRun({ ...record, summary: { ...record.summary, stages } }, dir, output)
  const { ofClasses } = await import('../../../estimators/model-contents.ts')
  if (!listed && data.classes && !output.json) output.note(`the model contains ${ofClasses}`)
  if (files && record.summary.score?.rows !== undefined)
    output.note(`${join(dir, 'report.html')} has the scores (tutti evaluate --save-rows also shows the worst mistakes)`)
  const lost = record.summary.status === 'done' ? noteOfLostWorkers(record) : undefined
  if (lost !== undefined) output.note(lost)
  const advice = workload.kind === 'deep' && settings.keepBest !== true ? adviceForOverfitting(record) : undefined
  if (advice !== undefined) output.note(advice)
  if (isUnrecorded) {
    output.note(`free some disk space, then complete the record with: ${resumeCommand(dir)}`)
    endWith(exitCodes.failed)
  }
  noteInterrupt(record, dir, context)
  if (record.summary.status !== 'interrupted' && flags.resume !== undefined && !hasStepped) {
    output.note(
      `the run had ended after ${record.summary.steps} steps: nothing was left to do (to continue it, raise --steps, or the --until or --patience that stopped it)`,
    )
  }
}

function noteInterrupt({ summary }: RunRecord, dir: string, { output, endWith }: CommandContext): void {
  if (summary.status !== 'interrupted') return
  output.note(`interrupted at step ${summary.steps}; resume with: ${resumeCommand(dir)}`)
  endWith(exitCodes.interrupted)
}

function printRun(record: Awaited<ReturnType<Api['runWorkload']>>, dir: string, output: Output, findings?: Section): void {
  const row = summarizeRun(record)
  const animation = record.animation === undefined ? undefined : join(dir, animationFile)
  const files = { dir: resolve(dir), ...(animation !== undefined && { animation: resolve(animation) }) }
  const { preflight, options: recorded, origin } = record.config
  const { restarts, stages, device, judgement } = record.summary
  const details = { mostSteps: preflight.steps, best: record.best, animation, options: recorded, origin, restarts, stages, device }
  output.result({ ...files, ...row, restarts, stages, device, ...judgement, ...findings?.facts }, () =>
    [formatRun(row, dir, details), judgement && judgementText(judgement), findings?.text].filter(Boolean).join('\n\n'),
  )
}

type Api = Awaited<ReturnType<typeof apiLayer>>

/** The workload of `--environment`, of `--workload` or of the system. @throws {ConfigError} for flags that it does not accept */
async function namedWorkload(api: Api, settings: RunSettings, system: AnySystem | undefined): Promise<Workload> {
  const { environment, workload: id } = settings
  const workload = environment === undefined ? api.findWorkload(id ?? homeOf(system)) : await api.environmentWorkload(environment)
  if (workload.kind === 'agent') return (await import('./agent-flags.ts')).withAgentFlags(workload, settings, ownOptions)
  refuseForListed('run', settings, ownOptions)
  return workload
}

/** Loads the workload and the rows of a finished run. */
export async function loadAgain(settings: RunSettings, system: AnySystem, output: Output): Promise<Loaded> {
  const api = await apiLayer()
  if (settings.data === undefined) return loadListed(api.findWorkload(settings.workload ?? homeOf(system)), settings, output)
  return loadOwn(ownSettingsOf(settings, system), output)
}

/** The system of `--system`, unless tutti chooses it. */
const namedSystem = async ({ system = automatic }: RunSettings) => (system === automatic ? undefined : await systemNamed(system))

/** Flags override the configuration file, which overrides the settings of a resumed run. */
async function gatherSettings(flags: RunFlags, output: Output): Promise<RunSettings & GroupFlags> {
  const from = flags.resume ?? flags.standby
  const recalled = from === undefined ? {} : recallSettings(from)
  const foreign = flags.device === 'cpu' || flags.device === 'gpu' ? foreignOptions[flags.device] : []
  const resumed: RunSettings = Object.fromEntries(Object.entries(recalled).filter(([name]) => !foreign.includes(name)))
  const fromFile = flags.config === undefined ? {} : await readSettings(flags.config, runOptions, output)
  const given = [fromFile, settingsOf(flags, runOptions)]
  const merged = { ...given.reduce<RunSettings>(settingsOver, resumed), ...present({ group: flags.group, epsilon: flags.epsilon }) }
  // A repeated command keeps the system that its first start has chosen.
  const settings = flags.resumeOrStart && merged.system === automatic ? { ...merged, system: resumed.system ?? automatic } : merged
  requireNamedCode('resume', settings, ...given)
  const { system, workload, data, environment } = settings
  if (system === undefined && workload === undefined && data === undefined && environment === undefined) {
    throw new ConfigError(
      'run: nothing to run — expected --workload, --system, --data or --environment (see tutti workloads and tutti systems)',
    )
  }
  const [one, other] = (['data', 'environment', 'workload'] as const).filter((name) => settings[name] !== undefined)
  if (one !== undefined && other !== undefined)
    throw new ConfigError(
      `run: --${one} and --${other} exclude each other — expected --${one} or --${other}, got ${settings[one]} and ${settings[other]}`,
    )
  if (data === undefined || settings.group !== undefined) return settings
  return { model: settings.model ?? (await defaultModelOf(ownSettingsOf(settings, await namedSystem(settings)))), ...settings }
}

/** The step of the last checkpoint, or −1 if there is none. The run itself reports a missing checkpoint. */
function stepIn(dir: string): number {
  return hasCheckpoint(dir) ? readManifest(join(dir, 'checkpoint')).step : -1
}

/** The default workload of a system. */
function homeOf(system: AnySystem | undefined): string {
  const home = system?.workloads[0]
  if (home !== undefined) return home
  throw new ConfigError(`run: ${system?.id ?? automatic} has no default workload — expected --workload (see tutti workloads)`)
}

/** These modules are imported late, so that `--help` is fast. */
async function apiLayer() {
  const running = await import('../../../experiments/workloads/run.ts')
  const { findWorkload } = await import('../../../experiments/workloads/index.ts')
  const { environmentWorkload } = await import('../../../experiments/workloads/environment-workload.ts')
  const { defaultSystems } = await import('../../../experiments/workloads/workload.ts')
  const { defaultRunFolder } = await import('../../../run/launch/run-config.ts')
  const { findSystem } = await import('../../../systems/index.ts')
  const { metricOf, scoreOfStep } = await import('../../options/metric-of.ts')
  const { checkHostsOf } = await import('../../../run/launch/check-hosts-of.ts')
  return {
    ...running,
    checkHostsOf,
    defaultSystems,
    findWorkload,
    environmentWorkload,
    defaultRunFolder,
    findSystem,
    metricOf,
    scoreOfStep,
  }
}
