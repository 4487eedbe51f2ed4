import { threadId } from 'node:worker_threads'
import type { RankModule } from '../../src/fabric/launch.ts'

export interface ThreadJob {
  readonly fails?: boolean
}

/** A worker that returns the id of its thread. */
export const rankModule: RankModule<ThreadJob, number> = {
  *run({ job }) {
    if (job.fails === true) throw new Error('as it was told')
    return threadId
  },
}
