/** Simulates a job with the times that were measured on its hosts. */
import { sumOf } from '../../base/sums.ts'
import { type MeasuredRanks, simulate, type Simulated } from '../../engine/dry-run/simulate.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import type { Cost } from '../../engine/job/virtual-costs.ts'
import { instructionsOf } from '../../engine/program/program.ts'
import { passesOverZeros } from '../../engine/parameters/update-rule.ts'
import { exchangeSeconds, linksOf } from './exchange-times.ts'
import type { Cluster } from './measure-hosts.ts'
import { type Piece, pieceTimes, type SpreadJob } from './piece-costs.ts'

/** One worker runs on the fastest host. Batches and codecs keep their fixed costs. */
export async function hostForecast(
  { job, workers }: SpreadJob,
  pieces: ReadonlyMap<string, Piece>,
  { hosts, curves, overlap, secondsPerElement, timed }: Cluster,
  signal?: AbortSignal,
): Promise<Simulated> {
  const secondsOf = pieceTimes(timed)
  const costs: Record<string, Cost> = {
    ...job.costs,
    update: { perCall: 0, perUnit: secondsPerElement.update * updatedShare(job, workers) },
    add: { perCall: 0, perUnit: secondsPerElement.add },
    'hand over': { perCall: overlap.handOverSeconds, perUnit: 0 },
  }
  for (const [name, piece] of pieces) costs[`run ${name}`] = { perCall: 0, perUnit: secondsOf(piece) / piece.rows }
  if (workers === 1) return await simulate({ ...job, costs }, 1, linksOf(curves), signal)

  const machineOf: number[] = []
  for (const [host, { ranks }] of hosts.entries()) for (const rank of ranks) machineOf[rank] = host
  const measured: MeasuredRanks = {
    slowness: machineOf.map((host) => hosts[host]!.slowness),
    secondsOf: (operation, size) => exchangeSeconds(curves, workers, operation, size),
  }
  const simulated = (sumsBeside: boolean) =>
    simulate({ ...job, costs, sumsBeside }, workers, { ...linksOf(curves), machineOf }, signal, measured)
  const ideal = await simulated(true)
  if (![...instructionsOf(job.program)].some((each) => each.do === 'allReduce' && each.overlap)) return ideal
  const seconds = ideal.seconds + overlap.unhidden * ((await simulated(false)).seconds - ideal.seconds)
  return { ...ideal, seconds, busy: ideal.busy.map((share) => (share * ideal.seconds) / seconds) }
}

/** The share of the parameters that an update visits. Some optimisers skip the rows of a sparse table that no batch has read. */
function updatedShare({ sumPlan, layout, optimizer }: TrainJob, workers: number): number {
  const skipped = layout.ranges.map((range) => {
    const table = sumPlan?.tables.find(({ name }) => name === range.name)
    return table && passesOverZeros(optimizer, range) ? range.length - workers * table.lookups * table.width : 0
  })
  return 1 - sumOf(skipped) / layout.length
}
