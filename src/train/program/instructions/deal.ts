/** Ranks that compute as many portions of each batch as they are fast (Ye et al. 2020). */
import { atLeast } from './fields.ts'
import { type InstructionRule, nothing, type WorkingRank } from './rule.ts'

/** Ranks tell each other how fast they compute, and deal the portions of the next batches out accordingly. */
export interface Deal {
  readonly do: 'deal'
  /** Of each global batch. */
  readonly portions: number
}

export const deal: InstructionRule<Deal, WorkingRank> = {
  fields: { portions: atLeast(1) },
  activity: 'exchange',
  learned: nothing,
  *perform({ portions }, rank) {
    rank.owners = dealPortions(yield* rank.exchanges.tell(rank.clock.takeSpeed()), portions)
  },
  *checked(_, { exchanges }) {
    yield* exchanges.tell(1)
  },
  *simulated(_, { exchanges }) {
    yield* exchanges.tell(1)
  },
}

/**
 * Who computes which portions of a global batch, all of the same size: portion r is rank r's, each further one goes to the rank that will be done with it first.
 * So the slowest rank ends as early as portions of that size allow.
 * @param speeds - Portions that each rank computes in a second
 * @returns rank by portion
 */
export function dealPortions(speeds: readonly number[], portions: number): number[] {
  const owners = speeds.map((_, rank) => rank)
  const ends = speeds.map((speed) => 2 / speed)
  while (owners.length < portions) {
    const first = ends.indexOf(Math.min(...ends))
    owners.push(first)
    ends[first] = (ends[first] as number) + 1 / (speeds[first] as number)
  }
  return owners
}
