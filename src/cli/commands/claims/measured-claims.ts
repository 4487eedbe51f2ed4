import { type ChildProcess, fork } from 'node:child_process'
import { on, once } from 'node:events'
import type { MeasuredClaim } from '../../../claims/claims.ts'
import { type ErrorJSON, errorFromJSON, RankFailedError } from '../../../errors.ts'

/** From the process that measures. */
export type FromClaims =
  | { readonly type: 'trial'; readonly what: string }
  | { readonly type: 'claim'; readonly claim: MeasuredClaim }
  | { readonly type: 'end'; readonly error?: ErrorJSON }

/** The process may take this long to end what it has started, in ms. */
const endingMs = 500

/**
 * Measures the claims of a system in another process, one after another.
 * @param system - id or file, as typed
 * @throws {AbortError} as soon as `signal` is aborted
 */
export async function* measuredClaims(
  system: string,
  { signal, onTrial }: { readonly signal: AbortSignal; readonly onTrial: (what: string) => void },
): AsyncGenerator<MeasuredClaim> {
  signal.throwIfAborted()
  const child = fork(new URL('./claims-process.js', import.meta.url), [system], {
    execArgv: [],
    // Measured numbers need not be finite, which JSON cannot say.
    serialization: 'advanced',
    stdio: ['ignore', 2, 2, 'ipc'],
  })
  try {
    for await (const [message] of on(child, 'message', { signal, close: ['exit', 'error'] }) as AsyncIterable<[FromClaims]>) {
      if (message.type === 'trial') onTrial(message.what)
      else if (message.type === 'claim') yield message.claim
      else if (message.error) throw errorFromJSON(message.error)
      else return
    }
    throw new RankFailedError(`claims: the process that measures ${system} ended — ${child.signalCode ?? `exit code ${child.exitCode}`}`)
  } finally {
    await end(child)
  }
}

/** Ends the process with all that it has started: it does that itself, unless its thread is busy. */
async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null || child.pid === undefined) return
  const ended = once(child, 'exit')
  if (child.connected) child.disconnect()
  const late = setTimeout(() => child.kill('SIGKILL'), endingMs)
  await ended
  clearTimeout(late)
}
