/** A connection to a message broker that speaks AMQP 0-9-1, such as RabbitMQ. Errors never contain the password of its URL. */
import type { ChannelModel, ConfirmChannel, ConsumeMessage } from 'amqplib'
import { AbortError, TransportError, type TuttiError } from '../../base/errors.ts'
import { loadAmqplib } from '../../base/memory/optional-packages.ts'
import { brokerAddress } from './broker-url.ts'

/** A message from a queue. The broker delivers it again if the connection ends before `ack`. */
export interface Delivery {
  readonly queue: string
  readonly body: Uint8Array
  /** Whether a consumer has received this message before, and did not acknowledge it. */
  readonly isRedelivered: boolean
  /** Removes the message from its queue. With `andEarlier`, it also removes all that this connection received before. */
  ack(options?: { readonly andEarlier?: boolean }): void
}

/** The limits of a wait. */
export interface WaitLimits {
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

/** One connection with one channel. It publishes to any queue, and receives from the queues that it consumes. */
export class MessageBroker {
  /** The URL without its user and password. */
  readonly address: string
  /** The number of messages that have arrived so far. */
  numReceived = 0
  readonly #connection: ChannelModel
  readonly #channel: ConfirmChannel
  readonly #arrived: Delivery[] = []
  readonly #consumerTags: string[] = []
  /** A queue of the type `stream` does not remember the position of a consumer, so the next consumer must state it. */
  readonly #positions = new Map<string, { readonly 'x-stream-offset': number }>()
  #wake: (() => void) | undefined
  #failure: TuttiError | undefined
  #closing: Promise<void> | undefined

  /**
   * Connects and logs in. `timeoutMs` limits the wait for the broker (default: 10000).
   * @throws {TransportError} TRANSPORT if the broker is unreachable or refuses the login
   */
  static async connect(url: string, { timeoutMs = 10_000, signal }: WaitLimits = {}): Promise<MessageBroker> {
    const address = brokerAddress(url)
    const amqplib = await loadAmqplib()
    // The socket must ignore the signal once it is open, so that the caller can still acknowledge messages after a stop.
    const opening = new AbortController()
    const abort = (): void => opening.abort()
    signal?.addEventListener('abort', abort)
    try {
      signal?.throwIfAborted()
      const socketOptions = { timeout: timeoutMs, noDelay: true, signal: opening.signal }
      const connection = await amqplib.connect(url, socketOptions)
      // Without a listener, an error event would end the process. The event `close` reports the same error.
      connection.on('error', () => {})
      return new MessageBroker(address, connection, await connection.createConfirmChannel())
    } catch (thrown) {
      throw signal?.aborted ? new AbortError() : notConnected(address, thrown)
    } finally {
      signal?.removeEventListener('abort', abort)
    }
  }

