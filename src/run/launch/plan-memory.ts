/** Predicts the memory of a run before any worker starts. If the rows do not fit, the run trains in passes or is rejected. */
import { requireScratch } from '../../data/disk/scratch-file.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { ConfigError, MemoryError } from '../../base/errors.ts'
import { type ProcessInfo, usesMpi } from '../../fabric/launch.ts'
import { giveBackMemory, shortCount } from '../../base/memory/machine.ts'
import { formatBytes, grouped } from '../../base/text/format.ts'
import { maximumSegmentBytes } from '../../base/memory/segment.ts'
import { evaluationBatchSize } from '../../engine/buffers/buffers.ts'
import type { Job, JobRows } from '../../engine/job/job.ts'
import { hasHugeRows, rowBytesOf, type RowPlan, type TakesPasses } from '../../engine/rows/row-plan.ts'
import { layOutProcess, type NeededRows, type ProcessNeeds } from '../../engine/rows/row-layout.ts'
import { windowStep } from '../../engine/rows/row-window.ts'
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import type { Spread } from './spread.ts'
import { type HostRoom, hostRooms } from './host-rooms.ts'

/** A job, and the functions that count its memory. */
export interface MemoryQuestion<J extends Job> {
  readonly job: J
  readonly system: string
  readonly spread: Spread
  readonly takesPasses: TakesPasses | undefined
  /** Whether the workers load a backend for networks. */
  readonly hasBackend: boolean
  /** Trains in passes even if the rows would fit (default: false). */
  readonly prefersPasses?: boolean
  needsOf(job: J, process: Pick<ProcessInfo, 'ranks' | 'worldSize'>): ProcessNeeds
  /** Bytes that each worker allocates outside the segments (default: 0). */
  heapBytes?(job: J): number
  /** More such bytes, which shrink with the batch (default: 0). */
  readonly stepBytes?: number
}

/** The question for one host. */
type OnHost<J extends Job> = MemoryQuestion<J> & { readonly room: HostRoom }

/** The result of {@link planMemory}. */
export interface MemoryPlan {
  /** The host whose memory is scarcest, if the hosts have been checked. */
  readonly fullestHost?: { readonly name: string; readonly freeBytes: number }
  /** Expected peak of all processes on that host, or else on this one. */
  readonly memoryBytes: number
  /** The part of it that grows with the number of rows. */
  readonly rowBytes?: number
  /** The memory that the run would need with all rows loaded. It is present if the rows stay on disk because they do not fit. */
  readonly inMemoryBytes?: number
  /** Checks whether the same run would fit with `factor` times as many rows. @throws {MemoryError} as {@link planMemory} */
  requireRoom?(factor: number): void
}

const MiB = 2 ** 20

/** Resident memory without any rows, measured with Node 26 on Linux. */
const idleBytes = { thread: 26 * MiB, process: 99 * MiB, mpirun: 15 * MiB, backend: 30 * MiB } as const

const littleBytes = 100e6

/** The garbage of a process grows with the rows that it has read, up to a limit. */
const garbageBytes = { perRow: 100, most: 20 * MiB } as const

/** A window for passes in order stays in the processor's cache. A shuffled window is larger, so that it mixes many parts of the file. */
const windowBytes = { ordered: MiB / 4, shuffled: 8 * MiB } as const

/** A run that could train in passes loads its rows only if it stays below this share of the limit. */
const safeShare = 0.9

const ableModels = 'a method that trains in passes, such as logistic-regression, hist-gradient-boosting, or bsp for networks'

interface Usage {
  /** Of all processes of this host, without and with the memory of idle workers. */
  readonly dataBytes: number
  readonly workerBytes: number
  /** The part of `dataBytes` that the run is sure to need. */
  readonly sureBytes: number
  readonly diskBytes: number
  /** The largest data segment. */
  readonly segmentBytes: number
}

/**
 * Returns the job as it will run, in memory or in passes.
 * @throws {MemoryError} with the options that help, if it fits in neither way
 */
