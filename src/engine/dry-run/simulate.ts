/**
 * Predicts the time and the traffic of a Program without computing anything. The real executor and communication run on the clocks of
 * `virtual`, on ranks that only know the cost of each subgraph. Lengths are checked and bytes are counted as in a real run.
 * Of many ranks with the same instructions, only one is simulated.
 */
import { plannedTraffic } from '../../fabric/collectives/costs.ts'
import type { Communicator, Operation, Request, StartOptions, TrafficCounters } from '../../fabric/communicator.ts'
import { GroupCommunicator } from '../../fabric/core/group-communicator.ts'
import type { CollectiveOperation } from '../../fabric/core/header.ts'
import type { Steps } from '../../fabric/core/progress.ts'
import type { RankTask } from '../../fabric/launch.ts'
import { collectiveSeconds, loadOf, withBestAlgorithm } from '../../fabric/virtual/collective-time.ts'
import { VirtualChannel } from '../../fabric/virtual/virtual-channel.ts'
import { type VirtualCosts, VirtualGroup } from '../../fabric/virtual/virtual-group.ts'
import { VirtualWorld } from '../../fabric/virtual/virtual-world.ts'
import { TrafficCounter } from '../../fabric/wrappers/counting.ts'
import { execute } from '../program/executor.ts'
import { takeTurn } from '../../nn/runtime/turn.ts'
import type { TrainJob } from '../job/job.ts'
import { representatives } from '../program/representatives.ts'
import { SimulatedRank, type Span } from './simulated-rank.ts'
import { StoreClocks } from '../parameter-server/store-clocks.ts'
import { UnequalRank } from './unequal-rank.ts'
import { upTo } from '../../base/up-to.ts'

/** A simulated run. */
export interface Simulated {
  readonly seconds: number
  /** For each rank, the fraction of the time that it computed. */
  readonly busy: readonly number[]
  /** The mean number of ranks that compute at once, over the time in which at least one does. */
  readonly together: number
  readonly traffic: readonly TrafficCounters[]
}

/** The times of real workers, which replace the formulas. */
export interface MeasuredRanks {
  /** The factor on the costs of each rank. */
  readonly slowness: readonly number[]
  /** The least time of an operation among `size` ranks, after all have started it. */
  secondsOf(operation: Operation, size: number): number
}

/** Runs the Program of a job on `worldSize` ranks that compute nothing. @throws the reason of `signal` soon after it was aborted */
export async function simulate(
  job: TrainJob,
  worldSize: number,
  links: VirtualCosts,
  signal?: AbortSignal,
  measured?: MeasuredRanks,
): Promise<Simulated> {
  const { program } = job
  const world = new VirtualWorld()
  const everybody = upTo(worldSize)
  const alike = representatives(program, worldSize)
  const standsIn = measured ? bySlowness(alike, measured.slowness) : alike
  const simulated = [...new Set(standsIn)]
  const isSampled = simulated.length < worldSize || measured !== undefined
  const hosts = simulated.map(() => 0)
  const costs = isSampled ? { ...links, collectives: { latencySeconds: 0, secondsPerByte: 0 } } : links
  const group = new VirtualGroup(world, simulated, hosts, costs, undefined, false)
  const spans: Span[] = []
  let memory = new ArrayBuffer(0)
  const shared = {
    job,
    worldSize,
    group,
    clocks: new StoreClocks(program.store, simulated),
    memory: (bytes: number) => (memory = memory.byteLength < bytes ? new ArrayBuffer(bytes) : memory),
    spans,
  }
  const ranks = simulated.map((rank, index) => {
    const traffic = new TrafficCounter()
    const inner = new GroupCommunicator(new VirtualChannel(group, index, true), traffic, 60_000)
    const member = { rank, traffic, group, links, measured, groupings: Object.values(program.groups ?? {}) }
    const comm = (isSampled ? new SampledCommunicator(member, everybody, inner) : inner) as Communicator
    return measured ? new UnequalRank(shared, rank, comm, traffic, measured.slowness) : new SimulatedRank(shared, rank, comm, traffic)
  })
  const outcomes = await world.run(
    ranks.map(function* (machine): RankTask<number> {
      yield* machine.exchanges.open()
      yield* execute(program, { rank: machine.rank, comm: machine.exchanges.fabric, status: () => {} }, machine)
      return machine.clock.trainSeconds
    }),
    () => takeTurn(signal),
  )
  for (const outcome of outcomes) if (outcome.error !== undefined) throw outcome.error
  const seconds = Math.max(...outcomes.map(({ result }) => result as number))
  const all = standsIn.map((rank) => ranks[simulated.indexOf(rank)] as SimulatedRank)
  const together = (togetherIn(spans) * worldSize) / ranks.length
  return {
    seconds,
    busy: all.map(({ clock }) => clock.times().computeSeconds / seconds),
    together,
    traffic: all.map(({ traffic }) => traffic),
  }
}

