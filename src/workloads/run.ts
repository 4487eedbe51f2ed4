/**
 * Runs of workloads: `runWorkload` is what the command line and `compare` call.
 * @packageDocumentation
 */
import type { Dataset } from '../data/dataset.ts'
import { fromArrays } from '../data/from-arrays.ts'
import { linearCoefficients } from '../data/generators/linear.ts'
import { load, type LoadArguments } from '../data/load.ts'
import { fewRows } from '../data/row-id.ts'
import { isSparse, widthOf } from '../data/sparse.ts'
import { split } from '../data/split.ts'
import { ConfigError } from '../errors.ts'
import type { Model } from '../nn/model.ts'
import { optim } from '../nn/optim.ts'
import { schedule } from '../nn/schedule.ts'
import type { RunConfig, RunRecord } from '../records/record.ts'
import { RunFolder } from '../records/run-folder.ts'
import { installedVersions } from '../records/versions.ts'
import { type AnySystem, resolveOptions } from '../systems/define.ts'
import { findSystem } from '../systems/index.ts'
import type { Job } from '../train/job/job.ts'
import type { NamedTensor } from '../train/checkpoint/safetensors.ts'
import { fit, type FitSpec, planFit, stateArray } from '../run/fit.ts'
import { type Described, runConfig } from '../run/launch/run-job.ts'
import type { RunOptions, SpreadOptions, TrainSpec } from '../run/options/spec.ts'
import { describeTraining, train, type TrainRun } from '../run/train.ts'
import { automatic } from '../run/plan/automatic.ts'
import { recipeOf } from '../run/prepare/train-plan.ts'
import { TrainedModel } from '../inference/trained-model.ts'
import { type AgentSpec, planAgent, trainAgent } from '../run/train-agent.ts'
import { describeTrainingByRoles, roleSystemOf } from '../run/train-by-roles.ts'
import { findWorkload } from './index.ts'
import { requireTaken } from './accepted-options.ts'
import { ownDefaults } from './own-defaults.ts'
import type { AgentWorkload, AnyWorkload, DeepWorkload, OwnWorkload, StatisticWorkload, Workload } from './workload.ts'
import { defaultSystems } from './workload.ts'

/** Options of {@link runWorkload} beside how work is spread. */
export interface WorkloadOptions extends SpreadOptions {
  /** Only the first so many rows. */
  readonly rows?: number
  /** Instead of the recipe's budget. */
  readonly until?: Partial<TrainSpec['until']>
  /** Any option of `train`, over the recipe's; classical learners and agents take few. */
  readonly train?: Partial<Omit<TrainSpec, keyof SpreadOptions | 'model' | 'data' | 'until'>>
}

/** Stands where rows would, for agents. */
const noRows = fromArrays({ features: new Float32Array(1), shape: [1, 1], name: 'none' })

/** The rows of a workload; none for agents. @throws {DataError} when they are nowhere to be had. */
export async function workloadData(workload: Workload, rows: number | undefined, loading: LoadArguments = {}): Promise<Dataset> {
  if (workload.kind === 'agent') return noRows
  const options = { ...workload.dataOptions, ...(rows === undefined ? {} : { rows }) }
  return load(workload.data, { ...options, ...loading })
}

/**
 * Makes a workload from the user's dataset. Holds out test rows unless the dataset has some, and gives tables the automatic preprocessing.
 * @param id - The name in the record, such as `mlp-64-32/adult`
 * @param seed - Selects the test rows
 */
export function tableWorkload(
  rows: Dataset,
  { id, model, seed }: { readonly id: string; readonly model: TrainSpec['model']; readonly seed: number },
): { readonly workload: OwnWorkload; readonly data: Dataset } {
  if (rows.target === undefined) throw new ConfigError(`run: ${rows.name} has no target — expected a column to learn (--target names it)`)
  const isClassification = rows.classes !== undefined
  if (isClassification && rows.rows >= fewRows && rows.classes.length > rows.rows / 2)
    throw new ConfigError(
      `run: the target of ${rows.name} tells the rows apart — expected classes that come again, got ${rows.classes.length} in ${rows.rows} rows (--target names another column)`,
    )
  const { testShare, learningRate, batches, batchRows, steps, epochs } = ownDefaults
  const stratify = isClassification && rows.target.shape.length === 1
  const [data] = rows.test || rows.rows < 5 ? [rows] : split(rows, { test: testShare, stratify, seed })
  const globalBatchSize = Math.min(batchRows.most, data.rows, Math.max(batchRows.least, Math.round(data.rows / batches)))
  const { features } = data
  const isTable = features.shape.length === 2 && features.dtype !== 'int32' && !isSparse(features)
  const workload: OwnWorkload = {
    kind: 'deep',
    id,
    title: `${rows.name}, a table of one's own`,
    defaultSystems,
    model: () => model,
    recipe: {
      optimizer: optim.adam({ learningRate }),
      loss: isClassification ? 'cross-entropy' : 'mean-squared-error',
      schedule: schedule.cosine(),
      globalBatchSize,
      ...(isTable ? { prepare: 'auto' } : {}),
    },
    epochs: Math.min(epochs.most, Math.max(epochs.least, Math.ceil((steps * globalBatchSize) / data.rows))),
  }
  return { workload, data }
}

