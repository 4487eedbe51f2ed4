import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { bundledFault } from '../../bundled.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError, type ErrorJSON, errorFromJSON } from '../../errors.ts'
import type { LaunchResult } from '../../fabric/launch.ts'
import { launch } from '../../fabric/launchers/index.ts'
import { mpirunVersion } from '../../fabric/requirements.ts'
import { machineMemory } from '../../memory/machine.ts'
import { lockFolder } from '../../records/folder-lock.ts'
import { machineInfo } from '../../records/machine-info.ts'
import { type MetricRow, recordVersion, type RunConfig, type RunRecord } from '../../records/record.ts'
import { readMetrics, readRun, readSummary, removeIncomplete, RunFolder } from '../../records/run-folder.ts'
import { writeFailure } from '../../records/replace-file.ts'
import { saveSomewhere } from '../../records/save-somewhere.ts'
import { unusedPath } from '../../records/unused-path.ts'
import { installedVersions } from '../../records/versions.ts'
import { readManifest } from '../../train/checkpoint/checkpoint.ts'
import { closeCopies } from '../../train/rows/data-reference.ts'
import { type Job, loadsUserFile } from '../../train/job/job.ts'
import type { UnsavedEvent } from '../../train/checkpoint/checkpoint-writes.ts'
import type { RankResult } from '../../train/job/rank-result.ts'
import { answerWorker } from '../../train/rows/follow-recipe.ts'
import { assembleRecord, inOrder, type Observed } from './assemble-record.ts'
import { memoryNotes, type RunEvent, unsavedText } from '../options/events.ts'
import type { MemoryPlan } from './plan-memory.ts'
import { givenHashOf, requireSameRows } from './same-rows.ts'
import type { RunOptions, SpreadOptions } from '../options/spec.ts'
import type { Spread } from './spread.ts'

/** What a run is called and how it is spread, for its record. */
export interface Described extends MemoryPlan {
  readonly system: string
  readonly workload: string
  readonly systemOptions: Readonly<Record<string, unknown>>
  readonly spread: Spread
  readonly rows: number
  readonly samplesPerStep: number
  readonly globalBatchSize?: number
  readonly metric: RunConfig['metric']
  readonly steps: number
  /** Bytes that one rank sends a step, as far as it is known before the start. */
  readonly bytesPerStep: number
  /** A guess from the arithmetic of the job: seconds of the train clock; absent where nobody knows. */
  readonly expectedSeconds?: number
  /** Everything else worth keeping, by the library's option names. */
  readonly options: Readonly<Record<string, unknown>>
}

/** A model that a run leaves beside its record. */
export interface KeptModel {
  save(path: string): void
}

/**
 * Makes the models of a run from what its ranks hand back, by the names of their files.
 * @param hasFailed - The run ended with an error: only models that are complete all the same, such as the best one, count
 */
export type ModelsOf = (results: readonly (RankResult | undefined)[], hasFailed: boolean) => Readonly<Record<string, KeptModel | undefined>>

/** A run that has ended well or was interrupted. */
export interface FinishedJob {
  readonly record: RunRecord
  readonly results: readonly (RankResult | undefined)[]
}

let asked: Promise<Record<string, string>> | undefined
/** The MPI of this machine, where it has one; asked once a process. */
function mpiVersion(): Promise<Record<string, string>> {
  asked ??= mpirunVersion().then(
    (version) => ({ mpi: version }),
    () => ({}),
  )
  return asked
}

/**
 * Launches a job on its fabric, listens, writes its models and the record.
 * @throws the error that the run failed with; its record and the model so far are on disk by then
 */
