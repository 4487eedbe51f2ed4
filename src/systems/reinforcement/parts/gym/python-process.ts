import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, existsSync, ftruncateSync, openSync, unlinkSync } from 'node:fs'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { shownText } from '../../../../base/text/fault-text.ts'
import { asMidRun, ConfigError, DataError } from '../../../../base/errors.ts'
import { enterUserCall, leaveUserCall } from '../../../../base/user-call.ts'
import { gymPrefix } from './gym-id.ts'
import { libc } from './libc.ts'
import { withoutKit } from '../../../../base/files/kit-host.ts'

/** The maximum time for an answer, in seconds. It is shorter than the time that workers wait for each other, so its error comes first. */
const defaultTimeoutSeconds = 45
/** The time that environments get to close, in ms. */
const closeMs = 2000
/** A thread cannot be terminated inside a native call, so no call waits longer than this, in ms. */
const sliceMs = 100
const newline = 10

/**
 * A Python process that runs bridge.py. Commands and answers use a socket that the thread can block on, and all arrays are in a file
 * without a name, which both processes map.
 */
export class PythonProcess {
  readonly #id: string
  readonly #child: ChildProcess
  readonly #exited: Promise<unknown>
  readonly #channel: number
  readonly #file: number
  readonly #received = Buffer.alloc(4096)
  readonly #poll: Int32Array
  readonly #hasOwnLimit = Boolean(process.env['TUTTI_PYTHON_TIMEOUT'])
  #closed: Promise<void> | undefined

  /** @param id - Starts with `gym:` @throws {ConfigError} if there is no Python */
  constructor(id: string, count: number) {
    if (process.platform === 'win32') throw new ConfigError(`${id}: environments in Python need Linux or macOS (use WSL)`)
    const python = process.env['TUTTI_PYTHON'] || 'python3'
    const script = fileURLToPath(new URL('./bridge.py', import.meta.url))
    const [own, other] = libc().socketPair()
    this.#id = id
    this.#channel = own
    this.#poll = libc().pollRequest(own)
    this.#file = namelessFile()
    // Prints go to standard error. The process gets its own group, so that it survives Ctrl-C until the run has saved its checkpoint.
    this.#child = spawn(python, ['-u', '-B', script, id.slice(gymPrefix.length), `${count}`], {
      stdio: ['ignore', 2, 2, other, this.#file, 'pipe'],
      detached: true,
      env: { OMP_NUM_THREADS: '1', ...withoutKit() },
    })
    libc().close(other)
    this.#exited = new Promise((resolve) => this.#child.once('exit', resolve).on('error', resolve))
    if (this.#child.pid === undefined) {
      this.#closeFiles()
      throw new ConfigError(shownText(`${id}: cannot start ${python} (install Python 3.14 or newer, or set TUTTI_PYTHON to its path)`))
    }
    this.#child.unref()
    ;(this.#child.stdio.at(-1) as Socket).on('error', () => undefined).unref()
  }

  /** Creates the shared memory. Call it once, before the first command. */
  share(bytes: number): ArrayBuffer {
    ftruncateSync(this.#file, bytes)
    return libc().map(this.#file, bytes)
  }

  /** Sends a command of one byte, and blocks until it is done. */
  run(command: Uint8Array): void {
    if (this.#closed !== undefined) throw new ConfigError(`${this.#id}: its Python process is closed`)
    libc().write(this.#channel, command, 1)
    // A user who has raised the limit for Python must not be stopped by the timeout of the run.
    if (!this.#hasOwnLimit) enterUserCall()
    try {
      this.answer()
    } catch (error) {
      throw asMidRun(error)
    } finally {
      leaveUserCall()
    }
  }

  /** Waits until {@link answer} no longer blocks, while the thread can do other work. */
  async hasAnswered(): Promise<void> {
    const deadline = performance.now() + 1000 * timeoutSeconds()
    while (libc().poll(this.#poll, 1, 0) <= 0) {
      if (performance.now() > deadline) throw this.#hung()
      await sleep(10)
    }
  }

  /** Blocks until the next answer. @throws {ConfigError | DataError} if the process reports a failure, ends or hangs */
  answer(): object | undefined {
    let text = ''
    for (let length = 0; length === 0 || this.#received[length - 1] !== newline;) {
      length = this.#read()
      if (text === '' && this.#received[0] === newline) return undefined
      text += this.#received.toString('latin1', 0, length)
    }
    const answer = JSON.parse(text) as { unusable?: string; failed?: string }
    if (answer.unusable !== undefined) throw new ConfigError(this.#line(answer.unusable))
    if (answer.failed !== undefined) throw new DataError(`${this.#line(answer.failed)} (set TUTTI_DEBUG=1 to see the traceback)`)
    return answer
  }

  /** Lets the environments close, and then ends the process and those that it has started. */
  close(): Promise<void> {
    this.#closed ??= this.#end()
    return this.#closed
  }

  async #end(): Promise<void> {
    this.#closeFiles()
    this.#child.ref()
    const timer = setTimeout(() => this.#kill(), closeMs)
    await this.#exited
    clearTimeout(timer)
    this.#kill()
  }

  #read(): number {
    const { poll, read } = libc()
    // Counting slices leaves out the time in which this process was suspended.
    for (let waitedMs = 0; poll(this.#poll, 1, sliceMs) <= 0; waitedMs += sliceMs)
      if (waitedMs >= 1000 * timeoutSeconds()) throw this.#hung()
    const length = read(this.#channel, this.#received, this.#received.length)
    if (length > 0) return length
    throw new DataError(
      this.#line('its Python process ended without an error message (look for a crash in native code, or too little memory)'),
    )
  }

  #hung(): DataError {
    this.#kill()
    const seconds = timeoutSeconds()
    return new DataError(
      this.#line(`Python did not answer within ${seconds} s (if the environment is that slow, raise TUTTI_PYTHON_TIMEOUT)`),
    )
  }

  #line(text: string): string {
    return shownText(`${this.#id}: ${text}`).slice(0, 600)
  }

  #kill(): void {
    try {
      process.kill(-(this.#child.pid as number), 'SIGKILL')
    } catch {
      // The group is empty already.
    }
  }

  #closeFiles(): void {
    libc().close(this.#channel)
    closeSync(this.#file)
  }
}

function timeoutSeconds(): number {
  const given = process.env['TUTTI_PYTHON_TIMEOUT']
  const seconds = given ? Number(given) : defaultTimeoutSeconds
  if (seconds > 0) return seconds
  throw new ConfigError(shownText(`TUTTI_PYTHON_TIMEOUT: not a time — expected seconds above 0, got ${given}`))
}

/** Opens a new file and removes its name, so that it disappears with the last process that uses it. */
function namelessFile(): number {
  const path = join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), `tutti-gym-${randomUUID()}`)
  const file = openSync(path, 'wx+', 0o600)
  unlinkSync(path)
  return file
}
