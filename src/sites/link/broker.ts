/** The built-in broker: aedes on one port. A site may publish only to its own topic, and read only its own messages. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import { type Duplex, duplexPair } from 'node:stream'
import { Aedes } from 'aedes'
import { WebSocketServer } from 'ws'
import { TransportError } from '../../base/errors.ts'
import { within } from '../../fabric/within.ts'
import { farewellMs } from './connection.ts'
import { mostFrameBytes, streamOf } from './dial.ts'
import type { topicsOf } from './identity.ts'
import { resetPacket } from './session.ts'

/** The login of a site needs far fewer bytes. */
const mostBytesBeforeLogin = 4096
/** A site needs one connection, but the broker may not have noticed yet that its earlier ones are lost. */
const mostConnections = 4
/** The topic and the header of MQTT. */
const mostHeadBytes = 1024

export interface BrokerOptions {
  readonly host: string | undefined
  readonly port: number
  /** Both in PEM. */
  readonly certificate: string
  readonly key: string
  readonly topics: ReturnType<typeof topicsOf>
  /** Checks the login of a site. @returns the name of its membership or invitation, or undefined if it has none */
  admits(id: string, password: string): string | undefined
}

export interface Broker extends AsyncDisposable {
  /** The coordinator's own connection. It needs no socket and no login. */
  readonly stream: Duplex
}

/** Resolves when the sites have received all packets, and have closed their connections. */
async function dismissSites(broker: Aedes, { clients }: WebSocketServer, topic: string): Promise<void> {
  // aedes passes packets on in their order, so all others are written before this one.
  const last = { cmd: 'publish', topic, payload: resetPacket, qos: 0, retain: false, dup: false } as const
  await new Promise((resolve) => broker.publish(last, resolve))
  await Promise.all(Array.from(clients, (webSocket) => new Promise((resolve) => webSocket.once('close', resolve).close())))
}

/** @throws {TransportError} if the port cannot be used */
export async function startBroker({ host, port, certificate, key, topics, admits }: BrokerOptions): Promise<Broker> {
  const [stream, own] = duplexPair()
  // Unlike a socket, one end of a pair does not notice that the other is destroyed.
  own.on('close', () => stream.destroy())
  /** The membership or invitation of each open connection. */
  const known = new Map<object, string>([[own, '']])
  const broker = await Aedes.createBroker({
    maxClientsIdLength: 64,
    maximumPacketSize: mostFrameBytes + mostHeadBytes,
    authenticate({ id, conn }, _, password, done) {
      const holder = conn === own || conn.destroyed ? undefined : admits(id, String(password))
      if (holder !== undefined && [...known.values()].filter((each) => each === holder).length < mostConnections) known.set(conn, holder)
      done(null, known.has(conn))
    },
    authorizePublish(client, { topic, qos, retain, payload }, done) {
      const isOwn = client?.conn === own || topic === topics.up(client?.id ?? '')
      done(isOwn && qos === 0 && !retain && payload.length <= mostFrameBytes ? null : new Error('this packet is not allowed'))
    },
    authorizeSubscribe: ({ id, conn }, wanted, done) =>
      done(null, conn === own || [topics.all, topics.down(id)].includes(wanted.topic) ? wanted : null),
  })
  // Load balancers check the health of a server with plain requests.
  const server = createServer({ cert: certificate, key }, (_, response) => response.end('tutti group\n'))
  const sockets = new WebSocketServer({ server, maxPayload: mostFrameBytes, perMessageDeflate: false }).on('error', () => {})
  sockets.on('connection', (webSocket, request) => {
    const connection = streamOf(webSocket).on('close', () => known.delete(connection))
    let bytes = 0
    webSocket.on('message', (message: Buffer) => {
      bytes += message.length
      if (bytes > mostBytesBeforeLogin && !known.has(connection)) connection.destroy()
    })
    broker.handle(connection, request)
  })
  async function close(): Promise<void> {
    server.close()
    await within(farewellMs, dismissSites(broker, sockets, topics.all))
    await new Promise<void>((resolve) => broker.close(resolve))
    for (const webSocket of sockets.clients) webSocket.terminate()
    server.closeAllConnections()
  }
  await once(server.listen({ port, ...(host !== undefined && { host }) }), 'listening').catch(async ({ code }: NodeJS.ErrnoException) => {
    await close()
    const why = { EACCES: 'only root may open a port below 1024', EADDRINUSE: 'another program uses it' }[code ?? ''] ?? code
    throw new TransportError(`group: cannot listen on port ${port} — ${why} (set listen in group.json to another port, and forward to it)`)
  })
  broker.handle(own)
  return { stream, [Symbol.asyncDispose]: close }
}
