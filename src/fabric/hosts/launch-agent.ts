/**
 * Tells mpirun how to reach checked hosts. Instead of ssh, it calls a script of tutti, the *launch agent*, which enters the kit of a host
 * before it starts the daemon of Open MPI there. It also passes the token of the run, on the standard input of ssh.
 */
import { isOpenMpi4 } from '../requirements.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { agentParameters, type HostAccess, mpiParameter, remoteShell } from './host-access.ts'
import type { CheckedHost, HostReport } from './host-check.ts'

/** The name of a host for mpirun. Open MPI 4 crashes on `user@b`, and writes all names into a shell command. */
export function plainName(name: string): string {
  return name.replaceAll(/[^\w.-]/g, (character) => (character === '@' ? '-at-' : `-${character.charCodeAt(0)}-`))
}

/** Removes the user's own agent from the arguments of mpirun, because the launch agent calls it. */
export function withoutAgent(mpirunArgs: readonly string[]): string[] {
  return mpirunArgs.filter((_, at) => !mpirunArgs.slice(Math.max(0, at - 1), at + 2).some((arg) => agentParameters.includes(arg)))
}

/** The variables of mpirun that select the agent. @param version - The first line of `mpirun --version` */
export function agentVariables(report: HostReport, access: HostAccess, version: string): NodeJS.ProcessEnv {
  const isOld = isOpenMpi4(version)
  const [launcher, runtime] = isOld ? ['OMPI_MCA_plm_rsh', 'OMPI_MCA_orte'] : ['PRTE_MCA_plm_ssh', 'PRTE_MCA_prte']
  const remote = report.hosts.filter(({ survey }) => survey !== undefined)
  const variables: NodeJS.ProcessEnv = {
    ...Object.fromEntries(agentParameters.flatMap((name) => [`OMPI_MCA_${name}`, `PRTE_MCA_${name}`]).map((name) => [name, undefined])),
    // mpirun splits this value at spaces, and each daemon crashes if its host lacks the program. So the script is in a variable.
    [`${launcher}_agent`]: '/bin/sh -c $TUTTI_AGENT_START agent',
    TUTTI_AGENT_START: 'eval eval "$TUTTI_AGENT"',
    TUTTI_AGENT: agentScript(report.hosts, remoteShell(access), isOld ? 'orted' : 'prted'),
    // Only the driver has the keys and aliases of ssh.
    [`${launcher}_no_tree_spawn`]: '1',
    [`${launcher}_num_concurrent`]: String(Math.max(128, remote.length + 1)),
    // Otherwise mpirun waits in silence for a daemon that has crashed.
    [`${runtime}_leave_session_attached`]: '1',
    [`${runtime}_keep_fqdn_hostnames`]: '1',
  }
  // All processes must choose the same layer, and a kit has only this one.
  if (remote.some(({ kit }) => kit) && (mpiParameter(access, 'pml') ?? '^').startsWith('^')) variables['OMPI_MCA_pml'] = 'ob1'
  return variables
}

/** mpirun passes options of ssh, the host, commands that set the driver's paths, and the daemon with its arguments. */
function agentScript(hosts: readonly CheckedHost[], login: readonly string[], daemon: string): string {
  const setups = [...new Set(hosts.map(({ setup }) => setup))]
  const cases = hosts.map(({ name, kit, setup, survey }) => {
    const patterns = [...new Set([plainName(name), name])].map(shellWord).join('|')
    // mpirun does not recognise every name of its own host.
    if (survey === undefined) return `${patterns}) shift; exec /bin/sh -c "$*";;`
    return `${patterns}) host=${shellWord(name)} setup=$setup${setups.indexOf(setup)} kit=${kit ? 'yes' : ''};;`
  })
  const ssh = login.map(shellWord).join(' ')
  return `${setups.map((setup, at) => `setup${at}=${shellWord(setup)}`).join('\n')}
host=
while [ -z "$host" ]; do
  case $1 in ${cases.join('\n')} esac
  shift || exit
done
command=$*
if [ -n "$kit" ]; then
  until [ "\${1%${daemon}}" != "$1" ]; do shift || exit; done
  shift
  command="exec ${daemon} $*"
  command=\${command% )}
fi
exec ${ssh} "$host" /bin/sh <<END
export TUTTI_MPI_TOKEN=$TUTTI_MPI_TOKEN
$setup
$command
END`
}
