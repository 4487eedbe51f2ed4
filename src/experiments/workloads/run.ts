/** Runs workloads: converts a workload and its options into a call of `train`, `fit` or `trainAgent`. */
import { defaultSystem } from '../../systems/default-system.ts'
import { writeFailure } from '../../base/files/replace-file.ts'
import type { Dataset } from '../../data/dataset.ts'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { linearCoefficients } from '../../data/generators/linear.ts'
import { load, type LoadArguments } from '../../data/registry/load.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import type { Model } from '../../nn/model.ts'
import type { RunConfig, RunRecord, RunSummary } from '../../engine/records/record.ts'
import { readConfig, readSummary, RunFolder } from '../../engine/records/run-folder.ts'
import { installedVersions } from '../../base/files/versions.ts'
import { type AnySystem, resolveOptions } from '../../systems/define.ts'
import { findSystem } from '../../systems/index.ts'
import type { Job } from '../../engine/job/job.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import { isMapped } from '../../base/memory/mapped.ts'
import { note, warningScope } from '../../base/warn.ts'
import { runFit, type FitSpec, planFit, stateArray, withoutRowResults } from '../../run/fit.ts'
import { type Described, runConfig } from '../../run/launch/run-config.ts'
import { automatic, type RunOptions, type TrainSpec } from '../../run/options/spec.ts'
import { describeTraining, runTraining, type TrainRun } from '../../run/train.ts'
import { recipeOf } from '../../run/prepare/train-plan.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { type AgentSpec, planAgent, trainAgent } from '../../run/agents/train-agent.ts'
import { describeTrainingByRoles, roleSystemOf } from '../../run/train-by-roles.ts'
import { resumedOptions, storedOptions } from '../../run/resumed-options.ts'
import { targetOf } from './environment-workload.ts'
import { findWorkload, workloads } from './index.ts'
import {
  type AgentWorkload,
  type AnyWorkload,
  type DeepWorkload,
  optionsTakenBy,
  type OwnWorkload,
  type StatisticWorkload,
  type Workload,
} from './workload.ts'
import { requireTaken, type WorkloadOptions } from './workload.ts'
import { hasOnlyHosts } from '../../fabric/host-choice.ts'
import { checkHostsOf, expectedWorkers } from '../../run/launch/check-hosts-of.ts'
import { present } from '../../base/present.ts'
import { watchValues } from '../../nn/inference/unseen-values.ts'
import { scoringDevice } from './scoring-device.ts'
import { pick } from '../../engine/records/pick.ts'
import type { JobOptions } from '../../run/launch/job-planner.ts'

export type { WorkloadOptions }

/** A placeholder dataset for agents, which use no rows. */
const noRows = fromArrays({ features: new Float32Array(1), shape: [1, 1], name: 'none' })

/** The results of {@link workloadData}. Any other dataset is the caller's own. */
const listedData = new WeakSet<Dataset>()

/** Loads the dataset of a workload. @throws {DataError} if it can be neither found nor downloaded */
export async function workloadData(workload: Workload, rows: number | undefined, loading: LoadArguments = {}): Promise<Dataset> {
  if (workload.kind === 'agent') return noRows
  const options = { ...workload.dataOptions, ...(rows === undefined ? {} : { rows }) }
  const data = await load(workload.data, { ...options, ...loading })
  const converted = workload.convert?.(data) ?? data
  listedData.add(converted)
  return converted
}

/** The record of a run, with the learned arrays by name. */
export type WholeRun = RunRecord & {
  readonly learned: Readonly<Record<string, NamedTensor>>
  /** Arrays with one value per row, such as cluster labels, in the order of the rows. */
  readonly ofRows: Readonly<Record<string, Int32Array>>
  /** The best network, if `keepBest` was set, or the best policy of an agent. */
  readonly best?: TrainRun['best']
  /** The trained network. */
  readonly model?: TrainedModel
}

/** Like {@link runAndScore}, but returns only the record. */
export async function runWorkload(...given: Parameters<typeof runAndScore>): Promise<RunRecord & Pick<WholeRun, 'best'>> {
  return (await runAndScore(...given)).record
}

/**
 * Runs a workload and scores its model. The total time of the record includes loading the rows and scoring.
 * @param started - The value of `performance.now()` at which the total time starts
 */
