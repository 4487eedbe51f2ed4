import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from 'node:child_process'
import { EventEmitter, once } from 'node:events'

export interface CommandOptions {
  /** The account (default: `user`). */
  readonly as?: 'user' | 'other' | 'root'
  readonly env?: Readonly<Record<string, string>>
  /** The standard input (default: empty). */
  readonly input?: string | Uint8Array
}

export interface Outcome {
  /** Null after a signal. */
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

export const systemPath = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** A command of bash that runs in the home folder on a test host. It has no terminal, and none of the variables of this process. */
export class HostCommand {
  stdout = ''
  stderr = ''
  readonly ended: Promise<Outcome>
  readonly #child: ChildProcessWithoutNullStreams
  readonly #output = new EventEmitter()

  /** @param hostPid - The first process of the host */
  constructor(hostPid: number, command: string, options: CommandOptions = {}) {
    this.#child = spawn('nsenter', loginArguments(hostPid, command, options), { detached: true })
    this.#child.stdin.on('error', () => {}).end(options.input ?? '')
    for (const name of ['stdout', 'stderr'] as const)
      this.#child[name].setEncoding('utf8').on('data', (text: string) => {
        this[name] += text
        this.#output.emit('grown')
      })
    this.ended = once(this.#child, 'close').then(([code]) => ({ code, stdout: this.stdout, stderr: this.stderr }))
  }

  /** Waits until one of the two outputs matches. @throws if the command ends before that */
  async printed(pattern: RegExp): Promise<void> {
    while (!pattern.test(this.stdout) && !pattern.test(this.stderr)) {
      const event = await Promise.race([once(this.#output, 'grown'), this.ended])
      if ('code' in event) throw new Error(`expected ${pattern}, got exit code ${event.code} after:\n${this.stdout}${this.stderr}`)
    }
  }

  /** Signals the shell. A single command replaces the shell, and so does one after `exec`. */
  kill(signal: NodeJS.Signals = 'SIGTERM'): void {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    const pid = Number(spawnSync('pgrep', ['--parent', String(this.#child.pid)]).stdout)
    if (pid > 0) process.kill(pid, signal)
  }
}

/** The arguments of `nsenter`. */
export function loginArguments(hostPid: number, command: string, { as = 'user', env }: CommandOptions): string[] {
  const home = as === 'root' ? '/root' : `/home/${as}`
  const variables = { PATH: systemPath, HOME: home, USER: as, SHELL: '/bin/bash', LANG: 'C.UTF-8', TUTTI_OFFLINE: '1', ...env }
  const namespaces = [`--target=${hostPid}`, '--mount', '--uts', '--ipc', '--net', '--pid']
  const account = ['/usr/bin/setpriv', `--reuid=${as}`, `--regid=${as}`, '--init-groups']
  const environment = ['/usr/bin/env', '-i', `--chdir=${home}`, ...Object.entries(variables).map((pair) => pair.join('='))]
  return [...namespaces, ...account, ...environment, '/bin/bash', '--norc', '-c', command]
}
