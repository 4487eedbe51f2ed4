/** A TCP relay on the loopback, which stands for the line between the sites and the broker. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

export interface Relay extends Disposable {
  readonly port: number
  /** The bytes that it has passed on, in both directions. */
  readonly bytes: number
  /** The delay of each direction, in ms. */
  delayMs: number
  /** Sees the number of bytes before they are passed on. */
  onBytes?: ((bytes: number) => void) | undefined
  /** Ends all connections. New ones are accepted. */
  cut(): void
}

export async function startRelay(to: number): Promise<Relay> {
  const sockets = new Set<Socket>()
  function pass(from: Socket, into: Socket): void {
    const later = (work: () => void) => (relay.delayMs > 0 ? setTimeout(work, relay.delayMs) : work())
    sockets.add(from.setNoDelay().on('error', () => {}))
    from.on('data', (chunk) => {
      relay.bytes += chunk.length
      ;(relay as Relay).onBytes?.(chunk.length)
      later(() => into.write(chunk))
    })
    from.on('close', () => later(() => sockets.delete(from) && into.end()))
  }
  const server = createServer((socket) => {
    const other = connect(to, '127.0.0.1')
    pass(socket, other)
    pass(other, socket)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const relay = {
    port: (server.address() as AddressInfo).port,
    bytes: 0,
    delayMs: 0,
    cut(): void {
      for (const socket of sockets) socket.destroy()
    },
    [Symbol.dispose](): void {
      relay.cut()
      server.close()
    },
  }
  return relay
}
