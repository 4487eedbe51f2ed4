/**
 * The state that the ranks of a group share on `virtual`: messages in flight, pending collectives, and the times at which ports are free.
 */
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { LinkShape, Transfer } from '../launch.ts'
import { linkCosts } from '../link-costs.ts'
import { VirtualEvent } from './virtual-event.ts'
import type { VirtualWorld } from './virtual-world.ts'

/** The cost of a message. */
export interface VirtualCosts {
  readonly latencySeconds: number
  readonly secondsPerByte: number
  /** Whether the ranks are machines in a network, and not threads that share memory. */
  readonly isNetwork?: boolean
  /** The machine of each world rank, if a machine has several. Its ranks share its link, and reach each other through memory. */
  readonly machineOf?: readonly number[]
  /** The costs of native collectives if they differ, for example because threads reduce in place without messages. */
  readonly collectives?: Pick<VirtualCosts, 'latencySeconds' | 'secondsPerByte'>
}

/** Shared memory of one machine, roughly: 1 µs and 10 GB/s. */
export const defaultCosts: VirtualCosts = { latencySeconds: 1e-6, secondsPerByte: 1e-10 }

/** The costs of a simulated network, but at least those of shared memory. */
export function costsOfLinks(shape: LinkShape | undefined): VirtualCosts {
  const { latencySeconds, secondsPerByte } = linkCosts(shape ?? {})
  return {
    latencySeconds: Math.max(latencySeconds, defaultCosts.latencySeconds),
    secondsPerByte: Math.max(secondsPerByte, defaultCosts.secondsPerByte),
    isNetwork: shape !== undefined,
  }
}

function costsBetween(from: number, to: number, costs: VirtualCosts): VirtualCosts {
  return costs.machineOf && costs.machineOf[from] === costs.machineOf[to] ? defaultCosts : costs
}

export interface Posted {
  readonly data: NumericArray
  readonly time: number
  readonly event: VirtualEvent
}

/** A message that has not been received yet. */
export interface Sent extends Posted {
  readonly from: number
  /** The arrival time if the ports are free. The receiver cannot see the message earlier. */
  readonly arrives: number
}

export interface Meeting {
  readonly event: VirtualEvent
  readonly headers: Int32Array
  /** What each rank has passed: its operation, or its colour and key. */
  readonly values: unknown[]
  readonly arrived: Set<number>
  latest: number
}

/** The state that all channels of a group share. */
export class VirtualGroup {
  readonly world: VirtualWorld
  readonly worldRanks: readonly number[]
  readonly hostOf: readonly number[]
  readonly costs: VirtualCosts
  readonly ports: VirtualPorts
  /** Pending messages by receiver and tag, in the order in which they were posted. */
  readonly sends = new Map<string, Sent[]>()
  /** Receives that wait for their message, by sender, receiver and tag. */
  readonly recvs = new Map<string, Posted[]>()
  /** Ranks that wait for a message from any sender, by receiver and tag. */
  readonly awaited = new Map<string, VirtualEvent>()
  readonly meetings = new Map<number, Meeting>()
  readonly children = new Map<string, VirtualGroup>()
  /** Whether data is really copied. A simulation needs only the times. */
  readonly moves: boolean

  constructor(
    world: VirtualWorld,
    worldRanks: readonly number[],
    hostOf: readonly number[],
    costs: VirtualCosts,
    ports = new VirtualPorts(),
    moves = true,
  ) {
    this.world = world
    this.worldRanks = worldRanks
    this.hostOf = hostOf
    this.costs = costs
    this.ports = ports
    this.moves = moves
    world.whenLost.push((rank) => this.#forget(rank))
  }

  /** Drops the messages to a lost rank, and wakes the ranks that wait for a message from any sender. */
  #forget(rank: number): void {
    const { now } = this.world
    const to = this.worldRanks.indexOf(rank)
    for (const [key, sent] of this.sends) {
      if (!key.startsWith(`${to} `)) continue
      for (const { event } of sent) event.complete(now)
      this.sends.delete(key)
    }
    const waiting = [...this.awaited.values()]
    this.awaited.clear()
    for (const event of waiting) event.complete(now)
  }

  /** Whether a rank of this group is lost. */
  isLost(rank: number): boolean {
    return this.world.lost.length > 0 && this.world.lost.includes(this.worldRanks[rank] as number)
  }

