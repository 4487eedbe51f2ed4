import { Buffer } from 'node:buffer'
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { brief, shownText } from '../../base/text/fault-text.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { within } from '../within.ts'
import { type HostAccess, remoteShell, usesSlurm } from './host-access.ts'
import { withoutGpuRequests } from '../mpi/slurm-gpus.ts'

/**
 * Runs the scripts that arrive on its input, each after a line with its length. The login shell sees only this line, so it may be csh or
 * fish. `dd` leaves the rest of the input to the script.
 */
const scriptLoop = 'while read -r n; do eval "$(dd bs=1 count=$n 2>/dev/null)"; done'

/** Starts a program on one node of the allocation, alongside the running jobs. */
const inSlurm = ['srun', '--overlap', '--nodes=1', '--ntasks=1', '--mpi=none', '--gres=none', '--quiet', '--immediate=5']

/** Maximum time for an answer, in ms. ssh gives up earlier on a host that is down, but some logins are slow. */
const answerMs = 30_000
/** Time for the last output after the exit, in ms. A shared connection of ssh keeps the pipes open. */
const drainMs = 300

/** A shell has ended or stayed silent. The message is the most telling line of its errors. */
export class ShellError extends Error {
  /** Undefined if it still runs. ssh exits with 255 if it fails itself. */
  readonly exitCode: number | undefined

  constructor(message: string, exitCode?: number) {
    super(brief(shownText(message)))
    this.exitCode = exitCode
  }
}

/** One login to a host, which runs several `sh` scripts in turn. They share their variables. */
export class HostShell {
  readonly #child: ChildProcessWithoutNullStreams
  readonly #lines: AsyncIterator<string>
  readonly #ended: Promise<unknown>
  #errors = ''

  /** @param name - Undefined for this machine */
  constructor(name: string | undefined, access: HostAccess, signal?: AbortSignal) {
    const [program, ...args] = loginCommand(name, access)
    // In its own session, ssh cannot ask on the terminal, and Ctrl-C reaches only the driver.
    const child = spawn(program!, args, { signal, detached: true, env: withoutGpuRequests() })
    this.#child = child
    this.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
    this.#ended = new Promise((resolve) => child.on('close', resolve).on('exit', () => setTimeout(resolve, drainMs).unref()))
    const keep = (text: string): void => {
      this.#errors = (this.#errors + text).slice(-8192)
    }
    child.on('error', ({ message }) => keep(message))
    child.stderr.setEncoding('utf8').on('data', keep)
    child.stdin.on('error', () => {})
  }

  /**
   * Runs a script, which reports values with `say NAME VALUE`, and fails with `exit`.
   * @param input - The script must read all of it, or exit
   * @throws {ShellError}
   */
  async run(script: string, { input = [], timeoutMs = answerMs }: RunOptions = {}): Promise<Record<string, string | undefined>> {
    this.start(`say() { printf '\\ntutti-says %s %s\\n' "$1" "$2"; }\n${script}\nsay end ''`)
    for await (const bytes of input) if (!(await this.#write(bytes))) break
    const said: Record<string, string> = {}
    for (;;) {
      const [name, value] = await this.next(timeoutMs)
      if (name === 'end') return said
      said[name] = value
    }
  }

  /** Starts a script without waiting for it. */
  start(script: string): void {
    // The complaints of a login script do not explain a later failure.
    this.#errors = ''
    this.send(`${Buffer.byteLength(script)}\n${script}`)
  }

  send(text: string): void {
    this.#child.stdin.write(text)
  }

  /** The next value that a script reports. Other lines are skipped, such as the greeting of the host. @throws {ShellError} */
  async next(timeoutMs = answerMs): Promise<[name: string, value: string]> {
    for (const end = performance.now() + timeoutMs; ;) {
      const ended = this.#ended.then(() => ({ done: true, value: '' }))
      const line = await within(Math.max(1, end - performance.now()), Promise.race([this.#lines.next(), ended]))
      if (line === undefined) throw new ShellError(`no answer within ${timeoutMs / 1000} s`)
      if (line.done) throw await this.#failure()
      const [, name, value] = /^tutti-says (\w+) (.*)$/.exec(line.value) ?? []
      if (name !== undefined) return [name, value!]
    }
  }

  /** Ends the login. Idempotent. @param waitMs - Time for the last script to end after its input has ended */
  async close(waitMs = 0): Promise<void> {
    this.#child.stdin.end()
    if (waitMs > 0) await within(waitMs, this.#ended)
    this.#child.kill()
    for (const stream of this.#child.stdio) stream?.destroy()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** @returns whether the shell still reads */
  async #write(bytes: Uint8Array): Promise<boolean> {
    const isRead = await within(answerMs, new Promise<boolean>((resolve) => this.#child.stdin.write(bytes, (error) => resolve(!error))))
    if (isRead === undefined) throw new ShellError(`no progress for ${answerMs / 1000} s`)
    return isRead
  }

  async #failure(): Promise<ShellError> {
    await within(answerMs, this.#ended)
    const lines = this.#errors.split('\n').map((line) => line.trim())
    const telling = lines.find((line) => /error\b|denied|refused|not found|no space|quota/i.test(line))
    return new ShellError(telling ?? lines.findLast((line) => line !== '') ?? 'a closed connection', this.#child.exitCode ?? undefined)
  }
}

interface RunOptions {
  readonly input?: AsyncIterable<Uint8Array> | Iterable<Uint8Array>
  /** Maximum time from the end of the input to each answer. */
  readonly timeoutMs?: number
}

function loginCommand(name: string | undefined, access: HostAccess): string[] {
  const loop = ['/bin/sh', '-c', scriptLoop]
  if (name === undefined) return loop
  return usesSlurm(access) ? [...inSlurm, `--nodelist=${name}`, ...loop] : [...remoteShell(access), name, loop.map(shellWord).join(' ')]
}
