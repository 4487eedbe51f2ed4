import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { RunEvent } from '../../../run/options/events.ts'
import { automatic } from '../../../run/options/spec.ts'
import { ownDefaults } from '../../../workloads/own-defaults.ts'
import type { AnyWorkload, Workload } from '../../../workloads/workload.ts'
import { summarizeRun } from '../../../records/summary.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { CheckpointError, ConfigError } from '../../../errors.ts'
import { objectIn } from '../../../records/object-in.ts'
import { replaceFile, writeFailure } from '../../../records/replace-file.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { readManifest } from '../../../train/checkpoint/checkpoint.ts'
import { asTyped } from '../../options/as-typed.ts'
import { chosenSystem, requirePlannable } from '../../options/chosen-system.ts'
import { loadConfigFile } from '../../options/config-file.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { showLoading } from '../../files/data-progress.ts'
import { checkEarly } from '../../files/early-check.ts'
import { exitCodes } from '../../terminal/failure.ts'
import type { Output } from '../../terminal/output.ts'
import { noteAssumptions, readUserFile } from '../../files/read-table.ts'
import { modelOf, workloadName } from './model-flag.ts'
import { requireFreeRunFolder, settingsFile } from '../../files/record-folder.ts'
import { RunDisplay } from './run-display.ts'
import { withWhatIsSaved } from './run-failure.ts'
import {
  addOptions,
  readingOptions,
  refuseForListed,
  type RunSettings,
  runOptions,
  settingsOf,
  settingsOfFile,
  settingsOver,
} from '../../options/run-options.ts'
import { forgetUnbegunRun } from '../../files/run-leftovers.ts'
import { adviceForOverfitting, formatRun } from './run-report.ts'
import { sharedCores } from '../../options/shared-cores.ts'
import { isSystemFile, systemNamed } from '../../options/user-system.ts'
import { workloadOptions } from '../../options/workload-options.ts'

const { units, testShare, learningRate, batches, batchRows, steps, epochs } = ownDefaults

const examples = `
Examples:
  tutti run --workload lenet-5/mnist --workers 2
  tutti run --system bsp --workload lenet-5/mnist --fabric mpi --workers 4 --epochs 2 --set all-reduce=ring
  tutti run --system ./my-system.ts --workload mlp/waveform --workers 2
  tutti run --system km-lloyd --workload kmeans/mnist --fabric threads --workers 2 --json
  tutti run --data people.csv --target income
  tutti run --resume runs/2026-01-31T10-00-00-bsp-lenet-5-mnist

With --data, ${100 * testShare} % of the rows are held out and scored. mlp:${units} learns the others with adam, at a rate of ${learningRate} that falls as a
cosine, in about ${steps} steps and ${epochs.least} to ${epochs.most} epochs; a step takes a ${batches}th of the rows, from ${batchRows.least} to ${batchRows.most}. --model and the options of
training change that.

A configuration file holds the same options by name: {"workload": "lenet-5/mnist", "workers": 2, "set": {"allReduce": "ring"}}.
Ctrl-C stops at a step on which all ranks agree, writes a checkpoint and ends with code 130; --resume goes on from there.`

/** `tutti run`: one workload with one system on one fabric. */
export const addRun: AddCommand = (program, context) => {
  const command = program
    .command('run')
    .summary('run a workload with one system')
    .description(
      'Trains or fits a workload with a system, spread over workers, and writes a record: metrics, traffic, times per rank, trace, model.',
    )
  addOptions(command, runOptions)
    .optionsGroup('Record and output:')
    .option('--config <file>', 'options from a JSON file or a module; flags win')
    .option('--resume <dir>', 'go on with an interrupted run, with the options that it was started with')
    .option('--out <dir>', 'folder for the record (default runs/TIME-SYSTEM-WORKLOAD)')
    .option('--force', 'write over the record that --out holds')
    .option('--json', 'print one JSON document')
    .addHelpText('after', examples)
    .action(async (parsed: RunFlags) => {
      await run(parsed, context)
    })
}

interface RunFlags extends Readonly<Record<string, unknown>> {
  readonly config?: string
  readonly resume?: string
  readonly out?: string
  readonly force?: boolean
}

