/** The option `signal`, which every call that does long work accepts in its last argument. */
import { AbortError } from './errors.ts'
import { kinds, refuseBareSignal, requireKind } from './option-checks.ts'

/** The options of a call that can be stopped. */
export interface Stoppable {
  /** Stops the work, so that the call rejects. */
  readonly signal?: AbortSignal
}

/**
 * Throws if the signal is aborted: the caller's own reason if it gave one, and otherwise an `AbortError`.
 * @param work - Names the work, such as `data: reading a.csv`. The error is then always an `AbortError`, and the reason is its `cause`
 */
export function throwIfAborted(signal: AbortSignal | undefined, work?: string): void {
  if (!signal?.aborted) return
  const { reason } = signal
  if (work !== undefined) throw new AbortError(`${work} was stopped`, {}, reason)
  // Callers recognise `AbortSignal.timeout` by the name TimeoutError.
  throw reason instanceof DOMException ? Object.assign(new AbortError(reason.message, {}, reason), { name: reason.name }) : reason
}

/** @throws {ConfigError} if the options are a signal themselves, or if their `signal` is something else */
export function signalOf(where: string, options: unknown): AbortSignal | undefined {
  refuseBareSignal(where, options)
  const signal = (options as Stoppable | undefined)?.signal ?? undefined
  if (signal !== undefined) requireKind(where, 'signal', kinds.signal, signal)
  return signal
}

/**
 * Moves `signal` from one argument to another, for calls that accept it in both. If both have one, either stops the work.
 * @throws as {@link signalOf}
 */
export function moveSignal<From, To extends Stoppable>(where: string, from: From, to: To): [From, To] {
  const [moved, own] = [signalOf(where, from), signalOf(where, to)]
  if (!kinds.object.fits(from) || !('signal' in (from as object))) return [from, to]
  const { signal: _, ...rest } = from as Stoppable
  return [rest as From, moved ? { ...to, signal: own ? AbortSignal.any([moved, own]) : moved } : to]
}
