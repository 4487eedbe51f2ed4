import { type HostChoice, choosesOnHosts } from '../fabric/host-choice.ts'

/** Chooses between the default systems for one worker and for several. */
export function defaultSystem([alone, together]: readonly [string, string], spread: HostChoice): string {
  const { workers = 1 } = spread
  // Unless it has to fill hosts, `auto` must not change the result, and only `bsp` learns the same as the system that it replaces.
  if (spread.hostsFrom === undefined && !choosesOnHosts(spread))
    return (workers === 'auto' ? together === 'bsp' : workers > 1) ? together : alone
  // A list of hosts may have any number of slots, and IMPALA needs two.
  return together === 'rl-impala' ? 'rl-ppo' : together
}
