import type { Prepared, ProcessInfo, RankEnvironment, RankTask } from '../../fabric/launch.ts'
import { kernelsFor } from '../../base/kernels/load.ts'
import { withHugePages } from '../../base/memory/pages.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import type { Handle } from '../../base/memory/handle.ts'
import { Region } from '../../base/memory/region.ts'
import type { Segment } from '../../base/memory/segment.ts'
import { learningRateAt } from '../../nn/schedule.ts'
import { flatBuffers, type TrainBuffers } from '../buffers/buffers.ts'
import { allocatePlain, countBytes } from '../../base/memory/allocate.ts'
import { execute } from '../program/executor.ts'
import { batchParts } from '../program/frames.ts'
import { ParameterShard } from '../sharding/parameter-shard.ts'
import type { TrainJob } from '../job/job.ts'
import { exchangedPart } from '../parameters/layout.ts'
import { OverlapQueue, serveOverlap } from '../exchange/overlap.ts'
import { GradientSum } from '../exchange/gradient-sum.ts'
import { Pieces } from '../buffers/pieces.ts'
import { isAsynchronous, programHash } from '../program/program.ts'
import { layOutRank, layOutShared, layOutStaging, overlappedSum } from './rank-memory.ts'
import type { RankResult } from '../job/rank-result.ts'
import { attachRows, type PlacedInfo, placeRows } from '../rows/rank-rows.ts'
import { batchSources } from '../rows/batch-sources.ts'
import type { ProcessNeeds } from '../rows/row-layout.ts'
import { openScoring } from './scoring.ts'
import { ServedStore } from '../parameter-server/served-store.ts'
import { PassiveStore } from '../parameter-server/store.ts'
import { serveStore } from '../parameter-server/store-server.ts'
import type { RankMemory } from './trainer-parts.ts'
import { Trainer } from './trainer.ts'
import { openWorkerDevice } from '../device/open-worker-device.ts'
import { waitFor } from '../roles/role.ts'
import { DiskTable } from '../disk/disk-table.ts'
import { handOver, setParameters } from './rank-parameters.ts'

/** From this many parameters on, huge pages speed up the lookups in tables, and the copies between MPI processes. */
const hugeLength = 2 ** 18

/** The result of `prepare` that the ranks of its process get. */
interface DataInfo extends PlacedInfo<{ own: unknown; validation?: unknown; test?: unknown }> {
  /** All ranks are in this process, so a parameter server can use shared memory. */
  readonly sharesMemory: boolean
}

/** Loads the rows and counts the bytes that the ranks need. It runs once per process. */
export async function prepareTraining(job: TrainJob, process: ProcessInfo): Promise<Prepared> {
  const sharesMemory = process.ranks.length === process.worldSize
  const prepared = await placeRows(trainingNeeds(job, process), process)
  // A service thread sums buckets, or serves a shard of the parameter server.
  const service = overlappedSum(job) !== undefined || (job.program.store !== undefined && !sharesMemory)
  return { ...prepared, info: { ...prepared.info, sharesMemory } satisfies DataInfo, service }
}

/** The memory that one process needs for a job. */
export function trainingNeeds(job: TrainJob, process: Pick<ProcessInfo, 'ranks' | 'worldSize'>): ProcessNeeds<DataInfo['held']> {
  const { ranks, worldSize } = process
  const sharesMemory = ranks.length === worldSize
  const bytesPerRank = Math.max(...ranks.map((rank) => countBytes((allocate) => layOutRank(job, rank, worldSize, sharesMemory, allocate))))
  const sharedBytes = countBytes((allocate) => layOutShared(job, worldSize, sharesMemory, allocate))
  const { validation, test } = job
  const sets = {
    // With a shared shuffle, a rank reads all rows over time.
    own: job.partition.kind === 'shared' ? job : { ...job, ranks: ranksRead(job, process) },
    // Each rank scores its block.
    ...(validation && { validation: { ...validation, ranks } }),
    ...(test && { test: { ...test, ranks } }),
  }
  const stagingBytes = ranks.map((rank) => countBytes((allocate) => layOutStaging(job, rank, worldSize, allocate)))
  return { what: job.model.name, sets, stagingBytes, sharedBytes, bytesPerRank }
}

