/** The result of `train`, and how its models are assembled from the parameters that the workers return. */
import { capital } from '../base/text/format.ts'
import { TrainedModel } from '../nn/inference/trained-model.ts'
import type { F32 } from '../base/memory/dtype.ts'
import { isBetter } from '../nn/metrics.ts'
import type { RunRecord } from '../engine/records/record.ts'
import { readBest, readBestScore } from '../engine/checkpoint/checkpoint.ts'
import type { TrainJob } from '../engine/job/job.ts'
import type { RankResult } from '../engine/job/rank-result.ts'
import { isApart } from '../engine/parameters/layout.ts'
import { putTogether } from '../engine/sharding/parameter-shard.ts'
import type { TrainPlan } from './prepare/train-plan.ts'
import type { StoredWeights } from './launch/stored-weights.ts'

/** The last score. */
export interface FinalScore {
  readonly step: number
  readonly epoch: number
  readonly loss?: number
  /** The scores on the test and validation rows, if there are any, such as `testAccuracy`, `validationRmse` or `testPerplexity`. */
  readonly [metric: `test${string}` | `validation${string}`]: number
}

/** The last scores of a record. Each key consists of the split and the metric. */
export function finalScore({ metrics, config, summary }: RunRecord): FinalScore {
  const title = capital(config.metric.name)
  const names = { test: `test${title}`, validation: `validation${title}` }
  const scores: Record<string, number> = {}
  for (const row of metrics) if (row.kind === 'evaluation' && row.split !== 'train') scores[names[row.split]] = row.metric
  return { step: summary.steps, epoch: summary.epochs, ...(summary.finalLoss === undefined ? {} : { loss: summary.finalLoss }), ...scores }
}

/** A finished training run: its record, and the model. */
export interface TrainRun extends RunRecord {
  readonly final: FinalScore
  readonly samplesPerSecond: number
  readonly model: TrainedModel
  /** The model with the best score of the run, if `keepBest` was set. */
  readonly best?: { readonly step: number; readonly metric: number; readonly model: TrainedModel }
  /** The run folder, if `out` was set. */
  readonly dir?: string
}

/** Adds the models and the last scores to a record. @param dir - The run folder, if there is one */
export function trainRunOf(record: RunRecord, models: Pick<TrainRun, 'model' | 'best'>, dir: string | undefined): TrainRun {
  return {
    ...record,
    final: finalScore(record),
    samplesPerSecond: record.summary.samplesPerSecond,
    ...models,
    ...(dir !== undefined && { dir }),
  }
}

/** One result per worker. A lost worker has none. */
type Results = readonly (RankResult | undefined)[]

/** Joins the parameters that the workers returned. If the model is sharded, each worker has a part. */
export function assembleModel(plan: TrainPlan, results: Results, parametersOf: (result: RankResult) => F32 | undefined): TrainedModel {
  const parts = results.map((result) => result && parametersOf(result))
  const flat = putTogether(plan.job, parts)
  // A pretrained model is large, so its arrays are views instead of copies.
  return modelWith(plan, ({ offset, length }) => flat[plan.table.origin ? 'subarray' : 'slice'](offset, offset + length))
}

/** The model after the last step. */
export function lastModel(plan: TrainPlan, results: Results, stored: StoredWeights | undefined): TrainedModel {
  return stored ? modelOf(plan, stored.take('trained')) : assembleModel(plan, results, ({ parameters }) => parameters)
}

const modelOf = (plan: TrainPlan, values: TrainedModel['values']): TrainedModel => modelWith(plan, ({ name }) => values[name]!)

/** The layout may also contain parameters of the system, which do not belong to the model. */
function modelWith(
  { job, whole: model, table, given }: TrainPlan,
  valuesOf: (range: TrainJob['layout']['ranges'][number]) => Float32Array,
): TrainedModel {
  const names = new Set(model.parameters.map(({ name }) => name))
  const ranges = job.layout.ranges.filter(({ name }) => names.has(name))
  const values = ranges.map((range) => [range.name, isApart(range, job.layout) ? given![range.name] : valuesOf(range)])
  return new TrainedModel(model, Object.fromEntries(values), table)
}

/** For `keepBest`. After a resume, the file may be better than the workers' result, if it was written after the last checkpoint. */
export function bestModel(plan: TrainPlan, results: Results, stored: StoredWeights | undefined): TrainRun['best'] {
  const { keepBest, checkpoint, metric } = plan.job
  const inMemory = results.includes(undefined) ? undefined : results[0]?.best
  const onDisk = keepBest && checkpoint ? readBestScore(checkpoint.dir) : undefined
  if (onDisk && (inMemory === undefined || isBetter(metric, onDisk.metric, inMemory.metric)))
    return { ...onDisk, model: modelOf(plan, { ...plan.given, ...readBest(checkpoint!.dir) }) }
  if (inMemory === undefined) return undefined
  const model = stored ? modelOf(plan, stored.take('best')) : assembleModel(plan, results, ({ best }) => best?.parameters)
  return { step: inMemory.step, metric: inMemory.metric, model }
}
