import { serialize } from 'node:v8'
import { CollectiveTimeoutError, type ErrorJSON, errorFromJSON, errorToJSON } from '../../base/errors.ts'
import { sumOf } from '../../base/sums.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { warn, warnOnce } from '../../base/warn.ts'
import { answerAtOnce } from '../../data/splits/answer-worker.ts'
import type { Call, OpenItem } from './call.ts'
import type { Crew, FromCrew, FromWorker, Outcome, Results, Settings, ToWorker } from './messages.ts'
import { Supervisor } from './supervisor.ts'
import { ThreadCrew } from './thread-crew.ts'
import type { Launch } from '../../fabric/launch.ts'
import { addChecks, outdateChecks } from '../../fabric/hosts/ready-hosts.ts'

interface Bunch {
  readonly call: Call
  readonly items: readonly OpenItem[]
}

interface Member {
  send(message: ToWorker): void
  /** The bunch that the worker runs, and perhaps its next one. */
  readonly bunches: Bunch[]
  /** The calls whose input it has. */
  readonly calls: Set<Call>
  memoryBytes: number
  /** The time for which callers have waited for its next message, in ms. */
  silentMs: number
}

/** Without the option `restarts`, an item may lose this many workers. It is then probably the cause. */
const mostLosses = 3
/** Workers without calls and rows end after this time, in ms. */
const restMs = 5000
/** A longer time between two polls does not count as silence, because the whole process may have been suspended. In ms. */
const longestPollMs = 1000
/** Maximum time that the end of the program waits for the workers, in ms. */
const leaveMs = 1000

const openCrews = new Set<Crew>()
const closeCrews = (): void => {
  for (const crew of openCrews) crew.closeNow(leaveMs)
}

/** Gives the items of all open calls to the workers. It starts workers whenever some are missing and there is work. */
export class Scheduler {
  readonly usage = { receivedBytes: 0, cpuSeconds: 0 }
  readonly #settings: Settings
  readonly #members = new Map<number, Member>()
  /** The open calls, with the functions that wake their callers. */
  readonly #calls = new Map<Call, () => void>()
  readonly #batches = new Set<string>()
  #crew: Crew | undefined
  /** The settings of the runs that can use the processes. */
  #world: string | undefined
  #lacksWorkers = false
  /** A loss whose workers are not replaced yet. */
  #loss: ErrorJSON | undefined
  #numRestarts = 0
  #polledMs = 0
  #rest: NodeJS.Timeout | undefined

  constructor(settings: Settings) {
    this.#settings = settings
  }

  get count(): number {
    return this.#members.size || (this.#settings.workers ?? 1)
  }

  get holdsRows(): boolean {
    return this.#batches.size > 0
  }

