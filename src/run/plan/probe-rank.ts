/**
 * Worker code that measures the hosts. It runs in the places of the real workers, so it sees their limits of memory and cores.
 *
 *   worker ── its memory, its speed and the links ──▶ driver
 *          ◀── the subgraphs of promising systems ───
 *          ── their times ──────────────────────────▶
 */
import { kernelsOnThreads } from '../../base/kernels/update-threads.ts'
import { type Allocate, countBytes } from '../../base/memory/allocate.ts'
import { type MachineMemory, machineMemory } from '../../base/memory/machine.ts'
import { median } from '../../base/statistics.ts'
import { OverlapQueue, overlapWords, serveOverlap } from '../../engine/exchange/overlap.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { applyRule, makeSlots } from '../../engine/parameters/update-rule.ts'
import type { RankEnvironment, RankModule, RankTask } from '../../fabric/launch.ts'
import { queuedSeconds } from '../../fabric/launchers/usage.ts'
import type { Curve, Curves } from './exchange-times.ts'
import type { Piece } from './piece-costs.ts'
import { atOnce, commonSeconds, probeLinks } from './probe-links.ts'
import { openPiece, type OpenPiece } from './open-piece.ts'

/** `layout` is a sample, and not that of the model. */
export interface ProbeJob extends Pick<TrainJob, 'layout' | 'optimizer' | 'driverPlan' | 'intraOpThreads'> {
  readonly sample: Piece
}

/** The findings of one worker. `curves` and `overlap` are the same for all. */
export interface Findings extends MachineMemory {
  readonly rank: number
  readonly hostname: string
  /** Equal for the workers of one host. */
  readonly host: number
  /** The memory of its process before the measurements. */
  readonly idleBytes: number
  /** The times of passes over the layout, as multiples of that of the sample. */
  readonly passes: Readonly<Record<'update' | 'add', number>>
  /** The time of the sample while all workers compute. It includes the delays by quotas and by other programs. */
  readonly sustainedSeconds: number
  readonly curves: Curves
  /** The cost of passing a sum to the service thread, and the share of the sum that computing does not hide. */
  readonly overlap: { readonly handOverSeconds: number; readonly unhidden: number }
}

/** The subgraphs of one inner list run in turn, as in a step. */
export type Turns = readonly (readonly Piece[])[]

type Rank = RankEnvironment<ProbeJob>
type Work = () => Promise<void> | void

/** `window` is two periods of a CPU quota. */
const budgetMs = { pass: 30, turn: 120, allTurns: 4000, window: 200 } as const

/** The result has as many turns as the budget allows. Its times are multiples of that of the sample. */
export const rankModule: RankModule<ProbeJob, number[][]> = {
  prepare: async (job) => ({ sharedBytes: 0, bytesPerRank: countBytes((allocate) => arraysFor(job, allocate)), service: true }),
  *serve(rank) {
    const { gradients, queue } = arraysFor(rank.job, (...of) => rank.allocate(...of))
    yield* serveOverlap(rank, queue, (length) => gradients.subarray(0, length), 'native')
  },
  *run(rank) {
    // As in training, this ends the check of each collective, which costs a round trip.
    yield rank.comm.agree('probe')
    const memory = { ...machineMemory(), idleBytes: process.memoryUsage.rss() }
    const sample = (yield openPiece(rank.job.sample, rank.job, 1)) as OpenPiece
    const turns = (yield rank.ask(yield* findingsOf(rank, memory, sample.run))) as Turns
    const deadline = performance.now() + budgetMs.allTurns
    const times: number[][] = []
    for (const pieces of turns) {
      const open: OpenPiece[] = []
      for (const piece of pieces)
        if (performance.now() < deadline) open.push((yield openPiece(piece, rank.job, pieces.length)) as OpenPiece)
      const runs = open.map(({ run }) => run)
      if (open.length === pieces.length) times.push(yield* inSamples(runs, sample.run, budgetMs.turn))
      for (const { close } of open) yield close()
    }
    yield sample.close()
    return times
  },
}

function arraysFor({ layout, optimizer }: ProbeJob, allocate: Allocate) {
  const flat = (name: string) => allocate('float32', layout.wholeLength, name)
  const slots = makeSlots(optimizer, (name) => allocate('float32', layout.length, name))
  return { parameters: flat('parameters'), gradients: flat('gradients'), slots, queue: overlapWords(allocate) }
}

