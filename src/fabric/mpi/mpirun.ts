import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { packageUrl } from '../../base/files/package-url.ts'
import { beforeExitNow } from '../../base/before-exit.ts'
import { endSession } from './leftovers.ts'
import type { LifelineSpec } from './lifelines.ts'
import { type MpirunFlags, mpirunFlags, widenedAllocation } from './mpirun-flags.ts'
import { exitReport, shellScript } from './shield.ts'
import { withGpusOf } from './slurm-gpus.ts'

/** Options of {@link Mpirun}. */
export interface MpirunOptions extends MpirunFlags {
  readonly moduleUrl: string
  readonly extraArgs: readonly string[]
  /** Changes to the environment of mpirun. */
  readonly variables?: NodeJS.ProcessEnv
  /** Whether a process has connected (default: yes). Output is held back until then, because it may belong to a start-up error. */
  readonly hasStarted?: () => boolean
  readonly lifeline?: LifelineSpec
  /** Whether Open MPI must carry the token, because no private way leads to the other hosts (default: false). */
  readonly exportsToken?: boolean
  /** Called when a process has failed. The code is above 128 if a signal has ended it. */
  readonly onExit?: (index: number, code: number) => void
  /** Called when Open MPI reports a broken connection between two processes. It never repairs one. */
  readonly onBrokenLink?: () => void
}

/** A host with a kit has the package in another folder. */
export const inPackage = (url: string): string => url.replace(packageUrl(), './')

function spawnMpirun(options: MpirunOptions): ChildProcess {
  const entry = fileURLToPath(new URL('./process-entry.js', import.meta.url))
  const { extraArgs, moduleUrl, lifeline, variables } = options
  const module = inPackage(moduleUrl)
  // Task workers stay during a run that cannot use them, and Slurm would let the second mpirun wait for their resources.
  const overlap = process.env['SLURM_JOB_ID'] === undefined ? {} : { SLURM_OVERLAP: '1' }
  const env = {
    ...overlap,
    ...withGpusOf(options.hosts),
    ...widenedAllocation(options.hosts),
    TUTTI_MPI_NODE: process.execPath,
    TUTTI_MPI_ENTRY: entry,
    TUTTI_MPI_LIFELINE: JSON.stringify({ ...lifeline, token: undefined }),
    TUTTI_MPI_TOKEN: lifeline?.token,
  }
  const flags = [...mpirunFlags(options), ...placed(options), ...exported(env, extraArgs)]
  if (options.exportsToken) flags.push('-x', 'TUTTI_MPI_TOKEN')
  const set = (parameter: string, seconds: number): void => {
    if (flags.includes(parameter)) flags[flags.indexOf(parameter) + 1] = String(seconds)
  }
  // The shells need no time to save. But Slurm kills the workers as soon as their daemon has ended.
  if (process.env['SLURM_JOB_ID'] === undefined) set('odls_base_sigkill_timeout', 0)
  // A daemon without workers has no lifeline. If it is cut off, keepalive ends it, after the silence limit.
  if (lifeline !== undefined) set('oob_tcp_keepalive_time', lifeline.silentMs / 1000)
  if (lifeline?.watchesLinks) set('oob_tcp_keepalive_intvl', 1)
  return spawn('mpirun', [...overridden(flags, extraArgs), '/bin/sh', '-c', shellScript, 'sh', '--module', module], {
    env: { ...env, ...variables },
    detached: true,
  })
}

/** mpirun rejects a parameter that is given twice, so the user's value replaces ours. */
function overridden(flags: readonly string[], extraArgs: readonly string[]): string[] {
  const startsReplaced = (at: number): boolean => flags[at] === '--mca' && extraArgs.includes(flags[at + 1]!)
  return [...flags.filter((_, at) => ![at, at - 1, at - 2].some(startsReplaced)), ...extraArgs]
}

/** Options of mpirun that control the placement of processes. */
const placing = /^--?(map-by|rank-by|npernode|pernode|N|ppr|bynode|byslot|rf|rankfile)$/

/**
 * In an allocation, mpirun fills the first host before it uses the next. It counts processes, not threads, so all processes of a hybrid run
 * would start there. With a host list, {@link MpirunFlags.hosts} sets the number per host.
 */
function placed({ hosts, threadsPerProcess, extraArgs }: MpirunOptions): string[] {
  if (hosts !== undefined || threadsPerProcess === 1 || extraArgs.some((arg) => placing.test(arg))) return []
  return ['--map-by', 'node', '--rank-by', 'slot']
}

/** The job has the address of a broker if the workers need it. */
const secret = /^TUTTI_AMQP_URL$|_(TOKEN|SECRET|PASSWORD|KEY)(_|$)/

/** Passes the variables for datasets and GPUs to all hosts, because a remote shell starts with a new environment. Variables that the user exports stay. */
function exported(env: NodeJS.ProcessEnv, extraArgs: readonly string[]): string[] {
  const names = Object.keys(env).filter((name) => /^(TUTTI_\w+|XDG_CACHE_HOME|XLA_FLAGS|NCCL_\w+)$/.test(name) && !secret.test(name))
  return names.filter((name) => !extraArgs.some((arg) => arg.split('=')[0] === name)).flatMap((name) => ['-x', name])
}

