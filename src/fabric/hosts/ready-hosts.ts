/** Remembers the checks that have passed, because one command may start its workers many times. */
import { messageOf } from '../../base/errors.ts'
import { type HostAccess, remoteShell } from './host-access.ts'
import { checkHosts, type HostReport } from './host-check.ts'
import { errorOfHosts } from './host-problem.ts'
import { ShellError } from './host-shell.ts'

let passed: { readonly key: string; readonly report: HostReport }[] = []

const keyOf = (access: HostAccess): string => JSON.stringify([remoteShell(access), access.ports, access.kit, process.env['PATH']])

/** The result of an earlier {@link readyHosts} in this thread that covers these hosts. */
export function knownHosts(names: readonly string[], access: HostAccess): HostReport | undefined {
  const key = keyOf(access)
  const found = passed.find((each) => each.key === key && names.every((name) => each.report.hosts.some((host) => host.name === name)))
  return found && { ...found.report, hosts: found.report.hosts.filter(({ name }) => names.includes(name)) }
}

/**
 * Checks some hosts, and sends them what they lack.
 * @returns undefined if the user's replacement of ssh passes no input, so that nothing can be checked
 * @throws {TransportError} with all problems
 */
export async function readyHosts(names: readonly string[], access: HostAccess, signal?: AbortSignal): Promise<HostReport | undefined> {
  const known = knownHosts(names, access)
  if (known) return known
  const report = await checkHosts(names, { ...access, signal })
  if (report.problems.some(({ cause }) => cause instanceof ShellError && cause.exitCode === 0)) return undefined
  if (report.problems.length > 0) throw errorOfHosts(report.problems)
  passed.push({ key: keyOf(access), report })
  return report
}

/** Makes the next start check its hosts again. */
export function forgetHosts(): void {
  passed = []
}

/** Checks anew that a host can start tutti, and that it is connected to the driver and to `others`. It gets the kit if it needs one. */
export async function pingHost(
  name: string,
  others: readonly string[],
  access: HostAccess,
  signal: AbortSignal,
): Promise<{ cores: number } | { problem: string }> {
  try {
    const { hosts, problems } = await checkHosts([name, ...others], { ...access, signal, isThorough: true })
    const problem = problems.find(({ host, stage }) => host === name || stage === 'network')
    if (problem) return { problem: problem.message }
    const [host] = hosts
    // A machine that replaces a lost one may have another installation or address.
    const known = knownHosts([name], access)?.hosts[0] ?? host!
    if (known.machine !== host!.machine || known.setup !== host!.setup) forgetHosts()
    return host!
  } catch (error) {
    return { problem: `hosts: ${name} cannot be checked — ${messageOf(error)}` }
  }
}