/** Lets a rank stand only for those that are equally fast. */
function bySlowness(standsIn: readonly number[], slowness: readonly number[]): number[] {
  const keys = standsIn.map((first, rank) => `${first} ${slowness[rank]}`)
  return keys.map((key) => keys.indexOf(key))
}

function togetherIn(spans: readonly Span[]): number {
  let [sum, any, end] = [0, 0, 0]
  for (const [from, to] of spans.toSorted(([a], [b]) => a - b)) {
    sum += to - from
    any += Math.max(0, to - Math.max(from, end))
    end = Math.max(end, to)
  }
  return any === 0 ? 1 : sum / any
}

/** One simulated rank. */
interface Member {
  readonly rank: number
  readonly traffic: TrafficCounter
  /** All simulated ranks. Their own collectives are free, because they only synchronise. */
  readonly group: VirtualGroup
  readonly links: VirtualCosts
  readonly measured: MeasuredRanks | undefined
  /** The groupings of the Program that the rank has not yet split off. */
  readonly groupings: (readonly (readonly number[])[])[]
}

/**
 * The communicator of a simulation in which only some ranks run. The others are assumed to be ready whenever they are needed.
 * A collective takes its measured time, or that of its formula for all ranks.
 */
class SampledCommunicator implements Pick<Communicator, 'rank' | 'size' | 'start' | 'startSplit'> {
  readonly rank: number
  readonly size: number
  readonly #member: Member
  readonly #ranks: readonly number[]
  readonly #simulated: readonly number[]
  readonly #inner: Communicator

  /** @param inner - Connects those of `ranks` that are simulated */
  constructor(member: Member, ranks: readonly number[], inner: Communicator) {
    this.rank = ranks.indexOf(member.rank)
    this.size = ranks.length
    this.#member = member
    this.#ranks = ranks
    this.#simulated = member.group.worldRanks.filter((rank) => ranks.includes(rank))
    this.#inner = inner
  }

  start(operation: Operation, { phase = operation.kind }: StartOptions = {}): Request {
    const { group, links, measured } = this.#member
    if (operation.kind !== 'send' && operation.kind !== 'recv')
      return group.world.spawn(this.#collective(measured ? operation : withBestAlgorithm(operation, this.size, links), phase), {
        label: operation.kind,
      })
    const message = this.#message(operation, phase)
    const seconds = measured?.secondsOf(operation, this.size)
    return seconds ? group.world.spawn(this.#atLeast(seconds, message), { label: operation.kind }) : message
  }

  *#atLeast(seconds: number, message: Request): Steps {
    this.#member.group.world.advance(seconds)
    yield message
  }

  #message(operation: Exclude<Operation, CollectiveOperation>, phase: string): Request {
    const { rank, group, traffic } = this.#member
    const peer = this.#ranks[operation.kind === 'send' ? operation.to : operation.from] as number
    const at = this.#simulated.indexOf(peer)
    if (at >= 0) return this.#inner.start(operation.kind === 'send' ? { ...operation, to: at } : { ...operation, from: at }, { phase })
    if (operation.kind === 'recv') return group.carry([{ from: peer, to: rank, bytes: operation.into.byteLength }], phase)
    traffic.link(rank, peer, phase).bytes += operation.data.byteLength
    return group.carry([{ from: rank, to: peer, bytes: operation.data.byteLength }], phase)
  }

  *#collective(operation: CollectiveOperation, phase: string): Steps {
    const { rank, group, traffic, links, measured } = this.#member
    const { world, ports } = group
    traffic.link(rank, rank, phase).bytes += loadOf(operation, this.size).bytes
    if (!measured) traffic.phase(phase).algorithm = plannedTraffic(operation, 0, this.size, []).algorithm
    yield this.#inner.start({ kind: 'barrier' })
    const seconds = measured?.secondsOf(operation, this.size) ?? collectiveSeconds(operation, this.size, links)
    world.advance(ports.share([rank], seconds, world.now) - world.now)
  }

  startSplit(color: number, key: number): ReturnType<Communicator['startSplit']> {
    const ranks = this.#member.groupings.shift()?.[color]?.toSorted((a, b) => a - b) ?? [this.#member.rank]
    const split = this.#inner.startSplit(color, key)
    const get = () => new SampledCommunicator(this.#member, ranks, split.communicator)
    return Object.defineProperty(this.#inner.start({ kind: 'barrier' }), 'communicator', { get }) as typeof split
  }
}
