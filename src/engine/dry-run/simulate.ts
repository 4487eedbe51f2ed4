/**
 * Predicts the time and the traffic of a Program without computing anything. The real executor and communication run on the clocks of
 * `virtual`, on ranks that only know the cost of each subgraph. Lengths are checked and bytes are counted as in a real run.
 * Of many ranks with the same instructions, only one is simulated.
 */
import type { Communicator, TrafficCounters } from '../../fabric/communicator.ts'
import { GroupCommunicator } from '../../fabric/core/group-communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import { VirtualChannel } from '../../fabric/virtual/virtual-channel.ts'
import { type VirtualCosts, VirtualGroup } from '../../fabric/virtual/virtual-group.ts'
import { VirtualWorld } from '../../fabric/virtual/virtual-world.ts'
import { TrafficCounter } from '../../fabric/wrappers/counting.ts'
import { execute } from '../program/executor.ts'
import { takeTurn } from '../../nn/runtime/turn.ts'
import type { TrainJob } from '../job/job.ts'
import { representatives } from '../program/representatives.ts'
import { SampledCommunicator } from './sampled-communicator.ts'
import { SimulatedRank, type Span } from './simulated-rank.ts'
import { StoreClocks } from '../parameter-server/store-clocks.ts'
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

/** Runs the Program of a job on `worldSize` ranks that compute nothing. @throws the reason of `signal` soon after it was aborted */
export async function simulate(job: TrainJob, worldSize: number, links: VirtualCosts, signal?: AbortSignal): Promise<Simulated> {
  const { program } = job
  const world = new VirtualWorld()
  const everybody = upTo(worldSize)
  const standsIn = representatives(program, worldSize)
  const simulated = [...new Set(standsIn)]
  const isSampled = simulated.length < worldSize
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
    const member = { rank, traffic, group, links, groupings: Object.values(program.groups ?? {}) }
    return new SimulatedRank(shared, rank, (isSampled ? new SampledCommunicator(member, everybody, inner) : inner) as Communicator, traffic)
  })
  const outcomes = await world.run(
    ranks.map(function* (machine): RankTask<number> {
      yield* machine.exchanges.open()
      yield* execute(program, { rank: machine.rank, comm: machine.exchanges.comm, status: () => {} }, machine)
      return machine.clock.trainSeconds
    }),
    () => takeTurn(signal),
  )
  for (const outcome of outcomes) if (outcome.error !== undefined) throw outcome.error
  const seconds = Math.max(...outcomes.map(({ result }) => result as number))
  const all = standsIn.map((rank) => ranks[simulated.indexOf(rank)] as SimulatedRank)
  const together = (togetherIn(spans) * worldSize) / ranks.length
  return { seconds, busy: all.map(({ clock }) => clock.times().computeSeconds / seconds), together, traffic: all.map(({ traffic }) => traffic) }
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
