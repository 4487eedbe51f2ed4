import { lookup } from 'node:dns/promises'
import { homedir, hostname, networkInterfaces } from 'node:os'
import { basename, join } from 'node:path'
import { readText } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import { mpiSettingsFiles } from '../kit/installation.ts'
import { hostfileOf } from '../mpi/named-hosts.ts'

/** The options that say how other hosts are reached. */
export interface HostAccess {
  /** Further arguments for mpirun, appended to those of tutti. */
  readonly mpirunArgs?: readonly string[]
  /** The TCP ports that a firewall leaves open between the hosts, such as `50000-50100` (default: all). */
  readonly ports?: string
  /** Whether a host without an equal installation gets a copy of this one (default: true). */
  readonly kit?: boolean
  /** Whether workers on different hosts exchange plain messages (default: false). */
  readonly trustedNetwork?: boolean
}

/** Picks these options from others. */
export const accessOf = ({ mpirunArgs, ports, kit, trustedNetwork }: HostAccess): HostAccess =>
  present({ mpirunArgs, ports, kit, trustedNetwork })

/** The variables by which Open MPI recognises a job of Slurm, PBS, LSF or Grid Engine. */
const schedulerVariables = ['SLURM_JOB_ID', 'PBS_NODEFILE', 'LSB_JOBID', 'PE_HOSTFILE']

/** The names that Open MPI 4 and 5 have for the program that replaces ssh. */
export const agentParameters = ['plm_rsh_agent', 'plm_ssh_agent', 'orte_rsh_agent']

/** The value of a parameter of Open MPI in the arguments or variables. @param names - Its name and its synonyms */
function givenParameter({ mpirunArgs = [] }: HostAccess, ...names: readonly string[]): string | undefined {
  const at = mpirunArgs.findIndex((arg) => names.includes(arg))
  if (at >= 0) return mpirunArgs[at + 1]
  return names.flatMap((name) => process.env[`OMPI_MCA_${name}`] ?? process.env[`PRTE_MCA_${name}`] ?? [])[0]
}

/** Like {@link givenParameter}, but it also reads the files of the user and of the installation. */
export function mpiParameter(access: HostAccess, ...names: readonly string[]): string | undefined {
  const given = givenParameter(access, ...names)
  if (given !== undefined) return given
  const files = [join(homedir(), '.openmpi/mca-params.conf'), join(homedir(), '.prte/mca-params.conf'), ...mpiSettingsFiles()]
  const setting = new RegExp(`^\\s*(?:${names.join('|')})[ \\t]*=[ \\t]*"?(.*?)"?\\s*$`, 'm')
  return setting.exec(files.map(readText).join('\n'))?.[1]
}

/** In a Slurm allocation, mpirun starts its daemons with srun, unless a remote shell is configured. */
export function usesSlurm(access: HostAccess): boolean {
  return (
    process.env['SLURM_JOB_ID'] !== undefined &&
    (givenParameter(access, 'plm') ?? givenParameter(access, ...agentParameters) ?? 'slurm') === 'slurm'
  )
}

/** Whether tutti starts the daemons of Open MPI. It leaves that to a scheduler, and to users who tell mpirun how to do it. */
export function startsDaemons(access: HostAccess): boolean {
  const { mpirunArgs = [] } = access
  if (schedulerVariables.some((name) => name in process.env)) return false
  if (mpirunArgs.some((arg) => /^--?(prefix|launch-agent|app)$/.test(arg))) return false
  if (/\s(port|user[-_]?name)\s*=/.test(readText(hostfileOf(mpirunArgs) ?? '') ?? '')) return false
  return (
    mpiParameter(access, 'orte_launch_agent', 'prte_launch_agent') === undefined && /^[rs]sh$/.test(mpiParameter(access, 'plm') ?? 'ssh')
  )
}

/** ssh must not ask about a password or a host key, and must not forward the user's keys, ports or display. */
const sshOptions = ['-Tax', '-o', 'BatchMode=yes', '-o', 'ClearAllForwardings=yes', '-o', 'ConnectTimeout=8']

/** The program that logs in to a host, with the arguments that come before the host's name. */
export function remoteShell(access: HostAccess): string[] {
  const wordsOf = (text = ''): string[] => text.match(/\S+/g) ?? []
  const [program = 'ssh', ...args] = wordsOf(mpiParameter(access, ...agentParameters)?.split(':')[0])
  const own = [program, ...args, ...wordsOf(mpiParameter(access, 'plm_rsh_args', 'plm_ssh_args'))]
  // ssh keeps the first value of an option, so those of the user count.
  return basename(program) === 'ssh' ? [...own, ...sshOptions] : own
}

/** Whether mpirun starts the processes of this host itself. */
export async function isThisHost(name: string): Promise<boolean> {
  if (name === hostname()) return true
  if (name.includes('@')) return false
  const { address } = await lookup(name, 4).catch(() => ({ address: '' }))
  // Debian and Ubuntu give this address to the full name of the machine.
  if (address === '127.0.1.1') return true
  return Object.values(networkInterfaces()).some((entries) => entries?.some((entry) => entry.address === address))
}
