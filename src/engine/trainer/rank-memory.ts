/**
 * The memory layout of one rank. The same functions count the bytes before the start, allocate on the rank, and find the arrays again in
 * its service thread.
 */
import { type InputSpec, inputType } from '../../nn/model.ts'
import type { AllReduce } from '../program/instructions/exchanges.ts'
import { Augmentation } from '../rows/augmentation.ts'
import {
  batchBuffers,
  evaluationBatchSize,
  frameRows,
  type Replica,
  replicaBuffers,
  type Staging,
  trainBuffers,
} from '../buffers/buffers.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import { CarriedState } from '../buffers/carried-state.ts'
import { roomForCodes, specsOf } from '../exchange/coded-sum.ts'
import { rowLists, rowMessages } from '../exchange/gradient-sum.ts'
import type { I32 } from '../../base/memory/dtype.ts'
import { frameCount, frameMemory } from '../program/frames.ts'
import { letterMemory } from '../program/replay-buffer.ts'
import { ParameterShard } from '../sharding/parameter-shard.ts'
import type { TrainJob } from '../job/job.ts'
import { maskBuffers } from '../buffers/masks.ts'
import { overlapWords } from '../exchange/overlap.ts'
import { walk } from '../program/program.ts'
import { handedOn, placeLength } from '../sharding/scoring-units.ts'
import { shardMemory } from '../parameter-server/served-store.ts'
import { type PassiveStoreMemory, passiveStoreMemory } from '../parameter-server/store.ts'

/** The first all-reduce that the service thread of a rank runs, if there is one. */
export function overlappedSum({ program, sumsBeside }: TrainJob): AllReduce | undefined {
  return [...walk(sumsBeside ? program.body : [])].find((each): each is AllReduce => each.do === 'allReduce' && each.overlap === true)
}

const numEvaluationRows = ({ validation, test }: TrainJob): number => (validation ?? test)?.rows.rows ?? 2

/** Allocates a rank's batches in the data segment. */
export function layOutStaging(job: TrainJob, rank: number, worldSize: number, allocate: Allocate) {
  const rows = frameRows(job, worldSize, rank)
  const { shape, dtype } = inputType(Object.values(job.model.inputs)[0] as InputSpec)
  const augmentation = job.augmentation && new Augmentation(job.augmentation, shape, job.seed, rows, allocate)
  const features = { dtype, width: job.rows.width }
  const target = { dtype: job.loss === 'cross-entropy' ? 'int32' : 'float32', width: job.rows.targetWidth } as const
  const staging: Staging = {
    train: Array.from({ length: frameCount(job.program, rank) }, () => batchBuffers(rows, features, target, allocate)),
    evaluation: batchBuffers(evaluationBatchSize(job, numEvaluationRows(job), worldSize), features, target, allocate),
  }
  // A device draws its masks itself.
  const maskRows = job.driverPlan.driver === 'xla' ? 0 : rows
  return { staging, masks: staging.train.map(() => maskBuffers(job, maskRows, allocate, rank)), augmentation }
}

/** Allocates the flat arrays of a rank, and its buffers for evaluation. */
export function layOutFlat(whole: TrainJob, rank: number, worldSize: number, allocate: Allocate) {
  const { layout } = new ParameterShard(whole.program, whole.layout, rank, worldSize)
  const { scoringUnits: units } = whole
  const job = { ...whole, layout }
  const buffers = trainBuffers(job, allocate, units ? placeLength(units, whole.layout) : whole.layout.wholeLength)
  if (units === undefined) return { job, buffers, handedOn: [{}] }
  const evaluationRows = numEvaluationRows(job)
  const rows = evaluationBatchSize(job, evaluationRows, worldSize)
  return { job, buffers, handedOn: handedOn(units, rows, Math.ceil(evaluationRows / worldSize / rows), allocate) }
}

/** Allocates everything that belongs to one rank in the model segment. */
export function layOutRank(whole: TrainJob, rank: number, worldSize: number, sharesMemory: boolean, allocate: Allocate) {
  const { job, ...flat } = layOutFlat(whole, rank, worldSize, allocate)
  const { layout } = job
  const rows = frameRows(job, worldSize, rank)
  const frames = frameMemory(job.program, rank, rows, layout, allocate)
  const letters = letterMemory(job.program, rank, rows, allocate)
  const coded = roomForCodes(specsOf(job.program), layout, worldSize, allocate, job.program.groups)
  const queue = overlappedSum(job) && overlapWords(allocate)
  const carried = {
    train: new CarriedState(job.model.graph, rows, allocate),
    evaluation: new CarriedState(job.model.graph, job.globalBatchSize, allocate),
  }
  const server = job.program.store && !sharesMemory ? shardMemory(job, rank, worldSize, allocate) : undefined
  const messages = job.sharesReplica ? undefined : rowMessages(job, worldSize, allocate)
  return {
    ...flat,
    layout,
    frames,
    letters,
    coded,
    overlapWords: queue,
    carried,
    server,
    messages,
    lists: rowLists(job, worldSize, allocate),
  }
}

/** Allocates what all ranks of a process share in the model segment: a parameter server, or one replica. */
export function layOutShared(job: TrainJob, worldSize: number, sharesMemory: boolean, allocate: Allocate): SharedMemory {
  if (job.program.store && sharesMemory) return { store: passiveStoreMemory(allocate, job, worldSize) }
  return job.sharesReplica ? { replica: replicaBuffers(job, allocate), messages: rowMessages(job, worldSize, allocate) } : {}
}

interface SharedMemory {
  readonly store?: PassiveStoreMemory
  readonly replica?: Replica
  readonly messages?: I32 | undefined
}
