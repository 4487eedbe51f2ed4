/** Completes the job of a site with the settings that depend on its own rows. */
import { countOf } from '../../data/rows/row-numbers.ts'
import type { Job, RoleJob } from '../../engine/job/job.ts'
import type { RowPrivacy } from '../../engine/privacy/private-steps.ts'
import type { LearningInput } from '../../engine/roles/local-training.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { Sum } from './site-attempt.ts'

/** @param persons - The person of each training row */
export function ownJob(planned: Job, rank: number, persons: Uint32Array | undefined, rowPrivacy: RowPrivacy | undefined): Job {
  const job = { ...planned, rows: { ...planned.rows, owners: { ...planned.rows.owners!, persons } } }
  if (job.kind !== 'roles') return job
  return { ...job, input: { ...job.input, ...(rowPrivacy ? { rowPrivacy } : withOwnBatch(job, rank)) } }
}

/** The loss of a language model is a mean over tokens, so a site with longer answers needs a higher weight. All sites must call this. */
export async function withShareOfTokens(job: Job, { target }: Dataset, sum: Sum): Promise<Job> {
  // A federated system weighs its clients by their rows, also without sites.
  if (job.kind === 'roles') return job
  const { length: own } = target!.values.filter((token) => token >= 0)
  const [total = 0] = await sum(Float64Array.of(own))
  return { ...job, rows: { ...job.rows, owners: { ...job.rows.owners!, share: own / Math.max(1, own, total) } } }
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
