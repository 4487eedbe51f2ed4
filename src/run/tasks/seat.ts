/**
 * A seat is the place of one task worker in its process. Its thread comes from the resting threads, and returns there whenever it has no
 * items. So a run trains on the thread that has read the rows, and the same thread scores them afterwards.
 *
 * A rank blocks its thread, and may wait for a task. So items that arrive during a run go to another thread, which finds the rows in the
 * scratch files.
 */
import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads'
import type { ToThread } from '../../fabric/launchers/messages.ts'
import { isClaimed, keepThread, releaseThread, restThread, takeThread } from '../../fabric/launchers/resting-threads.ts'
import type { FromWorker, ToWorker, WorkerSpec } from './messages.ts'
import type { Ports } from './ports.ts'

type Items = Extract<ToWorker, { type: 'items' }>

/** One of the threads of a seat. */
interface Sitter {
  readonly thread: Worker
  readonly port: MessagePort
  /** The calls whose input it has. */
  readonly calls: Set<number>
  hasStarted: boolean
  readonly left: PromiseWithResolvers<void>
  /** Removes the seat's listeners from the thread. */
  readonly forget: () => void
}

interface SeatListener {
  receive(message: FromWorker): void
  /** A thread has ended before it finished its items. */
  lose(cause: string, hadStarted: boolean): void
}

export class Seat {
  readonly #spec: WorkerSpec
  readonly #ports: Ports
  readonly #listener: SeatListener
  /** The oldest comes first. */
  readonly #sitters = new Set<Sitter>()
  /** The first message of each open call. */
  readonly #begins = new Map<number, ToWorker>()
  /** The thread that has items. */
  #busy: Sitter | undefined
  #numBunches = 0
  /** The items that wait until the busy thread has gone to a run. */
  readonly #waiting: Items[] = []
  /** The thread of each open question. An answer may arrive after the last item. */
  readonly #askers: Sitter[] = []
  #isClosed = false

  /** @param thread - A thread from `keepThread` (default: any other) */
  constructor(spec: WorkerSpec, ports: Ports, listener: SeatListener, thread = keepThread()) {
    this.#spec = spec
    this.#ports = ports
    this.#listener = listener
    this.#add(thread)
  }

  get isEmpty(): boolean {
    return this.#sitters.size === 0
  }

  send(message: ToWorker): void {
    switch (message.type) {
      case 'begin':
        this.#begins.set(message.call, message)
        return
      case 'items':
        if (this.#busy && isClaimed(this.#busy.thread)) this.#waiting.push(message)
        else this.#give(message)
        return
      case 'answer':
        this.#askers.shift()?.port.postMessage(message)
        return
      case 'end':
        this.#begins.delete(message.call)
        for (const { port, calls } of this.#sitters) if (calls.delete(message.call)) port.postMessage(message)
        return
      case 'free':
        for (const { port } of this.#sitters) port.postMessage(message)
    }
  }

  /** Lets the threads drop their rows. It waits for those that are not in a run. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const sitter of this.#sitters) {
      sitter.port.postMessage('close')
      if (sitter === this.#busy || takeThread(sitter.thread)) sitter.thread.ref()
      else this.#remove(sitter)
    }
    await Promise.all(Array.from(this.#sitters, ({ left }) => left.promise))
  }

  /** Lets the program end although a thread has not left. */
  abandon(): void {
    for (const { thread } of this.#sitters) thread.unref()
  }

  #give(items: Items): void {
    this.#busy ??= this.#take()
    const { port, calls } = this.#busy
    const begin = this.#begins.get(items.call)
    if (begin && !calls.has(items.call)) {
      calls.add(items.call)
      port.postMessage(begin)
    }
    this.#numBunches++
    port.postMessage(items)
  }

  #take(): Sitter {
    for (const sitter of this.#sitters) if (takeThread(sitter.thread)) return sitter
    this.#add(keepThread())
    return this.#take()
  }

  #add(thread: Worker): void {
    const { port1: port, port2: farPort } = new MessageChannel()
    const onError = ({ message }: Error): void => this.#ended(sitter, message)
    const onExit = (): void => this.#ended(sitter, 'the end of its thread')
    const forget = (): void => void thread.off('error', onError).off('exit', onExit)
    const sitter: Sitter = { thread, port, calls: new Set(), hasStarted: false, left: Promise.withResolvers(), forget }
    this.#sitters.add(sitter)
    thread.on('error', onError).on('exit', onExit)
    this.#ports.listen(port, {
      receive: (message: FromWorker | 'started' | 'closed') => this.#receive(sitter, message),
      onEnd: () => this.#ended(sitter, `the end of its thread${sitter.hasStarted ? ', probably for lack of memory' : ''}`),
    })
    const moduleUrl = new URL('./task-thread.js', import.meta.url).href
    const data = { ...this.#spec, port: farPort, bell: this.#ports.bell }
    thread.postMessage({ type: 'tasks', moduleUrl, data } satisfies ToThread, [farPort])
  }

  #receive(sitter: Sitter, message: FromWorker | 'started' | 'closed'): void {
    sitter.hasStarted = true
    if (message === 'started' || !this.#sitters.has(sitter)) return
    if (message === 'closed') {
      restThread(sitter.thread, [])
      this.#remove(sitter)
      return
    }
    if (this.#isClosed) return
    if (message.type === 'results' && --this.#numBunches === 0) {
      this.#busy = undefined
      restThread(sitter.thread, [])
      for (const items of this.#waiting.splice(0)) this.#give(items)
    }
    if (message.type === 'question') this.#askers.push(sitter)
    this.#listener.receive(message)
  }

  /** If the thread had no items, a failed run has ended it. The next one then reads its rows again. */
  #ended(sitter: Sitter, cause: string): void {
    this.#ports.drop(sitter.port)
    // A blocked thread gets no event, so the thread may still count as resting.
    takeThread(sitter.thread)
    this.#remove(sitter)
    // The event with the cause may follow.
    sitter.thread.on('error', () => {})
    if (sitter === this.#busy && !this.#isClosed) this.#listener.lose(cause, sitter.hasStarted)
  }

  #remove(sitter: Sitter): void {
    this.#sitters.delete(sitter)
    this.#ports.drop(sitter.port)
    sitter.forget()
    releaseThread(sitter.thread)
    sitter.left.resolve()
  }
}
