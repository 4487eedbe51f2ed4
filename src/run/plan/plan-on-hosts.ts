/** Predicts the systems on real hosts, from one short start of workers there. */
import { warn } from '../../base/warn.ts'
import { bindBatch } from '../../nn/graph/bind.ts'
import { planKey } from '../../nn/runtime/choice/plan-cache.ts'
import type { Spread } from '../launch/spread.ts'
import { type Candidate, type Candidates, learnsAsOne, type LeftOut } from './candidates.ts'
import { linksOf } from './exchange-times.ts'
import { hostForecast } from './host-forecast.ts'
import { hostLoad } from './host-load.ts'
import { type Cluster, measureHosts, type MeasuredHost } from './measure-hosts.ts'
import { affordable, type Piece, piecesOf } from './piece-costs.ts'
import type { Plan, PlanOptions, PlanSpec } from './plan.ts'
import type { Turns } from './probe-rank.ts'
import { rankWays } from './rank-ways.ts'

/** A system is timed unless its first estimate exceeds the best one by this factor. */
const promising = 2

export async function planOnHosts(spec: PlanSpec, found: Candidates, spread: Spread, { signal }: PlanOptions): Promise<Plan> {
  const { solo } = found
  const pieces = sharedPieces([solo, ...found.candidates])
  const forecast = (each: Candidate, cluster: Cluster) => hostForecast(each, pieces.get(each)!, cluster, signal)
  let fitting = found

  async function chooseTurns(cluster: Cluster): Promise<Turns> {
    fitting = withinMemory(found, cluster.hosts, spread.threadsPerProcess)
    const estimates = new Map<Candidate, number>()
    for (const each of fitting.candidates.filter(({ system }) => learnsAsOne(system)))
      estimates.set(each, (await forecast(each, cluster)).seconds)
    const most = promising * Math.min(...estimates.values())
    const best = [...estimates].sort(([, a], [, b]) => a - b).flatMap(([each, seconds]) => (seconds <= most ? [each] : []))
    const freeBytes = Math.min(...cluster.hosts.map((host) => Math.min(host.freeBytes, spread.memory ?? Infinity) / host.ranks.length))
    const turns = [...best, solo].map((each) => affordable([...pieces.get(each)!.values()], freeBytes))
    return turns.filter((turn, at) => turn.some((piece) => !turns.slice(0, at).some((earlier) => earlier.includes(piece))))
  }

  const cluster = await measureHosts(solo.job, spread, chooseTurns, { ...spec, signal })
  const { latencySeconds, secondsPerByte } = linksOf(cluster.curves)
  return {
    ...(await rankWays(fitting, (each) => forecast(each, cluster))),
    hosts: cluster.hosts.map(({ name, ranks, freeBytes, slowness }) => ({ name, workers: ranks.length, freeBytes, speed: 1 / slowness })),
    links: { latencyMs: 1000 * latencySeconds, bandwidthBytesPerS: 1 / secondsPerByte },
  }
}

/** The subgraphs of each system. Equal ones are one object, so that noise cannot separate systems that compute the same. */
function sharedPieces(candidates: readonly Candidate[]): Map<Candidate, Map<string, Piece>> {
  const known = new Map<string, Piece>()
  const shared = (piece: Piece): Piece => {
    const key = planKey(bindBatch(piece.graph, piece.rows), 1, '')
    if (!known.has(key)) known.set(key, piece)
    return known.get(key)!
  }
  return new Map(candidates.map((each) => [each, new Map([...piecesOf(each)].map(([name, piece]) => [name, shared(piece)]))]))
}

/** Leaves out the systems that are unlikely to fit. If that is true of all exact ones, the smallest stays, unless it cannot fit. */
export function withinMemory(found: Candidates, hosts: readonly MeasuredHost[], threadsPerProcess: number): Candidates {
  const loads = found.candidates.map((each) => ({ each, ...hostLoad(each, hosts, threadsPerProcess) }))
  const [smallest] = loads.filter(({ each, certain }) => learnsAsOne(each.system) && certain <= 1).sort((a, b) => a.likely - b.likely)
  if (smallest && smallest.likely > 1)
    warn(`memory: even ${smallest.each.system.id} ${smallest.text} (add hosts, or use fewer workers on that one)`)
  const tooLarge = loads.filter((load) => load.likely > 1 && load !== smallest)
  const candidates = loads.filter((load) => !tooLarge.includes(load)).map(({ each }) => each)

  const alone = hostLoad(found.solo, [{ ...hosts[0]!, ranks: [0] }], 1)
  if (alone.likely > 1 && !found.leftOut.some(({ system }) => system === found.solo.system.id))
    tooLarge.push({ each: found.solo, ...alone })
  const leftOut = tooLarge.map(
    ({ each, text, bytes }): LeftOut => ({ system: each.system.id, reason: `memory: ${text}`, neededBytes: bytes }),
  )
  return { ...found, candidates, leftOut: [...found.leftOut, ...leftOut] }
}