export async function runAndScore(
  id: string | AnyWorkload,
  options: WorkloadOptions = {},
  run: RunOptions = {},
  data?: Dataset,
  started = performance.now(),
): Promise<{ readonly record: RunRecord & Pick<WholeRun, 'best'>; readonly model: TrainedModel | undefined }> {
  using _warnings = warningScope()
  const workload = typeof id === 'string' ? findWorkload(id) : id
  if (hasOnlyHosts(options)) await checkHostsOf(options, run.signal)
  const dataset = data ?? (await loadFor(workload, options, run))
  const earlier = typeof options.resume === 'string' ? { ...readConfig(options.resume), ...readSummary(options.resume) } : undefined
  const lean = { ...run, [withoutRowResults]: true }
  const { learned: state, ofRows: _, model: trained, ...record } = await runWhole(workload, options, lean, dataset)
  const { config, summary } = record
  // A finished run with nothing left to do keeps its record. Any other run has a new id.
  if (config.id === earlier?.id) return { record, model: trained }
  // The score of a listed workload needs its own dataset.
  const isScorable = 'data' in workload ? listedData.has(dataset) : dataset.test !== undefined
  let scored: Partial<RunSummary> = {}
  if (workload.kind === 'statistic' && summary.status === 'done') {
    const { scoreRun } = await import('./score-run.ts')
    const learned = { system: findSystem(systemOf(workload, options)), options: config.systemOptions, state, data: dataset }
    scored = await scoreRun(workload, { ...learned, finalMetric: summary.finalMetric, hasOtherData: !listedData.has(dataset) })
  } else if (workload.kind === 'deep' && workload.scoreModel && summary.status === 'done' && isScorable) {
    const values = Object.fromEntries(Object.entries(state).map(([name, tensor]) => [name, tensor.values as Float32Array]))
    const given = workload.model(dataset) as Model | TrainedModel
    // The classes of a collection come from its rows.
    const classes = given instanceof TrainedModel && given.table.media && present({ classes: dataset.classes })
    const model =
      given instanceof TrainedModel
        ? new TrainedModel(given.model, values, { ...classes, ...given.table })
        : new TrainedModel(given, values)
    const { partition } = { ...workload.recipe, ...options.train }
    const choice = await scoringDevice(config)
    const finished = { ...run, ...choice, epochs: summary.epochs, out: options.out, config, data: dataset, partition }
    // No other code changes the values now, so a GPU needs no copy of them to compare each call with.
    await using scoredModel = choice.device === 'gpu' ? watchValues(model) : model
    scored = await workload.scoreModel(scoredModel, dataset.test!, finished)
  }
  const mayJudge = workload.kind === 'deep' && workload.judge && trained && summary.status === 'done'
  if (mayJudge && isTooLargeForOne(trained, systemOf(workload, options))) {
    note('the model is split among the workers, so the run gives no verdict (tutti evaluate gives one, and loads the whole model)')
  } else if (mayJudge) {
    await using copy = new TrainedModel(trained.model, trained.values, trained.table)
    scored = { ...scored, ...present({ judgement: await workload.judge(copy, await scoringDevice(config)) }) }
  }
  const totalSeconds = Math.max(summary.totalSeconds, (earlier?.totalSeconds ?? 0) + (performance.now() - started) / 1000)
  return { record: rewritten({ ...record, summary: { ...summary, ...scored, totalSeconds } }, options.out), model: trained }
}

/** The workers hold only parts of such a model, so the driver must not load all of it. */
function isTooLargeForOne({ values }: TrainedModel, system: string | AnySystem): boolean {
  return system !== automatic && Object.values(values).some(isMapped) && findSystem(system).splitsModel === true
}

/** Replaces the record in a run folder. If the disk is full, the folder keeps the earlier record, and the caller still gets the new one. */
export function rewritten<Complete extends RunRecord>(record: Complete, dir: string | undefined): Complete {
  if (dir !== undefined) writeFailure(() => new RunFolder(dir).finish(record))
  return record
}

function loadFor({ id }: AnyWorkload, { rows }: WorkloadOptions, { signal }: RunOptions): Promise<Dataset> {
  return workloadData(findWorkload(id), rows, signal ? { signal } : {})
}

