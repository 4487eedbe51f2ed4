import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { bundledFault } from '../../base/bundled.ts'
import { withListeners } from '../../base/callbacks.ts'
import type { Dataset } from '../../data/dataset.ts'
import { asMidRun, ConfigError, type ErrorJSON, errorFromJSON } from '../../base/errors.ts'
import { withoutLogins } from '../../fabric/broker/broker-url.ts'
import type { LaunchResult } from '../../fabric/launch.ts'
import { launch } from '../../fabric/launchers/index.ts'
import { mpirunVersion } from '../../fabric/requirements.ts'
import { machineMemory } from '../../base/memory/machine.ts'
import { lockFolder } from '../../engine/records/folder-lock.ts'
import { machineInfo } from '../../engine/records/machine-info.ts'
import { type MetricRow, recordVersion, type Replacement, type RunConfig, type RunRecord } from '../../engine/records/record.ts'
import { readMetrics, readRun, readSummary, removeIncomplete, RunFolder } from '../../engine/records/run-folder.ts'
import { writeFailure } from '../../base/files/replace-file.ts'
import { saveSomewhere } from '../../engine/records/save-somewhere.ts'
import { unusedPath } from '../../base/files/unused-path.ts'
import { installedVersions } from '../../base/files/versions.ts'
import { readManifest } from '../../engine/checkpoint/checkpoint.ts'
import { closeCopies } from '../../engine/rows/data-reference.ts'
import { type Job, userFilesOf } from '../../engine/job/job.ts'
import type { UnsavedEvent } from '../../engine/checkpoint/checkpoint-writes.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'
import { answerWorker } from '../../engine/rows/follow-recipe.ts'
import { present } from '../../base/present.ts'
import { assembleRecord, inOrder, type Observed, thinHistory } from './assemble-record.ts'
import { memoryNotes, type RunEvent, unsavedText } from '../options/events.ts'
import type { MemoryPlan } from './plan-memory.ts'
import { Restarts } from './restarts.ts'
import { givenHashOf, requireSameRows, resumesLegacyPreparation } from './same-rows.ts'
import type { RunOptions, SpreadOptions } from '../options/spec.ts'
import type { Spread } from './spread.ts'

/** The names and settings of a run, for its record. */
export interface Described
  extends MemoryPlan,
    Pick<RunConfig, 'system' | 'workload' | 'systemOptions' | 'rows' | 'globalBatchSize' | 'metric'> {
  readonly spread: Spread
  /** Undefined if the steps differ in size. */
  readonly samplesPerStep: number | undefined
  readonly steps: number
  /** The bytes that one worker sends per step, as far as they are known before the start. */
  readonly bytesPerStep: number
  /** The estimated training time, in seconds. It is absent if the work of a step is unknown. */
  readonly expectedSeconds?: number
  readonly origin?: NonNullable<RunConfig['origin']>
  /** Further settings for the record, under the names of the library's options. */
  readonly options: Readonly<Record<string, unknown>>
}

/** A model that is saved in the run folder. */
export interface KeptModel {
  save(path: string): void
}

/**
 * Builds the models of a run from the results of its workers. The keys are file names.
 * @param hasFailed - The run ended with an error, so only models that are still complete count, such as the best one
 */
export type ModelsOf = (results: readonly (RankResult | undefined)[], hasFailed: boolean) => Readonly<Record<string, KeptModel | undefined>>

/** The options of {@link runJob}. */
export interface JobOptions extends RunOptions {
  /** Answers `site.askDriver`. Such a run may never end, so its history has a limited length. */
  readonly answerRank?: (question: unknown) => Promise<unknown>
  /** Sees each event of the workers first, and returns the event to record and pass on. */
  readonly seen?: (event: RunEvent) => RunEvent
}

/** A run that finished or was interrupted. */
export interface FinishedJob {
  readonly record: RunRecord
  readonly results: readonly (RankResult | undefined)[]
}

let asked: Promise<Record<string, string>> | undefined
/** The MPI version of this machine, if it has MPI. The result is cached for the process. */
function mpiVersion(): Promise<Record<string, string>> {
  asked ??= mpirunVersion().then(
    (version) => ({ mpi: version }),
    () => ({}),
  )
  return asked
}

/**
 * Launches a job on its fabric, collects its events, and writes its models and its record.
 * @throws the error that ended the run, after the record and any complete model have been written
 */
