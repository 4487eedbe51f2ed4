import { hostname } from 'node:os'
import { shownText } from '../../../base/text/fault-text.ts'
import { counted, formatBytes } from '../../../base/text/format.ts'
import { type HostAccess, isThisHost } from '../../../fabric/hosts/host-access.ts'
import { type CheckedHost, checkHosts } from '../../../fabric/hosts/host-check.ts'
import { HostShell, type ShellError } from '../../../fabric/hosts/host-shell.ts'
import { loginProblem } from '../../../fabric/hosts/host-visit.ts'
import { ownKitsFolder, removeKits } from '../../../fabric/kit/kit-scripts.ts'
import { type Check, missing, ok, problem } from './check.ts'

/** One line for each host and each problem, and one for the network. */
export async function hostChecks(names: readonly string[], access: HostAccess, signal: AbortSignal): Promise<Check[]> {
  const { hosts, problems, network } = await checkHosts(names, { ...access, signal, isThorough: true })
  const checks = hosts.map((host) => ok(host.name, describeHost(host)))
  for (const { stage, host, detail, fix } of problems)
    checks.push(stage === 'network' ? problem('network', shownText(`${host} ${detail}`), fix) : problem(host, shownText(detail), fix))
  const isBlocked = problems.some(({ stage }) => stage === 'network')
  for (const name of new Set(names))
    if (!checks.some((check) => check.name === name))
      checks.push(missing(name, 'the login works; tutti was not started', 'fix the network first'))
  if (!isBlocked && hosts.some(({ survey }) => survey))
    checks.push(ok('network', `${network.networks.join(', ')}, ${access.ports ? `ports ${access.ports}` : 'any port'}`))
  return checks
}

function describeHost({ cores, freeBytes, survey, kit }: CheckedHost): string {
  const size = `${counted(cores, 'core')}, ${formatBytes(freeBytes)} of free memory`
  if (survey === undefined) return `${size}; this machine`
  const system = survey.glibc ? `${survey.platform} with glibc ${survey.glibc}` : survey.platform
  return shownText(`${size}, ${formatBytes(survey.freeDiskBytes)} of free disk; ${system}; ${kit ?? 'its own installation'}`)
}

/** Removes the kits of some hosts, and of this machine. */
export async function removalChecks(names: readonly string[], access: HostAccess, signal: AbortSignal): Promise<Check[]> {
  const areLocal = await Promise.all(names.map(isThisHost))
  return Promise.all([undefined, ...names.filter((_, at) => !areLocal[at])].map((name) => removeOn(name, access, signal)))
}

async function removeOn(remote: string | undefined, access: HostAccess, signal: AbortSignal): Promise<Check> {
  const name = remote ?? hostname()
  await using shell = new HostShell(remote, access, signal)
  try {
    const { folder, freedBytes, numInUse } = await removeKits(shell, remote === undefined ? ownKitsFolder() : undefined)
    const detail = shownText(`removed ${freedBytes > 0 ? formatBytes(freedBytes) : 'nothing'} from ${folder}`)
    return numInUse === 0
      ? ok(name, detail)
      : problem(name, `${detail}; a run uses ${counted(numInUse, 'kit')}`, 'repeat this after the run')
  } catch (error) {
    if ((error as ShellError).exitCode === 1) return problem(name, (error as ShellError).message, 'check the permissions of that folder')
    const { detail, fix } = loginProblem(name, error as ShellError, access)
    return problem(name, detail, fix)
  }
}
