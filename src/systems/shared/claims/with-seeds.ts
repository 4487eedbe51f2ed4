import type { ClaimBench, Trial, Tried } from '../../claim.ts'

/** Runs a trial on `virtual` with the seeds 1 to `count`. */
export async function withSeeds({ run }: ClaimBench, count: number, trial: Trial): Promise<Tried[]> {
  const runs: Tried[] = []
  for (let seed = 1; seed <= count; seed++) runs.push(await run({ fabric: 'virtual', ...trial, seed }))
  return runs
}
