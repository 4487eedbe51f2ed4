import { errorFromJSON } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import type { LaunchOptions, LaunchResult } from '../../fabric/launch.ts'
import { launch } from '../../fabric/launchers/index.ts'
import { HostPool, type Placement } from '../launch/host-pool.ts'
import { spreadOf } from '../launch/spread.ts'
import { type FromWorker, type SupervisorData, sendUp, type ToWorker } from './messages.ts'
import type { TaskJob } from './task-process.ts'
import { worldSettings } from '../../fabric/mpi/world-settings.ts'
import { accessOf } from '../../fabric/hosts/host-access.ts'
import { passedChecks, addChecks } from '../../fabric/hosts/ready-hosts.ts'
import { checkHostsOf } from '../launch/check-hosts-of.ts'
import { warnOfShares } from '../launch/tell-placement.ts'

/** Task workers under one mpirun. MPI ends all of them if one is lost, and the next start uses the hosts that still respond. */
export class MpiCrew {
  readonly #data: SupervisorData
  readonly #hosts: HostPool
  readonly #relays = new Map<number, Relay>()
  readonly #stop = new AbortController()
  #launched: Promise<void> | undefined
  #loss: LaunchResult<unknown>['loss']
  #numStarted = 0

  constructor(data: SupervisorData) {
    this.#data = data
    addChecks(data.checks)
    this.#hosts = new HostPool({ minWorkers: 1, ...data.settings })
  }

  start(): Promise<void> {
    this.#launched = this.#place().then((placement) => this.#launch(placement))
    return this.#launched
  }

  send(id: number, message: ToWorker): void {
    this.#relays.get(id)?.add(message)
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    this.#hosts.close()
    await this.#launched?.catch(() => {})
  }

  async #place(): Promise<Placement | undefined> {
    const { settings } = this.#data
    const isFirst = this.#numStarted === 0
    if (isFirst && settings.hostsFrom === undefined) await checkHostsOf(settings, this.#stop.signal)
    if (isFirst && (settings.hostsFrom ?? settings.minWorkers) === undefined && !this.#hosts.chooses) return undefined
    const [placement] = await this.#hosts.next({
      lostHosts: this.#loss?.hosts,
      silentHosts: this.#loss?.silentHosts,
      signal: this.#stop.signal,
      onWaiting: ({ message }) => sendUp(this.#data, { type: 'warning', text: message }),
    })
    if (isFirst && this.#hosts.chooses) this.#hosts.settle(placement!)
    return placement
  }

  async #launch(placement: Placement | undefined): Promise<void> {
    const settings = { ...this.#data.settings, ...placement }
    const { fabric = 'mpi', timeoutMs, restarts } = settings
    const spread = spreadOf(settings, { id: 'workers', fabrics: [fabric] })
    const { workers, threadsPerProcess, hosts, isLocal } = spread
    if (placement === undefined) warnOfShares(spread)
    sendUp(this.#data, { type: 'checked', checks: passedChecks() })
    const firstId = this.#numStarted
    const ids = Array.from({ length: workers }, () => this.#numStarted++)
    for (const id of ids) this.#relays.set(id, new Relay())
    const options: LaunchOptions<TaskJob> = {
      fabric,
      workers,
      threadsPerProcess,
      ...accessOf(settings),
      ...present({ timeoutMs, hosts: hosts.length > 0 ? hosts : undefined }),
      module: new URL('../launch/rank-module.js', import.meta.url),
      taskModule: new URL('./task-process.js', import.meta.url),
      job: { firstId, isLocal },
      survives: restarts !== 0,
      stopAtOnce: this.#stop.signal,
      answerRank: async (rank) => await this.#relays.get(firstId + (rank as number))?.next(),
      onEvent: (message, rank) => sendUp(this.#data, { type: 'worker', id: firstId + rank, message: message as FromWorker }),
    }
    sendUp(this.#data, { type: 'started', ids, world: worldSettings(options) })
    const { error, loss } = await launch(options)
    this.#relays.clear()
    if (this.#stop.signal.aborted) return
    // At the first start, a host that cannot be reached is more likely a wrong name.
    if (error && !loss && !(firstId > 0 && error.code === 'TRANSPORT')) throw errorFromJSON(error)
    this.#loss = loss
    sendUp(this.#data, { type: 'lost', ids, error })
  }
}

/** Holds the messages for one worker until it asks for them. */
class Relay {
  readonly #messages: ToWorker[] = []
  #wake = (): void => {}

  add(message: ToWorker): void {
    this.#messages.push(message)
    this.#wake()
  }

  async next(): Promise<ToWorker[]> {
    if (this.#messages.length === 0)
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    return this.#messages.splice(0)
  }
}
