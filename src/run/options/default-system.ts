import type { SpreadOptions } from './spec.ts'

/** Chooses between the default systems for one worker and for several. */
export function defaultSystem([alone, together]: readonly [string, string], spread: Pick<SpreadOptions, 'workers' | 'hostsFrom'>): string {
  if (spread.hostsFrom === undefined) return (spread.workers ?? 1) > 1 ? together : alone
  // A list of hosts may have any number of slots, and IMPALA needs two.
  return together === 'rl-impala' ? 'rl-ppo' : together
}
