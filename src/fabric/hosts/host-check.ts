/**
 * Checks all hosts at once, with one login to each.
 *
 *     survey with sh ─▶ send the kit where it is missing ─▶ start probes, which connect to each other ─▶ choose the network
 */
import { setMaxListeners } from 'node:events'
import { hostname } from 'node:os'
import { throwIfAborted } from '../../base/abort.ts'
import { messageOf } from '../../base/errors.ts'
import { listed } from '../../base/text/fault-text.ts'
import { formatBytes, joinWords } from '../../base/text/format.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { note, warn } from '../../base/warn.ts'
import { type Installation, ownInstallation } from '../kit/installation.ts'
import { type Network, networkOf } from '../mpi/interfaces.ts'
import { mpirunVersion } from '../requirements.ts'
import { type ChosenNetwork, chooseNetwork } from './choose-network.ts'
import { findFirewalls } from './find-firewalls.ts'
import { type HostAccess, isThisHost, mpiParameter } from './host-access.ts'
import { HostProblem } from './host-problem.ts'
import { HostVisit } from './host-visit.ts'
import { type Faults, openProbe, type ProbedHost, reachProbes } from './network-probe.ts'
import type { Survey } from './survey.ts'

/** Maximum time for a probe to end leftover processes on its host, in ms. */
const leaveMs = 3000

export interface CheckOptions extends HostAccess {
  /** Continues with the other hosts after a problem of one host, and so sends them the kit (default: false). */
  readonly isThorough?: boolean
  /** Closing the check ends the daemons that have this token on their command line. */
  readonly mark?: string
  readonly signal?: AbortSignal | undefined
}

/** A host that can start tutti. */
export interface CheckedHost extends ProbedHost {
  /** As the user wrote it. */
  readonly name: string
  /** Undefined for the driver's host. */
  readonly survey?: Survey | undefined
  /** The folder of its kit, if it needs one. */
  readonly kit?: string | undefined
  /** The shell commands after which a login finds the right Open MPI. */
  readonly setup: string
}

export interface HostReport {
  readonly hosts: readonly CheckedHost[]
  readonly problems: readonly HostProblem[]
  readonly network: ChosenNetwork
}

/** @throws {TransportError} if this machine lacks Open MPI or cannot build a kit; the reason of an aborted signal */
export async function checkHosts(names: readonly string[], options: CheckOptions): Promise<HostReport> {
  await using check = new HostCheck(names, options)
  return await check.report()
}

/** Use {@link checkHosts}, unless the probes must stay to clean up after a run. */
export class HostCheck {
  readonly #names: readonly string[]
  readonly #options: CheckOptions
  readonly #visits: HostVisit[] = []
  readonly #problems = new Map<HostVisit, HostProblem>()
  readonly #closed = new AbortController()
  readonly #signal: AbortSignal
  #report: Promise<HostReport> | undefined