export function planMemory<J extends Job>(question: MemoryQuestion<J>): MemoryPlan & { readonly job: J } {
  if (question.spread.memory !== undefined) giveBackMemory()
  const plan = planOnHost(onFullestHost(question), true)
  // A sample is planned before the workers are chosen, so more hosts may share its rows later.
  return { ...plan, requireRoom: (factor) => void planOnHost(onFullestHost({ ...question, job: scaled(question.job, factor) }), false) }
}

/** All hosts train in the same way, so the one with the least room decides. */
function onFullestHost<J extends Job>(question: MemoryQuestion<J>): OnHost<J> {
  const { spread, job } = question
  const all = hostRooms(spread, job).map((room) => ({ ...question, room }))
  if (all.length === 1) return all[0]!
  const shares = all.map((each) => {
    const [{ workerBytes }, { takenBytes, freeBytes }] = [usageOf(each, job), each.room]
    return (takenBytes + workerBytes) / Math.min(spread.memory ?? Infinity, takenBytes + freeBytes(workerBytes))
  })
  return all[shares.indexOf(Math.max(...shares))]!
}

/** @param isPlaced - Whether the workers will run on exactly these hosts */
function planOnHost<J extends Job>(question: OnHost<J>, isPlaced: boolean): MemoryPlan & { readonly job: J } {
  const { job, spread, room } = question
  const prefersPasses = spread.passes || question.prefersPasses === true
  const loaded = usageOf(question, job)
  const { name, takenBytes } = room
  const freeBytes = room.freeBytes(loaded.workerBytes / safeShare)
  const limitBytes = Math.min(spread.memory ?? Infinity, takenBytes + freeBytes)
  const isSafe = ({ segmentBytes, workerBytes }: Usage, mostBytes = limitBytes): boolean =>
    segmentBytes <= maximumSegmentBytes && takenBytes + workerBytes <= safeShare * mostBytes
  const fitsWell = isSafe(loaded)
  const passes = fitsWell && !prefersPasses ? undefined : inPasses(question)
  if (spread.passes && !passes)
    throw new ConfigError(`passes: ${nameOf(question)} cannot train in passes — expected dense rows, and ${ableModels} (leave out passes)`)
  const chosen = passes && (prefersPasses || usageOf(question, passes).dataBytes < loaded.dataBytes) ? passes : job
  const usage = chosen === job ? loaded : usageOf(question, chosen)
  const limits: readonly Limit[] = [
    { kind: 'option', mostBytes: spread.memory ?? Infinity, needOf: (each) => countedBytes(each, takenBytes) },
    // Unknown hosts check their own memory.
    { kind: 'free', mostBytes: spread.isLocal || (isPlaced && name) ? freeBytes : Infinity, needOf: ({ sureBytes }) => sureBytes },
    { kind: 'segment', mostBytes: maximumSegmentBytes, needOf: ({ segmentBytes }) => segmentBytes },
  ]
  const broken = limits.find(({ mostBytes, needOf }) => needOf(usage) > mostBytes)
  if (broken) throw tooLarge({ ...question, job: chosen }, broken, limits)
  if (spread.isLocal && usage.diskBytes > 0) requireScratch(usage.diskBytes, nameOf(question))
  const faster = { ...chosen, hasSpareMemory: true }
  const ofFaster = job.kind === 'roles' ? usageOf(question, faster) : usage
  const isFaster = ofFaster.dataBytes > usage.dataBytes && isSafe(ofFaster, spread.isLocal ? limitBytes : (spread.memory ?? Infinity))
  return {
    job: isFaster ? faster : chosen,
    memoryBytes: Math.round(takenBytes + (isFaster ? ofFaster : usage).workerBytes),
    rowBytes: Math.round(usageOf(question, scaled(chosen, 2)).dataBytes - usage.dataBytes),
    ...(chosen !== job && !fitsWell && { inMemoryBytes: Math.round(takenBytes + loaded.workerBytes) }),
    ...(name !== undefined && { fullestHost: { name, freeBytes } }),
  }
}

