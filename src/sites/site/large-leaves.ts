/** Boosting counts the rows of a leaf. With several rows for each person, a leaf needs more of them to have `leastCount` persons. */
import { upTo } from '../../base/up-to.ts'
import type { Job } from '../../engine/job/job.ts'
import { rowsByPerson } from '../../engine/privacy/private-steps.ts'
import type { RowOwners } from '../../engine/rows/row-plan.ts'
import type { Sum } from './site-attempt.ts'

/** The number of rows of a person is rounded up to one of these before it is counted. */
const sizes = [...new Set(upTo(63).map((at) => Math.round(2 ** (at / 2))))]

/** Raises `minRows` of a job for boosting, if necessary. It sums, so a site without the rule `person` must call it, too. */
export async function withLargeLeaves(job: Job, sum: Sum, note: (text: string) => void): Promise<Job> {
  const owners = job.rows.owners!
  const minRows = await leastRows(owners, sum)
  if (job.kind !== 'roles' || minRows <= Number(job.options['minRows'])) return job
  note(`each leaf gets at least ${minRows} rows, so that it has ${owners.leastCount} persons`)
  return { ...job, options: { ...job.options, minRows } }
}

/** One more than the rows of the `leastCount` − 1 persons of the group who have the most. */
async function leastRows({ persons, leastCount }: RowOwners, sum: Sum): Promise<number> {
  const own = new Int32Array(sizes.length)
  for (const { length } of persons ? rowsByPerson(persons) : []) own[sizes.findIndex((size) => size >= length)]!++
  const counts = await sum(own)
  let [rows, open] = [leastCount, leastCount - 1]
  for (let at = sizes.length - 1; at > 0; at--) {
    const taken = Math.min(open, Math.max(own[at]!, counts[at]!))
    rows += taken * (sizes[at]! - 1)
    open -= taken
  }
  return rows
}
