/**
 * MPI cannot continue without one of its processes, so all workers start again after a loss or a change of hosts.
 *
 *     plan ─▶ launch ─▶ finish the record
 *       ▲        │ a loss, or other hosts
 *       └────────┘
 */
import { deviceTimeoutMs } from '../prepare/device.ts'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Job } from '../../engine/job/job.ts'
import { accessOf } from '../../fabric/hosts/host-access.ts'
import type { LaunchOptions } from '../../fabric/launch.ts'
import { sharesWorlds } from '../../fabric/mpi/resting-worlds.ts'
import { bundledFault } from '../../base/bundled.ts'
import { type ErrorJSON, errorToJSON, StorageError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { readManifest } from '../../engine/checkpoint/checkpoint.ts'
import { userFilesOf } from '../../engine/job/job.ts'
import type { Restart } from '../../engine/records/record.ts'
import type { Unrepeatable } from '../../engine/roles/role-saver.ts'
import { answerWorker } from '../../data/splits/answer-worker.ts'
import { recoveryOf } from '../../systems/recovery.ts'
import { checkpointSpec } from '../options/checkpoint-spec.ts'
import type { RunEvent } from '../options/events.ts'
import type { Launched } from './assemble-record.ts'
import type { Change, JobOptions, JobPlan, JobPlanner, JobSpec } from './job-planner.ts'
import { foldCompanion } from './fold-companion.ts'
import { launchJob } from './launch-job.ts'
import { Restarts } from './restarts.ts'
import type { RunRecorder } from './run-recorder.ts'
import { TemporaryFolder } from './temporary-folder.ts'
import { repeated } from '../options/auto-resume.ts'
import type { WeightsQuestion } from '../../engine/trainer/weight-files.ts'

/** A run does not stop to grow if it is expected to end within this time, in seconds. */
const endsSoonSeconds = 5

interface Parts<Plan extends JobPlan> {
  readonly spec: JobSpec
  readonly options: JobOptions
  readonly planner: JobPlanner<Plan>
  readonly recorder: RunRecorder
}

/** `change` is present if the workers were asked to stop for other hosts. */
type Ended = Launched & { readonly change: Change | undefined }

/** The starts of the workers of one run. */
export class Attempts<Plan extends JobPlan> {
  plan: Plan
  /** The user stopped the run during a restart, when no workers could return a model. */
  isInterrupted = false
  readonly #parts: Parts<Plan>
  readonly #restarts: Restarts
  readonly #temporary: TemporaryFolder | undefined
  #attempt = 0
  /** Whether a restart was ever needed. */
  #wasBroken = false
  /** The last restart, until the first report of its workers shows its delay. */
  #pending: Omit<Restart, 'delaySeconds'> | undefined
  #reportedAtMs = performance.now()
  /** A journal reports the steps up to this one again, without computing them. */
  #replayedStep = -1
  #unrepeatable: Unrepeatable | undefined

  constructor(first: Plan, parts: Parts<Plan>) {
    const { spec } = parts
    this.#parts = parts
    this.#restarts = new Restarts(spec)
    this.#temporary = this.#restarts.areOn && (spec.out ?? spec.resume) === undefined ? new TemporaryFolder() : undefined
    this.plan = this.#withCheckpoint(first, spec.resume)
  }

  /** @returns the outcome of the last start */
  async run(): Promise<Launched> {
    const { options, recorder } = this.#parts
    let ended = await this.#launch()
    try {
      while (!options.signal?.aborted && !recorder.lock?.lost.aborted && !ended.results.some((result) => result?.divergedAt)) {
        if (ended.error) {
          const step = Math.max(recorder.step, this.#saved()?.step ?? 0)
          const run = { step, attempt: this.#attempt, isSaved: recorder.checkpoint !== undefined, mayIdle: 'answerRank' in options }
          const error = this.#restarts.count(this.plan, ended, run)
          if (error) return { ...ended, error }
        } else if (!ended.change || !ended.results.some((result) => result?.interrupted)) break
        await this.#prepare(ended)
        ended = await this.#launch()
      }
    } catch (error) {
      const { code, message, details } = errorToJSON(error)
      ended = { ...ended, error: { code, message: ended.error ? `${ended.error.message}; ${message}` : message, details } }
    }
    const isStopped = (options.waitSignal ?? options.signal)?.aborted === true
    this.isInterrupted = isStopped && this.#restarts.areOn && (this.#wasBroken ? ended.error : ended.loss) !== undefined
    return this.isInterrupted ? { ...ended, error: { code: 'ABORT', message: 'interrupted during a restart', details: {} } } : ended
  }

  /** Adds to the error of a run how to continue. A temporary checkpoint is kept for that. */
  withAdvice(error: ErrorJSON): ErrorJSON {
    const { spec, recorder } = this.#parts
    const isLost = error.code === 'PEER_LOST' || error.details['lost'] === 'all'
    if (
      this.#temporary &&
      (this.#wasBroken || this.isInterrupted) &&
      !this.#parts.options.answerRank &&
      !this.#unrepeatable &&
      this.#saved()
    ) {
      const dir = this.#temporary.keep()
      recorder.copyTo(dir)
      recorder.checkpoint = join(dir, 'checkpoint')
      return { ...error, message: `${error.message} (to continue, set resume to ${dir})`, details: { ...error.details, dir } }
    }
    const canResume = (recorder.checkpoint ?? spec.resume) !== undefined
    if (!isLost || error.message.endsWith(')') || (!canResume && spec.out !== undefined)) return error
    const advice = canResume ? 'resume from the last checkpoint' : 'set out, so that the next run writes checkpoints'
    return { ...error, message: `${error.message} (${advice})` }
  }

  [Symbol.dispose](): void {
    this.#temporary?.[Symbol.dispose]()
  }

  async #launch(): Promise<Ended> {
    const module = new URL('./rank-module.js', import.meta.url)
    if (!existsSync(module)) throw bundledFault('run/launch/rank-module.js')
    const { spec, options, planner, recorder } = this.#parts
    const { job, described, stored } = this.plan
    const { fabric, workers, threadsPerProcess, hosts, isLocal } = described.spread
    const { timeoutMs = job.driverPlan?.driver === 'xla' ? deviceTimeoutMs : undefined, network: shape } = spec
    const restarts = this.#restarts
    const stop = new AbortController()
    let watching: Disposable | undefined
    // Workers cannot save before their first step, so the hosts are watched only from then on.
    const onReport = (): void => {
      this.#noteReport()
      if (restarts.areOn && planner.pool.isElastic) watching ??= this.#watch(stop)
    }
    if (restarts.areOn) options.onStart?.(recorder.step)
    // The variables of a user's file must not outlive a run. Tests whose files have any turn sharing off.
    const keepThreads = sharesWorlds() || Object.keys(userFilesOf(job)).length === 0
    // The delay of a restart must be that of an ordinary run.
    const warmUp = this.#wasBroken ? undefined : options.warmUp
    const launch: LaunchOptions<Job> = {
      ...{ fabric: fabric === 'sites' ? 'mpi' : fabric, workers, threadsPerProcess, module, job },
      ...accessOf({ ...spec, ...planner.placement }),
      ...present({ timeoutMs, shape, hosts: hosts.length > 0 ? hosts : undefined }),
      ...(spec.faults && { faults: restarts.faults.filter(({ rank }) => rank < workers) }),
      ...(job.kind === 'roles' && present({ mayLose: job.mayLose, replaces: job.replaces, hasCompanion: job.hasCompanion })),
      survives: restarts.areOn,
      keepThreads,
      ...(keepThreads && warmUp && { warmUpJob: warmUp.job }),
      signal: AbortSignal.any([stop.signal, options.signal, recorder.lock?.lost].filter((signal) => signal !== undefined)),
      answer: (question) =>
        stored && 'weights' in (question as object) ? stored.receive(question as WeightsQuestion) : answerWorker(question),
      async answerRank(question) {
        onReport()
        return await options.answerRank?.(question)
      },
      onReplaced(rank, cause) {
        if (restarts.areOn) restarts.spendFault([rank])
        recorder.add({ type: 'replaced', rank: rank % workers, step: recorder.step, seconds: recorder.seconds, cause })
      },
      onEvent: (raw) => {
        if ((raw as Unrepeatable).type === 'unrepeatable') {
          this.#unrepeatable = raw as Unrepeatable
          return
        }
        const event = options.seen?.(raw as RunEvent) ?? (raw as RunEvent)
        if (event.type === 'step' || event.type === 'evaluation') onReport()
        if (this.#temporary && (event.type === 'checkpoint' || event.type === 'unsaved')) return
        recorder.add(event, 'step' in event && event.step <= this.#replayedStep)
      },
    }
    const byRank = await (options.launch ?? launchJob)(launch, isLocal).finally(() => watching?.[Symbol.dispose]())
    const ended = launch.hasCompanion ? foldCompanion(byRank, launch.fabric) : byRank
    if (this.#pending && ended.error?.code !== 'ABORT') this.#noteReport()
    return { ...ended, change: stop.signal.reason as Change | undefined }
  }

  #noteReport(): void {
    const [pending, sinceMs] = [this.#pending, this.#reportedAtMs]
    this.#pending = undefined
    this.#reportedAtMs = performance.now()
    if (pending) this.#parts.recorder.add({ type: 'restarted', ...pending, delaySeconds: (this.#reportedAtMs - sinceMs) / 1000 })
  }

  #watch(stop: AbortController): Disposable | undefined {
    const { planner, recorder } = this.#parts
    const { step, seconds } = recorder
    return planner.watch((change) => {
      const secondsLeft = ((this.plan.described.steps - recorder.step) * (recorder.seconds - seconds)) / (recorder.step - step)
      if (change.kind === 'shrunk' || secondsLeft > endsSoonSeconds) stop.abort(change)
    })
  }

  /** Plans the next start, and takes the record back to its checkpoint. */
  async #prepare(ended: Ended): Promise<void> {
    if (this.#unrepeatable) throw new StorageError(`the run cannot restart, because ${this.#unrepeatable.reason}`)
    const { spec, planner, recorder } = this.#parts
    const [{ loss }, old, saved] = [ended, this.plan, this.#saved()]
    this.#wasBroken = true
    for (const ranks of [loss?.ranks ?? [], ...ended.lost.map((rank) => [rank])]) this.#restarts.spendFault(ranks)
    if (this.#temporary) recorder.copyTo(this.#temporary.dir)
    this.#reportedAtMs = loss?.at ?? this.#reportedAtMs
    const seconds = recorder.seconds - (performance.now() - this.#reportedAtMs) / 1000
    const next = this.#restarts.areOn ? await planner.next(saved?.dir, spec.out ?? this.#temporary?.dir, loss) : old
    recorder.lock?.lost.throwIfAborted()
    this.#attempt++
    const { dir, step: restartedAt = 0 } = this.#saved() ?? {}
    this.plan = this.#withCheckpoint(next, dir)

    // A network reports only some of its steps.
    const step = Math.max(recorder.step, restartedAt, (old.job.kind === 'train' && loss?.step) || 0)
    recorder.rewind(restartedAt, ended, !this.#restarts.areOn)
    for (const rank of this.#restarts.lostActors(old, ended))
      recorder.add({ type: 'replaced', rank, step, seconds, cause: 'its process ended', restartedAt })
    if (!this.#restarts.areOn) return
    const replays = saved !== undefined && recoveryOf(next.system).state === 'journal'
    if (replays) this.#replayedStep = Math.max(this.#replayedStep, step)
    const { fabric, workers, hosts } = next.described.spread
    const lostHosts = loss?.hosts.filter((host) => planner.pool.missing.includes(host)) ?? []
    const cause =
      fabric === 'sites'
        ? lossText('site', loss?.hosts ?? [])
        : lostHosts.length > 0
          ? lossText('host', lostHosts)
          : lossText('rank', loss?.ranks ?? ended.lost)
    const change: Change = (!ended.error && ended.change) || { kind: 'lost', cause: loss?.cause ?? cause }
    const repeatedSteps = replays ? 0 : step - restartedAt
    this.#pending = { ...change, step, seconds, workersBefore: old.described.spread.workers, workers, hosts, lostHosts, repeatedSteps }
  }

  /** The run folder with the newest checkpoint, and its step. */
  #saved(): { readonly dir: string; readonly step: number } | undefined {
    const { out, resume } = this.#parts.spec
    const dir = [out, resume, this.#temporary?.dir].find((each) => each !== undefined && existsSync(join(each, 'checkpoint/latest.json')))
    return dir === undefined ? undefined : { dir, step: readManifest(resolve(dir, 'checkpoint')).step }
  }

  #withCheckpoint(plan: Plan, resume: string | undefined): Plan {
    const { checkpoint } = checkpointSpec({ ...this.#parts.spec, ...present({ out: this.#temporary?.dir, resume }) })
    if (checkpoint === undefined) return plan
    // A repeated call counts as a restart, except for a stream, whose source may have grown.
    const attempt = this.#attempt + Number(repeated in this.#parts.spec && !this.#parts.options.answerRank)
    const flags = this.#restarts.areOn && { survives: true, ...(this.#temporary && { isTemporary: true }) }
    return { ...plan, job: { ...plan.job, checkpoint: { ...checkpoint, attempt, ...flags } } }
  }
}

function lossText(noun: string, names: readonly (string | number)[]): string {
  return names.length === 0 ? 'workers lost' : `${noun}${names.length > 1 ? 's' : ''} ${names.join(', ')} lost`
}
