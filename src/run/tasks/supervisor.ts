import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { beforeExitNow } from '../../base/before-exit.ts'
import { errorToJSON, TransportError } from '../../base/errors.ts'
import { processState } from '../../base/memory/once-a-process.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { FromSupervisor, Settings, SupervisorData, ToSupervisor } from './messages.ts'
import { passedChecks } from '../../fabric/hosts/ready-hosts.ts'

/** Maximum time that the end of the program waits for the workers, in ms. */
const leaveMs = 1000
/** Maximum time that a blocked caller waits for the supervisor thread to start, in ms. */
const startMs = 60_000

const sharedWord = (): Int32Array => new Int32Array(new SharedArrayBuffer(4))

/** The caller's end of the supervisor thread, and of the ports of its workers. None of them keeps the program alive. */
export class Supervisor {
  readonly #bell = sharedWord()
  readonly #hasStopped = sharedWord()
  readonly #listeners = new Map<MessagePort, (message: never) => void>()
  readonly #port: MessagePort
  readonly #thread: Worker
  readonly #exited: Promise<unknown>
  readonly #fail: (error: unknown) => void
  #waitedMs = 0

  constructor(settings: Settings, receive: (message: FromSupervisor) => void) {
    const { port1, port2 } = new MessageChannel()
    const workerData: SupervisorData = { settings, checks: passedChecks(), port: port2, bell: this.#bell, hasStopped: this.#hasStopped }
    // Create the shared state of `onceAProcess` first, so that the new threads inherit it.
    processState()
    this.#thread = new Worker(new URL('./supervisor-thread.js', import.meta.url), { workerData, transferList: [port2], execArgv: [] })
    this.#fail = (error) => receive({ type: 'failed', error: errorToJSON(error) })
    this.#thread.on('error', this.#fail).unref()
    this.#port = port1
    this.listen(port1, receive)
    const stopNow = (): void => {
      this.send('stop')
      Atomics.wait(this.#hasStopped, 0, 0, leaveMs)
    }
    const forget = settings.fabric === 'threads' ? undefined : beforeExitNow(stopNow)
    process.setMaxListeners(process.getMaxListeners() && process.getMaxListeners() + 1).on('exit', stopNow)
    this.#exited = new Promise((resolve) => this.#thread.on('exit', resolve)).then(() => {
      forget?.()
      process.off('exit', stopNow).setMaxListeners(Math.max(0, process.getMaxListeners() - 1))
    })
  }

  send(command: ToSupervisor): void {
    this.#port.postMessage(command)
  }

  listen(port: MessagePort, receive: (message: never) => void): void {
    this.#listeners.set(port, receive)
    port.on('message', (message) => this.#listeners.get(port)?.(message as never)).unref()
  }

  /** Delivers the last messages of a port, and closes it. */
  drop(port: MessagePort): void {
    this.#deliver(port)
    this.#listeners.delete(port)
    port.close()
  }

  /** Delivers all messages without the event loop. If there are none, it blocks until one arrives. */
  poll(timeoutMs: number): void {
    const rung = Atomics.load(this.#bell, 0)
    let count = 0
    for (const port of this.#listeners.keys()) count += this.#deliver(port)
    if (count === 0) Atomics.wait(this.#bell, 0, rung, timeoutMs)
    if (Atomics.load(this.#bell, 0) === 0) this.#requireStart(timeoutMs)
  }

  /** Node reports a thread that fails to load only through the event loop, so a blocked caller would wait forever. */
  #requireStart(waitedMs: number): void {
    this.#waitedMs += waitedMs
    if (this.#waitedMs < startMs) return
    const fix = 'check NODE_OPTIONS and the installation, or use one worker'
    this.#fail(new TransportError(faultText('workers: a thread did not start', `an answer within ${startMs / 1000} s`, 'none', fix)))
  }

  /** Resolves when all workers have ended. */
  async close(): Promise<void> {
    this.#listeners.clear()
    this.send('stop')
    this.#thread.ref()
    await this.#exited
  }

  /** Lets the program end although {@link close} waits for a thread that hangs. Such a thread cannot be terminated safely. */
  abandon(): void {
    this.#thread.unref()
  }

  #deliver(port: MessagePort): number {
    for (let count = 0; ; count++) {
      const received = receiveMessageOnPort(port)
      if (!received) return count
      this.#listeners.get(port)?.(received.message as never)
    }
  }
}