/**
 * The bytes that count against the option `memory`. No option makes idle processes smaller, so they do not count if the data needs little
 * memory. The run then warns that it exceeds the limit.
 */
function countedBytes({ dataBytes, workerBytes }: Usage, takenBytes: number): number {
  return dataBytes < littleBytes ? dataBytes : takenBytes + workerBytes
}

function usageOf<J extends Job>({ spread, needsOf, heapBytes, stepBytes = 0, hasBackend, room }: OnHost<J>, job: J): Usage {
  const { workers, threadsPerProcess, fabric } = spread
  const { firstProcess, processes: processesOnHost } = room
  const companions = job.kind === 'roles' && job.hasCompanion ? [workers] : []
  const layouts = upTo(processesOnHost).map((at) => {
    const ranks = upTo(threadsPerProcess).map((local) => (firstProcess + at) * threadsPerProcess + local)
    if (firstProcess + at === 0) ranks.push(...companions)
    return layOutProcess(needsOf(job, { ranks, worldSize: workers + companions.length }))
  })
  const numWorkers = processesOnHost * threadsPerProcess
  const ofArrays = layouts.reduce((sum, { usedBytes }) => sum + usedBytes, numWorkers * (heapBytes?.(job) ?? 0))
  const ofSteps = numWorkers * stepBytes
  const ofThreads = (fabric === 'virtual' ? 1 : numWorkers + (firstProcess === 0 ? companions.length : 0)) * idleBytes.thread
  const ofProcesses = usesMpi(fabric) && !room.hasProcesses ? idleBytes.mpirun + processesOnHost * idleBytes.process : 0
  const ofBackends = hasBackend ? processesOnHost * idleBytes.backend : 0
  const ofGarbage = processesOnHost * Math.min(garbageBytes.most, garbageBytes.perRow * job.rows.rows)
  // Like idle workers, small steps are no reason to refuse a run.
  const ofLargeSteps = ofSteps < littleBytes ? 0 : ofSteps
  return {
    dataBytes: ofArrays + ofLargeSteps,
    // Most workers never get the longest text.
    sureBytes: ofArrays + (job.rows.lengths ? ofLargeSteps / 2 : ofLargeSteps),
    workerBytes: ofArrays + ofSteps + ofThreads + ofProcesses + ofBackends + ofGarbage,
    diskBytes: layouts.reduce((sum, { diskBytes }) => sum + diskBytes, 0),
    segmentBytes: Math.max(...layouts.map(({ segmentBytes }) => segmentBytes)),
  }
}

/** For most systems, rows are dense on the disk. Sparse rows that would grow by more than this factor stay in memory. */
const mostGrowth = 32

/** The same job in passes; undefined if its system or its rows do not allow that. */
function inPasses<J extends Job>({ job, takesPasses }: MemoryQuestion<J>): J | undefined {
  const stored = ({ entries, ...plan }: RowPlan): RowPlan => (entries && takesPasses === 'sparse' ? { ...plan, entries } : plan)
  if (!takesPasses || rowBytesOf(stored(job.rows)) > mostGrowth * rowBytesOf(job.rows)) return undefined
  return withPlans(job, (given) => {
    const plan = withEvenMasks(given)
    if (plan.visits || plan.units instanceof Int32Array) return plan
    const bytes = windowBytes[takesPasses === 'shuffled' && plan === job.rows ? 'shuffled' : 'ordered']
    const batchRows = job.kind !== 'train' ? 1 : plan === job.rows ? job.globalBatchSize : evaluationBatchSize(job, Infinity, 1)
    const rows = Math.max(batchRows, Math.min(plan.rows, bytes / rowBytesOf(stored(plan))))
    const step = job.kind === 'train' && hasHugeRows(plan) ? batchRows : windowStep
    return { ...stored(plan), windowRows: Math.ceil(rows / step) * step }
  })
}

/** Passes need the same number of targets in every row. So each mask of an image counts with the average number of labelled pixels. */
function withEvenMasks(plan: RowPlan): RowPlan {
  const { units, featureDtype, targetWidth, rows } = plan
  return units instanceof Int32Array && featureDtype === 'uint8' && targetWidth > 1 ? { ...plan, units: sumOf(units) / rows } : plan
}

