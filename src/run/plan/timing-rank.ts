/**
 * Worker code that times the operations of training. Each runs once on all workers together, and once on rank 0 while the others wait. The
 * difference shows the cost of sharing caches, memory and power.
 */
import type { Communicator, Request } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankModule, RankTask } from '../../fabric/launch.ts'
import type { Graph } from '../../nn/graph/graph.ts'
import { queuedSeconds } from '../../fabric/launchers/usage.ts'
import { kernelsOnThreads } from '../../base/kernels/update-threads.ts'
import { quantile } from '../../base/quantile.ts'
import { type Allocate, countBytes } from '../../base/memory/allocate.ts'
import { CodedSum, formOf, roomForCodes } from '../../engine/exchange/coded-sum.ts'
import type { CodecSpec } from '../../engine/compression/table.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { OverlapQueue, overlapWords, serveOverlap } from '../../engine/exchange/overlap.ts'
import { applyRule, makeSlots } from '../../engine/parameters/update-rule.ts'
import { openPiece, type OpenPiece } from './open-piece.ts'

/** An operation to time. Its arrays are as long as the parameters, unless it has a `length`. */
export type TimedTask =
  /** Runs a graph on a batch of `rows` rows. */
  | { readonly do: 'run'; readonly graph: Graph; readonly rows: number }
  /** An optimiser update, the sum of two arrays, or gathering a batch. */
  | { readonly do: 'update' | 'add' | 'gather' }
  /** A sum of compressed gradients on one worker, and the decoding of its message, which each further worker adds. */
  | { readonly do: 'code' | 'decode'; readonly codec: CodecSpec }
  /** An all-reduce over all workers, or a message from rank 0 to rank 1. */
  | { readonly do: 'sum' | 'send'; readonly length: number }
  /** An all-reduce by the communication threads, while the workers wait for it. */
  | { readonly do: 'sum beside' }

/** The operations to time, and the sizes of their arrays. */
export interface TimingJob extends Pick<TrainJob, 'layout' | 'optimizer' | 'seed' | 'driverPlan' | 'intraOpThreads' | 'sumsBeside'> {
  /** The tasks of one inner list run in turn, like the subgraphs of a step, so that they compete for the caches in the same way. */
  readonly tasks: readonly (readonly TimedTask[])[]
  /** The rows of a batch. Each has `width` elements. */
  readonly rows: number
  readonly width: number
}

/** Seconds per operation when all workers execute it, and when only one does. For communication, `alone` is 0. */
export interface Timing {
  readonly together: number
  readonly alone: number
}

type Work = () => Request | RankTask | Promise<void> | void

const repeats = { least: 3, most: 40, forMs: 150 } as const

/** A run takes the sum of its steps, so computations count with their mean, in which rare long delays are capped. */
function typical(task: TimedTask, seconds: readonly number[]): number {
  // Exchanges take a low quantile, because another program that delays one worker delays all of them.
  if (exchanges.has(task.do)) return quantile(seconds, 0.25)
  const cap = 2 * quantile(seconds, 0.5)
  return seconds.reduce((sum, each) => sum + Math.min(cap, each), 0) / seconds.length
}

export const rankModule: RankModule<TimingJob, readonly (readonly Timing[])[]> = {
  prepare: async (job) => ({
    sharedBytes: 0,
    bytesPerRank: countBytes((allocate) => arraysFor(job, allocate)),
    service: job.sumsBeside,
  }),
  *serve(rank) {
    const { lost, queue } = arraysFor(rank.job, (...of) => rank.allocate(...of))
    yield* serveOverlap(rank, queue, () => lost.subarray(0, rank.job.layout.length), 'native')
  },
  *run(rank) {
    const alone = rank.comm.startSplit(rank.rank, 0)
    yield alone
    const arrays = arraysFor(rank.job, (...of) => rank.allocate(...of))
    const beside = rank.job.sumsBeside ? new OverlapQueue(rank, arrays.queue) : undefined
    const workFor = workOn(rank, arrays, beside)
    const timings: Timing[][] = []
    let done = 0
    for (const tasks of rank.job.tasks) {
      const open: OpenPiece[] = []
      const [all, own]: [Work[], Work[]] = [[], []]
      for (const task of tasks) {
        if (task.do === 'run') {
          const piece = (yield openPiece(task, rank.job, tasks.length)) as OpenPiece
          open.push(piece)
          all.push(piece.run)
          own.push(piece.run)
        } else {
          all.push(workFor(task, exchanges.has(task.do) ? rank.comm : alone.communicator))
          own.push(exchanges.has(task.do) ? () => {} : workFor(task, alone.communicator))
        }
      }
      const together = yield* secondsOf(rank, all)
      const single = yield* secondsOf(rank, own, true)
      timings.push(tasks.map((task, n) => ({ together: typical(task, together[n]!), alone: typical(task, single[n]!) })))
      for (const { close } of open) yield close()
      done += tasks.length
      if (rank.rank === 0) rank.emit(done)
    }
    beside?.close()
    return timings
  },
}

