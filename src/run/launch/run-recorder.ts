import { join, resolve } from 'node:path'
import { Batcher } from '../../base/batcher.ts'
import { asMidRun, ConfigError, errorFromJSON } from '../../base/errors.ts'
import { writeFailure } from '../../base/files/replace-file.ts'
import { installedVersions } from '../../base/files/versions.ts'
import { readManifest } from '../../engine/checkpoint/checkpoint.ts'
import type { Job } from '../../engine/job/job.ts'
import { lockFolder } from '../../engine/records/folder-lock.ts'
import type { MetricRow, Replacement, Restart, RunConfig, RunRecord, RunSummary } from '../../engine/records/record.ts'
import { readMetrics, readRun, readSummary, removeIncomplete, RunFolder } from '../../engine/records/run-folder.ts'
import { saveSomewhere } from '../../engine/records/save-somewhere.ts'
import { type RunEvent, tell } from '../options/events.ts'
import { assembleRecord, inOrder, type Launched } from './assemble-record.ts'
import type { JobOptions, JobPlan, JobSpec } from './job-planner.ts'
import { runConfig } from './run-config.ts'
import { givenHashOf, requireSameRows, rowRulesOf } from './same-rows.ts'
import type { RunStatus } from '../../engine/roles/role-saver.ts'

/** The models that are saved in the run folder, by their file names. */
export type KeptModels = Readonly<Record<string, { save(path: string): void } | undefined>>

/** The step, training time, total time and CPU time before the run was resumed. All are 0 in a new run. */
type Before = Readonly<Record<'step' | 'seconds' | 'totalSeconds' | 'cpuSeconds', number>>

/** Keeps one record over all starts of the workers, and holds the lock of the run folder. */
export class RunRecorder {
  readonly config: RunConfig
  readonly lock: ReturnType<typeof lockFolder> | undefined
  /** The folder of the last checkpoint that the user can resume from. */
  checkpoint: string | undefined
  /** The last step that the current workers have reported, or else the one that they began with. */
  step: number
  readonly #started = performance.now()
  readonly #cpuAtStart = process.cpuUsage()
  readonly #options: JobOptions
  /** Undefined if the steps differ in size. The metrics then give the samples. */
  readonly #samplesPerStep: number | undefined
  readonly #folder: RunFolder | undefined
  readonly #newRows = new Batcher<MetricRow>((rows) => this.#folder?.append(rows))
  #before: Before
  readonly #replaced: Replacement[]
  readonly #restarts: Restart[]
  /** The reports of the workers before each restart. */
  readonly #earlier: Pick<Launched, 'traffic' | 'usage'>[] = []
  #metrics: MetricRow[]
  /** The training time at which the current workers began. */
  #clockSeconds: number
  /** The evaluations of the step of a restart. Workers that have no steps left report them again. */
  #keptScores: string[] = []
  /** Workers may reject a checkpoint or have nothing left to do. So the old record stays unchanged until a worker reports a new step. */
  #hasBegun = false

  constructor({ job, described }: JobPlan, spec: JobSpec, options: JobOptions, mpiVersion: Readonly<Record<string, string>>) {
    const savesTo = spec.out ?? spec.resume
    const forResume = savesTo !== undefined && {
      ...givenHashOf(spec.data),
      rowRules: rowRulesOf(spec.resume),
      ...(options.recipe && { recipe: options.recipe }),
    }
    this.config = { ...runConfig(job, described, new Date(), { ...installedVersions(), ...mpiVersion }), ...forResume }
    const { metrics, replaced, restarts, ...before } = beforeResume(job, spec)
    this.#options = options
    this.#samplesPerStep = described.samplesPerStep
    this.#before = before
    this.#metrics = [...metrics]
    this.#replaced = [...replaced]
    this.#restarts = [...restarts]
    this.#clockSeconds = before.seconds
    this.step = before.step
    if (spec.resume !== undefined) requireSameRows(spec.resume, this.config, spec.data)
    this.#folder = spec.out === undefined ? undefined : new RunFolder(spec.out)
    const isInProcess = this.config.fabric === 'threads' || this.config.fabric === 'virtual'
    this.lock = savesTo === undefined ? undefined : lockFolder(savesTo, isInProcess ? 'threads' : 'cluster')
  }

