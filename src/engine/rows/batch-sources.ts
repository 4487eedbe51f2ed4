import { Batches } from '../../data/rows/batches.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { DeviceRows } from '../device/device-rows.ts'
import type { Augmentation } from './augmentation.ts'
import { BatchSource, type PlacedRows, type PlaceOf } from './batch-source.ts'
import { rankBatchSize } from '../buffers/buffers.ts'
import { batchParts } from '../program/frames.ts'
import type { TrainJob } from '../job/job.ts'
import { placedRange } from './rank-rows.ts'
import { inRowOrder, numbersByRank, placesOf } from './row-plan.ts'
import { ShuffledPasses } from './shuffled-passes.ts'
import { SiteBatches } from './site-batches.ts'

type Rank = Pick<RankEnvironment, 'rank' | 'worldSize'>

/** The sources of the batches that a rank reads. Those that the Program does not name are opened on first use. */
export function batchSources(
  job: TrainJob,
  rank: Rank,
  data: PlacedRows,
  kernels: Kernels,
  augmentation?: Augmentation,
  onDevice?: DeviceRows,
): (part: number, of: number) => BatchSource {
  const how = batchOptions(job, data.window !== undefined)
  const placeOf = placesOfRows(job, rank, data)
  let like: Batches | undefined
  const sources: BatchSource[][] = []
  function open(part: number, of: number): BatchSource {
    const batches = job.rows.owners ? new SiteBatches(job.rows, part, how) : new Batches({ ...how, worldSize: of, rank: part, like })
    like ??= batches
    return new BatchSource(kernels, data, batches, placeOf, augmentation, onDevice)
  }
  function sourceOf(part: number, of: number): BatchSource {
    sources[of] ??= []
    sources[of][part] ??= open(part, of)
    return sources[of][part]
  }
  for (const [part, of] of batchParts(job.program, rank.rank, rank.worldSize)) sourceOf(part, of)
  return sourceOf
}

function batchOptions({ globalBatchSize, lastBatch, seed, rows: plan, partition }: TrainJob, inPasses: boolean) {
  // In passes, batches name positions in the epoch, and `ShuffledPasses` decides which row each of them has.
  const [own, order] = inPasses ? [plan.blocks, { kind: 'sequential' } as const] : [numbersByRank(plan), plan.visits]
  const units = plan.units instanceof Int32Array ? inRowOrder(plan.units, plan) : plan.units
  const rows = partition.kind === 'shared' ? plan.rows : own
  return { rows, globalBatchSize, seed, lastBatch, order, lengths: plan.lengths, ...(units && { units }) }
}

/** The different rows in the first batches of a rank, if it reads its own part of each global batch from memory. */
export function rowsSeen(job: TrainJob, rank: Rank, steps: number): Int32Array {
  const [batches, seen] = [new Batches({ ...batchOptions(job, false), ...rank }), new Uint8Array(job.rows.rows)]
  for (let step = 0; step < steps; step++) {
    const { rows, count } = batches.next()
    for (const row of rows.subarray(0, count)) seen[row] = 1
  }
  return Int32Array.from(seen.keys()).filter((row) => seen[row])
}

function placesOfRows({ rows: plan, partition, globalBatchSize, seed }: TrainJob, { rank, worldSize }: Rank, data: PlacedRows): PlaceOf {
  const { window, firstRow = 0 } = data
  if (!window) {
    const places = placesOf(plan)
    return (row) => (places ? places[row]! : row) - firstRow
  }
  const isShared = partition.kind === 'shared'
  const range = isShared ? { start: 0, end: plan.rows } : placedRange(plan.blocks[rank]!, data)
  const passes = new ShuffledPasses(window, range, seed, isShared ? globalBatchSize : rankBatchSize(globalBatchSize, worldSize, rank))
  return (row, epoch) => passes.placeAt(epoch, row - firstRow - range.start)
}
