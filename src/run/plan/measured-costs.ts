/**
 * Measures the costs that the simulator needs. Each operation of the given Programs is timed once, with one thread per worker but at most
 * one per core. The timings are cached on the disk.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { existsSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { throwIfAborted } from '../../base/abort.ts'
import { bundledFault } from '../../base/bundled.ts'
import { cacheFolder } from '../../base/files/search-path.ts'
import { errorFromJSON } from '../../base/errors.ts'
import { sha256Of } from '../../engine/job/sha256.ts'
import { pick } from '../../engine/records/pick.ts'
import type { LinkShape } from '../../fabric/launch.ts'
import { launch } from '../../fabric/launchers/index.ts'
import { costsOfLinks, type VirtualCosts } from '../../fabric/virtual/virtual-group.ts'
import { bindBatch } from '../../nn/graph/bind.ts'
import { isBusy, type Measured, readMeasured, writeMeasured } from '../../nn/runtime/choice/measured.ts'
import { planKey } from '../../nn/runtime/choice/plan-cache.ts'
import { takeTurn } from '../../nn/runtime/turn.ts'
import { specsOf } from '../../engine/exchange/coded-sum.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { hasCoresBeside } from '../../engine/exchange/overlap.ts'
import { codingCost, hasServer } from '../../engine/compression/coding-cost.ts'
import type { CodecSpec } from '../../engine/compression/table.ts'
import type { Cost } from '../../engine/job/virtual-costs.ts'
import type { TimedTask, Timing, TimingJob } from './timing-rank.ts'
import { availableCores, machineMemory } from '../../base/memory/machine.ts'
import { largeModelBytes } from '../../data/disk/disk-arrays.ts'
import { affordable, type Piece, piecesOf, pieceTimes, sampleLayout, samplePiece, type SpreadJob } from './piece-costs.ts'

/** Options of {@link measureCosts}. */
export interface MeasureOptions {
  readonly workers: number
  /** The links between machines, with one worker per machine (default: workers are threads on this machine). */
  readonly network?: LinkShape | undefined
  readonly signal?: AbortSignal | undefined
  /** Reports how many operations have been timed. Not called if all timings are cached. */
  readonly onProgress?: ((event: { readonly done: number; readonly total: number }) => void) | undefined
  /** Whether to read and write the cache of timings (default: true, unless the machine is busy with other work). */
  readonly remember?: boolean | undefined
}

/** Returns a job with its costs, and those of its links, while `together` of its workers compute at the same time. */
export type CostsOf = (job: TrainJob, together: number) => { readonly job: TrainJob; readonly links: VirtualCosts }

const timings: Measured<Timing> = {
  format: 'tutti-timings',
  version: 3,
  field: 'timings',
  isValue: (value): value is Timing => ['together', 'alone'].every((name) => Number.isFinite((value as Record<string, unknown>)?.[name])),
}

/** A thread that times a whole model holds up to this many arrays of its size. */
const timedCopies = 16
/** The number of timed subgraphs from which the others of a large model are estimated. */
const sampledPieces = 8

const sharedFile = new AsyncLocalStorage<string>()

/**
 * Lets all measurements within `work` use a file in place of the cache, and never replace its timings. The speed of a machine varies, so
 * simulations are comparable only if an operation has one cost in all of them.
 */
export function withTimingsIn<T>(file: string | undefined, work: () => Promise<T>): Promise<T> {
  return file === undefined ? work() : sharedFile.run(file, work)
}

