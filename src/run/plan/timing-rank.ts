/**
 * Times what training is made of, on the threads that train: once on all ranks at the same time, once on rank 0 while the others wait. What cores share
 * (caches, memory, power) is in the difference.
 * @packageDocumentation
 */
import type { Communicator, Request } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankModule, RankTask } from '../../fabric/launch.ts'
import type { Graph } from '../../graph/graph.ts'
import { queuedSeconds } from '../../fabric/launchers/usage.ts'
import { summedPrefix } from '../../graph/transforms/micro.ts'
import { kernelsFor } from '../../kernels/load.ts'
import type { NumericArray } from '../../memory/dtype.ts'
import { quantile } from '../../quantile.ts'
import { sampleBuffers } from '../../runtime/choice/sample-buffers.ts'
import { compile } from '../../runtime/compile.ts'
import type { Buffers, Executable } from '../../runtime/executable.ts'
import { type Allocate, countBytes } from '../../train/buffers/buffers.ts'
import { CodedSum, roomForCodes } from '../../train/exchange/coded-sum.ts'
import type { CodecSpec } from '../../train/compression/table.ts'
import type { TrainJob } from '../../train/job/job.ts'
import { OverlapQueue, overlapWords, serveOverlap } from '../../train/exchange/overlap.ts'
import { applyRule, makeSlots } from '../../train/parameters/update-rule.ts'

/** Something that ranks do. Arrays are as long as the parameters, unless they have a length. */
export type TimedTask =
  /** A graph on so many rows. */
  | { readonly do: 'run'; readonly graph: Graph; readonly rows: number }
  /** An update by the optimiser; one array added to another; gathering a batch. */
  | { readonly do: 'update' | 'add' | 'gather' }
  /** A sum through codes: of all ranks together, and of one with itself. */
  | { readonly do: 'code'; readonly codec: CodecSpec }
  /** An all-reduce of all ranks, and a message from rank 0 to rank 1. */
  | { readonly do: 'sum' | 'send'; readonly length: number }
  /** The same all-reduce by the threads beside the ranks, which wait for it. */
  | { readonly do: 'sum beside' }

/** What is to be timed. */
export interface TimingJob extends Pick<TrainJob, 'layout' | 'optimizer' | 'seed' | 'driverPlan' | 'intraOpThreads' | 'sumsBeside'> {
  /** Some are done in turn, as the pieces of a step are: each finds in the caches what others left there. */
  readonly tasks: readonly (readonly TimedTask[])[]
  /** Rows of a batch, and elements of each. */
  readonly rows: number
  readonly width: number
}

/** Seconds that something takes while every rank does it, and on one rank alone (exchanges: 0). */
export interface Timing {
  readonly together: number
  readonly alone: number
}

type Work = () => Request | RankTask | Promise<void> | void

const repeats = { least: 3, most: 40, forMs: 150 } as const

/** Quantile of the repeats that counts: who waits for a rank that another program holds up is held up, too. */
const undisturbed = 0.25