/** The ranks whose rows a process reads: its own, unless the Program names other parts. */
function ranksRead({ program }: TrainJob, { ranks, worldSize }: Pick<ProcessInfo, 'ranks' | 'worldSize'>): readonly number[] {
  const parts = ranks.flatMap((rank) => batchParts(program, rank, worldSize))
  return [...new Set(parts.flatMap(([part, of]) => (of === worldSize ? [part] : [])))]
}

/** Runs one rank: allocates its buffers, executes the Program and returns the result. */
export function* runTraining(rank: RankEnvironment<TrainJob>): RankTask<RankResult> {
  const shard = new ParameterShard(rank.job.program, rank.job.layout, rank.rank, rank.worldSize)
  try {
    // Every wait of every step passes through this generator, so V8 compiles it during the run. It is small, because that delays all ranks.
    const { trainer, finish } = yield* setUp(rank, shard)
    yield* execute(rank.job.program, rank, trainer)
    return yield* finish()
  } finally {
    for (const table of shard.tables.values()) table.close()
  }
}

/** Returns a trainer that is ready for the first step, and the task that follows the Program. */
function* setUp(rank: RankEnvironment<TrainJob>, shard: ParameterShard): RankTask<{ trainer: Trainer; finish(): RankTask<RankResult> }> {
  const { worldSize } = rank
  // From here on the layout is that of this rank's own parameters.
  const job = shard.isWhole ? rank.job : { ...rank.job, layout: shard.layout }
  const info = rank.info as DataInfo
  const dataSegment = rank.segments.data as Segment
  const source = attachRows(info.held.own, dataSegment, rank.rank)
  const validation = info.held.validation && attachRows(info.held.validation, dataSegment, rank.rank)
  const test = info.held.test && attachRows(info.held.test, dataSegment, rank.rank)
  const stage = info.staging[rank.rank] as Handle
  const region = new Region(dataSegment, stage.byteOffset, stage.length, `staging of rank ${rank.rank}`)
  const { staging, masks, augmentation } = layOutStaging(job, rank.rank, worldSize, (...of) => region.allocate(...of))
  if (job.layout.length >= hugeLength) withHugePages(new Uint8Array(rank.segment.buffer))
  const shared = layOutShared(job, worldSize, info.sharesMemory, (...of) => rank.shared(...of))
  const own = layOutRank(rank.job, rank.rank, worldSize, info.sharesMemory, (...of) => rank.allocate(...of))
  const pushed = shared.store && { gradients: shared.store.gradients[rank.rank] as F32 }
  const plain = job.isOneStep && flatBuffers(job, allocatePlain, job.layout.wholeLength)
  const bound: TrainBuffers = { ...own.buffers, ...shared.replica, ...pushed, ...plain }

  openTables(job, shard, bound)
  const frozen = setParameters(job, shard, bound)
  for (const [name, { starts }] of Object.entries(job.program.arrays ?? {}))
    if (starts === 'parameters') bound.arrays[name]?.set(bound.parameters)
  // This sets the frozen parameters, which never change.
  for (const { copies } of own.frames) for (const copy of Object.values(copies)) copy.set(bound.parameters)
  const dataKernels = kernelsFor(dataSegment)
  const device = yield* openWorkerDevice(rank, job.driverPlan, rank.rank === 0)
  const divisor = bound.scalars.subarray(0, 1)
  const memory: RankMemory = { ...own, job, rank, shard, buffers: bound, frozen, staging, masks, device, divisor }
  const keeping = device && import('../device/keep-state.ts').then(({ keepState }) => keepState(device, memory, source, augmentation))
  const kept = keeping && (yield* waitFor(keeping))
  const buffers = kept?.buffers ?? bound
  const pieces = yield* Pieces.open(memory, kept?.deviceStep)
  const scoring = yield* openScoring(memory)
  const queue = own.overlapWords && !rank.isVirtual ? new OverlapQueue(rank, own.overlapWords) : undefined
  const store = shared.store
    ? new PassiveStore(rank, shared.store, job, kernelsFor(rank.segment), rateAt(job, worldSize))
    : own.server && new ServedStore(rank, job, own.server)
  const summed = { gradients: buffers.gradients, messages: (shared.messages ?? own.messages)!, lists: own.lists, read: pieces.touched }
  const trainer = new Trainer({
    ...memory,
    ...kept,
    bound,
    sourceOf: batchSources(job, rank, source, dataKernels, augmentation, kept?.deviceStep?.rows),
    scored: validation ?? test,
    test: validation && test,
    pieces,
    scoring,
    dataKernels,
    store,
    overlap: queue,
    gradientSum: job.sumPlan && new GradientSum(rank, job.sumPlan, summed),
  })
  yield rank.comm.agree(`${job.version} ${programHash(job.program)} ${job.data.hash}`)
  // The warm-up overwrites the recurrent state, so it runs before a checkpoint is restored.
  yield* trainer.warmUp()
  // A checkpoint also has the frozen parameters.
  if (job.checkpoint?.resume !== undefined) device?.mirror.takeBack(bound.parameters)
  const restored = job.checkpoint?.resume === undefined ? undefined : trainer.saver.restore(job.checkpoint.resume)
  store?.adopt(restored?.state ?? { parameters: buffers.parameters, slots: [], clocks: new Int32Array(worldSize) })
  yield rank.comm.start({ kind: 'barrier' }, { waitsAtOnce: true, phase: 'start' })
  if (restored) yield* trainer.goOn(restored)
  yield* trainer.exchanges.open(own.letters)
  kept?.onDevices?.connect(job.program)
  function* finish(): RankTask<RankResult> {
    queue?.close()
    kept?.onDevices?.finish()
    if (trainer.exchanges.letters) yield trainer.exchanges.letters.post.leave()
    if (store) yield* store.close()
    // A rank returns the parameters that the run scored last.
    const parameters = shard.isWhole && job.program.replicasDiffer && trainer.interrupted ? buffers.scored : buffers.parameters
    if (!trainer.interrupted) yield* trainer.evaluator.scoreTest(parameters, trainer.moment)
    if (rank.rank !== 0 && shard.isWhole) return trainer.result()
    const { best: metric, bestStep: step } = trainer.evaluator.state
    const best = buffers.best && metric !== undefined && { step, metric, ...handOver(memory, 'best', buffers.best) }
    return { ...trainer.result(), ...handOver(memory, 'trained', parameters), ...(best ? { best } : {}) }
  }
  return { trainer, finish }
}