/** Times the operations of the jobs. The jobs must differ only in their systems. */
export async function measureCosts(jobs: readonly SpreadJob[], options: MeasureOptions): Promise<CostsOf> {
  const { workers, network } = options
  const cores = availableCores()
  const threads = Math.min(workers, cores)
  const { job: first } = jobs[0] as SpreadJob
  const { globalBatchSize, intraOpThreads } = first
  const { freeBytes } = machineMemory()
  // Of a large model, only samples are timed.
  const isLarge = 4 * first.layout.wholeLength >= Math.min(largeModelBytes, freeBytes / threads / timedCopies)
  const layout = isLarge ? sampleLayout() : first.layout
  // The batch of many workers may not fit into this machine, so one worker is timed on a part of it.
  const rows = Math.min(globalBatchSize, Math.max(256, Math.ceil(globalBatchSize / workers)))
  const sumsBeside = network !== undefined || hasCoresBeside(workers, intraOpThreads)
  const shared = {
    ...pick(first, 'optimizer', 'seed', 'driverPlan', 'intraOpThreads'),
    layout,
    sumsBeside,
    rows,
    width: first.rows.width,
  }

  const turns: Map<string, TimedTask>[] = []
  const addInTurn = (tasks: readonly TimedTask[]): string[] => {
    const keys = tasks.map((task) => keyOf(task, shared, threads))
    const isNew = keys.some((key) => !turns.some((turn) => turn.has(key)))
    if (isNew) turns.push(new Map(keys.map((key, n) => [key, tasks[n] as TimedTask])))
    return keys
  }
  const add = (task: TimedTask): string => addInTurn([task])[0] as string
  const [update, sum, gather] = [add({ do: 'update' }), add({ do: 'add' }), add({ do: 'gather' })]
  const beside = sumsBeside ? add({ do: 'sum beside' }) : undefined
  const exchanges = (['sum', 'send'] as const).map((kind) => [1, layout.length].map((length) => add({ do: kind, length })))
  const pieces = new Map<TrainJob, ReadonlyMap<string, Piece>>()
  const pieceKeys = new Map<Piece, string>()
  const addPieces = (own: readonly Piece[]): void => {
    for (const [n, key] of addInTurn(own.map((piece) => ({ do: 'run', ...piece }))).entries()) pieceKeys.set(own[n]!, key)
  }
  if (isLarge) addPieces([samplePiece()])
  for (const each of jobs) {
    const own = piecesOf(each.workers > 1 ? each : { ...each, job: { ...each.job, globalBatchSize: rows } })
    pieces.set(each.job, own)
    if (!isLarge) addPieces([...own.values()])
    else if (pieceKeys.size < sampledPieces) addPieces(affordable([...own.values()], freeBytes / threads))
    await takeTurn(options.signal)
  }
  const codingOf = (codec: CodecSpec): string[] =>
    addInTurn([
      { do: 'code', codec },
      { do: 'decode', codec },
    ])
  for (const { job } of jobs) specsOf(job.program).forEach(codingOf)

  const known = await timed(turns, shared, threads, options)
  const timing = (key: string): Timing => known.get(key) as Timing
  const [collectives, messages] = exchanges.map(([shortest, longest]) => {
    const [least, most] = [timing(shortest as string).together, timing(longest as string).together]
    return { least, perByte: Math.max(0, most - least) / (4 * layout.length) }
  }) as [Exchange, Exchange]

  const wholeSum = collectives.least + collectives.perByte * 4 * layout.length
  const handOver = beside === undefined ? 0 : Math.max(0, timing(beside).together - wholeSum)

  return (job, together) => {
    const crowd = threads === 1 ? 0 : Math.min(1, (together - 1) / (threads - 1))
    const isHere = network === undefined
    const seconds = (key: string): number => {
      const { alone, together: beside } = timing(key)
      return isHere ? (alone + crowd * (beside - alone)) * Math.max(1, together / cores) : alone
    }
    const per = (key: string, units: number): Cost => ({ perCall: 0, perUnit: seconds(key) / units })
    const costs: Record<string, Cost> = {
      batch: per(gather, rows),
      // With a shared replica, each worker updates one slice and then synchronises with the others.
      update: job.sharesReplica ? { ...per(update, layout.length * workers), perCall: collectives.least } : per(update, layout.length),
      add: per(sum, layout.length),
      'hand over': { perCall: handOver, perUnit: 0 },
    }
    const secondsOf = pieceTimes(new Map([...pieceKeys].map(([piece, key]) => [piece, seconds(key)])))
    for (const [name, piece] of pieces.get(job) ?? []) costs[`run ${name}`] = { perCall: 0, perUnit: secondsOf(piece) / piece.rows }
    for (const codec of specsOf(job.program)) {
      const [whole, decoding] = codingOf(codec).map((key) => seconds(key) * (first.layout.length / layout.length)) as [number, number]
      costs[`code ${codec.kind}`] = codingCost(codec, Math.max(0, whole / (hasServer(codec) ? 2 : 1) - decoding), decoding)
    }
    return { job: { ...job, costs, sumsBeside }, links: network ? costsOfLinks(network) : threadsAs(messages, collectives, threads) }
  }
}

