import { ProtocolError } from '../../base/errors.ts'
import { isAsynchronous, type StoreSpec } from '../program/program.ts'
import { pushesPerStep } from './store-rule.ts'

/** The clocks of a parameter server without its data, for dry runs. They count the pushes of each rank and decide which ranks may pull. */
export class StoreClocks {
  readonly #store: StoreSpec | undefined
  readonly #clocks: Record<number, number>

  constructor(store: StoreSpec | undefined, ranks: readonly number[]) {
    this.#store = store
    this.#clocks = Object.fromEntries(ranks.map((rank) => [rank, 0]))
  }

  /** @returns whether pushes are summed over the ranks. @throws {ProtocolError} if the Program has no `store` */
  push(rank: number): boolean {
    this.#clocks[rank] = this.of(rank, 'push') + 1
    return !isAsynchronous({ store: this.#store as StoreSpec })
  }

  /** The clock of a rank: its pushes, plus the steps that the others took without it. */
  of(rank: number, what: string): number {
    if (this.#store === undefined)
      throw new ProtocolError(`${what}: needs a parameter server — expected a store in the Program (declare one)`)
    return this.#clocks[rank] as number
  }

  /** Whether this rank may pull now. */
  admits(rank: number): boolean {
    const clock = this.#clocks[rank] as number
    const { admission } = this.#store as StoreSpec
    if (admission.kind === 'asp') return true
    if (admission.kind !== 'ssp') return this.#steps >= clock
    return clock - Math.min(...Object.values(this.#clocks)) <= admission.staleness || clock === Number.POSITIVE_INFINITY
  }

  /** Advances a late rank to the current step. @returns the number of steps that it missed */
  catchUp(rank: number): number {
    if (this.#store?.admission.kind !== 'backup') return 0
    const missed = this.#steps - (this.#clocks[rank] as number)
    this.#clocks[rank] = this.#steps
    return missed
  }

  retire(rank: number): void {
    this.#clocks[rank] = Number.POSITIVE_INFINITY
  }

  /** The number of steps for which enough ranks have pushed. */
  get #steps(): number {
    const newestFirst = Object.values(this.#clocks).sort((a, b) => b - a)
    return newestFirst[pushesPerStep(this.#store as StoreSpec, newestFirst.length) - 1] as number
  }
}
