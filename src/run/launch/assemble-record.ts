import type { ErrorJSON } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import type { LaunchResult } from '../../fabric/launch.ts'
import { mergeTraffic } from '../../fabric/wrappers/counting.ts'
import type {
  MetricRow,
  RankRecord,
  Replacement,
  Restart,
  RunConfig,
  RunRecord,
  RunSummary,
  TraceEvent,
} from '../../engine/records/record.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'

/** The outcome of one start of the workers. */
export type Launched = LaunchResult<RankResult>

/** The driver's own observations of a run. */
export interface Observed {
  readonly config: RunConfig
  readonly metrics: readonly MetricRow[]
  /** The step, training time, total time and CPU time before the run was resumed. All are 0 in a new run. */
  readonly before: { readonly step: number; readonly seconds: number; readonly totalSeconds: number; readonly cpuSeconds: number }
  readonly checkpoint: string | undefined
  readonly replaced: readonly Replacement[]
  readonly restarts: readonly Restart[]
  /** The reports of the workers before each restart. */
  readonly earlier: readonly Pick<Launched, 'traffic' | 'usage'>[]
  /** The training time at which the last workers began. */
  readonly clockSeconds: number
  /** The user stopped the run during a restart. */
  readonly isInterrupted: boolean
  readonly totalSeconds: number
  /** Undefined if the steps differ in size. The metrics then give the samples. */
  readonly samplesPerStep: number | undefined
  /** CPU seconds of the driver's process during the run, if the workers are its threads. */
  readonly cpuSeconds: number | undefined
}

/** Combines the results of all workers into one record. */
export function assembleRecord(observed: Observed, launched: Launched): RunRecord {
  const { config, metrics } = observed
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
      ...(result?.staleness ? { staleness: result.staleness } : {}),
      ...(result?.blockReads === undefined ? {} : { blockReads: result.blockReads }),
      stepTimes: times?.steps ?? [],
      ...(error ? { error } : {}),
    }
  })
  const trace = splitTrace(launched.results.map((result) => result?.trace ?? []))
  const traffic = mergeTraffic(...[...observed.earlier, launched].flatMap((each) => each.traffic))
  return { config, summary: summarise(observed, launched), metrics, ranks, traffic, trace }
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

function summarise(observed: Observed, launched: Launched): RunSummary {
  const done = launched.results.filter((result): result is RankResult => result !== undefined)
  const failed: ErrorJSON | undefined = observed.isInterrupted ? undefined : launched.error
  const interrupted = observed.isInterrupted || done.some((result) => result.interrupted)
  const lastRow = observed.metrics.at(-1)
  const steps = Math.max(0, ...done.map((result) => result.steps), lastRow?.step ?? 0)
  const { before } = observed
  const usage = [...observed.earlier, launched].flatMap((each) => each.usage)
  const earlierSeconds = observed.clockSeconds - before.seconds
  const ownSeconds = Math.max(0, ...done.map((result) => earlierSeconds + result.trainSeconds), (lastRow?.time ?? 0) - before.seconds)
  const scores = observed.metrics.filter((row) => row.kind === 'evaluation')
  const score = scores.at(-1)
  const lastStep = observed.metrics.filter((row) => row.kind === 'step').at(-1)
  // A run without rows has no loss, because the steps of an agent report its return.
  const hasLoss = observed.config.rows > 0
  const finalLoss = score?.loss ?? (lastStep?.kind === 'step' && hasLoss ? lastStep.loss : undefined)
  const { facts, savingSeconds } = launched.results[0] ?? {}
  const samplesBefore = observed.metrics.filter(({ step }) => step <= before.step).at(-1)?.samples ?? 0
  const samples =
    observed.samplesPerStep === undefined ? (lastRow?.samples ?? 0) - samplesBefore : (steps - before.step) * observed.samplesPerStep
  return {
    status: failed ? 'failed' : interrupted ? 'interrupted' : 'done',
    ...(failed ? { error: failed } : {}),
    steps,
    epochs: lastRow?.epoch ?? 0,
    ...(before.step > 0 ? { resumedAt: before.step } : {}),
    ...(observed.replaced.length > 0 && { replaced: observed.replaced }),
    ...(observed.restarts.length > 0 && { restarts: observed.restarts }),
    trainSeconds: before.seconds + ownSeconds,
    totalSeconds: observed.totalSeconds,
    samplesPerSecond: ownSeconds > 0 ? Math.max(0, samples) / ownSeconds : 0,
    cpuSeconds: before.cpuSeconds + (observed.cpuSeconds ?? usage.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0)),
    peakRssBytes: usage.reduce((most, { peakRssBytes }) => Math.max(most, peakRssBytes), 0),
    ...(score ? { finalMetric: score.metric } : {}),
    ...(finalLoss === undefined || Number.isNaN(finalLoss) ? {} : { finalLoss }),
    ...(savingSeconds && observed.checkpoint !== undefined ? { savingSeconds } : {}),
    ...facts,
    ...(observed.checkpoint === undefined ? {} : { checkpoint: observed.checkpoint }),
  }
}

/** The largest number of metric rows in the record of an endless run. */
const mostHistoryRows = 2000

/**
 * Shortens the history of an endless run in place, if it is too long. It keeps at most a quarter of the limit for each kind of row, evenly
 * spaced by samples, and the last step.
 * @returns whether it has removed rows
 */
export function thinHistory(rows: MetricRow[]): boolean {
  const last = rows.at(-1)
  if (last === undefined || rows.length <= mostHistoryRows) return false
  const spacing = Math.max(1, last.samples) / (mostHistoryRows / 4)
  const due = { step: 0, evaluation: 0 }
  const kept = rows.filter(({ kind, step, samples }) => {
    if (samples < due[kind] && step !== last.step) return false
    due[kind] = samples + spacing
    return true
  })
  rows.splice(0, rows.length, ...kept)
  return true
}