export async function runJob(
  job: Job,
  described: Described,
  spec: SpreadOptions & { readonly data?: Dataset },
  options: JobOptions,
  modelsOf?: ModelsOf,
): Promise<FinishedJob> {
  using _copies = { [Symbol.dispose]: () => closeCopies(job) }
  return await withListeners(options, async (watched) => {
    const restarts = new Restarts(job, described.spread, spec, watched)
    for (;;) {
      try {
        return await runOnce(restarts.job, described, restarts.spec, restarts.options, modelsOf, restarts.replaced)
      } catch (error) {
        restarts.prepareAfter(error)
      }
    }
  })
}

/** @param replacedSoFar - The replacements up to a restart (default: those in the record of a resumed run) */
async function runOnce(
  job: Job,
  described: Described,
  spec: SpreadOptions & { readonly data?: Dataset },
  options: JobOptions,
  modelsOf: ModelsOf | undefined,
  replacedSoFar: readonly Replacement[] | undefined,
): Promise<FinishedJob> {
  const rankModule = new URL('./rank-module.js', import.meta.url)
  if (!existsSync(rankModule)) throw bundledFault('run/launch/rank-module.js')
  const started = performance.now()
  const startedAt = new Date()
  const cpuAtStart = process.cpuUsage()
  const versions = { ...installedVersions(), ...(await mpiVersion()) }
  const savesTo = spec.out ?? spec.resume
  const forResume = savesTo !== undefined && {
    ...givenHashOf(spec.data),
    preparationVersion: resumesLegacyPreparation(spec.resume) ? 1 : 2,
  }
  const config = { ...runConfig(job, described, startedAt, versions), ...forResume }
  const before = beforeResume(job, spec)
  if (spec.resume !== undefined) requireSameRows(spec.resume, config, spec.data)
  const folder = spec.out === undefined ? undefined : new RunFolder(spec.out)
  using _ = savesTo === undefined ? undefined : lockFolder(savesTo)
  if (savesTo !== undefined) removeIncomplete(savesTo)
  const metrics = [...before.metrics]
  // Workers may reject a checkpoint or have nothing left to do. So the old record stays unchanged until a worker reports a new step.
  let hasBegun = false
  const begin = (): void => {
    if (!hasBegun) folder?.begin(config, metrics)
    hasBegun = true
  }
  if (spec.out !== undefined && (spec.resume === undefined || resolve(spec.resume) !== resolve(spec.out))) {
    folder?.clear(spec.overwrite === true ? 'remove' : 'keep')
    const full = writeFailure(begin)
    // No worker has started yet, so failing loses nothing.
    if (full) throw new ConfigError(full.message, { ...full.details })
  }
  options.onEvent?.({ type: 'preflight', preflight: config.preflight })
  if (!options.onEvent) for (const note of memoryNotes(config.preflight)) process.emitWarning(note, 'TuttiWarning')
  noteChangedFiles(job)
  let checkpoint: string | undefined
  const replaced = [...(replacedSoFar ?? before.replaced)]
  const { spread } = described
  const { mpirunArgs, timeoutMs, network: shape, faults } = spec
  const ended: LaunchResult<RankResult> = await launch<Job, RankResult>({
    fabric: spread.fabric,
    workers: spread.workers,
    threadsPerProcess: spread.threadsPerProcess,
    ...(spread.hosts.length > 0 ? { hosts: spread.hosts } : {}),
    ...present({ mpirunArgs, timeoutMs, shape, faults }),
    module: rankModule,
    job,
    answer: answerWorker,
    answerRank: options.answerRank,
    keepThreads: Object.keys(userFilesOf(job)).length === 0,
    ...(options.signal ? { signal: options.signal } : {}),
    ...(job.kind === 'roles' && job.mayLose === true ? { mayLose: true } : {}),
    ...(job.kind === 'roles' && job.replaces ? { replaces: job.replaces } : {}),
    onReplaced(rank, cause) {
      const replacement = {
        rank,
        step: metrics.at(-1)?.step ?? 0,
        seconds: before.totalSeconds + (performance.now() - started) / 1000,
        cause,
      }
      replaced.push(replacement)
      options.onEvent?.({ type: 'replaced', ...replacement })
    },
    onEvent(raw) {
      const event = options.seen?.(raw as RunEvent) ?? (raw as RunEvent)
      if (event.type === 'step' || event.type === 'evaluation') {
        const row = { ...metricRow(event), time: event.time + before.seconds }
        metrics.push(row)
        if (options.answerRank && thinHistory(metrics) && hasBegun) writeFailure(() => folder?.begin(config, metrics))
        else if (hasBegun) folder?.append(row)
        else if (row.step > before.step) {
          // If the disk is full now, the record is written at the end of the run.
          writeFailure(begin)
          hasBegun = true
        }
      } else if (event.type === 'checkpoint') checkpoint = event.dir
      if (event.type === 'unsaved') tellUnsaved(event, options)
      else options.onEvent?.(event)
    },
  })
  const lost = ended.error && { error: withAdvice(ended.error, (checkpoint ?? spec.resume) !== undefined, spec) }
  if (lost) options.onEvent?.({ type: 'lost', ...lost })
  const written: string[] = []
  const launched = withModels({ ...ended, ...lost, ...divergence(ended) }, spec.out, modelsOf, written)
  const totalSeconds = (performance.now() - started) / 1000
  const { samplesPerStep } = described
  const { user, system } = process.cpuUsage(cpuAtStart)
  const cpuSeconds = spread.fabric === 'threads' || spread.fabric === 'virtual' ? (user + system) / 1e6 : undefined
  const record = assembleRecord(
    { config, metrics: inOrder(metrics), before, checkpoint, replaced, totalSeconds, samplesPerStep, cpuSeconds },
    launched,
  )
  if (written.length > 0 || record.summary.status === 'done') folder?.removeReplaced(written)
  const earlier = hasBegun || spec.out === undefined || launched.error ? undefined : recordOfWhole(spec.out)
  if (earlier) return { record: earlier, results: launched.results }
  const unwritten = writeFailure(() => {
    if (!launched.error) begin()
    if (hasBegun) folder?.finish(record)
  })
  if (launched.error) {
    const error = errorFromJSON(launched.error)
    Object.defineProperty(error, 'record', { value: record })
    throw metrics.some(({ step }) => step > before.step) ? asMidRun(error) : error
  }
  // Throwing here would make the caller lose the trained model, too.
  if (unwritten) tellUnsaved({ type: 'unsaved', what: 'record', step: record.summary.steps, error: unwritten.toJSON() }, options)
  return { record, results: launched.results }
}

