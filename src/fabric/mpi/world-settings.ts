import { ConfigError } from '../../base/errors.ts'
import { givenEnvironment } from '../../base/memory/native-environment.ts'
import { accessOf } from '../hosts/host-access.ts'
import type { LaunchOptions } from '../launch.ts'
import { numberOfHosts } from './host-list.ts'

/** A process or link that is silent for this long is lost, in ms. The limit is longer if the loss ends the run. */
const silenceMs = { survived: 5000, fatal: 30_000 } as const

/** Everything that processes get at their start, and not with each job. A run can use only processes with its own settings. */
export function worldSettings(options: LaunchOptions<unknown>): string {
  const { workers, hosts, module } = options
  const place = [workers, ranksPerProcessOf(options), hosts, accessOf(options)]
  // Each thread lists the variables in another order.
  const variables = Object.entries(givenEnvironment()).sort()
  return JSON.stringify([...place, module, silenceOf(options), process.cwd(), variables])
}

export function silenceOf({ survives }: LaunchOptions<unknown>): number {
  return survives ? silenceMs.survived : silenceMs.fatal
}

/** The rank threads of a process. On `hybrid`, the default is the workers divided by the hosts. */
export function ranksPerProcessOf(options: LaunchOptions<unknown>): number {
  if (options.fabric !== 'hybrid') return 1
  const { workers, hosts, threadsPerProcess } = options
  const numHosts = numberOfHosts(hosts)
  const threads = threadsPerProcess ?? workers / numHosts
  if (Number.isInteger(threads) && workers % threads === 0) return threads
  throw new ConfigError(
    `launch: workers cannot be divided among hosts — expected a multiple of ${numHosts}, got ${workers} (set threadsPerProcess)`,
  )
}
