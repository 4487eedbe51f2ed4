import { givenWorkers } from './spread.ts'
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError, TransportError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted, formatSeconds } from '../../base/text/format.ts'
import { warn } from '../../base/warn.ts'
import { accessOf } from '../../fabric/hosts/host-access.ts'
import { pingHost, type HostAnswer } from '../../fabric/hosts/ready-hosts.ts'
import { type HostEntry, type HostSlots, parseOpenHosts } from '../../fabric/mpi/host-list.ts'
import { namedSlots, withoutHosts } from '../../fabric/mpi/named-hosts.ts'
import type { RunEvent } from '../options/events.ts'
import type { SpreadOptions } from '../options/spec.ts'
import { readHosts } from './host-source.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { sumOf } from '../../base/sums.ts'
import { hasOnlyHosts, fabricOf, allocationOf, choosesOnHosts, hasOpenWorkers } from '../../fabric/host-choice.ts'
import { slotsOf, shareOut, countsToTry } from './share-out.ts'
import { askHosts, slotsOn } from './check-hosts-of.ts'
import { noteChoice } from './tell-placement.ts'
import { waitMs, requireWaits } from './host-waits.ts'
import { type AutoOptions, usefulWorkers, mostWorkers } from './auto-workers.ts'

/** A restart waits this long for a probe, plus twice the time of the host's last one, in ms. */
const patienceMs = 5000
/** A host is paused from its third failure. Its failures are forgotten an hour after the last pause. */
const failureLimit = { count: 3, doublings: 6, forgetMs: 3_600_000 } as const

/** The state of one host. Times are those of `performance.now()`. */
class Host {
  /** 0 if the host is no longer listed. */
  listed: HostEntry['slots'] = 0
  cores = 1
  /** The time since which it has answered every probe. Infinite if it has not. */
  upSince = Infinity
  /** The reason why it is down. */
  problem: string | undefined
  wasSilent = false
  isProbing = false
  probeMs = 0
  failures = 0
  pausedUntil = 0
  readonly name: string

  constructor(name: string) {
    this.name = name
  }

  get isOpen(): boolean {
    return this.listed === 'all'
  }

  get slots(): number {
    return this.listed === 'all' ? this.cores : this.listed
  }
}

/** Options of {@link HostPool.next}. */
export interface NextOptions {
  /** The hosts of the lost workers. */
  readonly lostHosts?: readonly string[] | undefined
  /** Hosts that have stopped responding. The restart does not wait for their probes. */
  readonly silentHosts?: readonly string[] | undefined
  /** The only number of workers with which the run can resume. */
  readonly fixedWorkers?: number | undefined
  /** None of the last placements was usable, so wait for more slots. */
  readonly needsMore?: boolean
  readonly signal?: AbortSignal | undefined
  readonly onWaiting?: ((event: Extract<RunEvent, { type: 'waiting' }>) => void) | undefined
}

/** A reason to start the workers again. */
export interface HostChange {
  readonly kind: 'grown' | 'shrunk'
  readonly cause: string
  readonly placements: readonly Placement[]
}

/** Knows which hosts of a run respond, and places the workers on them. */
export class HostPool implements Disposable {
  /** Whether the hosts may change, so that {@link next} must choose them for the first start too. */
  readonly isElastic: boolean
  /** Whether tutti divides the workers among the hosts, so that {@link next} must place the first start too. */
  readonly chooses: boolean
  readonly #spec: AutoOptions
  readonly #note: (text: string) => void
  #named: readonly HostEntry[]
  #most: number
  /** The first choice of a run whose hosts cannot change. */
  #settled: Placement | undefined
  readonly #hosts = new Map<string, Host>()
  readonly #closed = new AbortController()
  /** The last list of `hostsFrom`, as JSON. */
  #lastRead: string | undefined
  #isReading = false
  /** The slots behind the last placements. */
  #offered = 0

