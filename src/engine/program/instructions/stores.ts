/** Instructions for the parameter server (Li et al. 2014). */
import type { RankTask } from '../../../fabric/launch.ts'
import { clipGradient } from '../../parameters/clip-gradient.ts'
import { array, optional } from './fields.ts'
import type { DryRank, InstructionRule, WorkingRank } from './rule.ts'

/** Sends an array (default: the gradient) to the parameter server, and advances this rank's clock. */
export interface Push {
  readonly do: 'push'
  readonly buffer?: string
}

export const push: InstructionRule<Push, WorkingRank> = {
  fields: { buffer: optional(array) },
  activity: 'exchange',
  *perform({ buffer = 'gradients' }, rank) {
    const own = rank.flat(buffer)
    if (buffer === 'gradients') {
      clipGradient(rank.kernels, own, rank.job.layout, rank.job)
      rank.beforeSum(buffer)
    }
    if (rank.store) yield* rank.store.push(own, rank.storeClock + 1)
  },
  checked(_, rank) {
    rank.hasSummed = rank.clocks.push(rank.rank)
  },
  charge: (_, { job }) => ['update', job.layout.length],
  *simulated(_, rank) {
    yield rank.carry('push')
    rank.clocks.push(rank.rank)
    // With the `elastic` rule, the server replies with the updated array.
    if (rank.job.program.store?.rule?.kind === 'elastic') yield rank.carry('pull')
  },
}

/** Reads the parameters from the server as soon as its admission rule allows it. */
export interface Pull {
  readonly do: 'pull'
}

export const pull: InstructionRule<Pull, WorkingRank> = {
  fields: {},
  activity: 'exchange',
  *perform(_, rank) {
    // A server that sums pushes returns the summed tail with the parameters, so `agree` must read it there.
    rank.lastSummed = 'parameters'
    if (rank.store) skip(rank, (yield* rank.store.pull(rank.flat('parameters'), rank.storeClock + 1)) - rank.storeClock - 1)
  },
  checked: (_, rank) => admitted(rank),
  *simulated(_, rank) {
    yield* admitted(rank)
    skip(rank, rank.clocks.catchUp(rank.rank))
    yield rank.carry('pull')
  },
}

/** Advances a late rank by the steps that the others took without it. */
export function skip(rank: { step: number; skipped: number }, steps: number): void {
  rank.step += steps
  rank.skipped += steps
}

function* admitted({ clocks, rank, until }: DryRank): RankTask {
  yield until(`a pull at clock ${clocks.of(rank, 'pull')}`, () => clocks.admits(rank))
}

/** Declares that this rank will push no more, so that the others do not wait for it. */
export interface Retire {
  readonly do: 'retire'
}

export const retire: InstructionRule<Retire, WorkingRank> = {
  fields: {},
  activity: 'exchange',
  perform: (_, { store }) => store?.retire(),
  checked: (_, { clocks, rank }) => clocks.retire(rank),
  simulated: (_, { clocks, rank }) => clocks.retire(rank),
}
