/** The companion is a thread of worker 0, so records and errors count it as a part of rank 0. */
import type { ErrorJSON } from '../../base/errors.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'
import { ranksText } from '../../fabric/core/progress.ts'
import type { FabricName } from '../../fabric/launch.ts'
import { mergeTraffic } from '../../fabric/wrappers/counting.ts'
import type { Launched } from './assemble-record.ts'

/** Returns the outcome by worker. The messages between rank 0 and its companion become links from 0 to 0. */
export function foldCompanion(launched: Launched, fabric: FabricName): Launched {
  const { results, error, loss } = launched
  const companion = results.length - 1
  const workersOf = (ranks: readonly number[]): number[] => [...new Set(ranks.map((rank) => rank % companion))].sort((a, b) => a - b)
  const folded = <T>(all: readonly T[], join: (first: T, last: T) => T): T[] => [join(all[0]!, all[companion]!), ...all.slice(1, companion)]

  function renamed({ code, message, details }: ErrorJSON): ErrorJSON {
    const ranks = details['ranks'] as readonly number[] | undefined
    return {
      code,
      message: ranks?.includes(companion) ? message.replace(ranksText(ranks), ranksText(workersOf(ranks))) : message,
      details: { ...details, ...(ranks && { ranks: workersOf(ranks) }), ...(details['rank'] === companion && { rank: 0 }) },
    }
  }

  const traffic = launched.traffic.map(
    (each) => each && { ...each, links: each.links.map((link) => ({ ...link, from: link.from % companion, to: link.to % companion })) },
  )
  // On the other fabrics, the CPU time of each already includes the other's.
  const countsThreads = fabric === 'threads' || fabric === 'hybrid'
  return {
    results: folded(results, (first, last) => (first && last ? withWorkOf(first, last) : first)),
    traffic: folded(traffic, mergeTraffic),
    usage: folded(launched.usage, (first, last) => ({ ...first, cpuSeconds: first.cpuSeconds + (countsThreads ? last.cpuSeconds : 0) })),
    rankErrors: folded(launched.rankErrors, (first, last) => first ?? last).map((each) => each && renamed(each)),
    lost: launched.lost.filter((rank) => rank !== companion),
    ...(error && { error: renamed(error) }),
    ...(loss && { loss: { ...loss, ranks: workersOf(loss.ranks) } }),
  }
}

/** Rank 0 waits while its companion computes, so that time moves from exchange to computing. */
function withWorkOf(first: RankResult, companion: RankResult): RankResult {
  const seconds = Math.min(companion.computeSeconds, first.exchangeSeconds)
  const share = seconds > 0 ? seconds / first.exchangeSeconds : 0
  return {
    ...first,
    computeSeconds: first.computeSeconds + seconds,
    exchangeSeconds: first.exchangeSeconds - seconds,
    idleSeconds: Math.max(0, (first.idleSeconds ?? 0) - seconds),
    stepTimes: first.stepTimes.map(([step, compute, exchange]) => [step, compute + share * exchange, (1 - share) * exchange]),
  }
}
