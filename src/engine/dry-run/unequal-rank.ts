import type { Communicator } from '../../fabric/communicator.ts'
import type { TrafficCounter } from '../../fabric/wrappers/counting.ts'
import { dealPortions } from '../program/instructions/deal.ts'
import { instructionsOf } from '../program/program.ts'
import { SimulatedRank, type SimulatedWorld } from './simulated-rank.ts'

/** A simulated rank among ranks of different speeds. Portions are dealt before the first step, as they are for most of a long run. */
export class UnequalRank extends SimulatedRank {
  readonly #owners: readonly number[] | undefined

  /** @param slowness - The factor on the costs of each rank */
  constructor(world: SimulatedWorld, rank: number, comm: Communicator, traffic: TrafficCounter, slowness: readonly number[]) {
    const { job } = world
    const factor = slowness[rank]!
    const costs = { ...job.costs }
    for (const [name, { perCall, perUnit }] of Object.entries(costs)) costs[name] = { perCall: factor * perCall, perUnit: factor * perUnit }
    super({ ...world, job: { ...job, costs } }, rank, comm, traffic)
    const deal = [...instructionsOf(job.program, rank)].find((each) => each.do === 'deal')
    const speeds = slowness.map((each) => 1 / each)
    this.#owners = deal && dealPortions(speeds, deal.portions)
  }

  override takes(portion: number): boolean {
    return this.#owners ? this.#owners[portion] === this.rank : super.takes(portion)
  }
}
