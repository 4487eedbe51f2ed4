import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads'
import { beforeExitNow } from '../../base/before-exit.ts'
import { errorToJSON, TransportError } from '../../base/errors.ts'
import { giveBackMemory } from '../../base/memory/machine.ts'
import { processState } from '../../base/memory/once-a-process.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { passedChecks } from '../../fabric/hosts/ready-hosts.ts'
import type { LaunchOptions, LaunchResult } from '../../fabric/launch.ts'
import type { Crew, FromCrew, Settings, SupervisorData, ToSupervisor, ToWorker } from './messages.ts'
import { Ports } from './ports.ts'
import { followLaunch, plainOptions } from './relayed-launch.ts'

/** Maximum time that an immediate exit waits for the end of mpirun, in ms. */
const killMs = 1000

/** Task workers in MPI processes. This is the caller's end of the thread that starts and watches them. */
export class Supervisor implements Crew {
  readonly #ports = new Ports()
  readonly #hasStopped = new Int32Array(new SharedArrayBuffer(4))
  readonly #port: MessagePort
  readonly #thread: Worker
  readonly #exited: Promise<unknown>
  #numRuns = 0

  constructor(settings: Settings, receive: (message: FromCrew) => void) {
    const { port1, port2 } = new MessageChannel()
    const { bell } = this.#ports
    const workerData: SupervisorData = { settings, checks: passedChecks(), port: port2, bell, hasStopped: this.#hasStopped }
    // Create the shared state of `onceAProcess` first, so that the new thread inherits it.
    processState()
    this.#thread = new Worker(new URL('./supervisor-thread.js', import.meta.url), { workerData, transferList: [port2], execArgv: [] })
    const fail = (error: unknown): void => receive({ type: 'failed', error: errorToJSON(error) })
    this.#thread.on('error', fail).unref()
    this.#port = port1
    this.#ports.listen(port1, { receive, onEnd: () => fail(endedEarly()) })
    const forget = beforeExitNow(() => this.#waitFor('kill', killMs))
    this.#exited = new Promise((resolve) => this.#thread.on('exit', resolve)).then(forget)
  }

  start(): void {
    this.#tell({ type: 'start' })
  }

  send(id: number, message: ToWorker): void {
    this.#tell({ type: 'worker', id, message })
  }

  poll(timeoutMs: number): void {
    this.#ports.poll(timeoutMs)
  }

  readonly launch = async <Job, Result>(options: LaunchOptions<Job>): Promise<LaunchResult<Result>> => {
    // The processes check the free memory, and cannot make this thread release what it keeps for reuse.
    giveBackMemory()
    const { port1, port2 } = new MessageChannel()
    this.#port.postMessage({ type: 'launch', port: port2, options: plainOptions(options) } satisfies ToSupervisor, [port2])
    this.#numRuns++
    try {
      return ((await followLaunch(port1, options)) as LaunchResult<Result> | undefined) ?? Promise.reject(endedEarly())
    } finally {
      this.#numRuns--
      // The warnings of the run take the other port.
      this.poll(0)
    }
  }

  /** If a run has borrowed the processes, they end after it. The caller does not wait for that, because the run may be another's. */
  async close(): Promise<void> {
    this.#tell({ type: 'stop' })
    this.#thread.ref()
    if (this.#numRuns === 0) await this.#exited
  }

  /** The workers of a run are left alive, because they save their state when they lose the driver. */
  closeNow(timeoutMs: number): void {
    if (this.#numRuns === 0) this.#waitFor('stop', timeoutMs)
  }

  abandon(): void {
    this.#thread.unref()
  }

  #tell(message: ToSupervisor): void {
    this.#port.postMessage(message)
  }

  #waitFor(type: 'stop' | 'kill', timeoutMs: number): void {
    this.#tell({ type })
    Atomics.wait(this.#hasStopped, 0, 0, timeoutMs)
  }
}

function endedEarly(): TransportError {
  const fix = 'check the free memory, NODE_OPTIONS and the installation'
  return new TransportError(faultText('workers: the thread that watches them has ended', 'it to stay', 'no answer', fix))
}
