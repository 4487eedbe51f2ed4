import { isOpenMpi4 } from '../requirements.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { sumOf } from '../../base/sums.ts'
import { type HostSlots, parseHosts, workersOnHosts } from './host-list.ts'
import { slurmSlots, slurmTasks } from './slurm-slots.ts'
import { allocatedSlots } from './named-hosts.ts'

/** The inputs of {@link mpirunFlags}. */
export interface MpirunFlags {
  readonly numProcesses: number
  readonly threadsPerProcess: number
  /** The hosts in mpirun's format (default: this machine). */
  readonly hosts?: readonly string[] | undefined
  /** The cores of each of these hosts (default: those of this machine). */
  readonly cores?: readonly (number | undefined)[] | undefined
  /** First line of `mpirun --version`. */
  readonly version?: string
}

/**
 * Open MPI 4: time from the loss of a rank to SIGTERM for the others, and from then to SIGKILL, in s. The default of 1 s is too short,
 * because survivors in a resident world need this time to save. A longer time would delay the end of a failed run, because mpirun
 * waits for it.
 */
const killSeconds = 2

/**
 * TCP keepalive for the daemons of Open MPI, in s: probes start after 40 s without traffic, and six must fail, 5 s apart. Then all
 * processes on the unreachable host end. The driver must notice first, after 30 s (driver-server.ts), because it can name the rank.
 */
const probes = { time: 40, intvl: 5, probes: 6 }

/**
 * Gives the surviving ranks time to save after a rank is lost. Open MPI 5 would kill them after a fixed 0.5 s, so it is told not to end
 * them at all. They exit by themselves when the driver tells them to, or when they lose their connection to it.
 */
function survivalFlags(version: string): string[] {
  return isOpenMpi4(version) ? ['--mca', 'odls_base_sigkill_timeout', String(killSeconds)] : ['--runtime-options', 'continuous']
}

/** Whether the ranks take all cores of some host. */
function isCrowded({ numProcesses, threadsPerProcess, hosts, cores }: MpirunFlags): boolean {
  const ranks = numProcesses * threadsPerProcess
  if (hosts === undefined) return ranks >= (sumOf(slurmSlots()) || availableCores())
  const [shares, nodes] = [workersOnHosts(hosts, numProcesses, threadsPerProcess), allocatedSlots()]
  return parseHosts(hosts).some(({ name }, at) => {
    const slotsIn = (list: readonly HostSlots[]) => list.find((host) => host.name === name)?.slots
    return (shares ? (slotsIn(shares) ?? 0) : ranks / hosts.length) >= (cores?.[at] ?? slotsIn(nodes) ?? availableCores())
  })
}

/** Lets mpirun count the CPUs of an allocation instead of its tasks. A few processes without a host list would then all share one node. */
function allocationFlags({ numProcesses, hosts }: MpirunFlags): string[] {
  const slots = sumOf(slurmSlots())
  const needsCpus = slots > sumOf(slurmTasks()) && (hosts !== undefined || numProcesses >= slots)
  return needsCpus ? ['--mca', 'ras_slurm_use_entire_allocation', '1'] : []
}

/** Whether the list gives a node more processes than Slurm has allocated there. */
function exceedsAllocation(hosts: readonly string[]): boolean {
  const nodes = allocatedSlots()
  return parseHosts(hosts).some(({ name, slots }) => nodes.some((node) => node.name === name && node.slots < Number(slots)))
}

/** mpirun would distribute the processes that exceed an allocation evenly, whatever the list says. So it is shown a larger one. */
export function widenedAllocation(hosts: readonly string[] | undefined): Record<string, string> {
  if (hosts === undefined || !exceedsAllocation(hosts)) return {}
  const listed = new Map(parseHosts(hosts).map(({ name, slots }) => [name, Number(slots)]))
  const counts = allocatedSlots().map(({ name, slots }) => Math.max(slots, listed.get(name) || 0))
  return { SLURM_TASKS_PER_NODE: counts.join(), SLURM_JOB_CPUS_PER_NODE: counts.join() }
}

/**
 * Returns the flags for mpirun:
 * - No binding, because it would put all threads of a rank on one core.
 * - Yielding if ranks share cores, because a rank that waits inside MPI would take half of another rank's core.
 * - Time for survivors of a lost rank to save, and keepalive probes for silent hosts.
 * - Oversubscription on one machine, and permission to run as root if the user is root.
 */
export function mpirunFlags(options: MpirunFlags): string[] {
  const { numProcesses, hosts, version = '4.1' } = options
  return [
    '-n',
    String(numProcesses),
    ...(hosts === undefined ? [] : ['--host', hosts.join(',')]),
    ...(process.getuid?.() === 0 ? ['--allow-run-as-root'] : []),
    '--bind-to',
    'none',
    ...survivalFlags(version),
    ...Object.entries(probes).flatMap(([name, value]) => ['--mca', `oob_tcp_keepalive_${name}`, String(value)]),
    ...allocationFlags(options),
    ...(isCrowded(options) ? ['--mca', 'mpi_yield_when_idle', '1'] : []),
    ...((hosts === undefined ? numProcesses > 1 : exceedsAllocation(hosts)) ? ['--oversubscribe'] : []),
  ]
}