/** Reports a failed write to the listener of the run, or as a warning if there is no listener. */
function tellUnsaved(event: UnsavedEvent, { onEvent }: RunOptions): void {
  if (onEvent) onEvent(event)
  else process.emitWarning(unsavedText(event), 'TuttiWarning')
}

/**
 * Writes the models of a run. If the run or a write failed, the error of the result gives their paths.
 * @param written - Receives the names of the files that were written to the run folder
 */
function withModels(
  launched: LaunchResult<RankResult>,
  out: string | undefined,
  modelsOf: ModelsOf | undefined,
  written: string[],
): LaunchResult<RankResult> {
  let { error } = launched
  for (const [name, model] of Object.entries(modelsOf?.(launched.results, error !== undefined) ?? {})) {
    if (model === undefined || out === undefined) continue
    const path = join(out, name)
    const rescued = saveSomewhere(path, (to) => model.save(to))
    if (!rescued) written.push(name)
    if (error === undefined) error = rescued?.error.toJSON()
    else {
      const message = `${error.message}; ${rescued?.error.message ?? `the best model until then is ${path}`}`
      error = { ...error, message, details: { ...error.details, [name]: rescued ? rescued.path : path } }
    }
  }
  return error === undefined ? launched : { ...launched, error }
}

/** The record in `dir`, if its run has finished. */
function recordOfWhole(dir: string): RunRecord | undefined {
  return readSummary(dir)?.status === 'done' ? readRun(dir) : undefined
}

/** Adds advice to the error for a lost worker. The advice depends on whether there is a checkpoint. */
function withAdvice(error: ErrorJSON, canGoOn: boolean, { out }: SpreadOptions): ErrorJSON {
  const isOfLostRanks = error.code === 'PEER_LOST' || error.details['lost'] === 'all'
  if (!isOfLostRanks || error.message.endsWith(')') || (!canGoOn && out !== undefined)) return error
  const advice = canGoOn ? 'resume from the last checkpoint' : 'set out, so that the next run writes checkpoints'
  return { ...error, message: `${error.message} (${advice})` }
}

/** Workers that stop because the loss diverged end normally for the fabric. This function turns that into an error for the user. */
function divergence({ results }: LaunchResult<RankResult>): { readonly error?: ErrorJSON } {
  const steps = results.flatMap((result) => result?.divergedAt ?? [])
  if (steps.length === 0) return {}
  const step = Math.min(...steps)
  const message = `train: the loss is NaN or infinite at step ${step} — expected a finite number (lower the learning rate, or set gradClipNorm)`
  return { error: { code: 'DIVERGED', message, details: { step } } }
}

