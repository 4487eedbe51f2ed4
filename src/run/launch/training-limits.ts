/** The limits that the batch and the memory set for the workers of a network. */
import { type AutoOptions, usefulWorkers } from './auto-workers.ts'
import { findSystem } from '../../systems/index.ts'
import { frameRows } from '../../engine/buffers/buffers.ts'
import { countBytes } from '../../base/memory/allocate.ts'
import { layOutFlat, layOutShared } from '../../engine/trainer/rank-memory.ts'
import { letterMemory } from '../../engine/program/replay-buffer.ts'
import { largestBlock } from '../../engine/rows/row-plan.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { MemoryError } from '../../base/errors.ts'
import { formatBytes } from '../../base/text/format.ts'
import { maximumSegmentBytes } from '../../base/memory/segment.ts'
import { trainingNeeds } from '../../engine/trainer/train-rank.ts'
import { type MemoryPlan, planMemory } from './plan-memory.ts'
import { rowOrderOf } from './same-rows.ts'
import type { TrainSpec } from '../options/spec.ts'
import { recipeOf, type TrainPlan } from '../prepare/train-plan.ts'
import { choosesOnHosts } from '../../fabric/host-choice.ts'
import { backendBytes, stepBytes } from './backend-bytes.ts'

/** With fewer rows of a batch, a worker would do little but communicate. */
const leastBatchRows = 4

/** Limits the workers that tutti chooses on hosts, unless the system scales the batch with them. */
export function withBatchLimit(spec: TrainSpec): TrainSpec & AutoOptions {
  if (!choosesOnHosts(spec)) return spec
  const system = findSystem(spec.system ?? 'bsp')
  if (system.kind === 'deep' && system.recipe) return spec
  return { ...spec, [usefulWorkers]: recipeOf({}, spec, {}, 1).globalBatchSize / leastBatchRows }
}

/** Returns the job as it will run, and its memory. @throws {MemoryError} if it does not fit */
export function trainingMemory(
  { job, spread }: Pick<TrainPlan, 'job' | 'spread'>,
  resume?: string,
): MemoryPlan & { readonly job: TrainJob } {
  requireModelFits(job, spread)
  const ofBackend = backendBytes(job, spread)
  return planMemory({
    job,
    system: job.model.name,
    spread,
    hasBackend: true,
    takesPasses: 'shuffled',
    prefersPasses: rowOrderOf(resume).inPasses === true,
    needsOf: trainingNeeds,
    heapBytes: (each) => orderBytes(each) + ofBackend,
    stepBytes: stepBytes(job, spread),
  })
}

/** A worker sorts its rows for every epoch, with four int32 for each row. */
function orderBytes({ rows: plan, partition }: TrainJob): number {
  return plan.windowRows === undefined ? 16 * (partition.kind === 'shared' ? plan.rows : largestBlock(plan)) : 0
}

/** @throws {MemoryError} if the buffers of the workers in one process do not fit into one segment */
export function requireModelFits(job: TrainJob, spread: Pick<TrainPlan['spread'], 'workers' | 'threadsPerProcess'>): void {
  const own = Array.from({ length: spread.workers }, (_, rank) =>
    countBytes((allocate) => {
      layOutFlat(job, rank, spread.workers, allocate)
      letterMemory(job.program, rank, frameRows(job, spread.workers, rank), allocate)
    }),
  )
  const shared = countBytes((allocate) => layOutShared(job, spread.workers, false, allocate))
  const perProcess = shared + Math.max(...own) * spread.threadsPerProcess
  if (perProcess > maximumSegmentBytes) {
    const ranks = spread.threadsPerProcess === 1 ? 'one worker' : `${spread.threadsPerProcess} workers in one process`
    throw new MemoryError(
      `memory: ${job.model.name} is too large for ${ranks} — expected at most ${formatBytes(maximumSegmentBytes)} of parameters, gradients and optimiser state, got ${formatBytes(perProcess)} (use a smaller model${spread.threadsPerProcess === 1 ? '' : ', or fewer workers per process'}, or split it over more processes with system fsdp and fabric mpi)`,
      { askedBytes: perProcess, freeBytes: maximumSegmentBytes },
    )
  }
}
