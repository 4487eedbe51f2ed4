import { blockRange } from '../../fabric/communicator.ts'
import type { Allocate } from '../../memory/allocate.ts'
import type { F32, F64, I32 } from '../../memory/dtype.ts'
import { carryPrefix } from '../../graph/graph.ts'
import { layerRows } from '../../nn/summary.ts'
import { cacheLength } from '../disk/disk-table.ts'
import type { TrainJob } from '../job/job.ts'
import { tailLength } from '../parameters/layout.ts'
import { batchParts, frameCount } from '../program/frames.ts'
import { instructionsOf } from '../program/program.ts'
import { makeSlots } from '../parameters/update-rule.ts'
import { tallyLength } from './tally-length.ts'

export { type Allocate, countBytes } from '../../memory/allocate.ts'

/** What one evaluation pass scores at once, at most: rows, and bytes of activations where rows are large. */
const evaluationLimits = { rows: 500, bytes: 2 ** 26 }

/** What updates write. */
export interface Replica {
  /** Parameters, tail and what is frozen. */
  readonly parameters: F32
  readonly slots: readonly F32[]
}

/** The flat buffers of one rank: one a class of state, each one contiguous range. */
export interface TrainBuffers extends Replica {
  /** Gradient and tail; where a passive store holds it, this array is the store's. */
  readonly gradients: F32
  /** Blocks of tables that lie on disk, by table: those that were used last. */
  readonly blocks: Readonly<Record<string, F32>>
  /** What the Program declares, by name. */
  readonly arrays: Readonly<Record<string, F32>>
  /**
   * Parameters that are scored when they are not this rank's own (average, snapshot), and what is put together of a model that is spread.
   */
  readonly scored: F32
  /** This rank's parameters when the score was best, where the job keeps them. */
  readonly best: F32 | undefined
  /** Scalars of graphs: training loss and divisor, evaluation loss and correct rows. */
  readonly scalars: F32
  /** What the metric adds up of one evaluation batch. */
  readonly tally: F32
  /** [loss, weight, tallies …] of an evaluation, summed over batches and ranks. */
  readonly sums: F64
  /** What {@link ScoreState} says, for whoever saves from memory. */
  readonly score: F64

  /** A small exchange of wishes: stop, save. */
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

/** Lays out what a rank needs in the model segment, but for a replica that it shares. @param scoredLength - Elements of `scored` */
export function trainBuffers(job: TrainJob, allocate: Allocate, scoredLength: number): TrainBuffers {
  const { layout } = job
  const length = layout.length + tailLength
  const tallies = tallyLength(job)
  const replica = job.sharesReplica ? sharedReplica : replicaBuffers(job, allocate)
  const blocks = layout.ranges.flatMap((range) => {
    const disk = job.program.splits?.[range.name]?.disk
    const arrays = 1 + replica.slots.length + (job.keepBest ? 1 : 0)
    return disk ? [[range.name, allocate('float32', cacheLength(disk, range, arrays), `blocks of ${range.name}`)] as const] : []
  })
  return {
    ...replica,
    gradients: allocate('float32', length, 'gradients'),
    blocks: Object.fromEntries(blocks),
    arrays: Object.fromEntries(
      Object.entries(job.program.arrays ?? {}).flatMap(([name, { inFrames }]) =>
        inFrames ? [] : [[name, allocate('float32', layout.wholeLength, name)]],
      ),
    ),
    scored: allocate('float32', scoredLength, 'scored parameters'),
    best: job.keepBest ? allocate('float32', layout.wholeLength, 'best parameters') : undefined,
    scalars: allocate('float32', 16, 'scalars'),
    tally: allocate('float32', tallies, 'tally'),
    sums: allocate('float64', 2 + tallies, 'sums'),
    score: allocate('float64', 4, 'score'),
    wishes: allocate('int32', 16, 'wishes'),
  }
}

/** One batch in the data segment: what a graph reads. */
export interface BatchBuffers {
  readonly rows: I32
  readonly features: F32 | I32
  readonly target: F32 | I32
  readonly weight: F32
}

/** What one rank stages in the data segment: the training batches of its frames and one to evaluate. */
export interface Staging {
  readonly train: readonly BatchBuffers[]
  readonly evaluation: BatchBuffers
}

/** Shape of one row, as staging needs it. */
export interface RowShape {
  readonly width: number
  readonly featureDtype: 'int32' | 'float32'
  readonly targetDtype: 'int32' | 'float32'
  readonly targetWidth: number
  readonly evaluationRows: number
}

/** Rows of `rank`'s batch: its block of the global batch. */
export function rankBatchSize(globalBatchSize: number, worldSize: number, rank: number): number {
  const { start, end } = blockRange(globalBatchSize, worldSize, rank)
  return end - start
}

/** Rows of a rank's frames: of the largest part of a global batch that it reads. */
export function frameRows(
  { program, globalBatchSize }: Pick<TrainJob, 'program' | 'globalBatchSize'>,
  worldSize: number,
  rank: number,
): number {
  const sizes = batchParts(program, rank, worldSize).map(([part, of]) => rankBatchSize(globalBatchSize, of, part))
  return sizes.length === 0 ? rankBatchSize(globalBatchSize, worldSize, rank) : Math.max(...sizes)
}

/** Rows that one rank scores at once. A model that carries state from batch to batch reads as many streams as in training. */
export function evaluationBatchSize(
  job: Pick<TrainJob, 'model' | 'globalBatchSize' | 'rows'>,
  evaluationRows: number,
  worldSize: number,
): number {
  if (job.model.graph.inputs.some(({ name }) => name.startsWith(carryPrefix))) return job.globalBatchSize
  const activations = layerRows(job.model).reduce((sum, row) => sum + row.activationBytes, 0)
  // Sparse rows are dense in a batch, so they may be larger than all activations.
  const fitting = Math.floor(evaluationLimits.bytes / Math.max(1, activations, 4 * job.rows.width))
  return Math.max(2, Math.min(evaluationLimits.rows, Math.max(fitting, 16), Math.ceil(evaluationRows / worldSize)))
}

/** Lays out one rank's staging. */
export function stagingBuffers(job: TrainJob, rank: number, worldSize: number, shape: RowShape, allocate: Allocate): Staging {
  const batch = (size: number): BatchBuffers => ({
    rows: allocate('int32', size, 'batch rows'),
    features: allocate(shape.featureDtype, size * shape.width, 'batch features'),
    target: allocate(shape.targetDtype, size * shape.targetWidth, 'batch targets'),
    weight: allocate('float32', size, 'batch weights'),
  })
  const size = frameRows(job, worldSize, rank)
  return {
    train: Array.from({ length: frameCount(job.program, rank) }, () => batch(size)),
    evaluation: batch(evaluationBatchSize(job, shape.evaluationRows, worldSize)),
  }
}