  /** The memory of all workers outside the driver's process, after their last items. */
  get memoryBytes(): number {
    return sumOf(Array.from(this.#members.values(), ({ memoryBytes }) => memoryBytes))
  }

  /** Whether workers on these hosts have been lost. */
  hadLossOn(hosts: Settings['hosts']): boolean {
    const hadLoss = this.#numRestarts > 0 || this.#loss !== undefined
    return hadLoss && this.#settings.fabric !== 'threads' && String(this.#settings.hosts) === String(hosts)
  }

  /** The way to start a run on the processes of the workers, if they are idle and have these settings. */
  launcherFor(world: string): Launch | undefined {
    return this.#world === world && this.#calls.size === 0 ? this.#crew?.launch : undefined
  }

  start(): void {
    this.#restLater()
    if (this.#crew) return
    const receive = (message: FromCrew): void => {
      if (crew === this.#crew) this.#fromCrew(message)
      else if (message.type === 'warning') warn(message.text)
    }
    const { fabric, workers } = this.#settings
    const crew: Crew = fabric === 'threads' ? new ThreadCrew(workers!, receive) : new Supervisor(this.#settings, receive)
    if (openCrews.size === 0) process.on('exit', closeCrews)
    openCrews.add(crew)
    this.#crew = crew
    crew.start()
  }

  /** Ends the workers, and fails the open calls. A later call starts new workers. */
  async stop(error: ErrorJSON = { code: 'ABORT', message: 'the workers were stopped', details: {} }): Promise<void> {
    const crew = this.#crew
    for (const [call, wake] of this.#calls) {
      call.fail(errorFromJSON(error))
      wake()
    }
    for (const each of [this.#calls, this.#members, this.#batches]) each.clear()
    this.#crew = this.#world = this.#loss = undefined
    this.#lacksWorkers = false
    this.#numRestarts = 0
    if (!crew) return
    await crew.close()
    openCrews.delete(crew)
    if (openCrews.size === 0) process.off('exit', closeCrews)
  }

  /** Runs the items of a call until the result is disposed. */
  open(call: Call, wake = (): void => {}): Disposable {
    this.#calls.set(call, wake)
    this.start()
    this.#polledMs = performance.now()
    return {
      [Symbol.dispose]: () => {
        this.#calls.delete(call)
        for (const member of this.#members.values()) if (member.calls.delete(call)) member.send({ type: 'end', call: call.id })
        this.#restLater()
      },
    }
  }

  hold(batch: string): void {
    this.#batches.add(batch)
  }

  free(batch: string): void {
    this.#batches.delete(batch)
    for (const member of this.#members.values()) member.send({ type: 'free', batch })
    this.#restLater()
  }

  /** Handles the messages of the workers while the event loop does not run. */
  poll(timeoutMs: number): void {
    const now = performance.now()
    for (const member of this.#members.values())
      if (member.bunches.length > 0) member.silentMs += Math.min(longestPollMs, now - this.#polledMs)
    this.#polledMs = now
    this.#crew?.poll(timeoutMs)
    for (const [id, { bunches, silentMs }] of this.#members)
      if (bunches[0] && silentMs > bunches[0].call.limits.timeoutMs) this.#timeOut(id, bunches[0].call.limits.timeoutMs)
  }

  /** Gives each worker a bunch of items, and then a second one, so that it need not wait for the driver. */
  dispatch(): void {
    if (this.#lacksWorkers && this.#calls.size > 0) this.#restart(this.#loss)
    const ids = [...this.#members.keys()]
    for (const numBunches of [0, 1]) {
      for (const [id, member] of this.#members) {
        for (const call of this.#calls.keys()) {
          if (member.bunches.length !== numBunches || !this.#mayJoin(member, call)) continue
          const items = call.bunchFor(id, ids, numBunches > 0)
          if (items.length > 0) assign(member, { call, items })
        }
      }
    }
  }

  #mayJoin(member: Member, call: Call): boolean {
    if (call.limits.workers >= this.#members.size) return true
    const others = [...this.#members.values()].filter((other) => other !== member && other.bunches.some((bunch) => bunch.call === call))
    return others.length < call.limits.workers
  }

  #timeOut(id: number, timeoutMs: number): void {
    const crew = this.#crew
    const fix = 'check whether a worker hangs, or raise timeoutMs'
    const text = faultText('workers: timed out', `a result within ${timeoutMs} ms`, `no response from rank ${id}`, fix)
    void this.stop(new CollectiveTimeoutError(text, { ranks: [id] }).toJSON())
    crew?.abandon()
  }

  #restLater(): void {
    clearTimeout(this.#rest)
    this.#rest = setTimeout(() => this.#calls.size + this.#batches.size === 0 && void this.stop(), restMs).unref()
  }

  #restart(loss: ErrorJSON | undefined): void {
    const { restarts } = this.#settings
    this.#lacksWorkers = false
    this.#loss = undefined
    if (loss && this.#numRestarts++ === restarts) {
      void this.stop({ ...loss, message: `${loss.message}; the job has reached its limit of ${counted(restarts, 'restart')}` })
      return
    }
    // A run reports its own losses.
    if (loss && !loss.details['inRun']) warn(`${loss.message}; other workers take over its rows`)
    this.#crew?.start()
  }

  #fromCrew(message: FromCrew): void {
    if (message.type === 'worker') this.#fromWorker(this.#members.get(message.id)!, message.message)
    else if (message.type === 'warning') warn(message.text)
    else if (message.type === 'failed') void this.stop(message.error)
    else if (message.type === 'checked') addChecks(message.checks)
    else if (message.type === 'lost') this.#lose(message.ids, message.error)
    else this.#add(message.ids, message.world)
    this.dispatch()
  }

  #add(ids: readonly number[], world: string | undefined): void {
    this.#world = world
    for (const id of ids) {
      const send = (message: ToWorker): void => this.#crew?.send(id, message)
      this.#members.set(id, { send, bunches: [], calls: new Set(), memoryBytes: 0, silentMs: 0 })
    }
  }

  #lose(ids: readonly number[], error: ErrorJSON | undefined): void {
    if (error) outdateChecks()
    const lost = ids.flatMap((id) => this.#members.get(id) ?? [])
    for (const id of ids) this.#members.delete(id)
    for (const { bunches } of lost) {
      const items = bunches.flatMap((bunch) => bunch.items)
      if (error && items[0] && ++items[0].losses === mostLosses && this.#settings.restarts === undefined) {
        const message = `${error.message}; this happened ${mostLosses} times on the same rows (check the memory of the hosts, or use fewer workers)`
        this.#settle(items.shift()!, { error: { ...error, message } })
      }
      for (const item of items) item.call.retry(item)
    }
    this.#world = undefined
    this.#lacksWorkers = true
    this.#loss = error
  }

  #fromWorker(member: Member, message: FromWorker): void {
    member.silentMs = 0
    if (message.type === 'warning') warnOnce(member.bunches[0]?.call ?? this, message.text)
    else if (message.type === 'question') member.send({ type: 'answer', ...answerTo(message.question) })
    else this.#takeResults(member, message)
  }

  #takeResults(member: Member, message: Results): void {
    const { call, items } = member.bunches.shift()!
    call.itemMs = message.elapsedMs / items.length
    this.usage.cpuSeconds += message.cpuSeconds
    member.memoryBytes = message.memoryBytes
    for (const [at, outcome] of message.outcomes.entries()) {
      if ('bytes' in outcome) this.usage.receivedBytes += outcome.bytes.length
      this.#settle(items[at]!, outcome)
    }
  }

  #settle(item: OpenItem, outcome: Outcome): void {
    item.call.settle(item, outcome)
    this.#calls.get(item.call)?.()
  }
}

function assign(member: Member, bunch: Bunch): void {
  const { call, items } = bunch
  if (!member.calls.has(call)) member.send({ type: 'begin', call: call.id, task: call.task, input: call.input })
  member.calls.add(call)
  member.bunches.push(bunch)
  member.send({ type: 'items', call: call.id, items: items.map(({ bytes }) => bytes) })
}

function answerTo(question: unknown): Outcome {
  try {
    return { bytes: serialize(answerAtOnce(question)) }
  } catch (error) {
    return { error: errorToJSON(error) }
  }
}
