/** The defaults of a training that differ between sites. An option that the user has set always wins. */
import { sumOf } from '../../base/sums.ts'
import { readManifest } from '../../engine/checkpoint/checkpoint.ts'
import type { LearningInput } from '../../engine/roles/local-training.ts'
import { autoBatchSize, mlpDefaults } from '../../estimators/networks/mlp-options.ts'
import type { OwnWorkload } from '../../experiments/workloads/workload.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { optim } from '../../nn/optim.ts'
import type { FitSpec } from '../../run/fit.ts'
import { checkpointSpec } from '../../run/options/checkpoint-spec.ts'
import { upgraded } from '../../stored/format.ts'
import { groupRunFormat } from '../../stored/group.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { Defaults, OfferedName } from '../shared/offered.ts'
import type { SiteTable } from './site-table.ts'

/**
 * With differential privacy, each round needs more noise in all the others, so a run is short. Adam divides a step by the size of its
 * noise, so one learning rate suits any epsilon and any table, as long as the number of steps is the same.
 */
const withNoise = { rounds: 10, stepsPerRound: 16, learningRate: 0.02, linearRate: 0.1 } as const

/** The `state` in the checkpoint of the coordinator. */
export interface RunState {
  /** The id by which the sites find their checkpoints. */
  readonly run: string
  readonly defaults: Defaults
}

/** Undefined for a new run. */
export function savedState(resume: string | undefined): RunState | undefined {
  const dir = resume && checkpointSpec({ resume }).checkpoint?.resume
  return dir ? upgraded<RunState>(groupRunFormat, readManifest(dir).state, dir) : undefined
}

/** A resumed run keeps its defaults. */
export const defaultsOf = (resume: string | undefined): Defaults => savedState(resume)?.defaults ?? 'adapted'

const isPrivate = ({ selection }: SiteTable): boolean => selection.epsilon !== undefined

/** The batch of a federated system is that of one site. With this one, an epoch has as many steps as with pooled rows. */
const batchOfSite = ({ sizes }: SiteTable, pooledBatch: number): number => Math.ceil(pooledBatch / sizes.length)

/** The number of equal sites that the group resembles. A very small site hardly adds to it. */
function effectiveSites({ sizes }: SiteTable): number {
  const rows = sizes.map(([train]) => train)
  return sumOf(rows) ** 2 / sumOf(rows.map((count) => count ** 2))
}

/** The batch with which a typical site takes `stepsPerRound` steps. */
const privateBatch = (table: SiteTable): number => Math.ceil(table.dataset().rows / effectiveSites(table) / withNoise.stepsPerRound)

/** The default of `globalBatchSize`. @param pooledBatch - Its default for rows in one place */
export function defaultBatch(table: SiteTable, system: AnySystem, pooledBatch: number, defaults: Defaults): number {
  if (system.kind === 'deep') return Math.max(pooledBatch, table.selection.leastCount * table.sizes.length)
  if (defaults === 'pooled') return pooledBatch
  return isPrivate(table) ? Math.min(pooledBatch, privateBatch(table)) : batchOfSite(table, pooledBatch)
}

/** Adapts the workload of `tutti run` to the sites. A model that is trained already keeps its small learning rate. */
export function workloadAtSites(table: SiteTable, workload: OwnWorkload, system: AnySystem, defaults: Defaults): OwnWorkload {
  const { recipe } = workload
  if (defaults === 'pooled' && system.kind === 'roles') return { ...workload, epochs: Math.min(10, workload.epochs) }
  if (!isPrivate(table) || workload.model(table.dataset()) instanceof TrainedModel)
    return { ...workload, recipe: { ...recipe, globalBatchSize: defaultBatch(table, system, recipe.globalBatchSize, defaults) } }
  const optimizer = { ...recipe.optimizer, learningRate: withNoise.learningRate }
  return { ...workload, epochs: withNoise.rounds, recipe: { ...recipe, optimizer, globalBatchSize: privateBatch(table) } }
}

/** The options of an estimator whose defaults differ. */
export function estimatorDefaults(table: SiteTable, name: OfferedName, defaults: Defaults): object {
  const { rounds: maxIter, learningRate: learningRateInit } = withNoise
  if (defaults === 'pooled' || !name.startsWith('MLP')) return isPrivate(table) ? { maxIter } : {}
  if (isPrivate(table)) return { maxIter, learningRateInit, learningRate: 'cosine', batchSize: privateBatch(table) }
  // The smaller batch of a site has a noisier gradient, so Adam shortens its steps by this factor.
  const factor = Math.sqrt(effectiveSites(table))
  return { batchSize: batchOfSite(table, autoBatchSize), learningRateInit: Number((factor * mlpDefaults.learningRateInit).toPrecision(2)) }
}

/** Adapts the training that an estimator has planned. SGD would hardly move a private logistic regression, because its gradients are clipped. */
export function fitAtSites(table: SiteTable, name: OfferedName, spec: FitSpec, defaults: Defaults): FitSpec {
  const { learning }: LearningInput = spec.input ?? {}
  if (!learning || defaults === 'pooled' || name !== 'LogisticRegression' || !isPrivate(table)) return spec
  const optimizer = optim.adam({ learningRate: withNoise.linearRate, weightDecay: learning.optimizer.weightDecay })
  return { ...spec, input: { learning: { ...learning, optimizer, batchSize: privateBatch(table) } } }
}
