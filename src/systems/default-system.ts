import { type HostChoice, choosesOnHosts, hasOnlyHosts } from '../fabric/host-choice.ts'

/** Chooses between the default systems for one worker and for several. */
export function defaultSystem([alone, together]: readonly [string, string], spread: HostChoice): string {
  const { workers = 1 } = spread
  // Unless it has to fill hosts, `auto` must not change the result, and only `bsp` learns the same as the system that it replaces.
  if (spread.hostsFrom === undefined && !(hasOnlyHosts(spread) && choosesOnHosts(spread)))
    return (workers === 'auto' ? together === 'bsp' : workers > 1) ? together : alone
  return systemForHosts(together)
}

/** Hosts may have any number of slots, and IMPALA needs two. @param together - The default system for several workers */
export const systemForHosts = (together: string): string => (together === 'rl-impala' ? 'rl-ppo' : together)