export const rankModule: RankModule<TimingJob, readonly (readonly Timing[])[]> = {
  prepare: async (job, { worldSize }) => ({
    sharedBytes: 0,
    bytesPerRank: countBytes((allocate) => arraysFor(job, worldSize, allocate)),
    service: job.sumsBeside,
  }),
  *serve(rank) {
    const { lost, queue } = arraysFor(rank.job, rank.worldSize, (...of) => rank.allocate(...of))
    yield* serveOverlap(rank, queue, () => lost.subarray(0, rank.job.layout.length), 'native')
  },
  *run(rank) {
    const alone = rank.comm.startSplit(rank.rank, 0)
    yield alone
    const arrays = arraysFor(rank.job, rank.worldSize, (...of) => rank.allocate(...of))
    const beside = rank.job.sumsBeside ? new OverlapQueue(rank, arrays.queue) : undefined
    const workFor = workOn(rank, arrays, beside)
    const timings: Timing[][] = []
    let done = 0
    for (const tasks of rank.job.tasks) {
      const executables: Executable[] = []
      const [all, own]: [Work[], Work[]] = [[], []]
      for (const task of tasks) {
        if (task.do === 'run') {
          const executable = (yield compileFor(rank.job, task, tasks.length > 1)) as Executable
          const buffers = sampleBuffers(executable)
          const bound = executable.bind({ ...buffers, ...inPlace(buffers) })
          executables.push(executable)
          all.push(() => bound.run())
          own.push(() => bound.run())
        } else {
          all.push(workFor(task, rank.comm))
          own.push(exchanges.has(task.do) ? () => {} : workFor(task, alone.communicator))
        }
      }
      const together = yield* secondsOf(rank, all)
      const single = yield* secondsOf(rank, own, true)
      timings.push(together.map((seconds, n) => ({ together: seconds, alone: single[n] as number })))
      for (const executable of executables) yield executable.close()
      done += tasks.length
      if (rank.rank === 0) rank.emit(done)
    }
    beside?.close()
    return timings
  },
}

const exchanges: ReadonlySet<TimedTask['do']> = new Set(['sum', 'send', 'sum beside'])

/** What a piece adds to lies where it writes, as in training. */
function inPlace(buffers: Buffers): Buffers {
  const summed = Object.keys(buffers).filter((name) => name.startsWith(summedPrefix))
  return Object.fromEntries(summed.map((name) => [name, buffers[name.slice(summedPrefix.length)] as NumericArray]))
}

/** As a rank compiles its pieces. */
function compileFor(
  { intraOpThreads, driverPlan: plan }: TimingJob,
  { graph, rows }: TimedTask & { do: 'run' },
  isPart: boolean,
): Promise<Executable> {
  return compile(graph, { batchSize: rows, intraOpThreads, plan, arena: isPart ? 'shared' : 'own' })
}

function arraysFor({ layout, optimizer, tasks, rows, width }: TimingJob, worldSize: number, allocate: Allocate) {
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
    codes: roomForCodes(codecs, layout, worldSize, allocate),
    queue: overlapWords(allocate),
  }
}

/** What a rank does for a task, but for running graphs. */
function workOn(
  rank: RankEnvironment<TimingJob>,
  arrays: ReturnType<typeof arraysFor>,
  beside: OverlapQueue | undefined,
): (task: TimedTask, comm: Communicator) => Work {
  const { job, worldSize } = rank
  const { layout, optimizer } = job
  const kernels = kernelsFor(rank.segment)
  const { parameters, gradients, lost, slots, codes } = arrays
  for (let i = 0; i < parameters.length; i++) parameters[i] = ((i * 7919) % 1009) / 1009 - 0.5
  const coded = codes && new CodedSum(codes, { kernels, job, step: 0, flat: () => lost })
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
      case 'run':
        return () => {}
    }
  }
}

/** Of things that are done in turn: each begins on all ranks together, and has ended when the last rank has done it. */
function* secondsOf({ rank, comm }: RankEnvironment, works: readonly Work[], onlyFirst = false): RankTask<number[]> {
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
      // What other programs of the machine take is no cost of ours.
      ;(times[k] as Float64Array)[n] = Math.max(0, took - 1000 * (queuedSeconds() - queued))
    }
    // The first one touches memory; the second says how many there is time for.
    if (n !== 1) continue
    yield* latest()
    const all = times.reduce((sum, each) => sum + (each[1] as number), 0)
    count = 1 + Math.max(repeats.least, Math.min(repeats.most, Math.floor((repeats.forMs * works.length) / all)))
  }
  yield* latest()
  return times.map((each) => quantile([...each.subarray(1, count)], undisturbed) / 1000)
}

function* finished(work: ReturnType<Work>): RankTask {
  if (work === undefined) return
  if (Symbol.iterator in work) yield* work
  else yield work
}
