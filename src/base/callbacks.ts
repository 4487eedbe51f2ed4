/** Callbacks of the user may return a promise, or any object with `then`. A query of Prisma or Knex starts only when `then` is called. */
import { errorToJSON } from './errors.ts'
import { warn } from './warn.ts'

/** The longest wait for unfinished callbacks after an abort, or for the next listener to finish, in ms. */
const graceMs = 2000

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function'
}

/** Follows the promises of listeners that the work does not wait for, so that none is forgotten or rejected without a handler. */
export class Listeners {
  readonly #pending = new Set<Promise<unknown>>()
  readonly #onFailure: (() => void) | undefined
  #failure: { readonly error: unknown } | undefined
  #timer: NodeJS.Timeout | undefined
  /** True from a timeout of {@link settle} until all promises have finished. */
  #hasGivenUp = false

  /** @param onFailure - Stops the work after an error (default: the next call of a listener throws the error) */
  constructor(onFailure?: () => void) {
    this.#onFailure = onFailure
  }

  watch<Values extends unknown[]>(listener: (...values: Values) => unknown): (...values: Values) => void {
    return (...values) => {
      if (this.#failure && !this.#onFailure) throw this.#failure.error
      try {
        const result = listener(...values)
        if (!isThenable(result)) return
        const pending: Promise<unknown> = Promise.resolve(result)
          .catch((error: unknown) => this.#fail(error))
          .then(() => this.#finish(pending))
        this.#pending.add(pending)
      } catch (error) {
        if (!this.#onFailure) throw error
        this.#fail(error)
      }
    }
  }

  /**
   * Waits for the promises while they keep finishing. A listener may wait for the call itself, so a wait without a limit could hang.
   * @throws the first error of a listener
   */
  async settle(signal: AbortSignal | undefined): Promise<void> {
    if (this.#pending.size > 0 && !this.#hasGivenUp) await this.#wait(signal)
    if (this.#failure) throw this.#failure.error
  }

  async #wait(signal: AbortSignal | undefined): Promise<void> {
    const timeout = new Promise((resolve) => (this.#timer = setTimeout(resolve, graceMs)))
    await withGrace(Promise.race([Promise.all(this.#pending), timeout]), signal)
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#hasGivenUp = this.#pending.size > 0
    if (this.#hasGivenUp && !signal?.aborted)
      warn(
        `callback: a promise is still pending after ${graceMs / 1000} s, so the call continues without it (await it yourself, or do not return it)`,
      )
  }

  #finish(promise: Promise<unknown>): void {
    this.#pending.delete(promise)
    this.#timer?.refresh()
    if (this.#pending.size === 0) this.#hasGivenUp = false
  }

  #fail(error: unknown): void {
    if (this.#hasGivenUp && !this.#failure)
      warn(`callback: a promise failed after the call had stopped waiting — ${errorToJSON(error).message}`)
    this.#failure ??= { error }
    this.#onFailure?.()
  }
}

/** Runs `work`, and then waits for the promises that the options `onEvent`, `onProgress` and `onFold` have returned. */
export async function withListeners<Options, Result>(options: Options, work: (options: Options) => Promise<Result>): Promise<Result> {
  const all = (options ?? {}) as Readonly<Record<string, unknown>>
  const given = ['onEvent', 'onProgress', 'onFold'].filter((name) => typeof all[name] === 'function')
  if (given.length === 0) return await work(options)
  const listeners = new Listeners()
  const watched = given.map((name) => [name, listeners.watch((all[name] as () => unknown).bind(options))])
  const result = await work({ ...options, ...Object.fromEntries(watched) })
  await listeners.settle(all['signal'] as AbortSignal | undefined)
  return result
}

/** Applies {@link withListeners} to each argument of a function that is an object of options. */
export function awaitingListeners<Call extends (...values: never[]) => Promise<unknown>>(call: Call): Call {
  const from = (at: number, values: never[]): Promise<unknown> =>
    at === values.length ? call(...values) : withListeners(values[at]!, (own) => from(at + 1, values.with(at, own)))
  return Object.defineProperty((...values: never[]) => from(0, values), 'name', { value: call.name }) as Call
}

/** Waits for `work`, but only for {@link graceMs} once the signal is aborted. `work` must not reject. */
export function withGrace(work: Promise<unknown>, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    let timer: NodeJS.Timeout | undefined
    const end = (): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', startTimer)
      resolve()
    }
    const startTimer = (): void => {
      timer = setTimeout(end, graceMs)
    }
    if (signal?.aborted) startTimer()
    else signal?.addEventListener('abort', startTimer)
    void work.then(end)
  })
}
