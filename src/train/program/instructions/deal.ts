/** Ranks that compute as many portions of each batch as they are fast (Ye et al. 2020). */
import { dealPortions } from './deal-portions.ts'
import type { Trainer } from '../../trainer/trainer.ts'
import { atLeast } from './fields.ts'
import { type InstructionRule, nothing } from './rule.ts'

/** Ranks tell each other how fast they compute, and deal the portions of the next batches out accordingly. */
export interface Deal {
  readonly do: 'deal'
  /** Of each global batch. */
  readonly portions: number
}

export const deal: InstructionRule<Deal, Trainer> = {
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
