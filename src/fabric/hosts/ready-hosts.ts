/** Remembers the checks that have passed, because one command may start its workers many times. */
import { messageOf } from '../../base/errors.ts'
import { warn } from '../../base/warn.ts'
import { type HostAccess, remoteShell } from './host-access.ts'
import { type CheckedHost, checkHosts, type HostReport } from './host-check.ts'
import { errorOfHosts } from './host-problem.ts'
import { ShellError } from './host-shell.ts'

export type HostSize = Pick<CheckedHost, 'cores' | 'gpus' | 'totalBytes'>
export type HostAnswer = HostSize | { readonly problem: string }

/** Plain data, which another thread can take over. */
export interface PassedCheck {
  readonly key: string
  readonly report: HostReport
  /** The problems of the hosts that were left out, by name. */
  readonly leftOut: ReadonlyMap<string, string>
  /** By a clock that all threads share. */
  readonly atMs: number
}

/** A run that may start without some hosts relies on a check for this long, in ms. */
const recentMs = 30_000

const nowMs = (): number => performance.timeOrigin + performance.now()

/** The newest check comes first. */
let passed: readonly PassedCheck[] = []

export const passedChecks = (): readonly PassedCheck[] => passed

/** Remembers checks, also those of another thread. */
export function addChecks(checks: readonly PassedCheck[]): void {
  const older = passed.filter((old) => !checks.some(({ key, atMs }) => key === old.key && atMs === old.atMs))
  passed = [...checks, ...older].sort((a, b) => b.atMs - a.atMs)
}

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
  addChecks([{ key: keyOf(access), report, leftOut: new Map(), atMs: nowMs() }])
  return report
}

/**
 * Like {@link readyHosts}, for a run that may start without some hosts.
 * @returns no answers if the hosts cannot reach each other, because the problem then belongs to no single host
 */
export async function usableHosts(names: readonly string[], access: HostAccess, signal?: AbortSignal): Promise<Map<string, HostAnswer>> {
  const key = keyOf(access)
  const recent = passed.filter((each) => each.key === key && nowMs() - each.atMs < recentMs).map(answersOf)
  const known = recent.find((answers) => names.every((name) => answers.has(name)))
  if (known) return known
  const { problems, ...found } = await checkHosts(names, { ...access, signal, isThorough: true })
  const blocked = problems.find(({ stage }) => stage === 'network')
  if (blocked) {
    warn(blocked.message)
    return new Map()
  }
  const leftOut = new Map(problems.map(({ host, message }) => [host, message]))
  const check = { key, report: { ...found, problems: [] }, leftOut, atMs: nowMs() }
  addChecks([check])
  return answersOf(check)
}

function answersOf({ report, leftOut }: PassedCheck): Map<string, HostAnswer> {
  const answers = new Map<string, HostAnswer>(report.hosts.map((host) => [host.name, host]))
  for (const [name, problem] of leftOut) answers.set(name, { problem })
  return answers
}

/** Makes the next start check its hosts again. */
export function forgetHosts(): void {
  passed = []
}

/** Keeps {@link usableHosts} from relying on a host that may be lost (default: any host). The others can restart without a new check. */
export function outdateChecks(lost?: string): void {
  passed = passed.map((check) => (check.report.hosts.some(({ name }) => name === (lost ?? name)) ? { ...check, atMs: 0 } : check))
}

/** Checks anew that a host can start tutti, and that it is connected to the driver and to `others`. It gets the kit if it needs one. */
export async function pingHost(name: string, others: readonly string[], access: HostAccess, signal: AbortSignal): Promise<HostAnswer> {
  try {
    const { hosts, problems } = await checkHosts([name, ...others], { ...access, signal, isThorough: true })
    const problem = problems.find(({ host, stage }) => host === name || stage === 'network')
    if (problem) outdateChecks(name)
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
