import { countBytes } from '../../base/memory/allocate.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { distinctRanks } from '../../engine/program/representatives.ts'
import { layOutRank, layOutShared, layOutStaging } from '../../engine/trainer/rank-memory.ts'
import { rankWorkingBytes } from '../launch/backend-bytes.ts'
import type { Simulated } from '../../engine/dry-run/simulate.ts'
import { type Candidate, type Candidates, learnsAsOne } from './candidates.ts'
import type { Plan, Way } from './plan.ts'

/** Simulates each system, and orders them by their speed. */
export async function rankWays(
  { workers, solo, candidates, leftOut }: Candidates,
  forecast: (candidate: Candidate) => Promise<Simulated>,
): Promise<Plan> {
  const alone = { ...wayOf(solo, await forecast(solo)), speedup: 1 }
  const [ways, others]: [Way[], Way[]] = [[], []]
  for (const each of candidates) {
    const way = wayOf(each, await forecast(each))
    const list = learnsAsOne(each.system) ? ways : others
    list.push({ ...way, speedup: way.rowsPerSecond / alone.rowsPerSecond })
  }
  for (const list of [ways, others]) list.sort((a, b) => b.speedup - a.speedup)
  return { workers, alone, ways, others, leftOut }
}

function wayOf({ system, job, workers }: Candidate, { seconds, busy, traffic }: Simulated): Omit<Way, 'speedup'> {
  const bytes = traffic.flatMap(({ links }) => links).reduce((sum, link) => sum + link.bytes, 0)
  const largest = traffic[0]?.links.toSorted((a, b) => b.bytes - a.bytes)[0]
  const algorithm = largest && traffic[0]?.phases[largest.phase]?.algorithm
  return {
    system: system.id,
    secondsPerStep: seconds / job.steps,
    rowsPerSecond: (job.globalBatchSize * job.steps) / seconds,
    busy: busy.reduce((sum, share) => sum + share, 0) / workers,
    memoryBytes: fullestRankBytes(job, workers),
    bytesPerStep: bytes / workers / job.steps,
    ...(algorithm && { algorithm }),
  }
}

/**
 * Peak memory of the largest worker: its batches, its flat arrays, its part of the shared memory, and the working memory of its largest
 * subgraph.
 */
export function fullestRankBytes(job: TrainJob, workers: number): number {
  const shared = countBytes((allocate) => layOutShared(job, workers, true, allocate)) / workers
  const bytes = distinctRanks(job.program, workers).map((rank) => {
    const own = countBytes((allocate) => {
      layOutStaging(job, rank, workers, allocate)
      layOutRank(job, rank, workers, true, allocate)
    })
    return own + rankWorkingBytes(job, workers, rank)
  })
  return shared + Math.max(...bytes)
}