  constructor(spec: AutoOptions, onNote: (text: string) => void = warn) {
    const { hostsFrom, minWorkers } = spec
    this.#spec = spec
    this.#note = onNote
    this.chooses = hasOnlyHosts(spec) || choosesOnHosts(spec)
    this.#named = namedIn(spec)
    this.#most = givenWorkers(spec) ?? (hasOpenWorkers(spec) ? Infinity : 1)
    this.isElastic = usesMpi(fabricOf(spec)) && (hostsFrom !== undefined || (minWorkers !== undefined && this.#named.length > 0))
    if (this.isElastic || this.#named.length > 0) requireWaits()
    setMaxListeners(0, this.#closed.signal)
    this.#setList([])
  }

  /** The listed hosts that do not respond. */
  get missing(): readonly string[] {
    return this.#listed.filter(({ upSince }) => upSince === Infinity).map(({ name }) => name)
  }

  /**
   * Probes the hosts, and waits until they have enough slots.
   * @returns the possible placements, the largest first
   * @throws {TransportError} if too few hosts respond in time; the reason of an aborted signal
   */
  async next({ lostHosts = [], silentHosts = [], fixedWorkers, needsMore, signal, onWaiting }: NextOptions = {}): Promise<Placement[]> {
    if (!this.isElastic && this.#named.length === 0) return [this.#asGiven]
    const isFirst = (this.isElastic || this.chooses) && this.#offered === 0
    if (isFirst) await this.#read(signal).finally(() => throwIfAborted(signal))
    for (const host of isFirst && this.chooses ? await this.#askFirst(signal) : this.#listed) {
      if (lostHosts.includes(host.name)) this.#countFailure(host)
      host.wasSilent ||= silentHosts.includes(host.name)
      if (host.wasSilent) host.problem ??= `hosts: ${host.name} has stopped responding`
      host.upSince = Infinity
      void this.#probe(host)
    }
    using _ = this.#poll(() => this.#listed)
    const least = needsMore ? this.#offered + 1 : this.#least
    const started = performance.now()
    for (let told = ''; ; await sleep(10)) {
      throwIfAborted(signal)
      const waited = performance.now() - started
      const unknown = this.#listed.filter(({ upSince, problem }) => upSince === Infinity && problem === undefined)
      if (unknown.some(({ probeMs }) => isFirst || waited < patienceMs + 2 * probeMs)) continue
      const up = this.#listed.filter(({ upSince }) => upSince < Infinity)
      const problems = this.#listed.flatMap(({ problem }) => problem ?? [])
      // A paused host is better than waiting.
      for (const hosts of [up.filter(({ pausedUntil }) => pausedUntil <= performance.now()), up]) {
        const placements = this.#placements(hosts, least, fixedWorkers)
        if (placements.length === 0) continue
        if (isFirst) for (const problem of problems) this.#note(problem)
        for (const { name } of up.filter((host) => !hosts.includes(host)))
          this.#note(`hosts: ${name} keeps failing, so it is left out for a while`)
        this.#offered = slotsOf(hosts)
        return placements
      }
      if (isFirst && !this.isElastic)
        throw new ConfigError(`threadsPerProcess: does not divide the workers — expected a divisor of ${fixedWorkers ?? this.#most}`)
      const state = `expected ${counted(Math.max(least, slotsOf(up) + 1), 'slot')}, got ${slotsOf(up)}`
      const why = problems[0]?.replace('hosts:', ';') ?? ''
      const limit = formatSeconds(waitMs('WAIT') / 1000)
      if (waited > waitMs('WAIT')) throw new TransportError(`hosts: too few hosts after ${limit} — ${state}${why}`)
      if (state !== told) onWaiting?.({ type: 'waiting', message: `waiting up to ${limit} for hosts: ${state}${why}` })
      told = state
    }
  }

  /** Reports the placement of the first start. Unless the hosts may change, all restarts keep it. */
  settle(placement: Placement): void {
    const up = this.#listed.filter(({ upSince }) => upSince < Infinity)
    noteChoice(placement, up, this.#spec)
    if (this.isElastic) return
    this.#settled = placement
    this.#most = placement.workers
    this.#named = parseOpenHosts(placement.hosts)
    this.#hosts.clear()
    this.#setList([])
  }

  /** Reports each time that a host of `current` leaves the list, or that more workers have become possible. */
  watch(current: Placement, onChange: (change: HostChange) => void): Disposable | undefined {
    if (!this.isElastic) return undefined
    const taken = new Map(namedSlots(current.hosts, current.mpirunArgs ?? [], current.workers).map(({ name, slots }) => [name, slots]))
    const before = new Map([...this.#hosts.values()].filter(({ name }) => taken.has(name)).map((host) => [host, host.slots]))
    let told = ''
    const look = (): void => {
      const now = performance.now()
      const isReady = (host: Host): boolean => before.has(host) || Math.max(host.upSince + waitMs('STABLE'), host.pausedUntil) <= now
      const ready = this.#listed.filter(isReady)
      const removed = [...before].flatMap(([host, slots]) => (host.slots < Math.min(slots, Number(taken.get(host.name))) ? host : []))
      const hasGrown = Math.min(this.#most, slotsOf(ready)) > this.#offered
      const state = String(ready.map(({ name, slots }) => [name, slots]).concat([removed.length]))
      if (state === told || (removed.length === 0 && !hasGrown)) return
      told = state
      const [kind, verb] = removed.length > 0 ? (['shrunk', 'removed'] as const) : (['grown', 'added'] as const)
      const changed = removed.length > 0 ? removed : ready.filter((host) => host.slots > (before.get(host) ?? 0))
      const part = changed.every((host) => before.has(host) && host.slots > 0) ? 'slots of ' : ''
      const cause = `${part}${changed.length > 1 ? 'hosts' : 'host'} ${listed(changed.map(({ name }) => name))} ${verb}`
      onChange({ kind, cause, placements: this.#placements(ready, this.#least) })
    }
    return this.#poll(() => (this.#offered < this.#most ? this.#listed.filter((host) => !before.has(host)) : []), look)
  }

  /** Ends all probes, and the program of `hostsFrom`. Idempotent. */
  close(): void {
    this.#closed.abort()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  get #listed(): Host[] {
    return [...this.#hosts.values()].filter(({ slots }) => slots > 0)
  }

  get #least(): number {
    return this.#spec.minWorkers ?? (this.#spec.hostsFrom === undefined && this.#most < Infinity ? this.#most : 1)
  }

  get #asGiven(): Placement {
    const { hosts, threadsPerProcess, mpirunArgs } = this.#spec
    const workers = givenWorkers(this.#spec) ?? 1
    return { workers, ...present({ hosts, threadsPerProcess, mpirunArgs }) }
  }

  #placements(hosts: readonly Host[], least: number, fixedWorkers?: number): Placement[] {
    const isComplete = this.#spec.hostsFrom === undefined && hosts.length === this.#hosts.size
    if (this.chooses && !this.#settled) return this.#choices(hosts, least, fixedWorkers, isComplete)
    if (isComplete && least <= this.#most && (fixedWorkers ?? this.#most) === this.#most) return [this.#settled ?? this.#asGiven]
    const most = Math.min(this.#most, slotsOf(hosts))
    if (most < least) return []
    const counts = fixedWorkers ? [fixedWorkers] : Array.from({ length: most - this.#least + 1 }, (_, fewer) => most - fewer)
    const mpirunArgs = withoutHosts(this.#spec.mpirunArgs ?? [])
    return counts.flatMap((workers) => place(workers, hosts, this.#spec) ?? []).map((placed) => ({ ...placed, mpirunArgs }))
  }

  #choices(hosts: readonly Host[], least: number, fixedWorkers: number | undefined, isComplete: boolean): Placement[] {
    const spec = { ...this.#spec, fabric: fabricOf(this.#spec) }
    const { fabric, threadsPerProcess: threads = 1, mpirunArgs = [] } = spec
    const room = sumOf(hosts.map(({ slots, isOpen }) => threads * Math.max(Number(isOpen), Math.floor(slots / threads))))
    // Waiting cannot add slots to a complete list, so its workers share the cores.
    const most = isComplete ? (givenWorkers(spec) ?? Math.max(room, threads, this.#least)) : Math.min(this.#most, room)
    if (most < least) return []
    const hasGivenSlots = hasOnlyHosts(this.#spec) && hosts.some(({ isOpen }) => !isOpen)
    const useful = hasGivenSlots ? Infinity : Math.max(threads * hosts.length, spec[usefulWorkers] ?? Infinity)
    const limit = Math.max(this.#least, threads, Math.floor(Math.min(most, useful, spec[mostWorkers] ?? Infinity)))
    const exact = fixedWorkers ?? (isComplete ? givenWorkers(spec) : undefined)
    const counts = exact ? [exact] : countsToTry(this.#least, choosesOnHosts(this.#spec) ? limit : most, hosts.length)
    return counts
      .flatMap((workers) => place(workers, shareOut(workers, hosts, threads), spec) ?? [])
      .map((placed) => ({ ...placed, fabric, mpirunArgs: withoutHosts(mpirunArgs) }))
  }

  /** Uses the check that the command has already made. @returns the hosts that still need a probe */
  async #askFirst(signal: AbortSignal | undefined): Promise<Host[]> {
    const entries = this.#listed.map(({ name, listed: slots }) => ({ name, slots }))
    const answers = hasOnlyHosts(this.#spec) ? await askHosts(entries, this.#spec, signal) : undefined
    const unknown: Host[] = []
    for (const host of this.#listed) {
      const answer = answers?.get(host.name)
      if (answer) this.#take(host, answer, performance.now())
      else if (this.isElastic) unknown.push(host)
      else host.upSince = performance.now()
    }
    return unknown
  }

  /** Reads the list and probes hosts regularly, until the result is disposed. A slow program or host delays nothing else. */
  #poll(probed: () => readonly Host[], look?: () => void): Disposable {
    const timer = setInterval(() => {
      if (this.#closed.signal.aborted) return clearInterval(timer)
      this.#read().catch(({ message }: Error) => this.#closed.signal.aborted || this.#note(`${message}; the last list stays in use`))
      for (const host of probed()) void this.#probe(host)
      look?.()
    }, waitMs('POLL')).unref()
    return { [Symbol.dispose]: () => clearInterval(timer) }
  }

  /** The file may be empty or half written. So an empty list is ignored, and a changed one counts when it has been read twice. */
  async #read(signal = this.#closed.signal): Promise<void> {
    const { hostsFrom } = this.#spec
    if (hostsFrom === undefined || this.#isReading) return
    this.#isReading = true
    try {
      const entries = await readHosts(hostsFrom, waitMs('PROGRAM'), signal, this.chooses ? 'all' : 1)
      const text = JSON.stringify(entries)
      const isConfirmed = (this.#lastRead ?? text) === text
      this.#lastRead = text
      if (isConfirmed && entries.length + this.#named.length > 0) this.#setList(entries)
      else if (isConfirmed && this.#hosts.size > 0) this.#note(`hostsFrom: ${hostsFrom} lists no host; the last list stays in use`)
    } finally {
      this.#isReading = false
    }
  }

  #setList(entries: readonly HostEntry[]): void {
    const slots = new Map([...this.#named, ...entries].map((entry) => [entry.name, entry.slots]))
    for (const name of slots.keys()) if (!this.#hosts.has(name)) this.#hosts.set(name, new Host(name))
    for (const host of this.#hosts.values()) {
      host.listed = slots.get(host.name) ?? 0
      if (host.listed === 0) host.upSince = Infinity
    }
  }

  async #probe(host: Host): Promise<void> {
    if (host.isProbing) return
    host.isProbing = true
    const started = performance.now()
    const [access, { signal }] = [accessOf(this.#spec), this.#closed]
    let answer = await pingHost(host.name, [], access, signal)
    if (host.wasSilent && 'cores' in answer) {
      // The cut may be between this host and another one, although both reach the driver.
      const others = this.#listed.filter(({ problem }) => !problem).map(({ name }) => name)
      answer = await pingHost(host.name, others, access, signal)
      host.wasSilent = 'problem' in answer
    }
    host.isProbing = false
    this.#take(host, answer, started)
  }

  #take(host: Host, answer: HostAnswer, started: number): void {
    const { signal } = this.#closed
    if ('problem' in answer) {
      // The user has been told about lost hosts, but not about a new one that does not work.
      if (this.#offered > 0 && this.isElastic && host.probeMs === 0 && !host.problem && !signal.aborted) this.#note(answer.problem)
      host.problem = answer.problem
      host.upSince = Infinity
    } else {
      host.problem = undefined
      host.cores = this.chooses ? slotsOn(answer, this.#spec) : answer.cores
      host.probeMs = performance.now() - started
      host.upSince = Math.min(host.upSince, started)
    }
  }

  #countFailure(host: Host): void {
    const now = performance.now()
    host.failures = now > host.pausedUntil + failureLimit.forgetMs ? 1 : host.failures + 1
    const doublings = Math.min(host.failures - failureLimit.count, failureLimit.doublings)
    host.pausedUntil = now + (doublings < 0 ? 0 : waitMs('PAUSE') * 2 ** doublings)
  }
}

/** The hosts that are always in the list. */
function namedIn(spec: SpreadOptions): readonly HostEntry[] {
  const { fabric, hosts, hostsFrom, mpirunArgs = [] } = spec
  if (hasOnlyHosts(spec)) return parseOpenHosts(hosts)
  if (choosesOnHosts(spec)) return allocationOf(spec)
  // `hostsFrom` selects from the hosts of an allocation, as `hosts` does.
  return usesMpi(fabric) ? namedSlots(hosts, mpirunArgs, givenWorkers(spec) ?? 1, hostsFrom === undefined ? process.env : {}) : []
}

/** The options that say where the workers of one start run. They replace those of the user. */
export type Placement = Pick<SpreadOptions, 'fabric' | 'hosts' | 'threadsPerProcess' | 'mpirunArgs'> & { readonly workers: number }

/**
 * Fills the hosts in their order, as mpirun does. If there are more workers than slots, all hosts get more by the same factor.
 * @returns undefined if the processes of `hybrid` do not fit
 */
export function place(workers: number, hosts: readonly HostSlots[], { fabric, threadsPerProcess }: SpreadOptions): Placement | undefined {
  const crowding = workers / slotsOf(hosts)
  const most = fabric === 'hybrid' ? (threadsPerProcess ?? Math.ceil(workers / Math.max(2, hosts.length))) : 1
  for (let threads = most; threads >= (threadsPerProcess ?? 1); threads--) {
    if (workers % threads !== 0) continue
    let left = workers
    const filled = hosts.flatMap(({ name, slots }) => {
      const processes = crowding > 1 ? Math.ceil((crowding * slots) / threads) : Math.floor(slots / threads)
      const taken = Math.min(left, processes * threads)
      left -= taken
      return taken > 0 ? [`${name}:${taken}`] : []
    })
    if (left === 0) return { workers, hosts: filled, threadsPerProcess: threads }
  }
  return undefined
}