  private constructor(address: string, connection: ChannelModel, channel: ConfirmChannel) {
    this.address = address
    this.#connection = connection
    // Quorum queues of older brokers may still deliver to a cancelled consumer. amqplib would throw if it had forgotten that consumer.
    this.#channel = Object.assign(channel, { unregisterConsumer() {} })
    channel.on('error', (error) => this.#fail(`refused a request — ${replyOf(error)} (check the queue and the rights of the user)`))
    connection.on('close', () => this.#fail('closed the connection (check that the broker is running, and try again)'))
  }

  /** Creates a queue unless it exists. With `expiresMs`, the broker deletes it after that time without a consumer. */
  async declare(queue: string, { expiresMs }: { readonly expiresMs?: number } = {}): Promise<void> {
    await this.#request(() => this.#channel.assertQueue(queue, expiresMs === undefined ? {} : { expires: expiresMs }))
  }

  /** Deletes a queue with its messages. */
  async delete(queue: string): Promise<void> {
    await this.#request(() => this.#channel.deleteQueue(queue))
  }

  /** Appends a copy of `body` to a queue, and waits until the broker has accepted it. */
  publish(queue: string, body: Uint8Array): Promise<void> {
    return this.#request(
      () =>
        new Promise((resolve, reject) => {
          this.#channel.sendToQueue(queue, Buffer.from(body), {}, (error) => (error ? reject(error) : resolve()))
        }),
    )
  }

  /** Subscribes to an existing queue. @param prefetch - The maximum number of its messages that await `ack`, 1 to 65535 */
  async consume(queue: string, { prefetch }: { readonly prefetch: number }): Promise<void> {
    await this.#request(() => this.#channel.prefetch(prefetch))
    const onMessage = (message: ConsumeMessage | null): void => {
      if (message === null) return this.#fail(`deleted the queue ${JSON.stringify(queue)} (create it again)`)
      const ack: Delivery['ack'] = ({ andEarlier = false } = {}) => {
        if (this.#failure) throw this.#failure
        this.#channel.ack(message, andEarlier)
      }
      const offset: unknown = message.properties.headers?.['x-stream-offset']
      if (typeof offset === 'number') this.#positions.set(queue, { 'x-stream-offset': offset + 1 })
      this.numReceived++
      this.#arrived.push({ queue, body: message.content, isRedelivered: message.fields.redelivered, ack })
      this.#wake?.()
    }
    const { consumerTag } = await this.#request(() => this.#channel.consume(queue, onMessage, { arguments: this.#positions.get(queue) }))
    this.#consumerTags.push(consumerTag)
  }

  /** Ends all subscriptions. Messages that have already arrived can still be received. */
  async stopConsuming(): Promise<void> {
    for (const tag of this.#consumerTags.splice(0)) await this.#request(() => this.#channel.cancel(tag))
  }

  /**
   * Waits for the next message of the consumed queues. Only one call may wait at a time.
   * @returns undefined after `timeoutMs` (default: no limit), or if `signal` aborts
   * @throws {TransportError} TRANSPORT if the connection has ended
   */
  async receive({ timeoutMs, signal }: WaitLimits = {}): Promise<Delivery | undefined> {
    if (this.#arrived.length === 0 && !this.#failure && !signal?.aborted) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          clearTimeout(timer)
          signal?.removeEventListener('abort', wake)
          this.#wake = undefined
          resolve()
        }
        const timer = timeoutMs === undefined ? undefined : setTimeout(wake, timeoutMs)
        signal?.addEventListener('abort', wake)
        this.#wake = wake
      })
    }
    if (this.#failure) throw this.#failure
    return this.#arrived.shift()
  }

  /** Ends the connection. The broker puts the messages without an `ack` back into their queues. */
  close(): Promise<void> {
    this.#fail('is no longer connected (connect again)')
    // The channel closes first, because only that waits for its last acknowledgements. Both calls fail if the broker has closed them.
    this.#closing ??= new Promise((resolve) => {
      this.#connection.once('close', () => resolve())
      const closeConnection = (): Promise<void> => this.#connection.close()
      this.#channel
        .close()
        .then(closeConnection, closeConnection)
        .then(resolve, () => resolve())
    })
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #request<T>(call: () => Promise<T>): Promise<T> {
    try {
      if (this.#failure) throw this.#failure
      return await call()
    } catch (thrown) {
      throw this.#failure ?? new TransportError(`amqp: ${this.address} refused a request — ${replyOf(thrown)}`, { address: this.address })
    }
  }

  #fail(problem: string): void {
    this.#failure ??= new TransportError(`amqp: ${this.address} ${problem}`, { address: this.address })
    this.#wake?.()
  }
}

function notConnected(address: string, thrown: unknown): TransportError {
  const reply = replyOf(thrown)
  const problem = /ACCESS.REFUSED/.test(reply)
    ? `${address} refused the login (check the user and the password in the URL)`
    : /ConnectionOpenOk|NOT.ALLOWED/.test(reply)
      ? `${address} refused the virtual host (check the path of the URL, and the rights of the user)`
      : `cannot reach ${address} — ${reply} (start the broker, or correct the host and the port)`
  return new TransportError(`amqp: ${problem}`, { address })
}

/** The broker's own words if the error quotes them, or else the first line or the code of the error. */
function replyOf(thrown: unknown): string {
  const { message, code } = thrown as { message?: string; code?: unknown }
  const text = /with message "(.*)"/.exec(message ?? '')?.[1] ?? (message?.split('\n')[0] || String(code))
  return text.replace(/\p{Cc}/gu, ' ')
}
