/** Completes the job of a site with the settings that depend on its own rows. */
import { countOf } from '../../data/rows/row-numbers.ts'
import type { Job, RoleJob } from '../../engine/job/job.ts'
import type { RowPrivacy } from '../../engine/privacy/private-steps.ts'
import type { LearningInput } from '../../engine/roles/local-training.ts'

/** @param persons - The person of each training row */
export function ownJob(planned: Job, rank: number, persons: Uint32Array | undefined, rowPrivacy: RowPrivacy | undefined): Job {
  const job = { ...planned, rows: { ...planned.rows, owners: { ...planned.rows.owners!, persons } } }
  if (job.kind !== 'roles') return job
  return { ...job, input: { ...job.input, ...(rowPrivacy ? { rowPrivacy } : withOwnBatch(job, rank)) } }
}

/**
 * The batch of a federated request is that of a site of average size. All sites take about the same number of steps, because a large one
 * would otherwise count twice: by its weight, and by its longer update (Wang et al., Tackling the objective inconsistency problem, 2020).
 */
function withOwnBatch({ input, rows: { rows, blocks } }: RoleJob, rank: number): LearningInput {
  const { learning }: LearningInput = input
  if (!learning) return {}
  const steps = Math.ceil(rows / blocks.length / learning.batchSize)
  return { learning: { ...learning, batchSize: Math.ceil(countOf(blocks[rank]!) / steps) } }
}
