/**
 * Consensus among workers that communicate only with their neighbours. All workers take the same steps, so they finish in the same round.
 */
import type { F64 } from '../../base/memory/dtype.ts'
import type { Neighbours } from '../program/overlay.ts'
import type { Site, Task } from './role.ts'
import { defineMessages } from './typed-messages.ts'

const messages = defineMessages({ round: { values: 'float64[]' } }, 301)

/** The longest shortest path between two workers, in links. */
export function diameterOf(network: Neighbours): number {
  let longest = 0
  for (let start = 0; start < network.length; start++) {
    const steps = new Map([[start, 0]])
    for (const [peer, way] of steps) {
      longest = Math.max(longest, way)
      for (const next of network[peer] as readonly number[]) if (!steps.has(next)) steps.set(next, way + 1)
    }
  }
  return longest
}

/** Computes maxima and averages over all workers. The arrays have the same length on every worker, and are overwritten with the result. */
export class Consensus {
  readonly #messages: ReturnType<typeof messages.on>
  readonly #own: readonly number[]
  /** Metropolis weights, which preserve the average over all workers. */
  readonly #weights: readonly number[]
  readonly #diameter: number

  constructor(site: Site, network: Neighbours) {
    const degree = (peer: number): number => (network[peer] as readonly number[]).length
    this.#messages = messages.on(site)
    this.#own = network[site.rank] as readonly number[]
    this.#weights = this.#own.map((other) => 1 / (1 + Math.max(degree(site.rank), degree(other))))
    this.#diameter = diameterOf(network)
  }

  /** One round: sends `values` to every neighbour, then calls `each` with the values of each neighbour. */
  *#exchange(values: F64, each: (theirs: Float64Array, n: number) => void): Task {
    const { send, receive } = this.#messages
    for (const to of this.#own) yield* send(to, 'round', { values })
    for (const [n, from] of this.#own.entries()) each((yield* receive('round', from)).values, n)
  }

  /** The exact maximum of each element. The number of rounds is the diameter of the network. */
  *max(values: F64): Task {
    for (let round = 0; round < this.#diameter; round++)
      yield* this.#exchange(values, (theirs) => {
        for (let i = 0; i < values.length; i++) values[i] = Math.max(values[i] as number, theirs[i] as number)
      })
  }

  /** Finds the entry whose first element is the smallest. */
  *least(entry: F64): Task {
    for (let round = 0; round < this.#diameter; round++)
      yield* this.#exchange(entry, (theirs) => {
        if ((theirs[0] as number) < (entry[0] as number)) entry.set(theirs)
      })
  }

  /** Averages until no two workers differ by more than `epsilon` times the largest value. @returns the number of rounds */
  *average(values: F64, epsilon: number): Task<number> {
    for (let rounds = 0; ;) {
      for (let n = 0; n < this.#diameter; n++, rounds++) {
        const before = values.slice()
        yield* this.#exchange(values, (theirs, of) => {
          const weight = this.#weights[of] as number
          for (let i = 0; i < values.length; i++)
            values[i] = (values[i] as number) + weight * ((theirs[i] as number) - (before[i] as number))
        })
      }
      const { length } = values
      const bounds = new Float64Array(2 * length).map((_, i) => (i < length ? (values[i] as number) : -(values[i - length] as number)))
      yield* this.max(bounds)
      let [apart, largest] = [0, 0]
      for (let i = 0; i < length; i++) {
        const [high, low] = [bounds[i] as number, -(bounds[length + i] as number)]
        apart = Math.max(apart, high - low)
        largest = Math.max(largest, Math.abs(high), Math.abs(low))
      }
      // The negation also ends the loop for NaN, which never converges.
      if (!(apart > epsilon * largest)) return rounds
    }
  }
}