/** Runs a workload, and returns the record and the learned arrays. Pass `data` if the dataset is already loaded. */
export async function runWhole(
  id: string | AnyWorkload,
  options: WorkloadOptions = {},
  run: RunOptions = {},
  data?: Dataset,
): Promise<WholeRun> {
  const workload = typeof id === 'string' ? findWorkload(id) : id
  const dataset = data ?? (await loadFor(workload, options, run))
  const named = { ...run, workload: workload.id }
  if (workload.kind === 'deep') {
    const spec = trainSpec(workload, options, dataset)
    const recorded: JobOptions = { ...named, recipe: recipeOfRun(workload, spec.system!, spec.resume) }
    const { model, ...record } = await runTraining(spec, recorded)
    const shapes = new Map(model.model.parameters.map(({ name, shape }) => [name, shape]))
    const learned = Object.entries(model.values).map(([name, values]) => [name, { shape: shapes.get(name) ?? [values.length], values }])
    return { ...record, model, learned: Object.fromEntries(learned) as WholeRun['learned'], ofRows: {} }
  }
  if (workload.kind === 'agent') {
    const { policy: _, best, ...record } = await trainAgent(await agentSpec(workload, options), named)
    return { ...record, ofRows: {}, ...(best && { best: { model: best.policy.model, step: best.step, metric: best.metric } }) }
  }
  const { state, ofRows, ...record } = await runFit(fitSpec(workload, options, dataset), named)
  const whole = { learned: state, ofRows }
  const isGenerated = workload.data === 'linear' && Object.hasOwn(workloads, workload.id)
  if (!isGenerated || state['coef']?.values.length !== widthOf(dataset)) return { ...record, ...whole }
  const coefficients = stateArray({ ...record, state, ofRows: {} }, 'coef') as Float64Array
  const complete = withRelativeError(record, coefficients, workload.dataOptions.seed)
  return { ...rewritten(complete, options.out), ...whole }
}

/**
 * Checks the options of {@link runWorkload} without starting any workers.
 * @returns the `config` that the record of such a run would have
 * @throws {ConfigError} if the options are invalid
 */
export async function planWorkload(id: string | AnyWorkload, options: WorkloadOptions, data: Dataset): Promise<RunConfig> {
  const { job, described } = await describeWorkload(typeof id === 'string' ? findWorkload(id) : id, options, data)
  return runConfig(job, described, new Date(), installedVersions())
}

/** Plans and describes the job of a workload, without starting any workers. */
export async function describeWorkload(
  workload: AnyWorkload,
  options: WorkloadOptions,
  data: Dataset,
): Promise<{ readonly job: Job; readonly described: Described }> {
  const named = { workload: workload.id }
  if (workload.kind === 'statistic') return planFit(fitSpec(workload, options, data), named)
  if (workload.kind === 'agent') return planAgent(await agentSpec(workload, options), named)
  const spec = trainSpec(workload, options, data)
  const roles = roleSystemOf(spec)
  if (roles) return describeTrainingByRoles(roles, spec, named)
  const { plan, described } = await describeTraining(spec, named)
  return { job: plan.job, described }
}

/** The system of the options, or else the workload's default. */
export function systemOf(workload: Pick<Workload, 'defaultSystems'>, options: WorkloadOptions): string | AnySystem {
  return options.system ?? defaultSystem(workload.defaultSystems, options)
}

/** The global batch size, after the system has scaled it. */
function batchOf(spec: Omit<TrainSpec, 'model' | 'data' | 'until'>, data: Dataset): number {
  const { system: named, systemOptions = {}, globalBatchSize = 1 } = spec
  const system = named === undefined || named === automatic ? undefined : findSystem(named)
  if (system?.kind !== 'deep' || !system.recipe) return globalBatchSize
  return recipeOf(system, { ...spec, data }, resolveOptions(system, systemOptions), expectedWorkers(spec) ?? 1).globalBatchSize
}

/** The defaults of a network's workload. The record stores them. */
function recipeOfRun({ recipe, epochs }: DeepWorkload | OwnWorkload, system: string | AnySystem, resume: string | undefined) {
  const least = system === automatic ? 0 : (findSystem(system).leastEpochs ?? 0)
  const own = { ...pick(recipe, 'optimizer', 'schedule', 'globalBatchSize', 'gradClipNorm'), epochs: Math.max(epochs, least) }
  return { ...own, ...(resume === undefined ? undefined : readConfig(resume)?.recipe) }
}

/** A workload with the recipe that a resumed run has stored, so that its defaults may have changed since. */
export function resumedWorkload<Given extends AnyWorkload>(workload: Given, resume: string | undefined): Given {
  if (workload.kind !== 'deep') return workload
  const { epochs: _, ...recipe } = recipeOfRun(workload, automatic, resume)
  return { ...workload, recipe: { ...workload.recipe, ...recipe } }
}