interface Exchange {
  readonly least: number
  readonly perByte: number
}

/** Converts timings of threads to link costs. The simulator assumes 2(p − 1) rounds and 2n(p − 1)/p bytes per worker for a collective. */
function threadsAs(messages: Exchange, collectives: Exchange, threads: number) {
  const rounds = Math.max(1, 2 * (threads - 1))
  return {
    latencySeconds: messages.least,
    secondsPerByte: messages.perByte,
    collectives: { latencySeconds: collectives.least / rounds, secondsPerByte: (collectives.perByte * threads) / rounds },
  }
}

function keyOf(task: TimedTask, { driverPlan, intraOpThreads, ...job }: Omit<TimingJob, 'tasks'>, threads: number): string {
  if (task.do === 'run') return planKey(bindBatch(task.graph, task.rows), intraOpThreads, `${JSON.stringify(driverPlan)} on ${threads}`)
  const { layout, optimizer, sumsBeside, rows, width } = job
  const own = task.do === 'gather' ? [rows, width] : task.do === 'update' ? [layout, optimizer] : [layout]
  const hash = sha256Of(JSON.stringify([cpus()[0]?.model, task, own, sumsBeside])).slice(0, 32)
  return `${hash} on ${threads}`
}

async function timed(
  turns: readonly ReadonlyMap<string, TimedTask>[],
  shared: Omit<TimingJob, 'tasks'>,
  workers: number,
  { signal, onProgress, remember = sharedFile.getStore() !== undefined || !isBusy() }: MeasureOptions,
): Promise<ReadonlyMap<string, Timing>> {
  const file = sharedFile.getStore() ?? join(cacheFolder(), 'timings.json')
  const known = new Map(remember ? Object.entries(readMeasured(timings, file)) : [])
  const missing = turns.filter((tasks) => [...tasks.keys()].some((key) => !known.has(key)))
  if (missing.length === 0) return known
  const total = missing.reduce((sum, { size }) => sum + size, 0)
  onProgress?.({ done: 0, total })
  const module = new URL('./timing-rank.js', import.meta.url)
  if (!existsSync(module)) throw bundledFault('run/plan/timing-rank.js')
  const { results, error } = await launch<TimingJob, readonly (readonly Timing[])[]>({
    fabric: 'threads',
    workers,
    module,
    job: { ...shared, tasks: missing.map((tasks) => [...tasks.values()]) },
    keepThreads: true,
    onEvent: (done) => onProgress?.({ done: done as number, total }),
    ...(signal ? { signal, stopAtOnce: signal } : {}),
  })
  throwIfAborted(signal)
  if (error) throw errorFromJSON(error)
  const found = Object.fromEntries(missing.flatMap((tasks, n) => [...tasks.keys()].map((key, k) => [key, results[0]?.[n]?.[k] as Timing])))
  if (sharedFile.getStore()) for (const key of known.keys()) delete found[key]
  if (remember) writeMeasured(timings, found, file)
  return new Map([...known, ...Object.entries(found)])
}
