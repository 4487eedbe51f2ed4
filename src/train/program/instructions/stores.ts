/** What ranks do with the declared store (Li et al. 2014). */
import type { RankTask } from '../../../fabric/launch.ts'
import { clipGradient } from '../../parameters/clip-gradient.ts'
import { array, optional } from './fields.ts'
import type { DryRank, InstructionRule, WorkingRank } from './rule.ts'

/** Sends an array (default: the gradient) to the store and advances this rank's clock. */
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
    if (rank.store) yield* rank.store.push(own, rank.step + 1)
  },
  checked(_, rank) {
    rank.hasSummed = rank.clocks.push(rank.rank)
  },
  *simulated(_, rank) {
    yield rank.carry('push')
    rank.spend(rank.costs.update?.(rank.layout.length) ?? 0)
    rank.clocks.push(rank.rank)
    // What a spring leaves of the pushed array is its answer.
    if (rank.hasSprings) yield rank.carry('pull')
  },
}

/** Reads the parameters from the store as soon as its admission rule lets this rank go on. */
export interface Pull {
  readonly do: 'pull'
}

export const pull: InstructionRule<Pull, WorkingRank> = {
  fields: {},
  activity: 'exchange',
  *perform(_, rank) {
    // The tail comes back summed where the store sums what is pushed; `agree` reads it from the parameters then.
    rank.lastSummed = 'parameters'
    if (rank.store) skip(rank, (yield* rank.store.pull(rank.flat('parameters'), rank.step + 1)) - rank.step - 1)
  },
  checked: (_, rank) => admitted(rank),
  *simulated(_, rank) {
    yield* admitted(rank)
    skip(rank, rank.clocks.catchUp(rank.rank))
    yield rank.carry('pull')
  },
}

/** Who was late goes on with the others, and leaves them the steps that they made meanwhile. */
export function skip(rank: { step: number; skipped: number }, steps: number): void {
  rank.step += steps
  rank.skipped += steps
}

function* admitted({ clocks, rank, until }: DryRank): RankTask {
  yield until(`a pull at clock ${clocks.of(rank, 'pull')}`, () => clocks.admits(rank))
}

/** This rank pushes no more: its clock no longer holds others back. */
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
