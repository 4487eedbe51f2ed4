import { sumOf } from '../../base/sums.ts'
import { formatBytes } from '../../base/text/format.ts'
import { upTo } from '../../base/up-to.ts'
import { layOutProcess } from '../../engine/rows/row-layout.ts'
import { ParameterShard } from '../../engine/sharding/parameter-shard.ts'
import { trainingNeeds } from '../../engine/trainer/train-rank.ts'
import { rankWorkingBytes } from '../launch/backend-bytes.ts'
import type { MeasuredHost } from './measure-hosts.ts'
import type { SpreadJob } from './piece-costs.ts'

/** The backend and the garbage of a process, which an idle one lacks. */
const processBytes = 70 * 2 ** 20

/** The memory of a job, as shares of the free memory on the hosts where these shares are largest. */
export interface HostLoad {
  /** Of the arrays, whose sizes are exact. */
  readonly certain: number
  /** With an estimate for the backend and for MPI. */
  readonly likely: number
  readonly bytes: number
  readonly text: string
}

export function hostLoad({ job, workers }: SpreadJob, hosts: readonly MeasuredHost[], threadsPerProcess: number): HostLoad {
  const loads = hosts.map(({ name, ranks, freeBytes }) => {
    const processes = upTo(ranks.length / threadsPerProcess).map((at) => ranks.slice(at * threadsPerProcess, (at + 1) * threadsPerProcess))
    const arrays = sumOf(processes.map((own) => layOutProcess(trainingNeeds(job, { ranks: own, worldSize: workers })).usedBytes))
    const bytes = arrays + processes.length * processBytes + sumOf(ranks.map((rank) => temporaryBytes({ job, workers }, rank)))
    const text = `needs about ${formatBytes(bytes)} on ${name}, which has ${formatBytes(freeBytes)} free`
    return { certain: arrays / freeBytes, likely: bytes / freeBytes, bytes, text }
  })
  const fullest = loads.reduce((a, b) => (b.likely > a.likely ? b : a))
  return { ...fullest, certain: Math.max(...loads.map(({ certain }) => certain)) }
}

/** The activations, and copies of the largest weight and of its gradient. */
function temporaryBytes({ job, workers }: SpreadJob, rank: number): number {
  const { ranges } = new ParameterShard(job.program, job.layout, rank, workers).layout
  return rankWorkingBytes(job, workers, rank) + 8 * Math.max(0, ...ranges.map(({ length }) => length))
}