  /** Stores a message that has no matching receive yet. */
  post(posted: Posted, from: number, to: number, tag: number): void {
    const { latencySeconds, secondsPerByte } = costsBetween(this.worldRanks[from] as number, this.worldRanks[to] as number, this.costs)
    const arrives = posted.time + latencySeconds + posted.data.byteLength * secondsPerByte
    const key = `${to} ${tag}`
    push(this.sends, key, { ...posted, from, arrives })
    this.awaited.get(key)?.complete(arrives)
    this.awaited.delete(key)
  }

  /** The first pending message for a rank. */
  first(to: number, tag: number): Sent | undefined {
    return this.sends.get(`${to} ${tag}`)?.[0]
  }

  /** Removes and returns the first pending message from rank `from`. */
  take(from: number, to: number, tag: number): Sent | undefined {
    const key = `${to} ${tag}`
    const queue = this.sends.get(key)
    const at = queue?.findIndex((sent) => sent.from === from) ?? -1
    if (queue === undefined || at < 0) return undefined
    if (queue.length === 1) this.sends.delete(key)
    return queue.splice(at, 1)[0]
  }

  /**
   * Simulates messages that leave now, without data. The event happens when the last one arrives. Messages to the sender itself are free.
   */
  carry(transfers: readonly Transfer[], label: string): VirtualEvent {
    const { now } = this.world
    const leaving = transfers.filter(({ from, to }) => from !== to)
    const event = new VirtualEvent(this.world, label)
    event.complete(Math.max(now, ...leaving.map(({ from, to, bytes }) => this.ports.carry(from, to, bytes, now, this.costs))))
    return event
  }
}

/** Tracks when each rank's port is free. A thread sends and receives in turns, and a machine does both at once. */
export class VirtualPorts {
  readonly #out = new Map<number, number>()
  readonly #in = new Map<number, number>()
  readonly #both = new Map<number, number>()
  readonly #machineOut = new Map<number, number>()
  readonly #machineIn = new Map<number, number>()

  /** Reserves the ports for a message, and returns its arrival time. */
  carry(from: number, to: number, bytes: number, posted: number, links: VirtualCosts): number {
    const costs = costsBetween(from, to, links)
    const seconds = bytes * costs.secondsPerByte
    const { latencySeconds, machineOf } = costs
    if (machineOf) {
      const linkEnds = (ports: Map<number, number>, rank: number): number => book(ports, machineOf[rank] ?? rank, posted, seconds)
      return Math.max(linkEnds(this.#machineOut, from), linkEnds(this.#machineIn, to)) + latencySeconds
    }
    const sent = book(this.#out, from, posted, seconds)
    // The connections of a machine share its link, so a busy sender does not hold up the other messages to its receiver.
    if (costs.isNetwork) return Math.max(sent, book(this.#in, to, posted, seconds)) + latencySeconds
    const received = book(this.#in, to, sent - seconds + latencySeconds, seconds)
    const inTurns = Math.max(
      book(this.#both, from, sent - seconds, seconds),
      book(this.#both, to, received - latencySeconds - seconds, seconds),
    )
    return Math.max(received, inTurns + latencySeconds)
  }

  /** Reserves all ports of `ranks` at once for a collective, and returns its end time. */
  share(ranks: readonly number[], seconds: number, posted: number): number {
    const ports = [this.#out, this.#in, this.#both]
    const free = ranks.flatMap((rank) => ports.map((port) => port.get(rank) ?? 0))
    const ends = free.reduce((latest, each) => Math.max(latest, each), posted) + seconds
    for (const rank of ranks) for (const port of ports) port.set(rank, ends)
    return ends
  }
}

/** Reserves a port for `seconds`, from `posted` or as soon as it is free. Returns the end time. */
function book(port: Map<number, number>, rank: number, posted: number, seconds: number): number {
  const ends = Math.max(posted, port.get(rank) ?? 0) + seconds
  port.set(rank, ends)
  return ends
}

/** Adds to the queue of `key`. */
export function push<P extends Posted>(map: Map<string, P[]>, key: string, posted: P): void {
  const queue = map.get(key)
  if (queue === undefined) map.set(key, [posted])
  else queue.push(posted)
}

/** Takes the first of the queue of `key`. */
export function shift(map: Map<string, Posted[]>, key: string): Posted | undefined {
  const queue = map.get(key)
  const posted = queue?.shift()
  if (queue?.length === 0) map.delete(key)
  return posted
}