/** A finished run of a workload, and what was learned, by name. */
export type WholeRun = RunRecord & {
  readonly learned: Readonly<Record<string, NamedTensor>>
  /** One value a row, in the order of the rows (labels). */
  readonly ofRows: Readonly<Record<string, Int32Array>>
  /** Of networks, where `keepBest` asked for it. */
  readonly best?: TrainRun['best']
}

/** Runs a workload with a system on a fabric, by the recipe unless options say otherwise. `data` saves loading it again. */
export async function runWorkload(
  id: string | AnyWorkload,
  options: WorkloadOptions = {},
  run: RunOptions = {},
  data?: Dataset,
): Promise<RunRecord & Pick<WholeRun, 'best'>> {
  const { learned: _, ofRows: __, ...record } = await runWhole(id, options, run, data)
  return record
}

/** {@link runWorkload}, with what was learned. */
export async function runWhole(
  id: string | AnyWorkload,
  options: WorkloadOptions = {},
  run: RunOptions = {},
  data?: Dataset,
): Promise<WholeRun> {
  const workload = typeof id === 'string' ? findWorkload(id) : id
  const dataset = data ?? (await workloadData(findWorkload(workload.id), options.rows, run.signal ? { signal: run.signal } : {}))
  const named = { ...run, workload: workload.id }
  if (workload.kind === 'deep') {
    const { model, ...record } = await train(trainSpec(workload, options, dataset), named)
    const shapes = new Map(model.model.parameters.map(({ name, shape }) => [name, shape]))
    const learned = Object.entries(model.values).map(([name, values]) => [name, { shape: shapes.get(name) ?? [values.length], values }])
    return { ...record, learned: Object.fromEntries(learned) as WholeRun['learned'], ofRows: {} }
  }
  if (workload.kind === 'agent') {
    const { policy: _, learned, ...record } = await trainAgent(agentSpec(workload, options), named)
    return { ...record, learned, ofRows: {} }
  }
  const { state, ofRows, ...record } = await fit(fitSpec(workload, options, dataset), named)
  const whole = { learned: state, ofRows }
  if (workload.data !== 'linear' || state['coef']?.values.length !== widthOf(dataset)) return { ...record, ...whole }
  const complete = withRelativeError(record, stateArray({ ...record, state, ofRows: {} }, 'coef') as Float64Array)
  if (options.out !== undefined) new RunFolder(options.out).finish(complete)
  return { ...complete, ...whole }
}

/**
 * Checks everything of {@link runWorkload} that can be refused before ranks start.
 * @returns the configuration that the record of such a run begins with
 * @throws {ConfigError} with one line for what cannot be
 */
export async function planWorkload(id: string, options: WorkloadOptions, data: Dataset): Promise<RunConfig> {
  const { job, described } = await describeWorkload(findWorkload(id), options, data)
  return runConfig(job, described, new Date(), installedVersions())
}

/** The job of a workload and its description, without starting anything. */
export async function describeWorkload(
  workload: AnyWorkload,
  options: WorkloadOptions,
  data: Dataset,
): Promise<{ readonly job: Job; readonly described: Described }> {
  const named = { workload: workload.id }
  if (workload.kind === 'statistic') return planFit(fitSpec(workload, options, data), named)
  if (workload.kind === 'agent') return planAgent(agentSpec(workload, options), named)
  const spec = trainSpec(workload, options, data)
  const roles = roleSystemOf(spec)
  if (roles) return describeTrainingByRoles(roles, spec, named)
  const { plan, described } = await describeTraining(spec, named)
  return { job: plan.job, described }
}

/** System that a workload is run with when none is named. */
export function systemOf(workload: Pick<Workload, 'defaultSystems'>, { system, workers }: WorkloadOptions): string | AnySystem {
  return system ?? workload.defaultSystems[(workers ?? 1) > 1 ? 1 : 0]
}

