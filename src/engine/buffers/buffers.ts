import { blockRange } from '../../fabric/communicator.ts'
import { type Allocate, allocateEmpty } from '../../base/memory/allocate.ts'
import type { F32, F64, I32 } from '../../base/memory/dtype.ts'
import { carryPrefix, elementsPerSample } from '../../nn/graph/graph.ts'
import { modelFromJSON } from '../../nn/model.ts'
import { layerRows } from '../../nn/summary.ts'
import { evaluationGraph } from '../../nn/training-graph.ts'
import { cacheLength } from '../disk/disk-table.ts'
import type { TrainJob } from '../job/job.ts'
import { tailLength } from '../parameters/layout.ts'
import { siteBatchSize } from '../rows/site-batches.ts'
import { batchParts } from '../program/frames.ts'
import { declaredArrays, instructionsOf } from '../program/program.ts'
import { makeSlots } from '../parameters/update-rule.ts'
import { hasHugeRows } from '../rows/row-plan.ts'

/** The limits of one evaluation batch: rows, and bytes of activations. */
const evaluationLimits = { rows: 500, bytes: 2 ** 26 }

/** The arrays that an update writes. */
export interface Replica {
  /** The trainable parameters, the tail and the frozen parameters. */
  readonly parameters: F32
  readonly slots: readonly F32[]
}

/** The flat buffers of one rank. Each kind of state is one contiguous array. */
export interface TrainBuffers extends Replica {
  /** The gradient and the tail. If a parameter server in shared memory holds it, this array belongs to the server. */
  readonly gradients: F32
  /** For each table on disk, the cache of its most recently used blocks. */
  readonly blocks: Readonly<Record<string, F32>>
  /** The arrays that the Program declares, by name. */
  readonly arrays: Readonly<Record<string, F32>>
  /** The parameters to evaluate if they are not this rank's own: an average, a snapshot, or the gathered parts of a sharded model. */
  readonly scored: F32
  /** This rank's parameters at the best score, with `keepBest`. */
  readonly best: F32 | undefined
  /** Scalars of graphs: training loss and divisor, evaluation loss and correct rows. */
  readonly scalars: F32
  /** The metric's sums over one evaluation batch. */
  readonly tally: F32
  /** [loss, weight, tallies …] of an evaluation, summed over batches and ranks. */
  readonly sums: F64
  /** The {@link ScoreState}, for a checkpoint that is saved from memory after a worker was lost. */
  readonly score: F64
  /** The words of the rank's `StateMark`. */
  readonly mark: I32
  /** The flags to stop and to save, for a small all-reduce. */
  readonly wishes: I32
}

/** The replica of a rank, or the one that all threads share. */
export function replicaBuffers({ program, layout, optimizer }: TrainJob, allocate: Allocate): Replica {
  const updates = program.store === undefined || [...instructionsOf(program)].some((each) => each.do === 'update')
  return {
    parameters: allocate('float32', layout.wholeLength, 'parameters'),
    slots: updates ? makeSlots(optimizer, (name) => allocate('float32', layout.length, name)) : [],
  }
}

const sharedReplica: Replica = { parameters: new Float32Array(0), slots: [] }

/** The arrays that have a place for each parameter. @param scoredLength - The length of `scored` */
export function flatBuffers(job: TrainJob, allocate: Allocate, scoredLength: number) {
  const { layout } = job
  return {
    ...(job.sharesReplica ? sharedReplica : replicaBuffers(job, allocate)),
    gradients: allocate('float32', layout.length + tailLength, 'gradients'),
    scored: allocate('float32', scoredLength, 'scored parameters'),
    best: job.keepBest ? allocate('float32', layout.wholeLength, 'best parameters') : undefined,
  }
}

/**
 * Allocates a rank's arrays in the model segment, except a shared replica. If a step is one program on a GPU, no kernel needs the flat
 * arrays. They are then left out too, so that the size of a segment does not limit the model.
 */