/** The service thread of a rank. It sums buckets, or serves pushes and pulls. */
export function* serveTraining(rank: RankEnvironment<TrainJob>): RankTask {
  const { job, worldSize } = rank
  const info = rank.info as DataInfo
  const own = layOutRank(job, rank.rank, worldSize, info.sharesMemory, (...of) => rank.allocate(...of))
  if (own.overlapWords) {
    const flat = own.buffers.gradients
    const bucketOf = (bucket: number) => exchangedPart(own.layout, flat, bucket)
    yield* serveOverlap(rank, own.overlapWords, bucketOf, overlappedSum(job)!.algorithm)
  } else if (own.server) yield* serveStore(rank, job, own.server, rateAt(job, worldSize))
}

/**
 * The learning rate for the n-th update of a parameter server. In a synchronous system each update is a step; otherwise `worldSize` updates
 * are one.
 */
function rateAt(job: TrainJob, worldSize: number): (update: number) => number {
  const rule = job.program.store?.rule
  if (rule !== undefined) return () => (rule.kind === 'elastic' ? rule.rate : rule.learningRate)
  const perStep = isAsynchronous(job.program) ? worldSize : 1
  return (update) => learningRateAt(job.schedule, job.optimizer.learningRate, Math.floor((update - 1) / perStep), job.steps)
}

/** Opens the tables that a rank keeps on disk. @param job - Has the layout of this rank's flat arrays */
function openTables({ program, layout, optimizer }: TrainJob, shard: ParameterShard, buffers: TrainBuffers): void {
  const { parameters, slots, best, blocks } = buffers
  for (const range of layout.ranges) {
    const spec = program.splits?.[range.name]?.disk
    if (spec === undefined) continue
    const table = new DiskTable({
      spec,
      range,
      rows: shard.rowsOf(range.name),
      arrays: [parameters, ...slots, ...(best ? [best] : [])],
      cache: blocks[range.name] as F32,
      weightDecay: optimizer.kind === 'sgd' && range.decay ? optimizer.weightDecay : 0,
    })
    shard.tables.set(range.name, table)
  }
}
