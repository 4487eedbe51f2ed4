import { setImmediate } from 'node:timers/promises'
import { AbortError } from '../../base/errors.ts'
import { watchPasses } from '../../data/splits/progress.ts'
import { exitCodes } from './failure.ts'
import type { Output } from './output.ts'
import { type PendingSignals, watchPendingSignals } from './pending-signals.ts'
import type { Interrupts } from '../../workflows/caller.ts'

/** The time that a command with nothing to save gets to stop its workers, in ms. It gets `again` more if its thread was busy. */
const endingMs = { first: 700, again: 200 } as const
/** If a timer is late by more than this, in ms, the thread was busy. */
const busyMs = 50

const signals = new Set<NodeJS.Signals>(['SIGINT', 'SIGTERM', 'SIGHUP'])

/** After this call, a closed terminal is no interrupt. */
export function ignoreHangups(): void {
  signals.delete('SIGHUP')
}

/**
 * A second Ctrl-C ends the process at once, with exit code 130. SIGTERM and SIGHUP do not, because Slurm, scripts and closed terminals may
 * send them more than once.
 * @param endNow - ends this process without waiting for native calls
 */
export function watchInterrupts(output: Output, endNow: (exitCode: number) => void, emitter: NodeJS.EventEmitter = process): Interrupts {
  const controller = new AbortController()
  let work: string | undefined
  let late: NodeJS.Timeout | undefined
  const endWithin = (ms: number): void => {
    const due = performance.now() + ms
    late = setTimeout(() => {
      if (performance.now() > due + busyMs) return endWithin(endingMs.again)
      output.note('tutti: interrupted')
      endNow(exitCodes.interrupted)
    }, ms)
  }
  let passes: Disposable | undefined
  let pending: PendingSignals | undefined
  let waiting: NodeJS.Signals[] = []
  // A pass over a large table may block the event loop for minutes.
  const stopPass = (): void => {
    pending ??= watchPendingSignals()
    waiting.push(...(pending?.take() ?? []))
    const isUrgent = work === undefined ? waiting.length > 0 : waiting.includes('SIGINT', controller.signal.aborted ? 0 : 1)
    if (isUrgent) throw new AbortError('interrupted')
  }
  const onSignal = (signal: NodeJS.Signals): void => {
    pending?.take()
    waiting = []
    if (controller.signal.aborted) {
      if (signal === 'SIGINT') endNow(exitCodes.interrupted)
      return
    }
    const hint = (effect: string): string => (signal === 'SIGINT' ? ` (Ctrl-C again: ${effect})` : '')
    if (work === undefined) {
      output.note(`stopping${hint('at once')}`)
      endWithin(endingMs.first)
    } else output.note(`stopping, and ${work}${hint('stop at once')}`)
    controller.abort(new AbortError('interrupted'))
  }
  const ignore = (): void => {
    clearTimeout(late)
    passes?.[Symbol.dispose]()
    pending?.close()
    passes = pending = undefined
    for (const signal of signals) emitter.off(signal, onSignal)
  }
  return {
    signal: controller.signal,
    listen(what, verb = 'saving') {
      work = what && `${verb} ${what}`
      // Replacing the listener would lose a signal that arrived while the thread was busy.
      for (const signal of signals) if (!emitter.listeners(signal).includes(onSignal)) emitter.on(signal, onSignal)
      passes ??= watchPasses(stopPass)
      return this
    },
    async close() {
      clearTimeout(late)
      // Signals are delivered between turns of the event loop, so the listeners must stay for two more turns.
      await setImmediate()
      await setImmediate()
      ignore()
    },
    [Symbol.dispose]: ignore,
  }
}
