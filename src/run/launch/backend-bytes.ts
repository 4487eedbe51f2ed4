/** The memory that a worker needs outside its segments. */
import { sumOf } from '../../base/sums.ts'
import { largeModelBytes } from '../../data/disk/disk-arrays.ts'
import { frameRows } from '../../engine/buffers/buffers.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { isApart } from '../../engine/parameters/layout.ts'
import { runsOf } from '../../engine/program/frames.ts'
import { distinctRanks } from '../../engine/program/representatives.ts'
import { hasHugeRows } from '../../engine/rows/row-plan.ts'
import { isSpread } from '../../engine/sharding/parameter-shard.ts'
import { workingBytes } from '../../nn/graph/working-bytes.ts'
import { slotNames } from '../../nn/optimizer-spec.ts'
import type { Spread } from './spread.ts'

/** The code of oneDNN and of the compiled subgraphs in one process, measured on Linux. */
const codeBytes = 40 * 2 ** 20

/** The backend and the collectives each make a temporary copy of a weight or of its gradient. */
const weightCopies = 2

export function isLargeAndSplit({ layout, program }: TrainJob, workers: number): boolean {
  return 4 * layout.wholeLength >= largeModelBytes && isSpread(program, workers)
}

/** The intermediate values of the largest subgraph of a rank. */
export function rankWorkingBytes(job: TrainJob, workers: number, rank: number): number {
  const runs = [...new Set(runsOf(job.program, rank, frameRows(job, workers, rank)).values())]
  return Math.max(0, ...runs.map(({ graph, start, end }) => workingBytes(graph, end - start)))
}

/** The intermediate values of a step in the fullest worker. A GPU keeps them in its own memory. */
export function stepBytes(job: TrainJob, { workers, fabric }: Spread): number {
  if (fabric === 'virtual' || job.driverPlan?.driver === 'xla') return 0
  return Math.max(...distinctRanks(job.program, workers).map((rank) => rankWorkingBytes(job, workers, rank)))
}

/** The weights that a worker on a GPU holds outside its segment. It never touches its gradients there, except for the first check. */
function plainBytes({ layout, isOneStep, optimizer, keepBest }: TrainJob): number {
  const apart = sumOf(layout.ranges.filter((range) => isApart(range, layout)).map(({ length }) => length))
  return 4 * (apart + (isOneStep ? layout.wholeLength * (1 + slotNames(optimizer).length + Number(keepBest)) : 0))
}

/** Code and copies of weights, for each worker of a large split model or of huge rows. In other runs, they fit into the idle memory. */
export function backendBytes(job: TrainJob, { workers, threadsPerProcess, fabric }: Spread): number {
  if (fabric === 'virtual' || !(isLargeAndSplit(job, workers) || hasHugeRows(job.rows))) return plainBytes(job)
  const largestBytes = 4 * Math.max(...job.layout.ranges.map(({ length }) => length))
  return plainBytes(job) + codeBytes / threadsPerProcess + weightCopies * largestBytes
}
