import { availableCores } from '../../base/memory/machine.ts'
import { choosesWorkers } from '../../run/launch/auto-workers.ts'
import { type RunEvent, tell } from '../../run/options/events.ts'
import type { FitOptions } from '../../estimators/estimator.ts'
import type { Pipeline } from '../../estimators/pipeline.ts'

/** A fit that ends sooner is not worth another thread. */
const shortFitMs = 300

/**
 * With `auto`, runs the fit on all rows beside the scoring, which mostly uses one core. If the first fit leaves half of the cores idle, the
 * second one starts beside that. Disposing ends it.
 */
export class EarlyRefit implements AsyncDisposable {
  readonly #stop = new AbortController()
  #timer: NodeJS.Timeout | undefined
  #model: Promise<Pipeline> | undefined
  /** The events that wait until the workflow reaches the second fit. */
  #held: RunEvent[] | undefined = []

  /** Runs the first fit, and returns a function that starts the second one or waits for it. */
  async run(how: FitOptions, first: (how: FitOptions) => Promise<unknown>, second: (how: FitOptions) => Promise<Pipeline>) {
    const mayStart = choosesWorkers(how) && (how.fabric ?? 'threads') === 'threads' && how.memory === undefined && availableCores() > 1
    let isDue = false
    const start = (onStep = (): void => {}): void => {
      const signal = AbortSignal.any([this.#stop.signal, ...(how.signal ? [how.signal] : [])])
      const hold = (event: RunEvent): void => {
        if (event.type === 'step') onStep()
        if (this.#held) this.#held.push(event)
        else tell(event, how)
      }
      this.#model = second({ ...how, signal, onEvent: hold })
      this.#model.then(onStep, onStep)
    }
    const onEvent = (event: RunEvent): void => {
      tell(event, how)
      if (!mayStart || event.type !== 'preflight') return
      const { ranks, memoryBytes, freeBytes } = event.preflight
      if (4 * memoryBytes >= freeBytes) return
      this.#timer ??= setTimeout(() => {
        if (2 * ranks <= availableCores()) start()
        else isDue = true
      }, shortFitMs)
    }
    await first({ ...how, onEvent }).finally(() => clearTimeout(this.#timer))
    // Scoring blocks this thread, which the workers need until their first step.
    if (isDue) await new Promise<void>(start)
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
