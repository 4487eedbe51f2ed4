import { warn } from '../../base/warn.ts'
import { ConfigError } from '../../base/errors.ts'
import { fabricNames, usesMpi } from '../../fabric/launch.ts'
import { checkLaunch } from '../../fabric/launchers/index.ts'
import { leavesThisHost, numberOfHosts, type HostSlots, workersOnHosts, hybridThreads, processHosts } from '../../fabric/mpi/host-list.ts'
import { namedHosts } from '../../fabric/mpi/named-hosts.ts'
import { bytesInText } from '../../base/memory/bytes-in-text.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { requireOptions, shown } from '../../base/option-checks.ts'
import type { RunConfig } from '../../engine/records/record.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { SpreadOptions, WorkerOptions } from '../options/spec.ts'
import { ownersOf } from '../owners.ts'
import { accessOf, type HostAccess } from '../../fabric/hosts/host-access.ts'
import { hasOnlyHosts, fabricOf, choosesOnHosts, hasOpenWorkers } from '../../fabric/host-choice.ts'

/** The distribution of the workers over processes and threads. */
export interface Spread {
  readonly fabric: RunConfig['fabric']
  readonly workers: number
  readonly processes: number
  readonly threadsPerProcess: number
  readonly hosts: readonly string[]
  /** Whether all workers run on the driver's host. */
  readonly isLocal: boolean
  /** Processes on one host, if all hosts have equally many. */
  readonly processesOnHost: number
  /** The hosts that get workers, with their numbers. Undefined if only mpirun knows them. */
  readonly shares?: readonly HostSlots[] | undefined
  readonly access?: HostAccess
  /** The option `memory`, in bytes. */
  readonly memory: number | undefined
  /** The option `passes`. */
  readonly passes: boolean
  readonly paradigm: RunConfig['paradigm']
}

const paradigms = { virtual: 'virtual', threads: 'parallel', mpi: 'distributed', hybrid: 'hybrid' } as const

/** With these options, mpirun does not fill the hosts in their order. */
const placingOption = /^--?(map-by|N|n?pernode|bynode|rankfile|nolocal)$|^rmaps_/

/** The number of workers is limited, because row assignments and memory layouts have an entry for each. */
const maxWorkers = 65_536

/** The option `workers`. An `auto` that no number has replaced counts as missing. */
export const givenWorkers = ({ workers }: Pick<SpreadOptions, 'workers'>): number | undefined => (workers === 'auto' ? undefined : workers)

/** @throws {ConfigError} unless `workers` is an integer from 1 to `maxWorkers` */
export function workersOf({ workers = 1 }: SpreadOptions): number {
  if (workers === 'auto') return 1
  if (Number.isInteger(workers) && workers >= 1 && workers <= maxWorkers) return workers
  const expected = workers > maxWorkers ? `at most ${maxWorkers}` : 'an integer ≥ 1'
  throw new ConfigError(`workers: expected ${expected}, got ${shown(workers)}`, { option: 'workers' })
}

/** The option `workers` for a run within another call. It stays open if the user has left the number to the hosts. */
export function workersFor(options: SpreadOptions, count: number): Pick<SpreadOptions, 'workers'> {
  return hasOpenWorkers(options) ? {} : { workers: count }
}

