/**
 * A lifeline is a second connection from each process to the driver, for heartbeats. It opens before MPI starts.
 *
 *   process ── heartbeats, with the hosts that it no longer hears ──▶ driver
 *           ◀─ the job, the other hosts, or `end` ───────────────────
 *
 * The first processes of all hosts also send each other heartbeats by UDP, which reveals a cut link between two of them.
 */
import type { Socket } from 'node:net'
import type { Worker } from 'node:worker_threads'
import { frame } from '../launchers/frames.ts'
import type { Run } from '../launchers/run.ts'
import { beatMs, watchSilence } from '../launchers/silence.ts'
import { within } from '../within.ts'
import type { JobPlace } from './job-frame.ts'

export interface LifelineSpec extends JobPlace {
  readonly silentMs: number
  readonly watchesLinks: boolean
  /** The range for the port that receives heartbeats. */
  readonly ports: string | undefined
  /** After a successful run, the process waits for another job (resting-worlds.ts). */
  readonly stays: boolean
  /** See `LaunchOptions.taskModule`. The URL may be relative to the package. */
  readonly tasks?: { readonly moduleUrl: string; readonly job: unknown } | undefined
}

/** Takes tasks on the first thread of a process and on others. It resolves when the driver has ended the tasks, or is lost. */
export type TakeTasks<Job> = (leader: Worker, place: JobPlace, job: Job) => Promise<{ readonly isDriverLost: boolean }>

/** Where a process receives heartbeats. Only the first process of a host has a port. */
export interface Peer {
  readonly addresses: readonly string[]
  readonly port: number | undefined
}

export interface LifelineHello {
  readonly type: 'lifeline'
  readonly token: string
  /** The number of the process. */
  readonly index: number
  readonly ranks: readonly number[]
  readonly host: string
  readonly own: Peer
}

export interface QuietPeer {
  readonly index: number
  quietMs: number
}

export interface Lifeline extends LifelineHello {
  readonly socket: Socket
  readonly closed: Promise<unknown>
  quiet: readonly QuietPeer[]
  isSilent?: true
}

const wakeUp = new Uint8Array(0)

/** The driver's ends of the lifelines of a run. */
export class Lifelines {
  readonly all: Lifeline[] = []
  /** The job for the first process. It is not sent through mpirun, because Open MPI 5 damages a large input for another host. */
  #job: Uint8Array | undefined
  #run: Run<unknown>
  readonly #silentMs: number
  readonly #onClose: (index: number) => void

  constructor(run: Run<unknown>, silentMs: number, onClose: (index: number) => void) {
    this.#run = run
    this.#silentMs = silentMs
    this.#onClose = onClose
  }

  /** Reports later losses to another run. */
  serve(run: Run<unknown>): void {
    this.#run = run
  }

  /** Sends the job to the first process, as soon as that has connected. The other processes get an empty job, which wakes them. */
  sendJob(job: Uint8Array): void {
    if (this.all.length === 0) this.#job = job
    for (const { socket, index } of this.all) socket.write(frame(index === 0 ? job : wakeUp))
  }

  /** @returns the listener for the heartbeats */
  accept(socket: Socket, hello: LifelineHello): (beat: unknown) => void {
    const silence = watchSilence(this.#silentMs, () => {
      line.isSilent = true
      this.#run.drop(line.ranks, `no response from host ${line.host} for ${this.#silentMs / 1000} s`)
      dismiss(line)
    })
    const closed = new Promise((resolve) => socket.on('close', resolve)).then(() => {
      silence.end()
      this.#onClose(hello.index)
    })
    const line: Lifeline = { ...hello, socket, closed, quiet: [] }
    for (const other of this.all.filter(({ own }) => own.port && line.own.port)) {
      other.socket.write(frame(line.own))
      socket.write(frame(other.own))
    }
    this.all.push(line)
    socket.write(frame((hello.index === 0 && this.#job) || wakeUp))
    if (hello.index === 0) this.#job = undefined
    return (beat) => {
      silence.heard()
      line.quiet = beat as QuietPeer[]
      this.#checkLinks(line)
    }
  }

  /** Waits at most `ms` for the processes to exit, and then tells the remaining ones to end at once. */
  async end(ms: number): Promise<void> {
    await within(ms, Promise.all(this.all.map(({ closed }) => closed)))
    for (const line of this.all) dismiss(line)
  }

  /** Gives up one end of a cut link: the host with more cut links, or else the later one. A silent host is noticed two beats earlier. */
  #checkLinks(line: Lifeline): void {
    const cut = line.quiet.find(({ quietMs }) => quietMs > this.#silentMs + 2 * beatMs)
    const other = cut && this.all.find(({ index }) => index === cut.index)
    if (other === undefined || this.#run.error !== undefined) return
    const cutsOf = ({ index, quiet }: Lifeline): number =>
      quiet.length + this.all.flatMap((each) => each.quiet).filter((peer) => peer.index === index).length
    const lost = (cutsOf(line) - cutsOf(other) || line.index - other.index) > 0 ? line : other
    lost.isSilent = true
    this.#run.lost(lost.ranks, `no response between hosts ${line.host} and ${other.host} for ${this.#silentMs / 1000} s`)
  }
}

function dismiss({ socket }: Lifeline): void {
  if (socket.writable) socket.write(frame('end'))
  socket.destroy()
}
