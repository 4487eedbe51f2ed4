/** The metadata, the options and the first pass that the systems for association rules share. */
import { type Baskets, basketsOf, countItems } from './baskets.ts'
import {
  countSets,
  defaultMaxResults,
  frequentItems,
  type Level,
  type Limits,
  leastCount,
  levelsFrom,
  levelsState,
  requireFewSets,
} from './levels.ts'
import type { Outcome, Site, Task } from '../../../engine/roles/role.ts'
import { defineMessages } from '../../../engine/roles/typed-messages.ts'
import { upTo } from '../../../base/up-to.ts'
import { option } from '../../define.ts'

export const miningOptions = {
  minSupport: option.number({ default: 0.01, min: 0, max: 1, doc: 'minimum fraction of the baskets that contain a frequent itemset' }),
  maxLength: option.integer({ default: 0, min: 0, doc: 'maximum number of items in a set; 0: no limit' }),
  maxResults: option.integer({ default: defaultMaxResults, min: 1, doc: 'the run fails if it finds more itemsets than this' }),
} as const

export const mining = {
  family: 'association',
  learns: 'itemsets',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the number of frequent itemsets found so far',
  workloads: ['itemsets/quest'],
  metric: { name: 'itemsets', better: 'higher' },
  takesSparse: true,
} as const

/** The three systems of Agrawal and Shafer. */
export const apriori = {
  ...mining,
  reference: {
    authors: 'Agrawal, Shafer',
    title: 'Parallel mining of association rules',
    venue: 'IEEE Transactions on Knowledge and Data Engineering 8(6)',
    year: 1996,
  },
  faultOutcome: 2,
  replicated: true,
} as const

export const countingDeviation =
  'Pairs are counted in a triangular array, and longer candidates with one bit per item and basket, instead of a hash tree. The driver derives the rules.'

export const messages = defineMessages({
  baskets: { starts: 'int32[]', items: 'int32[]' },
  level: { length: 'int32', items: 'int32[]', counts: 'int32[]' },
})

/** The ranks of all other workers. */
export function othersOf({ rank, worldSize }: Site): number[] {
  return upTo(worldSize).filter((other) => other !== rank)
}

/** The passes of Apriori on one worker. All workers have the same levels. */
export class Passes {
  readonly #site: Site
  readonly limits: Limits
  /** The count that a frequent set needs. */
  readonly least: number
  /** This worker's baskets. */
  readonly baskets: Baskets
  readonly #levels: Level[]
  #continues: boolean

  constructor(site: Site, limits: Limits) {
    this.#site = site
    this.limits = limits
    this.least = leastCount(limits, site.rows)
    this.baskets = basketsOf(site.data, site.range)
    this.#levels = levelsFrom(site.resumed)
    // A step that found no set has ended the search.
    this.#continues = site.firstStep < site.maxSteps && this.#levels.length >= site.firstStep
  }

  /** The last level. */
  get last(): Level {
    return this.#levels[this.#levels.length - 1]
  }

  /** Whether the last level can be extended, and the run continues. */
  get hasNext(): boolean {
    return this.#continues && this.last.counts.length > 1 && this.last.length !== this.limits.maxLength
  }

  /** The first pass sums the count of every item over all workers. A resumed run skips it. */
  *first(): Task {
    if (this.#site.firstStep > 0) return
    const counts = countItems([this.baskets], this.#site.width)
    yield* this.#site.sum(counts)
    yield* this.end(frequentItems(counts, this.least))
  }

  /** Ends a step that has found these levels. */
  *end(...levels: readonly Level[]): Task {
    this.#levels.push(...levels)
    const sets = countSets(this.#levels)
    requireFewSets(sets, this.limits)
    this.#continues = yield* this.#site.step(sets, () => this.outcome.state)
  }

  get outcome(): Required<Pick<Outcome, 'state'>> {
    return { state: levelsState(this.#levels, this.#site.rows) }
  }
}
