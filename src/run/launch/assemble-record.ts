import { present } from '../../base/present.ts'
import { pick } from '../../engine/records/pick.ts'
import type { LaunchResult } from '../../fabric/launch.ts'
import { mergeTraffic } from '../../fabric/wrappers/counting.ts'
import type { MetricRow, RankRecord, RunRecord, TraceEvent } from '../../engine/records/record.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'

/** The outcome of one start of the workers. */
export type Launched = LaunchResult<RankResult>

/** The parts of a record that the workers have measured. @param earlier - The traffic of the workers before each restart */
export function assembleRecord(launched: Launched, earlier: Launched['traffic']): Pick<RunRecord, 'ranks' | 'traffic' | 'trace'> {
  const split = splitExchange(launched.results)
  const ranks = launched.usage.map((usage, rank): RankRecord => {
    const result = launched.results[rank]
    const times = split[rank]
    const error = launched.rankErrors[rank]
    return {
      rank,
      host: usage.host,
      pid: usage.pid,
      steps: result?.steps ?? 0,
      trainSeconds: result?.trainSeconds ?? 0,
      computeSeconds: result?.computeSeconds ?? 0,
      communicateSeconds: (result?.exchangeSeconds ?? 0) * (times?.communicateShare ?? 0),
      waitSeconds: (result?.exchangeSeconds ?? 0) * (1 - (times?.communicateShare ?? 0)),
      otherSeconds: result?.otherSeconds ?? 0,
      queuedSeconds: result?.queuedSeconds ?? 0,
      ...present({ operations: launched.traffic[rank]?.faultOperations }),
      cpuSeconds: usage.cpuSeconds,
      peakRssBytes: usage.peakRssBytes,
      ...(result && pick(result, 'staleness', 'blockReads')),
      stepTimes: times?.steps ?? [],
      ...(error ? { error } : {}),
    }
  })
  const trace = splitTrace(launched.results.map((result) => result?.trace ?? []))
  return { ranks, traffic: mergeTraffic(...earlier, ...launched.traffic), trace }
}

/**
 * Sorts rows by step, because snapshots are scored after the run. Rows of the same step keep their order. Their times are no guide, because
 * the train clock excludes everything but training and may go back.
 */
export function inOrder(rows: readonly MetricRow[]): MetricRow[] {
  return [...rows].sort((a, b) => a.step - b.step)
}

interface SplitTimes {
  /** [step, compute, communicate, wait] */
  readonly steps: readonly (readonly [number, number, number, number])[]
  /** The fraction of the exchange time that was spent on transfers. */
  readonly communicateShare: number
}

/**
 * Splits each worker's exchange time into transfer and waiting. The worker that arrives last does not wait, so the shortest exchange of a
 * step is the transfer time, and the rest is waiting. A role that has no step in common with another worker compares the totals instead.
 */
function splitExchange(results: readonly (RankResult | undefined)[]): (SplitTimes | undefined)[] {
  const [shortest, common] = [new Map<number, number>(), new Set<number>()]
  for (const [step, , exchange] of results.flatMap((result) => result?.stepTimes ?? [])) {
    if (shortest.has(step)) common.add(step)
    shortest.set(step, Math.min(shortest.get(step) ?? Number.POSITIVE_INFINITY, exchange))
  }
  const leastTotal = Math.min(...results.flatMap((each) => (each ? [Math.max(0, each.exchangeSeconds - (each.idleSeconds ?? 0))] : [])))
  return results.map((result) => {
    if (result === undefined) return undefined
    const isApart = result.idleSeconds !== undefined && result.exchangeSeconds > 0 && !result.stepTimes.some(([step]) => common.has(step))
    const share = isApart ? leastTotal / result.exchangeSeconds : 1
    let moved = 0
    let exchanged = 0
    const steps = result.stepTimes.map(([step, compute, exchange]) => {
      const communicate = share * (shortest.get(step) ?? exchange)
      moved += communicate
      exchanged += exchange
      return [step, compute, communicate, exchange - communicate] as const
    })
    return { steps, communicateShare: exchanged > 0 ? moved / exchanged : share }
  })
}

/** Splits each traced collective into the wait for the last worker and the transfer. */
function splitTrace(traces: readonly (readonly TraceEvent[])[]): TraceEvent[] {
  const shortest = new Map<string, number>()
  const keyed = traces.map((events) => {
    const seen = new Map<string, number>()
    return events.map((event) => {
      const place = `${event.args?.step} ${event.name}`
      const nth = (seen.get(place) ?? 0) + 1
      seen.set(place, nth)
      const key = `${place} ${nth}`
      if (event.cat === 'communicate') shortest.set(key, Math.min(shortest.get(key) ?? Number.POSITIVE_INFINITY, event.dur))
      return { event, key }
    })
  })
  return keyed.flat().flatMap(({ event, key }): TraceEvent[] => {
    const moving = shortest.get(key)
    if (event.cat !== 'communicate' || moving === undefined || moving >= event.dur) return [event]
    const waiting = event.dur - moving
    return [
      { ...event, cat: 'wait', dur: waiting },
      { ...event, ts: event.ts + waiting, dur: moving },
    ]
  })
}
