import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads'

interface Listener {
  receive(message: never): void
  /** The other end has closed while this thread was blocked, so no event of its thread has said why. */
  onEnd(): void
}

/** Listens to other threads, through the event loop or while this thread blocks. No port keeps the program alive. */
export class Ports {
  readonly bell = new Int32Array(new SharedArrayBuffer(4))
  readonly #listeners = new Map<MessagePort, Listener>()

  /** The other end must ignore `undefined`, which tests whether it is still there. */
  listen(port: MessagePort, listener: Listener): void {
    this.#listeners.set(port, listener)
    port.on('message', (message) => this.#listeners.get(port)?.receive(message as never)).unref()
  }

  /** Delivers the last messages of a port, and closes it. */
  drop(port: MessagePort): void {
    this.#deliver(port)
    this.#listeners.delete(port)
    port.close()
  }

  /** Delivers all messages without the event loop. If there are none, it blocks until one arrives. */
  poll(timeoutMs: number): void {
    const rung = Atomics.load(this.bell, 0)
    let count = 0
    for (const port of this.#listeners.keys()) count += this.#deliver(port)
    if (count > 0 || timeoutMs === 0 || Atomics.wait(this.bell, 0, rung, timeoutMs) !== 'timed-out') return
    for (const [port, listener] of this.#listeners) if (!isOpen(port)) listener.onEnd()
  }

  #deliver(port: MessagePort): number {
    for (let count = 0; ; count++) {
      const received = receiveMessageOnPort(port)
      if (!received) return count
      this.#listeners.get(port)?.receive(received.message as never)
    }
  }
}

/** Node reports the end of a thread only through the event loop. But once all messages of a port are read, posting shows whether it is open. */
function isOpen(port: MessagePort): boolean {
  return (port.postMessage(undefined) as unknown) === true
}
