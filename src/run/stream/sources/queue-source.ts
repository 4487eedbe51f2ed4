import { type Delivery, MessageBroker } from '../../../fabric/broker/message-broker.ts'
import { objectIn } from '../../../base/files/object-in.ts'
import type { Piece, QueueControl, Source } from './source.ts'

/**
 * Reads an existing AMQP queue. A message holds one or more whole lines.
 * @param rows - The number of rows that the run needs (default: no limit)
 * @throws {TransportError} if the broker refuses
 */
export async function queueSource(url: string, name: string, rows: number | undefined, signal: AbortSignal): Promise<Source> {
  const broker = await MessageBroker.connect(url, { signal })
  const queue = new Subscription(broker, name, rows ?? Number.POSITIVE_INFINITY)
  await queue.takeMore().catch(async (error: unknown) => {
    await broker.close()
    throw error
  })

  async function* pieces(): AsyncGenerator<Piece> {
    for (let isFirst = true; ; isFirst = false) {
      const message = await broker.receive({ signal })
      if (message === undefined) return
      const bytes = inOneLine(message.body)
      if (isFirst) await queue.begin(Buffer.from(bytes).toString().trim().split('\n').length, message.isRedelivered)
      yield { kind: 'message', bytes, onRead: (numRows, lastRow) => queue.read(message, numRows, lastRow) }
    }
  }

  return { name, pieces: pieces(), saysIdle: false, continues: false, mostRows: rows, queue, [Symbol.asyncDispose]: () => broker.close() }
}

/** Removes the line breaks of one indented JSON object. */
function inOneLine(body: Uint8Array): Uint8Array {
  const isIndented = body[0] === 0x7b && body.includes(10) && objectIn(Buffer.from(body).toString()) !== undefined
  return isIndented ? body.filter((byte) => byte !== 10) : body
}

/** The limits of the prefetch, in messages. */
const [leastAhead, mostAhead] = [10, 20_000]
/** The number of rows at the start, which decide the columns. It is lower if an earlier run has returned the first message. */
const [firstRows, firstReturnedRows] = [1000, 50]
/** The prefetch covers about this much work, in ms. */
const aheadMs = 10_000

/**
 * Takes only those messages from a queue that the run will use soon. The others would return to the queue at the end of the run, and a quorum
 * queue of RabbitMQ drops a message that has returned 20 times. AMQP fixes the prefetch of a consumer, so each change needs a new consumer.
 */
class Subscription implements QueueControl {
  readonly #broker: MessageBroker
  readonly #queue: string
  readonly #wantedRows: number
  /** The messages that were read, but not yet acknowledged. */
  readonly #held: { readonly message: Delivery; readonly lastRow: number }[] = []
  readonly #read = { messages: 0, rows: 0 }
  /** The number of acknowledged messages, in which earlier ones count less and less. */
  #recent = { messages: 0, ms: 0 }
  #prefetch = 0
  /** The number of messages that earlier consumers have received. */
  #numEarlier = 0
  #requests: Promise<void> = Promise.resolve()

  constructor(broker: MessageBroker, queue: string, wantedRows: number) {
    this.#broker = broker
    this.#queue = queue
    this.#wantedRows = wantedRows
  }

  get needsAcknowledgement(): boolean {
    return this.#held.length >= this.#prefetch / 2
  }

  takeMore(): Promise<void> {
    return this.#inTurn(() => this.#subscribe(this.#broker.numReceived + 1))
  }

  /** Asks for the first rows, now that the first message has shown its size. */
  begin(rowsPerMessage: number, isRedelivered: boolean): Promise<void> {
    const rows = Math.min(this.#wantedRows, isRedelivered ? firstReturnedRows : firstRows)
    return this.#inTurn(() => this.#subscribe(Math.ceil(rows / rowsPerMessage) - 1))
  }

  read(message: Delivery, numRows: number, lastRow: number): void {
    this.#held.push({ message, lastRow })
    this.#read.messages++
    this.#read.rows += numRows
  }

  acknowledge(row: number, hasEnded: boolean): Promise<void> {
    return this.#inTurn(async () => {
      const numAcknowledged = this.#read.messages - this.#held.length
      const isFull = this.#broker.numReceived - Math.max(numAcknowledged, this.#numEarlier) >= this.#prefetch
      const safe = this.#held.splice(0, this.#held.findLastIndex(({ lastRow }) => lastRow <= row) + 1)
      if (safe.length === 0) return
      const ms = performance.now()
      this.#recent = { messages: this.#recent.messages * Math.exp((this.#recent.ms - ms) / aheadMs) + safe.length, ms }
      const ahead = Math.max(leastAhead, Math.min(mostAhead, Math.round(this.#recent.messages)))
      const isTooLow = 2 * this.#prefetch <= Math.min(ahead, this.#needed)
      const isTooHigh = this.#prefetch > Math.min(2 * ahead, this.#needed)
      // A message on its way to a cancelled consumer would lose its place in the order, so only a full consumer is replaced.
      const changes = hasEnded || (isFull && (isTooLow || isTooHigh))
      // The broker would answer the acknowledgement with more messages for the old consumer.
      if (changes) await this.#broker.stopConsuming()
      safe.at(-1)?.message.ack({ andEarlier: true })
      if (changes) await this.#subscribe(hasEnded ? 0 : Math.min(ahead, this.#needed))
    })
  }

  /** An estimate of the number of messages that the run needs in addition to those that have arrived. */
  get #needed(): number {
    const { messages, rows } = this.#read
    return Math.ceil((this.#wantedRows - rows) / Math.max(1, rows / messages)) - (this.#broker.numReceived - messages)
  }

  async #subscribe(prefetch: number): Promise<void> {
    await this.#broker.stopConsuming()
    this.#numEarlier = this.#broker.numReceived
    this.#prefetch = Math.max(0, prefetch)
    if (prefetch > 0) await this.#broker.consume(this.#queue, { prefetch })
  }

  #inTurn(request: () => Promise<void>): Promise<void> {
    this.#requests = this.#requests.then(request)
    return this.#requests
  }
}
