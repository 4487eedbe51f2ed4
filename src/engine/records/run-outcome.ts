/** Reads from a record whether the run lost a worker, and which score it was meant to reach. */
import { counted } from '../../base/text/format.ts'
import { shownText } from '../../base/text/fault-text.ts'
import type { ErrorCode } from '../../base/errors.ts'
import type { Replacement, Restart, RunConfig, RunRecord } from './record.ts'

/** The outcome of a run that lost a worker. `level` is 3 if it continued, 2 if it can resume, 1 if it ended with a typed error, else 0. */
export interface RankLoss {
  /** The ranks of the lost workers, as far as the record names them. */
  readonly ranks: readonly number[]
  readonly injected: boolean
  readonly level: 0 | 1 | 2 | 3
  /** Present if the worker ended before its injected fault was due, so that the run says nothing about losses. */
  readonly isMissed?: boolean
  /** The step at which the run ended. `plannedSteps` is 0 if unknown. */
  readonly step: number
  readonly plannedSteps: number
  readonly message?: string
  readonly checkpoint?: string
  readonly replaced?: readonly Replacement[]
  /** The cost of all restarts after losses. */
  readonly recovery?: Pick<Restart, 'repeatedSteps' | 'delaySeconds'>
}

const lossCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['PEER_LOST', 'RANK_FAILED', 'COLLECTIVE_TIMEOUT'])

/** True when faults were injected on purpose (`options.fault` or `options.faults`). */
export function isFaulty(config: RunConfig): boolean {
  return injectedFaults(config).length > 0
}

interface Fault {
  readonly rank?: number
  readonly kind: string
  readonly factor?: number
}

function injectedFaults(config: RunConfig): Fault[] {
  const option = config.options.faults ?? config.options.fault
  const list = Array.isArray(option) ? option : option === undefined || option === null || option === false ? [] : [option]
  return list.map((fault: unknown) => {
    if (typeof fault === 'object' && fault !== null) {
      const { rank, kind, factor } = fault as Record<string, unknown>
      return { kind: String(kind ?? 'crash'), ...(typeof rank === 'number' ? { rank } : {}), ...(typeof factor === 'number' && { factor }) }
    }
    return { kind: String(fault) }
  })
}

/** `rank 1 slowed 3 ×`, if all injected faults only slow workers down. */
export function slowdownOf(config: RunConfig): string | undefined {
  const faults = injectedFaults(config)
  if (faults.length === 0 || !faults.every(({ kind }) => kind.startsWith('slow'))) return undefined
  return faults.map(({ rank = '?', factor }) => `rank ${rank} slowed${factor === undefined ? '' : ` ${factor} ×`}`).join(', ')
}

/** The outcome of a run that lost a worker; undefined if it lost none. A slow worker does not count as lost. */
export function rankLoss(record: RunRecord): RankLoss | undefined {
  const { config, summary } = record
  const faults = injectedFaults(config).filter((fault) => !fault.kind.startsWith('slow'))
  const failedByLoss = summary.status === 'failed' && summary.error !== undefined && lossCodes.has(summary.error.code)
  const { replaced } = summary
  const recovery = costOf(summary.restarts?.filter(({ kind }) => kind === 'lost') ?? [])
  if (faults.length === 0 && !failedByLoss && !replaced && !recovery) return undefined
  if (summary.status === 'interrupted') return undefined
  const named = summary.error ? ranksIn(summary.error.details) : [...new Set(replaced?.map(({ rank }) => rank))]
  const resumable = summary.status === 'failed' && summary.checkpoint !== undefined
  const hasEnded = ({ rank = -1 }: Fault): boolean => record.ranks[rank]?.operations !== undefined && !record.ranks[rank].error
  const isMissed = summary.status === 'done' && !replaced && !recovery && faults.every(hasEnded)
  return {
    ...(isMissed && { isMissed }),
    ranks: named.length > 0 ? named : faults.flatMap((fault) => (fault.rank === undefined ? [] : [fault.rank])),
    injected: faults.length > 0,
    level: summary.status === 'done' ? 3 : resumable ? 2 : summary.error ? 1 : 0,
    step: summary.steps,
    plannedSteps: config.preflight.steps,
    ...(summary.error ? { message: summary.error.message } : {}),
    ...(resumable && summary.checkpoint !== undefined ? { checkpoint: summary.checkpoint } : {}),
    ...(replaced && { replaced }),
    ...(recovery && { recovery }),
  }
}

function costOf(restarts: readonly Restart[]): RankLoss['recovery'] {
  const total = (field: 'repeatedSteps' | 'delaySeconds'): number => restarts.reduce((sum, restart) => sum + restart[field], 0)
  return restarts.length === 0 ? undefined : { repeatedSteps: total('repeatedSteps'), delaySeconds: total('delaySeconds') }
}

/** The end of a sentence, such as ` (0 steps repeated, 2.8 s)`. It is empty without a restart. */
export function costText(cost: RankLoss['recovery']): string {
  return cost ? ` (${counted(cost.repeatedSteps, 'step')} repeated, ${cost.delaySeconds.toFixed(1)} s)` : ''
}

/** Describes a restart in one line. */
export function restartText(restart: Restart): string {
  return `${restart.cause} at step ${restart.step}; continuing with ${counted(restart.workers, 'worker')}${costText(restart)}`
}

/** Says in one line who was replaced, when and why. */
export function replacementText({ rank, step, seconds, cause, restartedAt }: Replacement): string {
  const how = restartedAt === undefined ? '' : `, and all workers restarted from step ${restartedAt}`
  return `rank ${rank} was replaced after step ${step}, at ${seconds.toFixed(1)} s${how}: ${shownText(cause)}`
}

function ranksIn(details: Readonly<Record<string, unknown>> | undefined): number[] {
  const ranks = details?.ranks
  if (Array.isArray(ranks)) return ranks.filter((rank): rank is number => typeof rank === 'number')
  return typeof details?.rank === 'number' ? [details.rank] : []
}

/** The score of the main metric that `until` asks for: `{ accuracy: 0.98 }`, `{ metric: 0.98 }` or `'accuracy=0.98'`. */
export function declaredTarget(config: RunConfig): number | undefined {
  const until = config.options.until
  if (typeof until === 'string') {
    const [name, value] = until.split('=')
    return (name === config.metric.name || name === 'metric') && Number.isFinite(Number(value)) ? Number(value) : undefined
  }
  if (typeof until !== 'object' || until === null) return undefined
  const { metric, [config.metric.name]: named } = until as Record<string, unknown>
  const target = named ?? metric
  return typeof target === 'number' && Number.isFinite(target) ? target : undefined
}