/** A job with `factor` times as many rows. It serves only to count memory. */
function scaled<J extends Job>(job: J, factor: number): J {
  const times = (count: number): number => Math.ceil(count * factor)
  // If there are more test rows than training rows, they do not come from the same split, so they are not scaled.
  return withPlans(job, (plan) =>
    plan.rows > job.rows.rows
      ? plan
      : {
          ...plan,
          rows: times(plan.rows),
          blocks: plan.blocks.map(({ start, end, weight }) => ({ start: times(start), end: times(end), weight })),
          ...(plan.entries && { entries: plan.entries.map(times) }),
        },
  )
}

/** Changes the plans of the training rows, and those of the validation and test rows of a network. */
function withPlans<J extends Job>(job: J, change: (plan: RowPlan) => RowPlan): J {
  const changed = (set: JobRows): JobRows => ({ data: set.data, rows: change(set.rows) })
  const { validation, test } = job.kind === 'train' ? job : {}
  return { ...job, ...changed(job), ...(validation && { validation: changed(validation) }), ...(test && { test: changed(test) }) }
}

interface Limit {
  readonly kind: 'option' | 'free' | 'segment'
  readonly mostBytes: number
  readonly needOf: (usage: Usage) => number
}

function nameOf({ system, job: { rows: plan } }: Pick<MemoryQuestion<Job>, 'system' | 'job'>): string {
  return plan.rows === 0 ? system : `${system} on ${plan.name}, ${grouped(plan.rows)} rows × ${plan.width},`
}

function tooLarge<J extends Job>(question: OnHost<J>, { kind, mostBytes, needOf }: Limit, limits: readonly Limit[]): MemoryError {
  const { job, takesPasses, needsOf, spread } = question
  const asked = usageOf(question, job)
  const askedBytes = needOf(asked)
  const isOnlyLimit = limits.every((limit) => limit.kind === kind || limit.needOf(asked) <= limit.mostBytes)
  const fits = (usage: Usage): boolean => limits.every((limit) => limit.needOf(usage) <= limit.mostBytes)
  const batchHelps = fits(usageOf({ ...question, stepBytes: 0 }, job))
  let [fitting, failing] = [0, 1]
  for (let step = 0; step < 16; step++) {
    const middle = (fitting + failing) / 2
    if (fits(usageOf(question, scaled(job, middle)))) fitting = middle
    else failing = middle
  }
  const rows = Math.floor(safeShare * fitting * job.rows.rows)
  const { own } = needsOf(job, { ranks: [0], worldSize: spread.workers }).sets as { readonly own: NeededRows }
  const isPartitioned = rows > 0 && own.ranks !== undefined
  const moreProcesses = spread.threadsPerProcess > 1 ? 'use the option fabric mpi' : 'use more workers with the option fabric mpi'
  const fixes = [
    kind === 'option' && isOnlyLimit && `raise the option memory to ${Math.ceil(askedBytes / safeShare / 1e7) * 10}MB`,
    batchHelps && 'use a smaller batch or more micro-batches',
    isPartitioned && (kind === 'segment' ? moreProcesses : 'use more hosts'),
    rows > 0 && `ask for at most ${shortCount(rows)} rows with the option rows`,
    rows === 0 && !batchHelps && (spread.workers > 1 ? 'use fewer workers' : 'use a smaller model'),
    rows > 0 && !takesPasses && `choose ${ableModels}`,
  ]
  const free = `free on ${question.room.name ?? 'this machine'}`
  const reason = { option: 'the option memory', free, segment: 'the limit of one process' }[kind]
  const what = nameOf(question)
  const expected = `at most ${formatBytes(mostBytes)} (${reason})`
  const text = faultText(
    `memory: ${what} does not fit`,
    expected,
    `a need of ${formatBytes(askedBytes)}`,
    fixes.filter(Boolean).join(', or '),
  )
  return new MemoryError(text, { what, askedBytes, freeBytes: mostBytes })
}
