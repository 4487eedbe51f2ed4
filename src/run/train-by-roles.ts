/**
 * `train` for systems with roles, such as federated learning. The model, the data and the metric are checked as in any training, but the
 * system decides how it runs. Roles find these settings in `site.input.learning`, and return the parameters by name.
 */
import { paddingOf } from '../data/dataset.ts'
import { ConfigError } from '../base/errors.ts'
import { outputNamed } from '../nn/graph/graph.ts'
import { positionsPerSample } from '../nn/losses.ts'
import { metricOf } from '../nn/metrics.ts'
import { resolveOptions, type RoleSystem } from '../systems/define.ts'
import { findSystem } from '../systems/index.ts'
import { countBytes } from '../base/memory/allocate.ts'
import { keepRows } from '../engine/rows/data-reference.ts'
import { withColumnNumber } from '../engine/roles/client-rows.ts'
import type { LearningInput } from '../engine/roles/local-training.ts'
import { shapeOf } from '../engine/roles/role-rank.ts'
import { planRows } from '../engine/rows/row-plan.ts'
import { planRoles, type RolePlan } from './plan-roles.ts'
import { trainingGraph } from '../nn/training-graph.ts'
import { initialBackend } from './prepare/backend.ts'
import { requireDevice } from './prepare/device.ts'
import { checkBatch, checkLineSearch } from './prepare/check-combination.ts'
import { withoutGroups } from './prepare/group-partition.ts'
import { jobRows, networkRows } from './prepare/job-rows.ts'
import { runJob } from './launch/run-job.ts'
import { automatic, type RunOptions, type SpreadOptions, type TrainSpec } from './options/spec.ts'
import { spreadOf } from './launch/spread.ts'
import { type TrainRun, trainRunOf } from './train-result.ts'
import { type ModelAndRows, objectiveOf, prepareModelAndRows, recipeOf, virtualSecondsPerRow } from './prepare/train-plan.ts'
import { TrainedModel } from '../nn/inference/trained-model.ts'
import { keepPrepared } from './prepare/use-workers.ts'
import { resumedOptions } from './resumed-options.ts'

/** The options of `train` that systems with roles do not support. */
const ofPrograms = [
  ...(['microBatches', 'lastBatch', 'augmentation', 'earlyStopping', 'keepBest'] as const),
  ...(['evaluateEvery', 'warmUpSteps', 'driver', 'backend', 'precision', 'costs', 'intraOpThreads'] as const),
] as const

/** The chosen system if it has roles, and otherwise undefined. */
export function roleSystemOf({ system }: TrainSpec): RoleSystem | undefined {
  const found = system === undefined || system === automatic ? undefined : findSystem(system)
  return found?.kind === 'roles' ? found : undefined
}

/** Prepares the model and the rows. @throws {ConfigError} if the system cannot train a network on rows */
function prepareFor(system: RoleSystem, given: TrainSpec): ReturnType<typeof prepareModelAndRows> {
  const { id, code } = system
  if (system.learns !== 'network')
    throw new ConfigError(
      `train: ${id} does not train a network on rows — expected a system that does, such as bsp (tutti systems ${id} lists the workloads of ${id})`,
    )
  if (code.rows === 'columns' || code.rows === 'stream' || code.rows === 'splits')
    throw new ConfigError(`${id}: a network needs whole, stored rows — expected rows: own, all or single, got ${code.rows} (use fit)`)
  return prepareModelAndRows(given)
}

