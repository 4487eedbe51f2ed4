import { setImmediate } from 'node:timers/promises'
import { exitCodes } from './failure.ts'
import type { Output } from './output.ts'

/**
 * Ctrl-C, SIGTERM and SIGHUP. They end the process at once, as the system does, whatever it is computing. Only a command that would lose something, or leave processes
 * behind, listens to them.
 */
export interface Interrupts {
  /** Aborted by the first interrupt after {@link listen}. */
  readonly signal: AbortSignal
  /**
   * From now on the first interrupt only aborts `signal`. May be called again when there is more to save.
   * @param saving - What the command then saves, such as "a checkpoint". Without it, the process ends within a second
   */
  listen(saving?: string): this
  /** Hears interrupts that came while this thread was busy. After that, an interrupt ends the process at once. Idempotent. */
  close(): Promise<void>
  [Symbol.dispose](): void
}

/** A command that has nothing to save may take this long to end what it has started, in ms; `again` if its thread was busy until then. */
const endingMs = { first: 700, again: 200 } as const
/** A timer that is later than this had to wait for a busy thread, in ms. */
const busyMs = 50

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/**
 * A second Ctrl-C or SIGTERM ends the process at once, with exit code 130. A second SIGHUP does not, because the system may send it more than once when a terminal is
 * closed.
 * @param endNow - ends this process without waiting for native calls
 */
export function watchInterrupts(output: Output, endNow: (exitCode: number) => void, emitter: NodeJS.EventEmitter = process): Interrupts {
  const controller = new AbortController()
  let saving: string | undefined
  let late: NodeJS.Timeout | undefined
  const endWithin = (ms: number): void => {
    const due = performance.now() + ms
    late = setTimeout(() => {
      if (performance.now() > due + busyMs) return endWithin(endingMs.again)
      output.note('tutti: interrupted')
      endNow(exitCodes.interrupted)
    }, ms)
  }
  const onSignal = (signal: NodeJS.Signals): void => {
    if (controller.signal.aborted) {
      if (signal !== 'SIGHUP') endNow(exitCodes.interrupted)
      return
    }
    if (saving === undefined) {
      output.note('stopping (Ctrl-C again: at once)')
      endWithin(endingMs.first)
    } else output.note(`stopping, and saving ${saving} (Ctrl-C again: at once, without it)`)
    controller.abort()
  }
  const ignore = (): void => {
    clearTimeout(late)
    for (const signal of signals) emitter.off(signal, onSignal)
  }
  return {
    signal: controller.signal,
    listen(what) {
      saving = what
      // Listening anew would lose a signal that came while the thread was busy.
      for (const signal of signals) if (!emitter.listeners(signal).includes(onSignal)) emitter.on(signal, onSignal)
      return this
    },
    async close() {
      clearTimeout(late)
      // Signals are delivered between two turns of the event loop: without listeners by then, they would be lost.
      await setImmediate()
      await setImmediate()
      ignore()
    },
    [Symbol.dispose]: ignore,
  }
}