/** Converts a workload and its options into the options of `train`. */
export function trainSpec(workload: DeepWorkload | OwnWorkload, options: WorkloadOptions, data: Dataset): TrainSpec {
  const { rows: _, until, train: overrides, ...spread } = options
  const { resume } = { ...spread, ...overrides }
  const { model, recipe } = resumedWorkload(workload, resume)
  // The recipe would silently replace such an option.
  const misplaced = Object.keys(recipe).find((name) => Reflect.get(spread, name) !== undefined)
  if (misplaced) throw new ConfigError(`runWorkload: ${misplaced} is an option of train — expected { train: { ${misplaced} } }`)
  const system = systemOf(workload, options)
  const { epochs } = recipeOfRun(workload, system, resume)
  const { known } = workload as Partial<DeepWorkload>
  const budget = until?.epochs === undefined && until?.steps === undefined ? { epochs, ...until } : until
  const batch = batchOf({ ...spread, ...recipe, ...overrides, system }, data)
  const stepsPerEpoch = Math.max(1, Math.floor(data.rows / batch))
  const steps = budget?.steps ?? (budget?.epochs ?? epochs) * stepsPerEpoch
  // A learning curve needs 10 to 40 evaluations. If `steps` is less than an epoch, one evaluation may take longer than the training, so the
  // run is scored only at its end, unless a stopping rule or `keepBest` needs the scores.
  const needsScores = budget?.metric !== undefined || overrides?.earlyStopping !== undefined || overrides?.keepBest === true
  const isShort = until?.steps !== undefined && steps < stepsPerEpoch && !needsScores
  const scores = isShort ? 1 : (workload.evaluations ?? Math.min(40, Math.max(10, (4 * steps) / stepsPerEpoch)))
  const evaluateEvery = Math.max(1, Math.ceil(steps / scores))
  const spec = {
    ...spread,
    ...recipe,
    ...overrides,
    system,
    ...(workload.systemOptions && system !== automatic && { systemOptions: systemOptionsOf(workload, options) }),
    model: known === undefined ? model(data) : new TrainedModel(model(data) as Model, known(data)),
    data,
    until: budget,
  }
  // A system with roles decides itself when to evaluate.
  return roleSystemOf(spec) ? spec : { ...spec, evaluateEvery: spec.evaluateEvery ?? evaluateEvery }
}

function fitSpec(workload: StatisticWorkload, options: WorkloadOptions, data: Dataset): FitSpec {
  requireTaken(workload, options)
  const { rows: _, until, train, ...spread } = options
  const system = systemOf(workload, options)
  const systemOptions = systemOptionsOf(workload, options)
  const maxSteps = until?.steps ?? workload.stepsOf?.(data, resolveOptions(findSystem(system), systemOptions)) ?? workload.maxSteps
  return { ...spread, ...train, system, systemOptions, data, maxSteps }
}

/** With only `steps`, the agent trains for all of them. Otherwise it stops when it reaches the target return. */
async function agentSpec(workload: AgentWorkload, options: WorkloadOptions): Promise<AgentSpec> {
  requireTaken(workload, options)
  const { rows, until, train, ...spread } = options
  if (rows !== undefined)
    throw new ConfigError(`${workload.id}: an agent uses no dataset — expected no rows, got ${rows} (limit the run with steps)`)
  const system = systemOf(workload, spread)
  const enough = until?.metric ?? (until?.steps === undefined ? await targetOf(workload) : undefined)
  return {
    ...spread,
    ...train,
    system,
    systemOptions: systemOptionsOf(workload, options),
    environment: workload.data,
    ...(workload.model && { model: workload.model }),
    until: { steps: until?.steps ?? workload.maxSteps, ...(enough === undefined ? {} : { return: enough }) },
  }
}

/** The system options of a run: those of the workload that the system has, and then the caller's. */
function systemOptionsOf(workload: AnyWorkload, options: WorkloadOptions): Record<string, unknown> {
  const system = findSystem(systemOf(workload, options))
  const { resume } = { ...options, ...options.train }
  const defaults = storedOptions(system, resume) ? resumedOptions(system, resume) : optionsTakenBy(system, workload.systemOptions)
  return { ...defaults, ...options.systemOptions }
}

/** Adds the relative error ‖w − b‖ / ‖b‖ to the record. The true coefficients b are known, because the dataset is generated. */
function withRelativeError(record: RunRecord, coefficients: Float64Array, seed = 1): RunRecord {
  const truth = linearCoefficients(seed, coefficients.length)
  let off = 0
  let norm = 0
  for (const [j, b] of truth.entries()) {
    off += ((coefficients[j] as number) - b) ** 2
    norm += b * b
  }
  return { ...record, config: { ...record.config, options: { ...record.config.options, relativeError: Math.sqrt(off / norm) } } }
}