/** Checks the options and plans the job, without starting it. @throws {ConfigError} if an option is invalid */
export async function describeTrainingByRoles(
  system: RoleSystem,
  given: TrainSpec,
  { workload }: RunOptions = {},
  { spec, ...plan } = prepareFor(system, given),
): Promise<RolePlan & { readonly plan: ModelAndRows }> {
  const { id, code } = system
  const { model, data, table } = plan
  const { until, validation, gradClipNorm, gradClipValue, partition = { kind: 'shared' }, schedule = { kind: 'constant' } } = spec
  const spread = spreadOf(given, system)
  const options = resolveOptions(system, { ...resumedOptions(system, spec.resume), ...spec.systemOptions })
  const { loss, metric } = objectiveOf(spec, model)
  const recipe = recipeOf({}, spec, options, 1)
  const { optimizer, globalBatchSize: batchSize } = recipe
  checkBatch({ spec, model, recipe }, 1)
  if (optimizer.kind === 'lbfgs') checkLineSearch({ spec, model, recipe })

  const ofRows = { positions: positionsPerSample(loss, outputNamed(model.graph, 'output').shape), seed: spec.seed ?? 1 }
  // Roles that have all rows partition them themselves, so this call only checks the partition.
  const hasAll = code.rows === 'all' || code.rows === 'single'
  if (hasAll && spec.partition) planRows(data, { ...ofRows, partition, workers: 1, isReadAgain: false })
  const ownPartition = partition.kind === 'shared' ? code.partition : partition
  const rows = jobRows(data, spread, { ...ofRows, partition: hasAll ? undefined : ownPartition, needs: code.rows })

  const byNumber = withColumnNumber(partition, data)
  const learning = { model: model.toJSON(), loss, metric, optimizer, schedule, partition: byNumber, batchSize, gradClipNorm, gradClipValue }
  const initial = spec.model instanceof TrainedModel ? { ...spec.model.values } : undefined
  const ofData = { rowShape: data.features.shape.slice(1), padding: paddingOf(data.order) }
  const input: LearningInput = { learning: { ...learning, ...ofData, initial, isPretrained: table.origin !== undefined } }
  const shape = shapeOf({ rows: rows.rows, maxSteps: 1, options, input }, spread.workers)
  const epochsPerStep = code.epochsPerStep?.(shape.options, data.rows, input) ?? 1
  const maxSteps = until.steps ?? Math.max(1, Math.round(until.epochs! / epochsPerStep))
  // `layOut` throws if the roles cannot train this model. That error comes before the one for unsupported options.
  countBytes((allocate) => code.layOut?.({ ...shape, maxSteps }, allocate))
  const driverPlan = given.device === 'gpu' ? initialBackend(given, model.graph) : undefined
  const foreign = ofPrograms.filter((name) => given[name] !== undefined && !(driverPlan && name === 'precision'))
  if (foreign.length > 0)
    throw new ConfigError(
      `${id}: does not support ${foreign.join(', ')} — expected a system that does, such as bsp (leave the option out, or change the system)`,
    )

  if (driverPlan) await requireDevice([trainingGraph(model, loss)], spread)
  const { better } = metricOf(metric)
  const scored = validation ?? data.test
  const planned = await planRoles(system, given, {
    ...{ spread, options, input, matched: { learning }, rows, maxSteps, virtualSecondsPerRow: virtualSecondsPerRow(model) },
    ...(driverPlan && { driverPlan }),
    ...(scored && { judged: { ...networkRows(scored, { ...spread, workers: 1 }, ofRows), split: validation ? 'validation' : 'test' } }),
    ...(until.metric !== undefined && { stopAt: { metric: until.metric, better } }),
    described: {
      workload: workload ?? `${model.name}/${data.name}`,
      samplesPerStep: epochsPerStep * data.rows,
      globalBatchSize: batchSize,
      metric: { name: metric, better },
      bytesPerStep: 0,
      ...(table.origin && { origin: table.origin }),
      options: {
        optimizer,
        schedule,
        loss,
        partition: withoutGroups(partition),
        until,
        ...(driverPlan && { device: 'gpu', ...driverPlan }),
      },
    },
  })
  return { ...planned, plan }
}

/** `train` for a system with roles. @throws the same errors as `train` */
export async function trainByRoles(system: RoleSystem, spec: TrainSpec, options: RunOptions): Promise<TrainRun> {
  const plan = prepareFor(system, spec)
  using _ = keepRows(plan.rows)
  using _kept = keepPrepared(plan.rows, spec, options.signal)
  let trained: TrainedModel | undefined
  const planJob = (changes: SpreadOptions) => describeTrainingByRoles(system, { ...spec, ...changes }, options, plan)
  const { record } = await runJob(spec, options, planJob, ([first], hasFailed) => {
    if (hasFailed) return {}
    const values = Object.entries(first?.state ?? {}).map(([name, tensor]) => [name, tensor.values as Float32Array])
    trained = new TrainedModel(plan.whole, Object.fromEntries(values), plan.table)
    return { 'model.onnx': trained }
  })
  return trainRunOf(record, { model: trained as TrainedModel }, spec.out)
}
