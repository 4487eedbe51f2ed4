/** Chooses between the default systems for one worker and for several. */
export function defaultSystem(
  [alone, together]: readonly [string, string],
  spread: { readonly workers?: number | undefined; readonly hostsFrom?: string | undefined },
): string {
  if (spread.hostsFrom === undefined) return (spread.workers ?? 1) > 1 ? together : alone
  // A list of hosts may have any number of slots, and IMPALA needs two.
  return together === 'rl-impala' ? 'rl-ppo' : together
}