function* findingsOf(rank: Rank, memory: MachineMemory & Pick<Findings, 'idleBytes'>, run: OpenPiece['run']): RankTask<Findings> {
  const { comm, job } = rank
  const { layout, optimizer } = job
  const { parameters, gradients, slots, queue } = arraysFor(job, (...of) => rank.allocate(...of))
  // The service thread needs the core until it has started.
  const beside = new OverlapQueue(rank, queue)
  beside.post(1)
  yield beside.join()
  const curves = yield* probeLinks(comm, gradients, parameters)

  const kernels = kernelsOnThreads(rank.segment, job.intraOpThreads)
  const passes = [
    () => applyRule(kernels, optimizer, layout, parameters, gradients, slots, 0, 1, 0, layout.length),
    () => kernels.axpy(0, parameters, gradients),
  ]
  const [update = 0, add = 0] = yield* inSamples(passes, run, budgetMs.pass)
  yield comm.start({ kind: 'barrier' }, atOnce)
  const sustainedSeconds = median([yield* meanSeconds(run), yield* meanSeconds(run), yield* meanSeconds(run)])

  const overlap = yield* probeOverlap(rank, beside, curves.allReduce, { run, seconds: sustainedSeconds })
  beside.close()
  const place = { rank: rank.rank, hostname: rank.host, host: comm.hostOf[rank.rank]! }
  return { ...place, ...memory, passes: { update, add }, sustainedSeconds, curves, overlap }
}

/**
 * The median time of each work, as a multiple of that of the sample. A shared core changes its speed within seconds, so each round times
 * the sample again. It runs twice, because the works have evicted it from the cache.
 */
function* inSamples(works: readonly Work[], sample: Work, forMs: number): RankTask<number[]> {
  const [, ofSample, ...times] = yield* ownSeconds([sample, sample, ...works], forMs)
  return times.map((each) => median(each.map((seconds, round) => seconds / ofSample![round]!)))
}

/** The times of each work, without the time in which the thread waited for a core. The first round only warms up. */
function* ownSeconds(works: readonly Work[], forMs: number): RankTask<number[][]> {
  const times = works.map((): number[] => [])
  const end = performance.now() + forMs
  for (let n = 0; n < 4 || (n < 200 && performance.now() < end); n++) {
    for (const [k, work] of works.entries()) {
      const [queued, from] = [queuedSeconds(), performance.now()]
      const running = work()
      if (running) yield running
      const took = (performance.now() - from) / 1000
      const waited = queuedSeconds() - queued
      if (n > 0) times[k]!.push(waited < took ? took - waited : took)
    }
  }
  return times
}

function* meanSeconds(run: OpenPiece['run']): RankTask<number> {
  const from = performance.now()
  let count = 0
  for (; count === 0 || performance.now() - from < budgetMs.window; count++) yield run()
  return (performance.now() - from) / 1000 / count
}

/** Computes for as long as a sum takes, once before the sum and once during it. Without a spare core, the second way saves little. */
function* probeOverlap(
  { comm }: Rank,
  beside: OverlapQueue,
  sums: Curve,
  sample: { readonly run: OpenPiece['run']; readonly seconds: number },
): RankTask<Findings['overlap']> {
  const [short, long] = [sums[0]!, sums.find(({ seconds }) => seconds > 0.008) ?? sums.at(-1)!]
  const runs = Math.ceil(long.seconds / sample.seconds)
  const timed = (bytes: number, before: number, during: number): RankTask<number> =>
    commonSeconds(comm, function* () {
      for (let n = 0; n < before; n++) yield sample.run()
      beside.post(bytes / 4)
      for (let n = 0; n < during; n++) yield sample.run()
      yield beside.join()
    })
  const handOverSeconds = Math.max(0, (yield* timed(short.bytes, 0, 0)) - short.seconds)
  const saved = (yield* timed(long.bytes, runs, 0)) - (yield* timed(long.bytes, 0, runs))
  return { handOverSeconds, unhidden: Math.min(1, Math.max(0, 1 - saved / long.seconds)) }
}
