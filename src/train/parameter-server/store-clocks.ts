import { ProtocolError } from '../../errors.ts'
import { isAsynchronous, type StoreSpec } from '../program/program.ts'
import { pushesPerStep } from './summed-pushes.ts'

/** The clocks of a declared store that holds nothing: how often each rank has pushed, and who may pull. */
export class StoreClocks {
  readonly #store: StoreSpec | undefined
  readonly #clocks: number[]

  constructor(store: StoreSpec | undefined, worldSize: number) {
    this.#store = store
    this.#clocks = Array.from({ length: worldSize }, () => 0)
  }

  /** @returns whether what was pushed is summed over the ranks. @throws {ProtocolError} without a store */
  push(rank: number): boolean {
    this.#clocks[rank] = this.of(rank, 'push') + 1
    return !isAsynchronous({ store: this.#store as StoreSpec })
  }

  /** Pushes of a rank, with the steps that others made without it. */
  of(rank: number, what: string): number {
    if (this.#store === undefined) throw new ProtocolError(`${what} — got no declared store (declare one with the Program)`)
    return this.#clocks[rank] as number
  }

  /** Whether a pull of this rank is answered. */
  admits(rank: number): boolean {
    const clock = this.#clocks[rank] as number
    const { admission } = this.#store as StoreSpec
    if (admission.kind === 'asp') return true
    if (admission.kind !== 'ssp') return this.#steps >= clock
    return clock - Math.min(...this.#clocks) <= admission.staleness || clock === Number.POSITIVE_INFINITY
  }

  /** Lets a rank that was late go on with the others. @returns how many steps they made without it */
  catchUp(rank: number): number {
    if (this.#store?.admission.kind !== 'backup') return 0
    const missed = this.#steps - (this.#clocks[rank] as number)
    this.#clocks[rank] = this.#steps
    return missed
  }

  retire(rank: number): void {
    this.#clocks[rank] = Number.POSITIVE_INFINITY
  }

  /** Steps for which enough ranks have pushed. */
  get #steps(): number {
    const newestFirst = this.#clocks.toSorted((a, b) => b - a)
    return newestFirst[pushesPerStep(this.#store as StoreSpec, newestFirst.length) - 1] as number
  }
}
