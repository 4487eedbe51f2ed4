import { setTimeout as sleep } from 'node:timers/promises'
import type { MqttClient } from 'mqtt'
import type { TuttiError } from '../../base/errors.ts'

/** The pause before the next try, in ms. It begins short, because a coordinator often starts again at once. */
const pauseMs = { least: 100, most: 2000 }
/** The longest wait for the last packets to leave, in ms. */
export const farewellMs = 1000

export interface ConnectionListener {
  dial(signal: AbortSignal): Promise<MqttClient>
  onOpen(): void
  onPacket(topic: string, packet: Buffer): void
  onClose(): void
  /** Reports a failed try. If it throws, the connection ends for good. */
  onProblem(error: TuttiError): void
}

/** A connection to a broker, which is opened again whenever it ends. Packets are dropped while it is closed. */
export class Connection implements AsyncDisposable {
  /** Resolves after disposal, and rejects with the error of `onProblem`. */
  readonly ended: Promise<void>
  readonly #stop = new AbortController()
  #client: MqttClient | undefined

  constructor(listener: ConnectionListener) {
    this.ended = this.#keepOpen(listener)
  }

  publish(topic: string, packet: Buffer): void {
    this.#client?.publish(topic, packet)
  }

  /** Replaces a connection that seems to be open, but delivers nothing. */
  reconnect(): void {
    this.#client?.stream.destroy()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    this.#client?.end()
    const timer = setTimeout(() => this.reconnect(), farewellMs)
    await this.ended.catch(() => {})
    clearTimeout(timer)
  }

  async #keepOpen(listener: ConnectionListener): Promise<void> {
    const { signal } = this.#stop
    for (let pause = pauseMs.least; !signal.aborted; pause = Math.min(2 * pause, pauseMs.most)) {
      const client = await listener.dial(signal).catch((error: TuttiError) => (signal.aborted ? undefined : listener.onProblem(error)))
      if (client && !signal.aborted) {
        const closed = new Promise<void>((resolve) => client.once('close', resolve))
        this.#client = client.on('message', listener.onPacket)
        listener.onOpen()
        await closed
        this.#client = undefined
        listener.onClose()
        pause = pauseMs.least
      }
      if (client) client.end(true)
      await sleep(pause, undefined, { signal }).catch(() => {})
    }
  }
}
