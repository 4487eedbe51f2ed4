/** The sizes of one job of MapReduce. The last three are in bytes. */
export interface JobSizes {
  readonly splits: number
  readonly partitions: number
  readonly broadcast: number
  readonly pairs: number
  readonly outputs: number
}

/** The formula in src/engine/map-reduce/map-reduce.ts, for a run of these jobs. @param ranks - Includes the master, and any companion */
export function mapReduceBytes(ranks: number, jobs: readonly JobSizes[]): number {
  const w = ranks - 1
  const ofJob = ({ splits: S, partitions: R, broadcast, pairs, outputs }: JobSizes): number =>
    w * (28 + 4 * S + 4 * R + broadcast) + 20 * S + 12 * R + 8 * S * R + pairs + outputs
  return jobs.reduce((sum, job) => sum + ofJob(job), 8 * w)
}
