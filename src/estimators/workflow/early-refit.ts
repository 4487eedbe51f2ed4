import { availableCores } from '../../base/memory/machine.ts'
import { choosesWorkers } from '../../run/launch/auto-workers.ts'
import { type RunEvent, tell } from '../../run/options/events.ts'
import type { FitOptions } from '../estimator.ts'
import type { Pipeline } from '../pipeline.ts'

/** A fit that ends sooner is not worth another thread. */
const shortFitMs = 300

/** Runs the fit on all rows beside the first fit, if `auto` has left half of the cores idle. Disposing ends it. */
export class EarlyRefit implements AsyncDisposable {
  readonly #stop = new AbortController()
  #timer: NodeJS.Timeout | undefined
  #model: Promise<Pipeline> | undefined
  /** The events that wait until the workflow reaches the second fit. */
  #held: RunEvent[] | undefined = []

  /** Runs the first fit, and returns a function that starts the second one or waits for it. */
  async run(how: FitOptions, first: (how: FitOptions) => Promise<unknown>, second: (how: FitOptions) => Promise<Pipeline>) {
    const mayStart = choosesWorkers(how) && (how.fabric ?? 'threads') === 'threads' && how.memory === undefined
    const start = (): void => {
      const signal = AbortSignal.any([this.#stop.signal, ...(how.signal ? [how.signal] : [])])
      this.#model = second({ ...how, signal, onEvent: (event) => (this.#held ? this.#held.push(event) : tell(event, how)) })
      this.#model.catch(() => undefined)
    }
    const onEvent = (event: RunEvent): void => {
      tell(event, how)
      if (!mayStart || event.type !== 'preflight') return
      const { ranks, memoryBytes, freeBytes } = event.preflight
      if (2 * ranks <= availableCores() && 4 * memoryBytes < freeBytes) this.#timer ??= setTimeout(start, shortFitMs)
    }
    await first({ ...how, onEvent }).finally(() => clearTimeout(this.#timer))
    return (): Promise<Pipeline> => {
      for (const event of this.#held ?? []) if (event.type !== 'step') tell(event, how)
      this.#held = undefined
      return this.#model ?? second(how)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    await this.#model?.catch(() => undefined)
  }
}
