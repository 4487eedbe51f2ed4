import { availableParallelism } from 'node:os'
import { countBytes, frameRows } from '../train/buffers/buffers.ts'
import { putTogether } from '../train/sharding/held.ts'
import { layOutFlat, layOutShared } from '../train/trainer/rank-memory.ts'
import type { RankResult } from '../train/job/rank-result.ts'
import { letterMemory } from '../train/program/replay-buffer.ts'
import { largestBlock } from '../train/rows/row-plan.ts'
import { expectedBytesPerStep } from '../train/dry-run/step-bytes.ts'
import { isBetter, metricOf } from '../nn/metrics.ts'
import { readBest } from '../train/checkpoint/checkpoint.ts'
import { keepRows } from '../train/rows/data-reference.ts'
import type { TrainJob } from '../train/job/job.ts'
import type { RunRecord } from '../records/record.ts'
import { MemoryError, TuttiError } from '../errors.ts'
import { formatBytes } from '../memory/machine.ts'
import { maximumSegmentBytes } from '../memory/segment.ts'
import { trainingNeeds } from '../train/trainer/train-rank.ts'
import { expectedSeconds } from './launch/expected-time.ts'
import { checkTrainSpec } from './options/check-train-spec.ts'
import { type FinalScore, finalScore } from './launch/final-score.ts'
import { planMemory } from './launch/plan-memory.ts'
import { automatic } from './plan/automatic.ts'
import { chooseSystem } from './plan/choose-system.ts'
import { type Described, type ModelsOf, runJob } from './launch/run-job.ts'
import { rowOrderOf } from './launch/same-rows.ts'
import type { RunOptions, TrainSpec } from './options/spec.ts'
import { type AgentRun, type AgentSpec, isAgentSpec, trainAgent } from './train-agent.ts'
import { roleSystemOf, trainByRoles } from './train-by-roles.ts'
import { planTraining, type TrainPlan, withChosenDriver } from './prepare/train-plan.ts'
import { TrainedModel } from '../inference/trained-model.ts'
import type { F32 } from '../memory/dtype.ts'

/** A finished training run: its record, and the model. */
export interface TrainRun extends RunRecord {
  readonly final: FinalScore
  readonly samplesPerSecond: number
  readonly model: TrainedModel
  /** The model with the best score of the run, where `keepBest` asked for it. */
  readonly best?: { readonly step: number; readonly metric: number; readonly model: TrainedModel }
  /** Folder of the record, where one was asked for. */
  readonly dir?: string
}

/** {@link ./public.ts} describes it. */
export function train(spec: AgentSpec, options?: RunOptions): Promise<AgentRun>
export function train(spec: TrainSpec, options?: RunOptions): Promise<TrainRun>
export async function train(spec: TrainSpec | AgentSpec, options: RunOptions = {}): Promise<TrainRun | AgentRun> {
  if (isAgentSpec(spec)) return await trainAgent(spec, options)
  const settled = spec.system === automatic ? await withChosenSystem(spec, options) : spec
  const roles = roleSystemOf(settled)
  return roles ? await trainByRoles(roles, settled, options) : await trainModel(settled, options)
}

async function withChosenSystem(spec: TrainSpec, { signal, onEvent }: RunOptions): Promise<TrainSpec> {
  const { system, reason } = await chooseSystem(spec, signal ? { signal } : {})
  onEvent?.({ type: 'chosen', system, reason })
  return { ...spec, system }
}

async function trainModel(spec: TrainSpec, options: RunOptions): Promise<TrainRun> {
  const { plan, described: planned } = await describeTraining(spec, options)
  const { model, spread, table } = plan
  const job = await withChosenDriver(spec, plan.job, spread.workers)
  const described = { ...planned, options: { ...planned.options, driver: job.driverPlan.driver } }
  using _ = keepRows(plan.rows)
  const ofModel = new Set(model.parameters.map(({ name }) => name))
  const ranges = job.layout.ranges.filter(({ name }) => ofModel.has(name))
  const withValues = (results: readonly (RankResult | undefined)[], own: (result: RankResult) => F32 | undefined): TrainedModel => {
    const parts = results.map((result) => result && own(result))
    const flat = putTogether(job, parts)
    const values = ranges.map(({ name, offset, length }) => [name, flat.slice(offset, offset + length)])
    return new TrainedModel(model, Object.fromEntries(values), table)
  }
  let trained: TrainedModel | undefined
  let best: TrainRun['best']
  const modelsOf: ModelsOf = (results, hasFailed) => {
    if (!hasFailed) trained = withValues(results, ({ parameters }) => parameters)
    // Of a model that is spread, every worker has a part.
    const own = results.includes(undefined) ? undefined : results[0]?.best
    const onDisk = keptOnDisk(job)
    // After a resume, the best score may be one that the first part of the run had after its last checkpoint.
    if (onDisk && (own === undefined || isBetter(job.metric, onDisk.metric, own.metric))) {
      const values = ranges.map(({ name }) => [name, onDisk.tensors[name]?.values as Float32Array])
      best = { step: onDisk.step, metric: onDisk.metric, model: new TrainedModel(model, Object.fromEntries(values), table) }
    } else if (own) best = { step: own.step, metric: own.metric, model: withValues(results, (result) => result.best?.parameters) }
    return { 'model.onnx': trained, 'best.onnx': best?.model }
  }
  const { record } = await runJob(job, described, spec, options, modelsOf).catch((error: unknown) => {
    // Without room on any disk, these are the only copies.
    if (error instanceof TuttiError) Object.assign(error, best && { best }, trained && { model: trained })
    throw error
  })
  return {
    ...record,
    final: finalScore(record),
    samplesPerSecond: record.summary.samplesPerSecond,
    model: trained as TrainedModel,
    ...(best ? { best } : {}),
    ...(spec.out === undefined ? {} : { dir: spec.out }),
  }
}

