/** Builds the job of a request. A job names files and folders, so it is never sent: each site builds its own, and so does the coordinator. */
import { ConfigError } from '../../base/errors.ts'
import { arrayConstructor, type NumericArray } from '../../base/memory/dtype.ts'
import { present } from '../../base/present.ts'
import { sumOf } from '../../base/sums.ts'
import type { Dataset, Tensor } from '../../data/dataset.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { driverFor } from '../../engine/roles/network.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'
import type { State } from '../../engine/roles/role.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { Model } from '../../nn/model.ts'
import { planFit } from '../../run/fit.ts'
import type { JobPlan } from '../../run/launch/job-planner.ts'
import type { TrainSpec } from '../../run/options/spec.ts'
import { withOwners } from '../../run/owners.ts'
import { describeTraining } from '../../run/train.ts'
import { describeTrainingByRoles } from '../../run/train-by-roles.ts'
import { assembleModel } from '../../run/train-result.ts'
import { encode } from '../link/codec.ts'
import { digestOf } from '../link/identity.ts'
import { requireOffered } from './offered.ts'
import type { RequestFor } from './request.ts'
import { effectOf } from './selection.ts'
import type { Training } from './training.ts'

/** The facts that are not in the request. */
export interface Place {
  readonly names: readonly string[]
  /** Undefined for the coordinator. */
  readonly rank: number | undefined
  /** The preprocessed rows of this site. The coordinator passes any rows with the same columns. */
  readonly rows: Dataset
  /** Identifies the request, and at a site also its rows. The latter never leaves, because it would confirm a guess of them. */
  readonly hash: string
  /** The network of a request to train one. */
  readonly network?: Model | TrainedModel | undefined
  readonly settings?: Pick<TrainSpec, 'out' | 'resume' | 'memory'> & { readonly cores?: number }
}

export interface RequestPlan extends JobPlan {
  /** Keep it alive during the run. */
  readonly data: Dataset
  /** The learned arrays in the result of rank 0. */
  stateOf(result: RankResult): State
}

/** The hash of all that decides the result, so a resumed run may have another interval of checkpoints. */
export function hashOfRequest(request: RequestFor<'train'>): string {
  const preparation = effectOf(request)
  return digestOf(encode({ ...request, preparation, training: { ...request.training, checkpointEverySeconds: 0 } }))
}

/** @throws {ConfigError} if the request is not offered, or its options are invalid */
export async function planRequest(request: RequestFor<'train'>, place: Place): Promise<RequestPlan> {
  const system = requireOffered(request)
  const { job, systemOptions, seed, checkpointEverySeconds } = request.training
  const { cores = 1, ...settings } = place.settings ?? {}
  const data = amongOthers(request, place)
  const spec = { system, systemOptions, seed, data, checkpointEverySeconds, ...settings }
  if (job.kind === 'fit') {
    const sampleWeight = job.weights && rowWeights(job.weights, request.rows, place)
    const plan = await planFit({ ...spec, maxSteps: job.maxSteps, input: job.input, ...present({ sampleWeight }) })
    return { ...plan, data, stateOf: ({ state = {} }) => state }
  }
  const { kind: _, network, until, ...options } = job
  const given = { ...spec, ...present(options), until: present(until), model: place.network } as unknown as TrainSpec
  const model = 'model' in place.network! ? place.network.model : place.network!
  const isSent = ({ update }: Model['parameters'][number]): boolean => !network.pretrained || update !== 'nothing'
  const sent = (valuesOf: (name: string) => NumericArray): State =>
    Object.fromEntries(model.parameters.filter(isSent).map(({ name, shape }) => [name, { shape, values: valuesOf(name) }]))
  if (system.kind === 'roles') {
    const plan = await describeTrainingByRoles(system, given)
    return { ...plan, data, stateOf: ({ state = {} }) => sent((name) => state[name]!.values) }
  }
  if (system.kind !== 'deep') throw new ConfigError(`train: ${system.id} is a classical system — expected one for networks, such as diloco`)
  // A measured choice of the backend could differ after a restart, and the result with it.
  const driver = driverFor(model.graph, Math.ceil(job.globalBatchSize! / place.names.length), network.pretrained !== undefined)
  const fixed = { driver, intraOpThreads: cores, partition: { kind: 'contiguous' } } as Partial<TrainSpec>
  const { plan, described } = await describeTraining({ ...given, ...fixed })
  const stateOf = (result: RankResult): State => {
    const { values } = assembleModel(plan, [result], ({ parameters }) => parameters)
    return sent((name) => values[name] as NumericArray)
  }
  return { system, job: plan.job, described, data, stateOf }
}

/** A dataset with a block for each site. The blocks of the others are zeros that are never written, so they take no memory. */
function amongOthers({ rows: sizes, leastCount, table }: RequestFor<'train'>, { names, rank, rows, hash }: Place): Dataset {
  const total = sumOf(sizes)
  const spread = <T extends Tensor>(own: T): T => {
    const values = new (arrayConstructor(own.dtype))(total * rowLength(own))
    if (rank !== undefined) values.set(own.values, sumOf(sizes.slice(0, rank)) * rowLength(own))
    return { dtype: own.dtype, shape: [total, ...own.shape.slice(1)], values } as unknown as T
  }
  const data = changeDataset(rows, { name: table, features: spread(rows.features), target: rows.target && spread(rows.target) }, hash)
  return withOwners(data, { sites: names.map((name, at) => ({ name, rows: sizes[at]! })), leastCount })
}

type ClassWeights = NonNullable<Extract<Training['job'], { kind: 'fit' }>['weights']>

/**
 * A site knows only the total weight of the others, so their rows share it. All sites must find exactly the same total, or else they would
 * stop at different steps. Sums of float32 weights are exact.
 */
function rowWeights({ ofClasses, total }: ClassWeights, sizes: readonly number[], { rank, rows }: Place): Float64Array {
  const own = Float64Array.from(rank === undefined ? [] : (rows.target?.values ?? []), (label) => ofClasses[label] ?? 1)
  const weights = new Float64Array(sumOf(sizes))
  const share = Math.max(0, total - sumOf(own)) / (weights.length - own.length)
  weights.fill(Math.fround(share * (1 - 2 ** -20))).set(own, sumOf(sizes.slice(0, rank ?? 0)))
  weights[rank === 0 ? own.length : 0]! += Math.max(0, total - sumOf(weights))
  return weights
}
