import { errorToJSON, PeerLostError, TransportError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Crew, FromCrew, ToWorker } from './messages.ts'
import { Ports } from './ports.ts'
import { Seat } from './seat.ts'

/** Task workers on threads of the driver's process. */
export class ThreadCrew implements Crew {
  readonly #size: number
  readonly #receive: (message: FromCrew) => void
  readonly #ports = new Ports()
  readonly #seats = new Map<number, Seat>()
  #numStarted = 0

  constructor(size: number, receive: (message: FromCrew) => void) {
    this.#size = size
    this.#receive = receive
  }

  start(): void {
    this.#failOnError(() => {
      const ids = Array.from({ length: this.#size - this.#seats.size }, () => this.#addSeat())
      this.#receive({ type: 'started', ids })
    })
  }

  send(id: number, message: ToWorker): void {
    this.#failOnError(() => this.#seats.get(id)?.send(message))
  }

  poll(timeoutMs: number): void {
    this.#ports.poll(timeoutMs)
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#seats.values(), (seat) => seat.close()))
  }

  /** The exit terminates all threads, and a thread inside native code would abort the process. */
  closeNow(timeoutMs: number): void {
    void this.close()
    const end = performance.now() + timeoutMs
    while (this.#seats.values().some((seat) => !seat.isEmpty) && performance.now() < end) this.poll(10)
  }

  abandon(): void {
    for (const seat of this.#seats.values()) seat.abandon()
  }

  #addSeat(): number {
    const id = this.#numStarted++
    const seat = new Seat({ id }, this.#ports, {
      receive: (message) => this.#receive({ type: 'worker', id, message }),
      lose: (cause, hadStarted) => {
        if (!hadStarted) return this.#receive({ type: 'failed', error: startFault(cause).toJSON() })
        this.#seats.delete(id)
        void seat.close()
        const error = new PeerLostError(`rank ${id} lost — expected all workers to finish, got: ${cause}`, { ranks: [id] })
        this.#receive({ type: 'lost', ids: [id], error: error.toJSON() })
      },
    })
    this.#seats.set(id, seat)
    return id
  }

  /** The system may refuse another thread. */
  #failOnError(action: () => void): void {
    try {
      action()
    } catch (error) {
      this.#receive({ type: 'failed', error: errorToJSON(error) })
    }
  }
}

function startFault(cause: string): TransportError {
  const fix = 'check NODE_OPTIONS and the installation, or use one worker'
  return new TransportError(faultText('workers: a thread did not start', 'an answer', cause, fix))
}