/** The best parameters that a run of this job has written. */
function keptOnDisk({ keepBest, checkpoint }: TrainJob): ReturnType<typeof readBest> {
  return keepBest && checkpoint ? readBest(checkpoint.dir) : undefined
}

/** Checks a spec, plans the job and says what it is, without starting anything. @throws as {@link train} before anything starts. */
export async function describeTraining(
  spec: TrainSpec,
  options: RunOptions = {},
): Promise<{ readonly plan: TrainPlan; readonly described: Described }> {
  checkTrainSpec(spec)
  const plan = planTraining(spec)
  const { model, spread, data } = plan
  // Before the simulation, which takes memory of the size of the model.
  requireModelFits(plan)
  const { job, ...memory } = planMemory({
    job: plan.job,
    system: model.name,
    spread,
    takesPasses: 'shuffled',
    prefersPasses: rowOrderOf(spec.resume).inPasses === true,
    needsOf: trainingNeeds,
    heapBytes: orderBytes,
  })
  return {
    plan: { ...plan, job },
    described: {
      system: plan.system.id,
      workload: options.workload ?? `${model.name}/${data.name}`,
      systemOptions: plan.options,
      spread,
      rows: data.rows,
      samplesPerStep: job.globalBatchSize,
      globalBatchSize: job.globalBatchSize,
      metric: { name: job.metric, better: metricOf(job.metric).better },
      steps: job.steps,
      expectedSeconds: expectedSeconds(job.steps, 3 * model.flopsPerSample * job.globalBatchSize, spread, availableParallelism()),
      bytesPerStep: await expectedBytesPerStep(job, spread.workers),
      ...memory,
      options: recordedOptions(spec, job),
    },
  }
}

/** A worker sorts its rows for every epoch, with four int32 for each row. */
function orderBytes({ rows: plan, partition }: TrainJob): number {
  return plan.windowRows === undefined ? 16 * (partition.kind === 'shared' ? plan.rows : largestBlock(plan)) : 0
}

/** @throws {MemoryError} when the buffers of a process's ranks are more than one segment holds */
function requireModelFits({ job, spread, model }: TrainPlan): void {
  const own = Array.from({ length: spread.workers }, (_, rank) =>
    countBytes((allocate) => {
      layOutFlat(job, rank, spread.workers, allocate)
      letterMemory(job.program, rank, frameRows(job, spread.workers, rank), allocate)
    }),
  )
  const shared = countBytes((allocate) => layOutShared(job, spread.workers, false, allocate))
  const perProcess = shared + Math.max(...own) * spread.threadsPerProcess
  if (perProcess > maximumSegmentBytes) {
    const ranks = spread.threadsPerProcess === 1 ? 'a rank' : `${spread.threadsPerProcess} ranks in one process`
    throw new MemoryError(
      `memory: ${ranks} of ${model.name} cannot be trained — expected at most ${formatBytes(maximumSegmentBytes)} of parameters, gradients and slots, got ${formatBytes(perProcess)} (use a smaller model${spread.threadsPerProcess === 1 ? '' : ', or fewer ranks in a process'})`,
      { askedBytes: perProcess, freeBytes: maximumSegmentBytes },
    )
  }
}

/** What a record keeps beside the system's own options: what was asked for, with the defaults that took its place. */
function recordedOptions(spec: TrainSpec, job: TrainJob): Record<string, unknown> {
  const { until, reproducible, network, faults, gradClipNorm, gradClipValue } = spec
  const { optimizer, schedule, loss, microBatches, lastBatch, partition, evaluateEvery } = job
  const asked = { until, reproducible, network, faults, gradClipNorm, gradClipValue }
  const settled = { optimizer, schedule, loss, microBatches, lastBatch, partition, evaluateEvery }
  return Object.fromEntries(Object.entries({ ...asked, ...settled }).filter(([, value]) => value !== undefined))
}
