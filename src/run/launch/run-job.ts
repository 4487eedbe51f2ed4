import { withListeners } from '../../base/callbacks.ts'
import type { ErrorJSON } from '../../base/errors.ts'
import { giveBackMemory } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import { formatNumber } from '../../base/text/format.ts'
import { warn } from '../../base/warn.ts'
import { readManifest } from '../../engine/checkpoint/checkpoint.ts'
import { type Job, userFilesOf } from '../../engine/job/job.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import type { Launched } from './assemble-record.ts'
import { type JobOptions, type JobPlan, JobPlanner, type JobSpec, type PlanJob } from './job-planner.ts'
import { Attempts } from './attempts.ts'
import { recoverCheckpoint } from './recover-checkpoint.ts'
import { mpiVersion } from './run-config.ts'
import { type KeptModels, RunRecorder } from './run-recorder.ts'

/**
 * Builds the models of a run from the results of its last workers.
 * @param hasFailed - The run ended with an error, so only models that are still complete count, such as the best one
 */
export type ModelsOf<Plan> = (results: Launched['results'], hasFailed: boolean, plan: Plan) => KeptModels

/**
 * Plans a job, launches it as often as needed, and writes its models and its record.
 * @throws the error that ended the run, after the record and any complete model have been written
 */
export async function runJob<Plan extends JobPlan>(
  spec: JobSpec,
  given: JobOptions,
  planJob: PlanJob<Plan>,
  modelsOf?: ModelsOf<Plan>,
): Promise<{ readonly record: RunRecord; readonly results: Launched['results']; readonly plan: Plan }> {
  return await withListeners(given, async (options) => {
    // mpirun answers while the job is planned.
    const version = mpiVersion()
    using planner = new JobPlanner(spec, options, planJob)
    await recoverCheckpoint(spec, options.signal)
    const first = await planner.next(spec.resume)
    using recorder = new RunRecorder(first, spec, options, await version)
    recorder.open(spec)
    recorder.add({ type: 'preflight', preflight: recorder.config.preflight })
    noteChangedFiles(first.job)
    using attempts = new Attempts(first, { spec, options, planner, recorder })
    const ended = await attempts.run()
    recorder.lock?.lost.throwIfAborted()
    const { plan, isInterrupted } = attempts
    // The limit also holds for the work after the run, such as scoring.
    if (plan.described.spread.memory !== undefined) giveBackMemory()
    const diverged =
      divergence(ended) ?? (plan.job.kind === 'train' && !isInterrupted && !ended.error ? explosion(recorder.losses) : undefined)
    const models = modelsOf?.(ended.results, (diverged ?? ended.error) !== undefined, plan) ?? {}
    const error = ended.error && attempts.withAdvice(ended.error)
    if (error && !isInterrupted) recorder.add({ type: 'lost', error })
    const record = recorder.finish({ ...ended, ...present({ error: diverged ?? error }) }, models, isInterrupted)
    return { record, results: ended.results, plan }
  })
}

/** Workers that stop because the loss diverged end normally for the fabric. This function turns that into an error for the user. */
function divergence({ results }: Launched): ErrorJSON | undefined {
  const steps = results.flatMap((result) => result?.divergedAt ?? [])
  if (steps.length === 0) return undefined
  const step = Math.min(...steps)
  const message = `train: the loss is NaN or infinite at step ${step} — expected a finite number (lower the learning rate, or set gradClipNorm)`
  return { code: 'DIVERGED', message, details: { step } }
}

/** The loss has exploded if it ends this many times above its start, and above this number. */
const explodedFactor = 20
/** A single batch may have an extreme target, so the least of this many last losses counts. */
const lastLosses = 5

/** A loss can stay finite although the model is ruined. */
function explosion(losses: readonly { readonly step: number; readonly loss: number }[]): ErrorJSON | undefined {
  const [first, ...others] = losses.filter(({ loss }) => Number.isFinite(loss))
  const last = Math.min(...others.slice(-lastLosses).map(({ loss }) => loss))
  if (others.length === 0 || last <= explodedFactor * Math.max(1, Math.abs(first!.loss))) return undefined
  const what = `train: the loss has grown from ${formatNumber(first!.loss)} to ${formatNumber(last)}`
  const message = `${what} — expected it to fall (lower the learning rate, or set gradClipNorm)`
  return { code: 'DIVERGED', message, details: { step: others.at(-1)!.step, hasExploded: true } }
}

/** A run may resume after the user has repaired its environment or its system, but its two parts are then not one experiment. */
function noteChangedFiles(job: Job): void {
  const resume = job.checkpoint?.resume
  const saved = (resume && readManifest(resume).state['userFiles']) as Readonly<Record<string, string>> | undefined
  for (const [what, sha256] of Object.entries(userFilesOf(job)))
    if ((saved?.[what] ?? sha256) !== sha256)
      warn(`resume: the file of the ${what} has changed since the checkpoint, and the run uses the new one`)
}