/** Checks the options for workers, fabric and hosts. @throws {ConfigError} if one is invalid */
export function spreadOf(options: SpreadOptions & { readonly data?: unknown }, system: Pick<AnySystem, 'id' | 'fabrics'>): Spread {
  const names = ownersOf(options.data)?.sites.map(({ name }) => name)
  if (names) {
    const each = { threadsPerProcess: 1, processesOnHost: 1, isLocal: false, memory: memoryOf(options), passes: false }
    return { fabric: 'sites', paradigm: 'distributed', workers: names.length, processes: names.length, hosts: names, ...each }
  }
  // Until the hosts have been asked, the options are checked for one process.
  const workers = choosesOnHosts(options) ? (options.threadsPerProcess ?? 1) : workersOf(options)
  const fabric = fabricOf(options)
  if (!fabricNames.includes(fabric)) {
    const nearest = nearestName(String(fabric), fabricNames)
    throw new ConfigError(
      `fabric: unknown fabric '${fabric}' — expected ${fabricNames.join(', ')}${nearest ? ` (did you mean ${nearest}?)` : ''}`,
    )
  }
  // A single worker sends no messages, so it can run on any fabric except `hybrid`.
  if (!system.fabrics.includes(fabric) && !(workers === 1 && fabric !== 'hybrid')) {
    throw new ConfigError(`${system.id}: does not run on ${fabric} — expected ${system.fabrics.join(', ')} (choose one with --fabric)`)
  }
  for (const fault of options.faults ?? []) {
    requireOptions('fault', fault, { rank: true, kind: true, afterOperations: true, factor: true })
    const { rank } = fault
    if (!Number.isInteger(rank) || rank < 0 || rank >= workers) {
      const expected = workers === 1 ? 'rank 0, the only one' : `a rank from 0 to ${workers - 1}`
      throw new ConfigError(`fault: there is no rank ${rank} — expected ${expected} (or more --workers)`, { rank, workers })
    }
  }
  const hosts = (options.hosts ?? []).map((host) => (hasOnlyHosts(options) && /^[^:]+$/.test(host) ? `${host}:*` : host))
  if (hosts.length > 0 && !usesMpi(fabric))
    throw new ConfigError(`hosts: ${fabric} runs on this machine only — expected --fabric mpi or hybrid`)
  if (options.mpirunArgs?.length && !usesMpi(fabric)) warn(`mpirunArgs has no effect on the fabric ${fabric} (choose mpi or hybrid)`)
  const threadsPerProcess =
    fabric === 'hybrid'
      ? (options.threadsPerProcess ?? hybridThreads(workers, hosts))
      : fabric === 'mpi'
        ? 1
        : ((fabric === 'virtual' ? options.threadsPerProcess : undefined) ?? workers)
  if ((options.threadsPerProcess ?? threadsPerProcess) !== threadsPerProcess)
    throw new ConfigError(
      `threadsPerProcess: ${fabric} has ${threadsPerProcess} for ${workers} workers, got ${options.threadsPerProcess} — expected fabric hybrid or virtual, which accept any number`,
    )
  if (workers % threadsPerProcess !== 0) {
    throw new ConfigError(
      `${fabric}: ${workers} workers cannot be split into processes of ${threadsPerProcess} threads — expected a multiple of ${threadsPerProcess}`,
    )
  }
  const { faults: _, ...launched } = options
  checkLaunch({ ...launched, ...(options.hosts && { hosts }), fabric, workers, threadsPerProcess })
  const processes = workers / threadsPerProcess
  const paradigm = workers === 1 && fabric !== 'virtual' ? 'solo' : paradigms[fabric]
  // If mpirun started this process, only mpirun knows the hosts.
  const { OMPI_COMM_WORLD_LOCAL_SIZE: here, OMPI_COMM_WORLD_SIZE: all } = process.env
  const isLocal = fabric === 'threads' || fabric === 'virtual' || (here === all && !leavesThisHost(options.hosts, options.mpirunArgs))
  const numHosts = isLocal ? 1 : namedHosts(options.hosts, options.mpirunArgs ?? []).length || numberOfHosts(hosts)
  const processesOnHost = Math.min(processes, Number(here ?? Math.ceil(processes / numHosts)))
  const isInOrder = hosts.length > 0 && here === undefined && !options.mpirunArgs?.some((arg) => placingOption.test(arg))
  const slots = isInOrder && (fabric === 'hybrid' ? processHosts(hosts, processes, threadsPerProcess) : hosts)
  const shares = slots ? workersOnHosts(slots, processes, threadsPerProcess) : undefined
  return {
    fabric,
    workers,
    processes,
    threadsPerProcess,
    hosts,
    isLocal,
    processesOnHost,
    shares,
    access: accessOf(options),
    memory: memoryOf(options),
    passes: options.passes === true,
    paradigm,
  }
}

/** Warns of the options for other hosts if there are none. */
export function warnOfUnusedAccess(options: WorkerOptions): void {
  const { fabric, hosts, hostsFrom, mpirunArgs } = options
  const given = (['ports', 'kit', 'trustedNetwork'] as const).filter((name) => options[name] !== undefined)
  if (given.length === 0 || (hosts ?? hostsFrom) !== undefined || (usesMpi(fabric) && leavesThisHost(hosts, mpirunArgs))) return
  for (const name of given) warn(`${name} has no effect without hosts (name them, or leave the option out)`)
}

/** The option `memory` in bytes. @throws {ConfigError} if it is not a size */
export function memoryOf({ memory }: SpreadOptions): number | undefined {
  const bytes = typeof memory === 'string' ? bytesInText(memory) : memory
  if (memory === undefined || (typeof bytes === 'number' && bytes > 0)) return bytes
  throw new ConfigError(`memory: expected bytes above 0, or a size such as '2GB', got ${shown(memory)}`, { option: 'memory' })
}