/** A run may resume after the user has repaired its environment or its system, but its two parts are then not one experiment. */
function noteChangedFiles(job: Job): void {
  const resume = job.checkpoint?.resume
  const saved = (resume && readManifest(resume).state['userFiles']) as Readonly<Record<string, string>> | undefined
  for (const [what, sha256] of Object.entries(userFilesOf(job)))
    if ((saved?.[what] ?? sha256) !== sha256)
      process.emitWarning(`resume: the file of the ${what} has changed since the checkpoint, and the run uses the new one`, 'TuttiWarning')
}

/** The measurements of a resumed run up to its checkpoint. The new record continues them. */
function beforeResume(job: Job, { resume }: SpreadOptions): Observed['before'] & Pick<Observed, 'metrics' | 'replaced'> {
  if (resume === undefined || job.checkpoint?.resume === undefined)
    return { step: 0, seconds: 0, totalSeconds: 0, cpuSeconds: 0, metrics: [], replaced: [] }
  const { step } = readManifest(job.checkpoint.resume)
  const metrics = readMetrics(resume).filter((row) => row.step <= step)
  const seconds = Math.max(0, ...metrics.map(({ time }) => time))
  // A killed driver leaves no summary, so only its training time is known.
  const { totalSeconds = seconds, cpuSeconds = 0, replaced = [] } = readSummary(resume) ?? {}
  return { step, seconds, totalSeconds, cpuSeconds, metrics, replaced }
}

function metricRow(event: Extract<RunEvent, { type: 'step' | 'evaluation' }>): MetricRow {
  const { step, epoch, samples, time, loss } = event
  const moment = { step, epoch, samples, time }
  if (event.type === 'step') {
    const { learningRate, acting } = event
    return { kind: 'step', ...moment, loss: event.loss, ...(learningRate !== undefined && { learningRate }), ...(acting && { acting }) }
  }
  const played = event.episodes !== undefined && { episodes: event.episodes, seconds: event.seconds ?? 0 }
  return { kind: 'evaluation', split: event.split, ...moment, ...(loss !== undefined && { loss }), metric: event.metric, ...played }
}

/** The configuration of a job, as its record stores it. */
export function runConfig(job: Job, described: Described, startedAt: Date, versions: Readonly<Record<string, string>>): RunConfig {
  const { spread, globalBatchSize } = described
  const stamp = startedAt.toISOString().replace(/[:.]/g, '-').slice(0, 23)
  const memory = machineMemory()
  return {
    recordVersion,
    id: `${stamp}-${described.system}-${slugOf(described.workload)}-${spread.fabric}-${spread.workers}-s${job.seed}`,
    system: described.system,
    workload: described.workload,
    ...(described.origin && { origin: described.origin }),
    fabric: spread.fabric,
    paradigm: spread.paradigm,
    workers: spread.workers,
    processes: spread.processes,
    threadsPerProcess: spread.threadsPerProcess,
    hosts: spread.hosts,
    seed: job.seed,
    rows: described.rows,
    ...(globalBatchSize === undefined ? {} : { globalBatchSize }),
    systemOptions: withoutLogins(described.systemOptions),
    options: { ...described.options, ...(job.rows.windowRows !== undefined && { inPasses: true }) },
    programHash: job.programHash,
    dataHash: job.data.hash,
    metric: described.metric,
    preflight: {
      ranks: spread.workers,
      threads: spread.workers,
      memoryBytes: described.memoryBytes,
      ...present({ rowBytes: described.rowBytes, limitBytes: spread.memory, inMemoryBytes: described.inMemoryBytes }),
      freeBytes: memory.freeBytes,
      bytesPerStep: described.bytesPerStep,
      steps: described.steps,
      ...(described.expectedSeconds === undefined ? {} : { expectedSeconds: described.expectedSeconds }),
    },
    machine: machineInfo(versions, memory),
    startedAt: startedAt.toISOString(),
    version: job.version,
  }
}

/** A name as part of a file name. The name of a workload may be the path or the id of an environment. */
export function slugOf(name: string): string {
  return name
    .replaceAll(/\.*[/\\:]/g, '-')
    .replaceAll(/-+/g, '-')
    .replace(/^-/, '')
}

/**
 * The default run folder, `runs/<stamp>-<name>` in the working directory. A number is appended if another run started in the same second.
 */
export function defaultRunFolder(name: string, now: Date): string {
  const stamp = now.toISOString().replace(/[:.]/g, '-').slice(0, 19)
  return unusedPath(join('runs', `${stamp}-${slugOf(name)}`))
}
