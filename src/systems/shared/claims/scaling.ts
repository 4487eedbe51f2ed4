import type { ClaimBench, Trial } from '../../claim.ts'
import type { SeededBench } from '../../define-claim.ts'
import { lan } from './lan.ts'

/** The simulated time of a trial, with one core per worker and links of 1 Gbit/s. */
export async function secondsOnLan({ run }: ClaimBench, trial: Trial): Promise<number> {
  return (await run({ fabric: 'virtual', network: lan, ...trial })).summary.trainSeconds
}

/** How many times as fast a trial is as with `fewer` workers. The control should have that number of workers. */
export async function speedUp(bench: SeededBench, trial: Trial, fewer = 1): Promise<number> {
  const seconds = await secondsOnLan(bench.own, trial)
  return (await secondsOnLan(bench, { ...trial, workers: fewer })) / seconds
}

export const oneWorker = { baseline: 'one worker', control: { name: 'one worker', workers: 1 } } as const
export const oneMapper = { baseline: 'one mapper', control: { name: 'one mapper', workers: 1 } } as const