export function trainBuffers(job: TrainJob, allocate: Allocate, scoredLength: number): TrainBuffers {
  const { layout } = job
  const tallies = tallyLength(job)
  const flats = flatBuffers(job, job.isOneStep ? allocateEmpty : allocate, scoredLength)
  const blocks = layout.ranges.flatMap((range) => {
    const disk = job.program.splits?.[range.name]?.disk
    const arrays = 1 + flats.slots.length + (job.keepBest ? 1 : 0)
    return disk ? [[range.name, allocate('float32', cacheLength(disk, range, arrays), `blocks of ${range.name}`)] as const] : []
  })
  return {
    ...flats,
    blocks: Object.fromEntries(blocks),
    arrays: declaredArrays(job.program, false, (name) => allocate('float32', layout.wholeLength, `array ${name}`)),
    scalars: allocate('float32', 16, 'scalars'),
    tally: allocate('float32', tallies, 'tally'),
    sums: allocate('float64', 2 + tallies, 'sums'),
    score: allocate('float64', 4, 'score'),
    mark: allocate('int32', 4, 'state mark'),
    wishes: allocate('int32', 16, 'wishes'),
  }
}

/** The inputs of a graph for one batch, in the data segment. */
export interface BatchBuffers {
  readonly rows: I32
  readonly features: F32 | I32
  readonly target: F32 | I32
  readonly weight: F32
}

/** One rank's batches in the data segment: one for each frame, and one for evaluation. */
export interface Staging {
  readonly train: readonly BatchBuffers[]
  readonly evaluation: BatchBuffers
}

/** The features or the targets of one row. */
interface RowType {
  readonly dtype: 'int32' | 'float32'
  readonly width: number
}

export function batchBuffers(rows: number, features: RowType, target: RowType, allocate: Allocate): BatchBuffers {
  return {
    rows: allocate('int32', rows, 'batch rows'),
    features: allocate(features.dtype, rows * features.width, 'batch features'),
    target: allocate(target.dtype, rows * target.width, 'batch targets'),
    weight: allocate('float32', rows, 'batch weights'),
  }
}

/** The number of rows of the global batch that `rank` computes. */
export function rankBatchSize(globalBatchSize: number, worldSize: number, rank: number): number {
  const { start, end } = blockRange(globalBatchSize, worldSize, rank)
  return end - start
}

/** The number of rows in a rank's frames, which is the largest part of a global batch that it reads. */
export function frameRows(
  { program, globalBatchSize, rows }: Pick<TrainJob, 'program' | 'globalBatchSize' | 'rows'>,
  worldSize: number,
  rank: number,
): number {
  if (rows.owners) return siteBatchSize(rows, globalBatchSize, rank)
  if (program.store?.turns?.anyPart) return rankBatchSize(globalBatchSize, worldSize, 0)
  const sizes = batchParts(program, rank, worldSize).map(([part, of]) => rankBatchSize(globalBatchSize, of, part))
  return sizes.length === 0 ? rankBatchSize(globalBatchSize, worldSize, rank) : Math.max(...sizes)
}

/** The number of rows that one rank evaluates at once. A model that carries state between batches reads as many streams as in training. */
export function evaluationBatchSize(
  job: Pick<TrainJob, 'model' | 'globalBatchSize' | 'rows'>,
  evaluationRows: number,
  worldSize: number,
): number {
  if (job.model.graph.inputs.some(({ name }) => name.startsWith(carryPrefix))) return job.globalBatchSize
  const activations = layerRows(job.model).reduce((sum, row) => sum + row.activationBytes, 0)
  // Sparse rows are dense in a batch, so they may be larger than all activations.
  const fitting = Math.floor(evaluationLimits.bytes / Math.max(1, activations, 4 * job.rows.width))
  return Math.max(
    2,
    Math.min(evaluationLimits.rows, Math.max(fitting, hasHugeRows(job.rows) ? 2 : 16), Math.ceil(evaluationRows / worldSize)),
  )
}

/** The number of sums that the metric of a job needs in addition to the loss. */
export function tallyLength({ model, loss, metric }: Pick<TrainJob, 'model' | 'loss' | 'metric'>): number {
  const tally = evaluationGraph(modelFromJSON(model), loss, metric).outputs.find(({ name }) => name === 'tally')
  return tally === undefined ? 0 : elementsPerSample(tally.shape)
}