/** mpirun prints its own notices between lines of dashes. */
const rule = /^-{20,}$/
/** mpirun prints this if its ssh has started before mpirun could move it to its own process group. ssh has then done that itself. */
const harmless = /Warning: setpgid\(.*failed in parent/
const timeLimit = 'The user-provided time limit'
const brokenLink = /mca_btl_tcp_frag_\w+: \w+ failed|MPI communication peer process has unexpectedly disconnected|opal_abort_delay is < 0/
/** Time to wait for the pipes to close after mpirun has exited, in ms. */
const drainMs = 500
/** Maximum size of the output that is kept for error messages. */
const keptBytes = 16_384

/** A running mpirun in a process group of its own, so that Ctrl-C on the terminal reaches the driver first. */
export class Mpirun {
  readonly child: ChildProcess
  /** Resolves with the exit code (or signal) when it has ended. */
  readonly exited: Promise<string>
  /** Stops forwarding the output of the ranks and of mpirun, because a failure has been reported already. */
  quiet = false
  #notices = ''
  #hasNotice = false
  #inNotice = false
  #how: string | undefined
  #line = ''
  readonly #options: MpirunOptions
  readonly #forget: () => void
  /** Lines that are not shown yet. */
  #held = ''

  constructor(options: MpirunOptions) {
    this.#options = options
    this.child = spawnMpirun(options)
    this.exited = new Promise((resolve) => {
      this.child.on('error', (error) => resolve(error.message))
      // A remote shell to an unreachable host outlives mpirun and keeps its pipes open, so wait at most `drainMs`.
      this.child.on('exit', (code, signal) => {
        const how = signal ?? `code ${code}`
        this.#how = how
        this.child.on('close', () => resolve(how))
        setTimeout(() => resolve(how), drainMs).unref()
      })
    })
    this.#forget = beforeExitNow(() => this.#kill())
    this.child.stdin?.on('error', () => {})
    // Forward the ranks' output to standard error, because standard output is reserved for the command's result (--json).
    this.child.stdout?.on('data', (chunk: Buffer) => {
      // Open MPI 5 prints this notice here, also if the daemon had worked for hours.
      if (chunk.includes('A daemon failed to report back')) this.#errors(String(chunk))
      else if (!this.quiet) process.stderr.write(chunk)
    })
    this.child.stderr?.setEncoding('utf8').on('data', (chunk: string) => this.#errors(chunk))
    // The last line may have no newline.
    this.child.stderr?.on('close', () => {
      if (this.#line !== '') this.#errors('\n')
      this.#show()
    })
  }

  /** The standard error of mpirun and the ranks, as one line. */
  get complaint(): string {
    return (
      this.#notices
        .replaceAll(/-{20,}/g, ' ')
        .replaceAll(/\s+/g, ' ')
        // Remove Open MPI's generic list of possible causes.
        .replace(/ This usually is caused by:.*/, '')
        .trim()
        .slice(0, 600)
    )
  }

  /** Whether a process has said why it cannot start. Open MPI 4 drops some of its notices, and prints the others in any order. */
  get hasStartError(): boolean {
    return /MPI_Init|requested component was not found|tutti: /i.test(this.#notices)
  }

  /** The host whose daemon mpirun has reported as lost. */
  get lostHost(): string | undefined {
    return /(?:Remote daemon: \S+ on node|Remote host:)\s+(\S+)/.exec(this.#notices)?.[1]
  }

  /** How mpirun ended and its last line. Undefined if it has reported a problem, such as a lost daemon. */
  get death(): string | undefined {
    if (this.#notices.includes(timeLimit)) return 'the end of its time limit'
    if (this.#how === undefined || (this.#hasNotice && this.#how.startsWith('code'))) return undefined
    const last = this.#notices.trim().split('\n').at(-1)
    return last ? `${this.#how}, its last line: ${last}` : this.#how
  }

  /** Kills mpirun with its ranks, because SIGTERM would take up to four seconds. None of its handles then keeps this process alive. */
  end(): void {
    this.#kill()
    this.#forget()
    for (const stream of this.child.stdio) stream?.destroy()
    this.child.unref()
  }

  #kill(): void {
    const { pid } = this.child
    if (this.#how === 'code 0' || pid === undefined) return
    this.child.kill('SIGKILL')
    endSession(pid)
  }

  /** Forwards the output of ranks, and keeps mpirun's notices for the error message. */
  #errors(chunk: string): void {
    this.#line += chunk
    const lines = this.#line.split('\n')
    this.#line = lines.pop() ?? ''
    for (const line of lines) {
      const [, index, code] = exitReport.exec(line) ?? []
      if (code !== undefined) {
        this.#options.onExit?.(Number(index), Number(code))
        continue
      }
      if (harmless.test(line)) continue
      // Open MPI 5 ends only the shells then, and waits for the workers.
      if (line.startsWith(timeLimit)) this.child.kill('SIGKILL')
      if (brokenLink.test(line)) this.#options.onBrokenLink?.()
      const isRule = rule.test(line)
      if (isRule) this.#inNotice = !this.#inNotice
      this.#hasNotice ||= isRule
      if (this.#notices.length < keptBytes) this.#notices += `${line}\n`
      if (!isRule && !this.#inNotice && line !== '') this.#held += `${line}\n`
    }
    this.#show()
  }

  #show(): void {
    if (this.#held === '' || this.#options.hasStarted?.() === false) return
    if (!this.quiet) process.stderr.write(this.#held)
    this.#held = ''
  }
}
