/**
 * Checks whether a step takes as long as its slowest worker, T = max(T_1, …, T_n):
 *
 *   T_rank = compute + communicate        a worker's own work
 *   T_step = train clock / steps          the duration of a step
 *
 *   T_step ──────────────────────────────────────────────┐
 *   │ max(T_rank)             │ waiting  │ outside        │
 *
 * `waiting` is the time that even the slowest worker waited, such as for latency. `outside` is the time between instructions, which counts
 * as neither work nor waiting. In asynchronous systems, workers have no common step. A single worker does not communicate, so its time in
 * collectives counts as `outside`.
 */
import { groupBy } from '../../base/group-by.ts'
import type { RunRecord } from './record.ts'
import { mean } from '../../base/statistics.ts'

/** The check of one run, in seconds; `residual` = (T_step − max(T_rank)) / T_step. */
export interface StepCheck {
  /** Number of steps that all workers sampled; 0 if only totals are known. */
  readonly sampledSteps: number
  readonly stepSeconds: number
  readonly slowestSeconds: number
  readonly waitSeconds: number
  readonly outsideSeconds: number
  readonly residual: number
  /** The worker that was slowest most often. `slowestShare` is the fraction of the sampled steps in which it was. */
  readonly slowestRank: number
  readonly slowestShare: number
  /** False if gradients were computed on stale parameters, in which case the workers have no common step. */
  readonly synchronous: boolean
}

/** Checks T_step = max(T_rank) on the sampled steps of a record. Returns undefined if no worker took a step. */
export function stepCheck(record: RunRecord): StepCheck | undefined {
  const steps = Math.max(0, ...record.ranks.map((rank) => rank.steps))
  const trainSeconds = record.summary.trainSeconds
  if (steps === 0 || !(trainSeconds > 0)) return undefined
  const stepSeconds = trainSeconds / steps
  const synchronous = !record.ranks.some((rank) => Object.keys(rank.staleness ?? {}).some((updates) => Number(updates) > 0))
  const sampled = perStep(record)
  const { own, elapsed, slowestRank, slowestShare } = sampled.length > 0 ? fromSteps(sampled) : fromTotals(record, steps)
  const waitSeconds = Math.max(0, elapsed - own)
  return {
    sampledSteps: sampled.length,
    stepSeconds,
    slowestSeconds: own,
    waitSeconds,
    outsideSeconds: stepSeconds - own - waitSeconds,
    residual: (stepSeconds - own) / stepSeconds,
    slowestRank,
    slowestShare,
    synchronous,
  }
}

interface RankTime {
  readonly rank: number
  readonly own: number
  readonly elapsed: number
}

/** The times of all workers, for each step that they all sampled. */
function perStep({ ranks, config }: RunRecord): RankTime[][] {
  const all = ranks.flatMap(({ rank, stepTimes }) =>
    stepTimes.map(([step, compute, moving, waiting]) => {
      const [communicate, wait] = config.workers === 1 ? [0, 0] : [moving, waiting]
      return { step, rank, own: compute + communicate, elapsed: compute + communicate + wait }
    }),
  )
  return groupBy(all, ({ step }) => step).filter((times) => times.length === ranks.length)
}

function slowestOf(times: readonly RankTime[]): RankTime {
  return times.reduce((slowest, time) => (time.own > slowest.own ? time : slowest))
}

/** `elapsed` is the longest mean step time of any worker, including waiting. Unlike a mean of maxima, it cannot exceed the train clock. */
function fromSteps(sampled: readonly RankTime[][]) {
  const byRank = (times: readonly RankTime[]) => groupBy(times, ({ rank }) => rank)
  const slowest = sampled.map(slowestOf)
  const wins = byRank(slowest).reduce((most, times) => (times.length > most.length ? times : most))
  return {
    own: mean(slowest.map((time) => time.own)),
    elapsed: Math.max(...byRank(sampled.flat()).map((times) => mean(times.map((time) => time.elapsed)))),
    slowestRank: wins[0].rank,
    slowestShare: wins.length / sampled.length,
  }
}

/** Without sampled steps, the totals give a lower bound, because the maximum of sums is at most the sum of maxima. */
function fromTotals(record: RunRecord, steps: number) {
  const totals = record.ranks.map((rank) => {
    const [communicate, wait] = record.config.workers === 1 ? [0, 0] : [rank.communicateSeconds, rank.waitSeconds]
    const own = (rank.computeSeconds + communicate) / steps
    return { rank: rank.rank, own, elapsed: own + wait / steps }
  })
  const slowest = slowestOf(totals)
  return { own: slowest.own, elapsed: Math.max(...totals.map((time) => time.elapsed)), slowestRank: slowest.rank, slowestShare: 1 }
}
