/** Reads the losses of a device a few steps late, so that the host never waits for the newest step. */
import type { F32 } from '../../base/memory/dtype.ts'
import type { Mirror } from '../../nn/runtime/device/mirror.ts'
import type { TrainJob } from '../job/job.ts'

/** The host runs this many steps ahead. One long step hides all its work, and more would only delay an interruption. */
const leads = { short: 8, long: 1 }
const longStepFlops = 1e12

type Tell = (step: number, loss: number) => void

export class LateLosses {
  readonly #mirror: Mirror
  readonly #lead: number
  readonly #pending: { readonly step: number; readonly read: () => number }[] = []

  constructor(mirror: Mirror, { flopsPerRow, globalBatchSize }: TrainJob) {
    this.#mirror = mirror
    this.#lead = flopsPerRow * globalBatchSize < longStepFlops ? leads.short : leads.long
  }

  /** Call it after the programs of a step have started. @param loss - A kept number @param tell - Gets the losses that are old enough */
  add(step: number, loss: F32, divisor: number, tell: Tell): void {
    const read = this.#mirror.readLater(this.#mirror.copyOf(loss))
    this.#pending.push({ step, read: () => read() / divisor })
    this.finish(tell, this.#lead)
  }

  /** Waits for all steps except the last `lead`. */
  finish(tell: Tell, lead = 0): void {
    while (this.#pending.length > lead) {
      const { step, read } = this.#pending.shift()!
      tell(step, read())
    }
  }
}