/** Rows of a step: some systems make more of what is asked for. */
function batchOf(spec: Omit<TrainSpec, 'model' | 'data' | 'until'>, data: Dataset): number {
  const { system: named, systemOptions = {}, workers = 1, globalBatchSize = 1 } = spec
  const system = typeof named === 'string' && named !== automatic ? findSystem(named) : named
  if (typeof system !== 'object' || system.kind !== 'deep' || !system.recipe) return globalBatchSize
  return recipeOf(system, { ...spec, data }, resolveOptions(system, systemOptions), workers).globalBatchSize
}

/** What `train` is given for a workload. */
export function trainSpec(workload: DeepWorkload | OwnWorkload, options: WorkloadOptions, data: Dataset): TrainSpec {
  const { rows: _, until, train: overrides, ...spread } = options
  const { model, recipe, epochs } = workload
  const { known } = workload as Partial<DeepWorkload>
  const budget = until?.epochs === undefined && until?.steps === undefined ? { epochs, ...until } : until
  const batch = batchOf({ ...spread, ...recipe, ...overrides, system: systemOf(workload, options) }, data)
  const stepsPerEpoch = Math.max(1, Math.floor(data.rows / batch))
  const steps = budget?.steps ?? (budget?.epochs ?? epochs) * stepsPerEpoch
  // Snapshots enough for a curve: forty of a full budget, ten of a short one. What takes less than an epoch by steps is scored at its end,
  // because an evaluation may take longer than all of it; but for what ends, or keeps, by its scores.
  const needsScores = budget?.metric !== undefined || overrides?.earlyStopping !== undefined || overrides?.keepBest === true
  const isShort = until?.steps !== undefined && steps < stepsPerEpoch && !needsScores
  const scores = isShort ? 1 : Math.min(40, Math.max(10, (4 * steps) / stepsPerEpoch))
  const evaluateEvery = Math.max(1, Math.ceil(steps / scores))
  const spec = {
    ...spread,
    ...recipe,
    ...overrides,
    system: systemOf(workload, options),
    model: known === undefined ? model(data) : new TrainedModel(model(data) as Model, known(data)),
    data,
    until: budget,
  }
  // What a step is, and so when it is scored, is the affair of a system of roles.
  return roleSystemOf(spec) ? spec : { ...spec, evaluateEvery: spec.evaluateEvery ?? evaluateEvery }
}

function fitSpec(workload: StatisticWorkload, options: WorkloadOptions, data: Dataset): FitSpec {
  requireTaken(workload, options)
  const { rows: _, until, train, ...spread } = options
  const system = systemOf(workload, options)
  const systemOptions = { ...recipeOptions(workload, system), ...spread.systemOptions }
  return { ...spread, ...train, system, systemOptions, data, maxSteps: until?.steps ?? workload.maxSteps }
}

/** Steps alone are a budget that is used up; otherwise the run ends when the agent is good enough. */
function agentSpec(workload: AgentWorkload, options: WorkloadOptions): AgentSpec {
  requireTaken(workload, options)
  const { rows, until, train, ...spread } = options
  if (rows !== undefined) throw new ConfigError(`${workload.id}: is learned by acting — expected no rows, got ${rows} (steps say how long)`)
  const system = systemOf(workload, spread)
  const enough = until?.metric ?? (until?.steps === undefined ? workload.until : undefined)
  return {
    ...spread,
    ...train,
    system,
    systemOptions: { ...recipeOptions(workload, system), ...spread.systemOptions },
    environment: workload.data,
    until: { steps: until?.steps ?? workload.maxSteps, ...(enough === undefined ? {} : { return: enough }) },
  }
}

/** What the recipe sets of the options that the system has: a system of another author has others. */
function recipeOptions({ systemOptions }: StatisticWorkload | AgentWorkload, system: string | AnySystem): Record<string, unknown> {
  const { options } = typeof system === 'string' ? findSystem(system) : system
  return Object.fromEntries(Object.entries(systemOptions).filter(([name]) => name in options))
}

/** Generated least squares knows its true coefficients: ‖w − b‖ / ‖b‖ beside the residual. */
function withRelativeError(record: RunRecord, coefficients: Float64Array): RunRecord {
  const truth = linearCoefficients(1, coefficients.length)
  let off = 0
  let norm = 0
  for (const [j, b] of truth.entries()) {
    off += ((coefficients[j] as number) - b) ** 2
    norm += b * b
  }
  return { ...record, config: { ...record.config, options: { ...record.config.options, relativeError: Math.sqrt(off / norm) } } }
}