async function run(flags: RunFlags, { output, interrupts, endWith }: CommandContext): Promise<void> {
  using stop = interrupts()
  const api = await apiLayer()
  const settings = await gatherSettings(flags)
  const isAutomatic = settings.system === automatic
  const system = settings.system === undefined || isAutomatic ? undefined : await systemNamed(settings.system)
  const listed = settings.data === undefined ? api.findWorkload(settings.workload ?? homeOf(system)) : undefined
  const listedOptions = listed && workloadOptions(settings, listed)
  const { id, defaultSystems } = listed ?? { id: workloadName(settings), defaultSystems: api.defaultSystems }
  if (isAutomatic) requirePlannable(listed)
  const systemId = system?.id ?? defaultSystems[(settings.workers ?? 1) > 1 ? 1 : 0]
  const dir = flags.out ?? flags.resume ?? api.defaultRunFolder(`${isAutomatic ? automatic : systemId}-${id}`, new Date())
  const goesOn = flags.resume !== undefined && resolve(flags.resume) === resolve(dir)
  forgetUnbegunRun(dir)
  if (flags.force !== true && !goesOn) requireFreeRunFolder(dir)
  const checkRoom: WorkloadCheck = async (planned, sample, factor) => {
    const { described } = await api.describeWorkload(planned, { ...workloadOptions(settings, planned), system: system ?? systemId }, sample)
    described.requireRoom?.(factor)
  }
  const { workload, data } = listed
    ? await loadListed(api, listed, settings, output, checkRoom)
    : await loadTable(api, settings, output, checkRoom)
  const options = listedOptions ?? workloadOptions(settings, workload)
  const known = isAutomatic ? await chosenSystem(workload, options, data, output) : (system ?? api.findSystem(systemId))
  const resumedAt = flags.resume === undefined ? -1 : stepIn(join(flags.resume, 'checkpoint'))
  using display = new RunDisplay(output, {
    title: `${known.id} ×${settings.workers ?? 1}`,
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
    if (event.type === 'preflight') stop.listen()
    else if (event.type !== 'chosen') stop.listen('a checkpoint at the next common step')
    hasStepped ||= event.type === 'step'
    // Ranks may refuse the checkpoint that they are to go on from, or have nothing left to do: it stays with the options that fit it.
    const hasBegun = goesOn ? 'step' in event && event.step > resumedAt : event.type !== 'lost'
    if (hasBegun && !isRemembered) {
      const unwritten = writeFailure(() => rememberSettings(dir, isAutomatic ? { ...settings, system: known.id } : settings))
      // A resumed run has the settings of its first part.
      if (unwritten && goesOn) output.note(unwritten.message)
      else if (unwritten) throw new ConfigError(unwritten.message, { ...unwritten.details })
    }
    isRemembered ||= hasBegun
    isUnrecorded ||= event.type === 'unsaved' && event.what === 'record'
    display.onEvent(event)
  }
  const spread = {
    system: known,
    out: dir,
    overwrite: flags.force === true,
    ...(flags.resume === undefined ? {} : { resume: flags.resume }),
  }
  const record = await api.runWhole(workload, { ...options, ...spread }, { signal: stop.signal, onEvent }, data).catch((error: unknown) => {
    throw asTyped(withWhatIsSaved(error, { dir, isResumed: goesOn, keepBest: settings.keepBest === true }))
  })
  display.close()
  const row = summarizeRun(record)
  output.result({ dir: resolve(dir), ...row }, () => formatRun(row, dir, record.config.preflight.steps, record.best))
  const advice = workload.kind === 'deep' && settings.keepBest !== true ? adviceForOverfitting(record) : undefined
  if (advice !== undefined) output.note(advice)
  if (isUnrecorded) {
    output.note(`make room, then complete the record with: tutti run --resume ${dir}`)
    endWith(exitCodes.failed)
  }
  if (record.summary.status === 'interrupted') {
    output.note(`interrupted at step ${record.summary.steps}; go on with: tutti run --resume ${dir}`)
    endWith(exitCodes.interrupted)
  } else if (flags.resume !== undefined && !hasStepped) {
    output.note(
      `the run had ended after ${record.summary.steps} steps: nothing was left to do (more --steps go on with it, and another --until or --patience where it ended by that)`,
    )
  }
}

type Api = Awaited<ReturnType<typeof apiLayer>>
type Loaded = { readonly workload: AnyWorkload; readonly data: Dataset }

/** Checks whether a workload fits into memory with `factor` times the rows of `sample`. @throws {MemoryError} if not */
type WorkloadCheck = (workload: AnyWorkload, sample: Dataset, factor: number) => Promise<void>

/** Loads the dataset of `--workload`. */
async function loadListed(api: Api, workload: Workload, { rows }: RunSettings, output: Output, check: WorkloadCheck): Promise<Loaded> {
  const readFirst = (first: number) => api.workloadData(workload, first, { offline: true })
  await checkEarly(() => rows, readFirst, check.bind(undefined, workload))
  return { workload, data: await showLoading(output, workload.data, (onProgress) => api.workloadData(workload, rows, { onProgress })) }
}

/** Reads the file of `--data`, and makes a workload from it and `--model`. */
async function loadTable(api: Api, settings: RunSettings, output: Output, check: WorkloadCheck): Promise<Loaded> {
  const { data: path = '', seed = 1 } = settings
  const options = { id: workloadName(settings), model: await modelOf(settings.model), seed }
  const read = await readUserFile(path, settings, output, (sample, factor) => {
    const { workload, data } = api.tableWorkload(sample, options)
    return check(workload, data, factor)
  })
  const { workload, data } = api.tableWorkload(read, options)
  await noteAssumptions(read, settings.task, output, workload.recipe.prepare && data)
  return { workload, data }
}

/** Flags over the configuration file over what the resumed run was started with. */
async function gatherSettings(flags: RunFlags): Promise<RunSettings> {
  const resumed = flags.resume === undefined ? {} : recallSettings(flags.resume)
  const fromFile = flags.config === undefined ? {} : settingsOfFile(await loadConfigFile(flags.config), runOptions, flags.config)
  const settings: RunSettings = [fromFile, settingsOf(flags, runOptions)].reduce<RunSettings>(settingsOver, resumed)
  const { system, workload, data } = settings
  if (system === undefined && workload === undefined && data === undefined) {
    throw new ConfigError(
      'run: nothing to run — expected --workload (tutti workloads lists them), --system (tutti systems), or --data (a file of yours)',
    )
  }
  if (data !== undefined && workload !== undefined)
    throw new ConfigError(`run: one thing is learned at a time — expected --data or --workload, got ${data} and ${workload}`)
  if (data === undefined) refuseForListed('run', settings, ownOptions)
  return settings
}

const ownOptions = [...runOptions.filter(({ name }) => ['target', 'task', 'model'].includes(name)), ...readingOptions]

/** Kept beside the record, so that `--resume` needs no other option. The folder has been made by then. */
function rememberSettings(dir: string, settings: RunSettings): void {
  const { system, data, model } = settings
  const absolute = {
    ...settings,
    ...(system !== undefined && isSystemFile(system) ? { system: resolve(system) } : {}),
    ...(data === undefined ? {} : { data: resolve(data) }),
    ...(model !== undefined && isSystemFile(model) ? { model: resolve(model) } : {}),
  }
  replaceFile(join(dir, settingsFile), new TextEncoder().encode(`${JSON.stringify(absolute, undefined, 2)}\n`))
}

function recallSettings(dir: string): RunSettings {
  const path = join(dir, settingsFile)
  const isThere = existsSync(path)
  const remembered: RunSettings | undefined = isThere ? objectIn(readFileSync(path, 'utf8')) : undefined
  if (typeof (remembered?.system ?? remembered?.workload ?? remembered?.data) !== 'string') {
    const got = isThere ? `a damaged ${settingsFile}` : existsSync(dir) ? `no ${settingsFile} there` : 'no such folder'
    throw new CheckpointError(`resume: ${dir} cannot be resumed — expected the folder of a run that \`tutti run\` started, got ${got}`, {
      dir,
    })
  }
  // A fault that was injected has happened.
  const { fault: _, ...settings } = remembered as RunSettings
  return settings
}

/** Of the last checkpoint. A run that ended before its first has none, which is said when it is read in earnest. */
function stepIn(checkpoint: string): number {
  return existsSync(join(checkpoint, 'latest.json')) ? readManifest(checkpoint).step : -1
}

/** The workload that a system is run on when none is named. */
function homeOf(system: AnySystem | undefined): string {
  const home = system?.workloads[0]
  if (home !== undefined) return home
  throw new ConfigError(`run: ${system?.id ?? automatic} names no workload — expected --workload (tutti workloads lists them)`)
}

/** Imported when it is needed. */
async function apiLayer() {
  const running = await import('../../../workloads/run.ts')
  const { findWorkload } = await import('../../../workloads/index.ts')
  const { defaultSystems } = await import('../../../workloads/workload.ts')
  const { defaultRunFolder } = await import('../../../run/launch/run-job.ts')
  const { findSystem } = await import('../../../systems/index.ts')
  const { metricOf, scoreOfStep } = await import('../../options/metric-of.ts')
  return { ...running, defaultSystems, findWorkload, defaultRunFolder, findSystem, metricOf, scoreOfStep }
}