  constructor(names: readonly string[], options: CheckOptions) {
    this.#names = [...new Set(names)]
    this.#options = options
    this.#signal = AbortSignal.any([this.#closed.signal, options.signal].filter((signal) => signal !== undefined))
    setMaxListeners(0, this.#signal)
  }

  /** The first call starts the check. */
  report(): Promise<HostReport> {
    this.#report ??= this.#look()
    return this.#report
  }

  /** Idempotent. */
  async close(): Promise<void> {
    await Promise.all(this.#visits.map(({ shell, probed }) => shell.close(probed ? leaveMs : 0)))
    this.#closed.abort()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #look(): Promise<HostReport> {
    const options = this.#options
    const areLocal = await Promise.all(this.#names.map(isThisHost))
    const remote = this.#names.filter((_, at) => !areLocal[at])
    const ownName = this.#names[areLocal.indexOf(true)]
    if (remote.length > 0) {
      const own = await ownInstallation(await mpirunVersion())
      for (const name of remote) this.#visits.push(new HostVisit(name, own, options, this.#signal))
      await this.#onEach(this.#active, (visit) => visit.logIn())
      await this.#sendKits(own, ownName)
      await this.#onEach(this.#active, (visit) => visit.startProbe(options.mark))
    }
    using driver = await openProbe(options.ports)
    const network = await this.#probeNetwork(driver, ownName)
    const hosts = this.#names.flatMap((name): CheckedHost[] => {
      if (!remote.includes(name)) return [{ ...driver, name, setup: '' }]
      const visit = this.#active.find((each) => each.name === name)
      return visit ? [{ ...visit.probed!, name, survey: visit.survey, kit: visit.kit, setup: visit.setup }] : []
    })
    return { hosts, network, problems: [...this.#visits.flatMap((visit) => this.#problems.get(visit) ?? []), ...network.problems] }
  }

  /** The hosts with which the check continues. */
  get #active(): HostVisit[] {
    const mayWaitForKit = [...this.#problems.values()].every(({ stage }) => this.#options.isThorough && stage !== 'network')
    return this.#visits.filter((visit) => !this.#problems.has(visit) && (mayWaitForKit || !visit.needsKit))
  }

  async #onEach(visits: readonly HostVisit[], step: (visit: HostVisit) => Promise<unknown>): Promise<void> {
    const keepProblem = (visit: HostVisit, error: unknown): void => {
      if (!(error instanceof HostProblem)) throw error
      this.#problems.set(visit, error)
    }
    await Promise.all(visits.map((visit) => step(visit).catch((error) => keepProblem(visit, error))))
    throwIfAborted(this.#signal)
  }

  async #sendKits(own: Installation, ownName: string | undefined): Promise<void> {
    const bare = (): HostVisit[] => this.#active.filter(({ needsKit }) => needsKit)
    if (bare().length === 0) return
    const { ownKit } = await import('../kit/build-kit.ts')
    const kit = await ownKit(own, this.#signal).catch((error) => {
      if (!bare().every(({ mayDoWithoutKit }) => mayDoWithoutKit)) throw error
      throwIfAborted(this.#signal)
      warn(`${messageOf(error)}; the hosts use their own installations`)
    })
    if (!kit) return
    await this.#onEach(bare(), (visit) => visit.lookFor(kit))
    if (bare().length > 0)
      for (const [visit, problem] of await findFirewalls(this.#active, ownName, this.#options.ports)) this.#problems.set(visit, problem)
    if (bare().length === 0) return
    const parts = joinWords(['Node', 'tutti', 'Open MPI', ...(own.oneDnn ? ['oneDNN'] : [])])
    const places = listed(bare().map(({ name, survey }) => `${name}:${survey!.kitsFolder}`))
    const names = shellWord(String(bare().map(({ name }) => name)))
    note(`sending ${parts} (${formatBytes(kit.archiveBytes)}) to ${places}; to remove them: tutti doctor --hosts ${names} --remove-kits`)
    await this.#onEach(bare(), (visit) => visit.receive(kit))
  }

  /** @param ownName - The name of the driver's host, if it is in the list */
  async #probeNetwork(driver: ProbedHost, ownName: string | undefined): Promise<ChosenNetwork> {
    const byMachine = new Map(this.#active.map((visit) => [visit.probed!.machine, visit]))
    const hasWorkers = byMachine.delete(driver.machine) || ownName !== undefined
    const visits = [...byMachine.values()]
    const others = visits.map(({ probed }) => ({ ...probed!, networks: this.#usedNetworks(probed!) }))
    // Containers and virtual machines on the driver's host reach it through their bridge.
    const bridges = driver.bridges.filter(({ cidr }) =>
      others.some(({ networks }) => networks.some((own) => networkOf(own.cidr) === networkOf(cidr))),
    )
    const probes = [
      { ...driver, networks: [...new Set([...(hasWorkers ? this.#usedNetworks(driver) : driver.networks), ...bridges])] },
      ...others,
    ]
    const without = (at: number): ProbedHost[] => probes.with(at, { ...probes[at]!, networks: [] })
    const faults = new Map<HostVisit, Faults>()
    const [ownFaults] = await Promise.all([
      reachProbes(hasWorkers ? without(0) : []),
      this.#onEach(visits, async (visit) => faults.set(visit, await visit.reach(without(visits.indexOf(visit) + 1)))),
    ])
    const machines = visits.map((visit, at) => ({ ...others[at]!, name: visit.name, hasWorkers: true, faults: faults.get(visit) ?? [] }))
    return chooseNetwork([{ ...probes[0]!, name: ownName ?? hostname(), hasWorkers, faults: ownFaults }, ...machines], this.#options.ports)
  }

  /** The networks that Open MPI may use, given those that the user has included or excluded. */
  #usedNetworks({ networks, bridges }: ProbedHost): Network[] {
    const isIn = (list: string, { name, address }: Network): boolean =>
      list
        .split(',')
        .some((each) => (each.includes('/') ? networkOf(each) === networkOf(`${address}/${each.split('/')[1]}`) : each === name))
    const included = mpiParameter(this.#options, 'btl_tcp_if_include')
    if (included) return [...networks, ...bridges].filter((network) => isIn(included, network))
    const excluded = mpiParameter(this.#options, 'btl_tcp_if_exclude') ?? ''
    return networks.filter((network) => !isIn(excluded, network))
  }
}