  /** Prepares the run folder. No worker has started yet, so an error loses nothing. */
  open({ out, resume, overwrite }: JobSpec): void {
    const savesTo = out ?? resume
    if (savesTo !== undefined) removeIncomplete(savesTo)
    if (out === undefined || (resume !== undefined && resolve(resume) === resolve(out))) return
    this.#folder?.clear(overwrite === true ? 'remove' : 'keep')
    const full = this.#rewrite()
    if (full) throw new ConfigError(full.message, { ...full.details })
  }

  /** The time since the run started. */
  get seconds(): number {
    return this.#before.totalSeconds + (performance.now() - this.#started) / 1000
  }

  /** Records an event, and passes it on unless the listener `hasSeen` it before a restart. */
  add(event: RunEvent, hasSeen = false): void {
    if (event.type === 'evaluation' && this.#keptScores.includes(scoreKey(event))) return
    if (event.type === 'step' || event.type === 'evaluation') {
      this.#addRow({ ...metricRow(event), time: event.time + this.#clockSeconds })
      if (!hasSeen) tell({ ...event, time: event.time + (this.#clockSeconds - this.#before.seconds) }, this.#options)
      return
    }
    // A resume needs all rows up to its checkpoint.
    this.#newRows.flush()
    if (event.type === 'checkpoint') this.checkpoint = event.dir
    else if (event.type === 'replaced') this.#replaced.push(withoutType(event))
    else if (event.type === 'restarted') this.#restarts.push(withoutType(event))
    tell(event, this.#options)
  }

  /**
   * Keeps what the old workers have used, and removes the metrics that the new ones will report again.
   * @param isResume - The record shows a resume instead of a restart
   */
  rewind(step: number, { traffic, usage }: Launched, isResume: boolean): void {
    this.#earlier.push({ traffic: isResume ? [] : traffic, usage })
    this.#metrics = this.#metrics.filter((row) => step > 0 && row.step <= step)
    this.#clockSeconds = lastTime(this.#metrics)
    this.#keptScores = this.#metrics.flatMap((row) => (row.kind === 'evaluation' && row.step === step ? scoreKey(row) : []))
    this.step = step
    if (isResume) this.#before = { ...this.#before, step, seconds: this.#clockSeconds }
    if (this.#hasBegun) this.#rewrite()
  }

  /** Writes the configuration and the metrics so far beside a temporary checkpoint, so that its folder can be resumed like any other. */
  copyTo(dir: string): void {
    writeFailure(() => new RunFolder(dir).begin(this.config, this.#metrics))
  }

  /**
   * Writes the models and the record.
   * @param isInterrupted - The user stopped the run during a restart
   * @throws the error of the run, with its `record`
   */
  finish(ended: Launched, models: KeptModels, isInterrupted: boolean): RunRecord {
    this.#newRows.flush()
    const [folder, before] = [this.#folder, this.#before]
    const written: string[] = []
    const launched = withModels(ended, folder?.dir, models, written)
    const metrics = inOrder(this.#metrics)
    const summary = this.#summarise(metrics, launched, isInterrupted)
    const earlierTraffic = this.#earlier.flatMap(({ traffic }) => traffic)
    const record = { config: this.config, summary, metrics, ...assembleRecord(launched, earlierTraffic) }
    if (written.length > 0 || record.summary.status === 'done') folder?.removeReplaced(written)
    if (folder && !this.#hasBegun && !launched.error && readSummary(folder.dir)?.status === 'done') return readRun(folder.dir)
    const unwritten = this.#hasBegun || !launched.error ? writeFailure(() => folder?.finish(record)) : undefined
    if (launched.error) {
      const error = Object.defineProperty(errorFromJSON(launched.error), 'record', { value: record })
      throw this.step > before.step || this.#earlier.length > 0 ? asMidRun(error) : error
    }
    // Throwing here would make the caller lose the trained model, too.
    if (unwritten) this.add({ type: 'unsaved', what: 'record', step: record.summary.steps, error: unwritten.toJSON() })
    return record
  }

  /** The reported losses, in the order of their steps. */
  get losses(): Extract<MetricRow, { kind: 'step' }>[] {
    return inOrder(this.#metrics).filter((row) => row.kind === 'step')
  }

  [Symbol.dispose](): void {
    this.#newRows.flush()
    this.lock?.[Symbol.dispose]()
  }

  #summarise(metrics: readonly MetricRow[], launched: Launched, isInterrupted: boolean): RunSummary {
    const [before, { config, checkpoint }] = [this.#before, this]
    const { user, system } = process.cpuUsage(this.#cpuAtStart)
    const done = launched.results.filter((result) => result !== undefined)
    const failed = isInterrupted ? undefined : launched.error
    const interrupted = isInterrupted || done.some((result) => result.interrupted)
    const lastRow = metrics.at(-1)
    const steps = Math.max(0, ...done.map((result) => result.steps), lastRow?.step ?? 0)
    const usage = [...this.#earlier, launched].flatMap((each) => each.usage)
    const areOwnThreads = config.fabric === 'threads' || config.fabric === 'virtual'
    const earlierSeconds = this.#clockSeconds - before.seconds
    const ownSeconds = Math.max(0, ...done.map((result) => earlierSeconds + result.trainSeconds), (lastRow?.time ?? 0) - before.seconds)
    const score = metrics.findLast((row) => row.kind === 'evaluation')
    // A run without rows has no loss, because the steps of an agent report its return.
    const finalLoss = score?.loss ?? (config.rows > 0 ? metrics.findLast((row) => row.kind === 'step')?.loss : undefined)
    const { facts, savingSeconds } = launched.results[0] ?? {}
    const devices = done.flatMap((result) => result.device ?? [])
    const [device] = devices
    const samplesBefore = metrics.findLast(({ step }) => step <= before.step)?.samples ?? 0
    const samples =
      this.#samplesPerStep === undefined ? (lastRow?.samples ?? 0) - samplesBefore : (steps - before.step) * this.#samplesPerStep
    return {
      status: failed ? 'failed' : interrupted ? 'interrupted' : 'done',
      ...(failed ? { error: failed } : {}),
      steps,
      epochs: lastRow?.epoch ?? 0,
      ...(before.step > 0 ? { resumedAt: before.step } : {}),
      ...(this.#replaced.length > 0 && { replaced: this.#replaced }),
      ...(this.#restarts.length > 0 && { restarts: this.#restarts }),
      trainSeconds: before.seconds + ownSeconds,
      totalSeconds: this.seconds,
      samplesPerSecond: ownSeconds > 0 ? Math.max(0, samples) / ownSeconds : 0,
      cpuSeconds: before.cpuSeconds + (areOwnThreads ? (user + system) / 1e6 : usage.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0)),
      peakRssBytes: usage.reduce((most, { peakRssBytes }) => Math.max(most, peakRssBytes), 0),
      ...(score ? { finalMetric: score.metric } : {}),
      ...(finalLoss === undefined || Number.isNaN(finalLoss) ? {} : { finalLoss }),
      ...(savingSeconds && checkpoint !== undefined ? { savingSeconds } : {}),
      ...facts,
      ...(device && { device: { ...device, gradientError: Math.max(...devices.map(({ gradientError }) => gradientError)) } }),
      ...(checkpoint === undefined ? {} : { checkpoint }),
    }
  }

  #addRow(row: MetricRow): void {
    this.#metrics.push(row)
    this.step = Math.max(this.step, row.step)
    if (this.lock?.lost.aborted) return
    const isThinned = this.#options.answerRank !== undefined && thinHistory(this.#metrics)
    // If the disk is full now, the record is written at the end of the run.
    if (this.#hasBegun ? isThinned : row.step > this.#before.step) this.#rewrite()
    else if (this.#hasBegun) this.#newRows.add(row)
  }

  #rewrite(): ReturnType<typeof writeFailure> {
    this.#newRows.flush()
    this.#hasBegun = true
    return writeFailure(() => this.#folder?.begin(this.config, this.#metrics))
  }
}

const withoutType = <Event extends RunEvent>({ type: _, ...fields }: Event): Omit<Event, 'type'> => fields
const scoreKey = ({ step, split, metric }: { step: number; split: string; metric: number }): string => `${step} ${split} ${metric}`
const lastTime = (metrics: readonly MetricRow[]): number => metrics.reduce((most, { time }) => Math.max(most, time), 0)

/**
 * Writes the models of a run. If the run or a write failed, the error of the result gives their paths.
 * @param written - Receives the names of the files that were written to the run folder
 */
function withModels(launched: Launched, out: string | undefined, models: KeptModels, written: string[]): Launched {
  let { error } = launched
  for (const [name, model] of Object.entries(models)) {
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

/** The measurements of a resumed run up to its checkpoint. The new record continues them. */
function beforeResume(job: Job, { resume }: JobSpec): Before & Required<Pick<RunRecord & RunSummary, 'metrics' | 'replaced' | 'restarts'>> {
  if (resume === undefined || job.checkpoint?.resume === undefined)
    return { step: 0, seconds: 0, totalSeconds: 0, cpuSeconds: 0, metrics: [], replaced: [], restarts: [] }
  const { step, state } = readManifest(job.checkpoint.resume)
  const metrics = readMetrics(resume).filter((row) => row.step <= step)
  const seconds = lastTime(metrics)
  const { evaluation } = state as RunStatus
  if (evaluation?.step === step && !metrics.some((row) => row.kind === 'evaluation' && row.step === step))
    metrics.push({ kind: 'evaluation', ...evaluation, time: seconds })
  // A killed driver leaves no summary, so only its training time is known.
  const { totalSeconds = seconds, cpuSeconds = 0, replaced = [], restarts = [] } = readSummary(resume) ?? {}
  return { step, seconds, totalSeconds, cpuSeconds, metrics, replaced, restarts }
}

function metricRow(event: Extract<RunEvent, { type: 'step' | 'evaluation' }>): MetricRow {
  const { step, epoch, samples, time, loss } = event
  const moment = { step, epoch, samples, time }
  if (event.type === 'step') {
    const { learningRate, acting } = event
    return { kind: 'step', ...moment, loss: event.loss, ...(learningRate !== undefined && { learningRate }), ...(acting && { acting }) }
  }
  const { episodes, seconds = 0 } = event
  const effort = episodes === undefined ? seconds > 0 && { seconds } : { episodes, seconds }
  return { kind: 'evaluation', split: event.split, ...moment, ...(loss !== undefined && { loss }), metric: event.metric, ...effort }
}

/** The largest number of metric rows in the record of an endless run. */
const mostHistoryRows = 2000

/**
 * Shortens the history of an endless run in place, if it is too long. It keeps at most a quarter of the limit for each kind of row, evenly
 * spaced by samples, and the last step.
 * @returns whether it has removed rows
 */
function thinHistory(rows: MetricRow[]): boolean {
  const last = rows.at(-1)
  if (last === undefined || rows.length <= mostHistoryRows) return false
  const spacing = Math.max(1, last.samples) / (mostHistoryRows / 4)
  const due = { step: 0, evaluation: 0 }
  const kept = rows.filter(({ kind, step, samples }) => {
    if (samples < due[kind] && step !== last.step) return false
    due[kind] = samples + spacing
    return true
  })
  rows.splice(0, rows.length, ...kept)
  return true
}