export async function runJob(
  job: Job,
  described: Described,
  spec: SpreadOptions & { readonly data?: Dataset },
  options: RunOptions,
  modelsOf?: ModelsOf,
): Promise<FinishedJob> {
  const rankModule = new URL('./rank-module.js', import.meta.url)
  if (!existsSync(rankModule)) throw bundledFault('run/launch/rank-module.js')
  using _copies = { [Symbol.dispose]: () => closeCopies(job) }
  const started = performance.now()
  const startedAt = new Date()
  const cpuAtStart = process.cpuUsage()
  const versions = { ...installedVersions(), ...(await mpiVersion()) }
  const savesTo = spec.out ?? spec.resume
  const config = { ...runConfig(job, described, startedAt, versions), ...(savesTo === undefined ? {} : givenHashOf(spec.data)) }
  const before = beforeResume(job, spec)
  if (spec.resume !== undefined) requireSameRows(spec.resume, config, spec.data)
  const folder = spec.out === undefined ? undefined : new RunFolder(spec.out)
  using _ = savesTo === undefined ? undefined : lockFolder(savesTo)
  if (savesTo !== undefined) removeIncomplete(savesTo)
  const metrics = [...before.metrics]
  // Ranks may refuse a checkpoint, or have nothing left to do: until one of them gets on, the record that they go on from stays as it is.
  let hasBegun = false
  const begin = (): void => {
    if (!hasBegun) folder?.begin(config, metrics)
    hasBegun = true
  }
  if (spec.out !== undefined && (spec.resume === undefined || resolve(spec.resume) !== resolve(spec.out))) {
    folder?.clear(spec.overwrite === true ? 'remove' : 'keep')
    const full = writeFailure(begin)
    // Nothing has started yet.
    if (full) throw new ConfigError(full.message, { ...full.details })
  }
  options.onEvent?.({ type: 'preflight', preflight: config.preflight })
  if (!options.onEvent) for (const note of memoryNotes(config.preflight)) process.emitWarning(note, 'TuttiWarning')
  let checkpoint: string | undefined
  const { spread } = described
  const ended: LaunchResult<RankResult> = await launch<Job, RankResult>({
    fabric: spread.fabric,
    workers: spread.workers,
    threadsPerProcess: spread.threadsPerProcess,
    ...(spread.hosts.length > 0 ? { hosts: spread.hosts } : {}),
    ...(spec.mpirunArgs ? { mpirunArgs: spec.mpirunArgs } : {}),
    module: rankModule,
    job,
    answer: answerWorker,
    keepThreads: !loadsUserFile(job),
    ...(spec.timeoutMs === undefined ? {} : { timeoutMs: spec.timeoutMs }),
    ...(options.signal ? { signal: options.signal } : {}),
    ...(job.kind === 'roles' && job.mayLose === true ? { mayLose: true } : {}),
    ...(spec.network ? { shape: spec.network } : {}),
    ...(spec.faults ? { faults: spec.faults } : {}),
    onEvent(raw) {
      const event = raw as RunEvent
      if (event.type === 'step' || event.type === 'evaluation') {
        const row = { ...metricRow(event), time: event.time + before.seconds }
        metrics.push(row)
        if (hasBegun) folder?.append(row)
        else if (row.step > before.step) {
          // The end of the run writes it if there is no room now.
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
    { config, metrics: inOrder(metrics), before, checkpoint, totalSeconds, samplesPerStep, cpuSeconds },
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
    throw error
  }
  // No error: the caller would lose what the run has learned, too.
  if (unwritten) tellUnsaved({ type: 'unsaved', what: 'record', step: record.summary.steps, error: unwritten.toJSON() }, options)
  return { record, results: launched.results }
}

/** Tells the listener of a run that something could not be written, or warns if there is none. */
function tellUnsaved(event: UnsavedEvent, { onEvent }: RunOptions): void {
  if (onEvent) onEvent(event)
  else process.emitWarning(unsavedText(event), 'TuttiWarning')
}

/**
 * Writes the models of a run. The error of the result says where they are, unless all went well.
 * @param written - Gets the names of the files that are where they belong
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

/** The record of a run that had come to its end. */
function recordOfWhole(dir: string): RunRecord | undefined {
  return readSummary(dir)?.status === 'done' ? readRun(dir) : undefined
}

/** What to do about lost ranks depends on whether there is a checkpoint. */
function withAdvice(error: ErrorJSON, canGoOn: boolean, { out }: SpreadOptions): ErrorJSON {
  const isOfLostRanks = error.code === 'PEER_LOST' || error.details['lost'] === 'all'
  if (!isOfLostRanks || error.message.endsWith(')') || (!canGoOn && out !== undefined)) return error
  const advice = canGoOn ? 'resume from the last checkpoint' : 'with out, the next run keeps checkpoints to go on from'
  return { ...error, message: `${error.message} (${advice})` }
}

/** Ranks that stopped because learning had come to nothing ended well for the fabric, not for the user. */
function divergence({ results }: LaunchResult<RankResult>): { readonly error?: ErrorJSON } {
  const steps = results.flatMap((result) => result?.divergedAt ?? [])
  if (steps.length === 0) return {}
  const step = Math.min(...steps)
  const message = `train: the loss is not a finite number at step ${step} — expected it to fall (lower the learning rate, or clip with gradClipNorm)`
  return { error: { code: 'DIVERGED', message, details: { step } } }
}

/** What a resumed run had measured up to its checkpoint: its record goes on from there. */
function beforeResume(job: Job, { resume }: SpreadOptions): Observed['before'] & { readonly metrics: readonly MetricRow[] } {
  if (resume === undefined || job.checkpoint?.resume === undefined)
    return { step: 0, seconds: 0, totalSeconds: 0, cpuSeconds: 0, metrics: [] }
  const { step } = readManifest(job.checkpoint.resume)
  const metrics = readMetrics(resume).filter((row) => row.step <= step)
  const seconds = Math.max(0, ...metrics.map(({ time }) => time))
  // A killed driver left no summary: what is known is its train clock.
  const { totalSeconds = seconds, cpuSeconds = 0 } = readSummary(resume) ?? {}
  return { step, seconds, totalSeconds, cpuSeconds, metrics }
}

function metricRow(event: Extract<RunEvent, { type: 'step' | 'evaluation' }>): MetricRow {
  const { step, epoch, samples, time, loss } = event
  if (event.type === 'step') {
    const { learningRate } = event
    return { kind: 'step', step, epoch, samples, time, loss: event.loss, ...(learningRate === undefined ? {} : { learningRate }) }
  }
  return {
    kind: 'evaluation',
    split: event.split,
    step,
    epoch,
    samples,
    time,
    ...(loss === undefined ? {} : { loss }),
    metric: event.metric,
  }
}

/** The configuration that a record keeps of a job. */
export function runConfig(job: Job, described: Described, startedAt: Date, versions: Readonly<Record<string, string>>): RunConfig {
  const { spread, globalBatchSize } = described
  const stamp = startedAt.toISOString().replace(/[:.]/g, '-').slice(0, 23)
  const memory = machineMemory()
  return {
    recordVersion,
    id: `${stamp}-${described.system}-${described.workload.replaceAll('/', '-')}-${spread.fabric}-${spread.workers}-s${job.seed}`,
    system: described.system,
    workload: described.workload,
    fabric: spread.fabric,
    paradigm: spread.paradigm,
    workers: spread.workers,
    processes: spread.processes,
    threadsPerProcess: spread.threadsPerProcess,
    hosts: spread.hosts,
    seed: job.seed,
    rows: described.rows,
    ...(globalBatchSize === undefined ? {} : { globalBatchSize }),
    systemOptions: described.systemOptions,
    options: { ...described.options, ...(job.rows.windowRows !== undefined && { inPasses: true }) },
    programHash: job.programHash,
    dataHash: job.data.hash,
    metric: described.metric,
    preflight: {
      ranks: spread.workers,
      threads: spread.workers,
      memoryBytes: described.memoryBytes,
      ...(described.rowBytes === undefined ? {} : { rowBytes: described.rowBytes }),
      ...(spread.memory === undefined ? {} : { limitBytes: spread.memory }),
      ...(described.inMemoryBytes === undefined ? {} : { inMemoryBytes: described.inMemoryBytes }),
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

/** Default folder of a run: `runs/<stamp>-<name>` below the working folder, with a number if there was another run in the same second. */
export function defaultRunFolder(name: string, now: Date): string {
  const stamp = now.toISOString().replace(/[:.]/g, '-').slice(0, 19)
  return unusedPath(join('runs', `${stamp}-${name.replaceAll('/', '-')}`))
}