const exchanges: ReadonlySet<TimedTask['do']> = new Set(['sum', 'send', 'sum beside'])

function arraysFor({ layout, optimizer, tasks, rows, width }: TimingJob, allocate: Allocate) {
  const codecs = tasks.flat().flatMap((task) => (task.do === 'code' ? [task.codec] : []))
  const flat = (name: string) => allocate('float32', layout.wholeLength, name)
  return {
    parameters: flat('parameters'),
    gradients: flat('gradients'),
    lost: flat('lost by codes'),
    slots: makeSlots(optimizer, (name) => allocate('float32', layout.length, name)),
    source: allocate('float32', rows * width, 'rows'),
    batch: allocate('float32', rows * width, 'batch'),
    numbers: allocate('int32', rows, 'row numbers'),
    codes: roomForCodes(codecs, layout, 1, allocate),
    queue: overlapWords(allocate),
  }
}

/** Returns a function that builds the work for any task except `run`. */
function workOn(
  rank: RankEnvironment<TimingJob>,
  arrays: ReturnType<typeof arraysFor>,
  beside: OverlapQueue | undefined,
): (task: Exclude<TimedTask, { do: 'run' }>, comm: Communicator) => Work {
  const { job, worldSize } = rank
  const { layout, optimizer } = job
  const kernels = kernelsOnThreads(rank.segment, job.intraOpThreads)
  const { parameters, gradients, lost, slots, codes } = arrays
  for (let i = 0; i < parameters.length; i++) parameters[i] = ((i * 7919) % 1009) / 1009 - 0.5
  const flat = (name: string) => (name === 'parameters' ? parameters : (name === 'slot 0' && slots[0]) || lost)
  const coded = codes && new CodedSum(codes, { kernels, job, step: 0, flat })
  return (task, comm) => {
    switch (task.do) {
      case 'update':
        return () => applyRule(kernels, optimizer, layout, parameters, gradients, slots, 0, 1, 0, layout.length)
      case 'add':
        return () => kernels.axpy(0, parameters, gradients)
      case 'gather':
        return () => kernels.gather(arrays.source, arrays.numbers, job.width, arrays.batch, 1, 0)
      case 'code':
        return () => {
          kernels.copy(parameters, gradients)
          return coded?.sum(comm, task.codec, gradients, 'native')
        }
      case 'decode': {
        const form = formOf(task.codec, layout, 1)
        return 'sent' in form && codes ? () => form.sent[0]?.add(codes.room, 0, gradients, 1) : () => {}
      }
      case 'sum':
        return () => comm.start({ kind: 'allReduce', data: lost.subarray(0, task.length), op: 'max' }, { waitsAtOnce: true })
      case 'send': {
        const data = lost.subarray(0, task.length)
        if (worldSize === 1 || rank.rank > 1) return () => {}
        return () =>
          comm.start(rank.rank === 0 ? { kind: 'send', data, to: 1, tag: 1 } : { kind: 'recv', into: data, from: 0, tag: 1 }, {
            waitsAtOnce: true,
          })
      }
      case 'sum beside':
        return () => {
          beside?.post(0)
          return beside?.join()
        }
    }
  }
}

/** Times several pieces of work in turn. Each starts on all workers together, and ends when the slowest worker has finished. */
function* secondsOf({ rank, comm }: RankEnvironment, works: readonly Work[], onlyFirst = false): RankTask<number[][]> {
  const times = works.map(() => new Float64Array(repeats.most + 1))
  const latest = function* (): RankTask {
    for (const data of times) yield comm.start({ kind: 'allReduce', data, op: 'max' }, { waitsAtOnce: true })
  }
  let count = 2
  for (let n = 0; n < count; n++) {
    for (const [k, work] of works.entries()) {
      yield comm.start({ kind: 'barrier' }, { waitsAtOnce: true })
      const queued = queuedSeconds()
      const from = performance.now()
      if (!onlyFirst || rank === 0) yield* finished(work())
      const took = performance.now() - from
      // Subtracts the time that the thread waited for a core while other programs ran.
      ;(times[k] as Float64Array)[n] = Math.max(0, took - 1000 * (queuedSeconds() - queued))
    }
    // The first repeat warms up the memory. The time of the second decides how many more follow.
    if (n !== 1) continue
    yield* latest()
    const all = times.reduce((sum, each) => sum + (each[1] as number), 0)
    count = 1 + Math.max(repeats.least, Math.min(repeats.most, Math.floor((repeats.forMs * works.length) / all)))
  }
  yield* latest()
  return times.map((each) => Array.from(each.subarray(1, count), (ms) => ms / 1000))
}

function* finished(work: ReturnType<Work>): RankTask {
  if (work === undefined) return
  if (Symbol.iterator in work) yield* work
  else yield work
}
