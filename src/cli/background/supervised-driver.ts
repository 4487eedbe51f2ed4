import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, openSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { DriverFolder } from '../../engine/records/driver-folder.ts'
import { exitCodes } from '../terminal/failure.ts'

const lookEveryMs = 250

/** A command in a child process, with its output in the run folder. */
export class SupervisedDriver {
  /** Resolves with the exit code. */
  readonly ended: Promise<number>
  /** Whether this process has been told to end, as by `scancel`. */
  wasSignalled = false
  readonly #child: ChildProcess

  constructor(folder: DriverFolder, args: readonly string[]) {
    const main = fileURLToPath(new URL('../main.js', import.meta.url))
    for (const signal of ['SIGINT', 'SIGTERM'])
      process.on(signal, () => {
        this.wasSignalled = true
        this.stop()
      })
    this.#child = spawn(process.execPath, [...process.execArgv, main, ...args], {
      stdio: ['ignore', openSync(folder.logOf('stdout'), 'a'), openSync(folder.logOf('stderr'), 'a')],
      env: { ...process.env, TUTTI_SUPERVISED: '1' },
    })
    setInterval(() => folder.isStopped && this.stop(), lookEveryMs).unref()
    this.ended = once(this.#child, 'exit').then(([code, signal]) => {
      // A command that has nothing to save does not handle these signals.
      if (signal === 'SIGTERM' || signal === 'SIGINT') return exitCodes.interrupted
      if (signal) log(folder, `tutti: the driver was killed by ${signal} (if it ran out of memory, set --memory)`)
      return (code as number | null) ?? exitCodes.failed
    })
  }

  /** Asks the command to save and end. Idempotent. */
  stop(): void {
    if (!this.#child.killed) this.#child.kill('SIGTERM')
  }
}

export function log(folder: DriverFolder, line: string): void {
  try {
    appendFileSync(folder.logOf('stderr'), `${line}\n`)
  } catch {
    // The disk may be full.
    process.stderr.write(`${line}\n`)
  }
}
