/**
 * A classical job on the ranks of a fabric: rows in the data segment, a learner on this rank's block of them, its statistic in the model segment.
 * @packageDocumentation
 */
import type { Prepared, ProcessInfo, RankEnvironment, RankTask } from '../../fabric/launch.ts'
import { kernelsFor } from '../../kernels/load.ts'
import type { F64 } from '../../memory/dtype.ts'
import type { Handle } from '../../memory/handle.ts'
import { Region } from '../../memory/region.ts'
import type { Segment } from '../../memory/segment.ts'
import { type Allocate, countBytes } from '../buffers/buffers.ts'
import { execute, wait } from '../program/executor.ts'
import type { CodeReference, FitJob } from '../job/job.ts'
import { programHash } from '../program/program.ts'
import { attachRows, type PlacedInfo, placedRange, placeRows } from '../rows/rank-rows.ts'
import { copiedOfRows, copiedState, type RankResult } from '../job/rank-result.ts'
import { largestBlock, type RowBlock } from '../rows/row-plan.ts'
import type { ProcessNeeds } from '../rows/row-layout.ts'
import type { LearnerShape, StatisticLearner } from './statistic.ts'
import { StatisticMachine } from './statistic-machine.ts'
import { StepClock } from '../program/step-clock.ts'

/** Wishes behind the statistic: stop and save. */
const wishes = 2

/** Finds the learner that a job names: in the package's table, or in a file that whoever started this process allowed. */
export type FindLearner = (name: CodeReference) => Promise<StatisticLearner>

/** Places rows and counts bytes; once per process. */
export async function prepareFit(job: FitJob, process: ProcessInfo, findLearner: FindLearner): Promise<Prepared> {
  return await placeRows(fitNeeds(job, process, await findLearner(job.learner)), process)
}

/** The memory that one process needs for a job. */
export function fitNeeds(job: FitJob, process: Pick<ProcessInfo, 'ranks' | 'worldSize'>, learner: StatisticLearner): ProcessNeeds {
  const shape = shapeOf(job, process.worldSize)
  const stagingBytes = countBytes((allocate) => learner.layOut?.(shape, allocate))
  const bytesPerRank = countBytes((allocate) => layOutStatistic(learner, shape, allocate))
  return {
    what: job.rows.name,
    sets: { own: learner.rows === 'own' ? { ...job, ranks: process.ranks } : job },
    stagingBytes: process.ranks.map(() => stagingBytes),
    sharedBytes: 0,
    bytesPerRank,
    keepsNumbers: learner.takesPasses === undefined,
  }
}

/** One rank, from its rows to its result. */
export function* runFit(rank: RankEnvironment<FitJob>, findLearner: FindLearner): RankTask<RankResult> {
  const { job, worldSize } = rank
  const info = rank.info as PlacedInfo<{ own: unknown }>
  const learner = (yield findLearner(job.learner)) as StatisticLearner
  const segment = rank.segments.data as Segment
  const data = attachRows(info.held.own, segment, rank.rank)
  const shape = shapeOf(job, worldSize)
  const stage = info.staging[rank.rank] as Handle
  const region = new Region(segment, stage.byteOffset, stage.length, `staging of rank ${rank.rank}`)
  const memory = learner.layOut?.(shape, (...of) => region.allocate(...of))
  const summed = layOutStatistic(learner, shape, (...of) => rank.allocate(...of))
  const { blocks } = job.rows
  const range = placedRange(blocks[rank.rank] as RowBlock, data)
  const kernels = kernelsFor(segment)
  const statistic = summed.subarray(0, summed.length - wishes)
  const context = { ...shape, rank: rank.rank, seed: job.seed, data, range, blocks, kernels, memory, statistic }
  // One per cent of the rows, discarded: kernels are compiled in earnest and caches are warm before the clock starts.
  learner
    .open({ ...context, range: { start: range.start, end: range.start + Math.ceil((range.end - range.start) / 100) } })
    .localStat('body')
  const opened = learner.open(context)
  yield* wait(rank.comm.agree(`${job.version} ${programHash(job.program)} ${job.data.hash}`))
  const clock = new StepClock(() => rank.now(), rank.rank, job.maxSteps)
  const machine = new StatisticMachine(job, rank, opened, summed, data.rows, clock)
  yield* execute(job.program, rank, machine)
  const { compute, exchange, other } = clock.totals
  return {
    steps: machine.step,
    interrupted: machine.interrupted,
    trainSeconds: clock.trainSeconds,
    computeSeconds: compute,
    exchangeSeconds: exchange,
    otherSeconds: other,
    stepTimes: clock.samples,
    trace: clock.trace,
    ...(rank.rank === 0 ? { state: copiedState(opened.state) } : {}),
    ...(opened.ofRows ? { ofRows: copiedOfRows(opened.ofRows) } : {}),
  }
}

function shapeOf({ rows: plan, options }: FitJob, worldSize: number): LearnerShape {
  return { rows: plan.rows, width: plan.width, worldSize, options, ownRows: largestBlock(plan), windowRows: plan.windowRows }
}

function layOutStatistic(learner: StatisticLearner, shape: LearnerShape, allocate: Allocate): F64 {
  return allocate('float64', learner.statisticLength(shape) + wishes, 'statistic')
}
