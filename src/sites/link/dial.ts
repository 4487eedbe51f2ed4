/** Connects to a broker: MQTT over WebSocket over TLS, also through a proxy. An error names the stage that has failed. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { request as plainRequest, type IncomingMessage } from 'node:http'
import { request as secureRequest } from 'node:https'
import { connect, isIP, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { connect as connectSecurely, type TLSSocket } from 'node:tls'
import { type IClientOptions, MqttClient } from 'mqtt'
import { WebSocket } from 'ws'
import { TransportError } from '../../base/errors.ts'
import { brief } from '../../base/text/fault-text.ts'
import { proxyFor } from '../../data/files/proxy.ts'
import { asText, type Contact } from './identity.ts'
import { pieceBytes, resetPacket } from './session.ts'

export type Stage = 'address' | 'proxy' | 'certificate' | 'login'

/** The time for all stages of a connection, in ms. */
const dialMs = 20_000

const failure = (stage: Stage, text: string): TransportError => new TransportError(`${stage}: ${text}`, { stage })
const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? brief((error as Error).message)

export const certificateHash = (der: Uint8Array): string => asText(createHash('sha256').update(der).digest())

/** The login at a broker. When the connection ends, the broker publishes a reset to the topic `will`. */
export interface Login {
  readonly id: string
  readonly password: string
  readonly will: string
  readonly topics: readonly string[]
}

/** Returns a client that has subscribed to its topics. It never reconnects. @throws {TransportError} with the `stage` in its details */
export async function dial({ url: text, certificate }: Contact, login: Login, stop: AbortSignal): Promise<MqttClient> {
  const url = new URL(text)
  // Unlike `AbortSignal.any`, this signal cannot fire once the connection stands.
  const limit = new AbortController()
  const abort = (): void => limit.abort()
  const timer = setTimeout(abort, dialMs)
  stop.addEventListener('abort', abort)
  let socket: Socket | undefined
  try {
    socket = await openSocket(url, limit.signal)
    socket = await secure(socket, url, certificate, limit.signal)
    const stream = url.protocol === 'wss:' ? await upgrade(socket, url, limit.signal) : socket
    // The login in the URL of another broker replaces that of the built-in one.
    const own = url.username ? { username: decodeURIComponent(url.username), password: decodeURIComponent(url.password) } : {}
    return await logIn(stream, login, own, limit.signal)
  } catch (error) {
    socket?.destroy()
    throw error
  } finally {
    clearTimeout(timer)
    stop.removeEventListener('abort', abort)
  }
}

const hostOf = ({ hostname }: URL): string => hostname.replaceAll(/[[\]]/g, '')
export const addressOf = (url: URL): { readonly host: string; readonly port: number } => ({
  host: hostOf(url),
  port: Number(url.port) || (url.protocol === 'wss:' ? 443 : 8883),
})

async function openSocket(url: URL, signal: AbortSignal): Promise<Socket> {
  const { host, port } = addressOf(url)
  const target = `${url.hostname}:${port}`
  const proxy = proxyFor(new URL(`https://${target}`))
  if (proxy !== undefined) return await tunnel(new URL(proxy), target, signal)
  const socket = connect({ host, port, noDelay: true })
  try {
    await once(socket, 'connect', { signal })
    return socket
  } catch (error) {
    socket.destroy()
    const code = signal.aborted ? 'no response' : codeOf(error)
    const fix = /ENOTFOUND|EAI_AGAIN/.test(code) ? 'check the name, or set HTTPS_PROXY' : 'the coordinator may not be running'
    throw failure('address', `${target} cannot be reached (${code}; ${fix})`)
  }
}

async function tunnel(proxy: URL, target: string, signal: AbortSignal): Promise<Socket> {
  const login = Buffer.from(`${decodeURIComponent(proxy.username)}:${decodeURIComponent(proxy.password)}`).toString('base64')
  const headers = { host: target, ...(proxy.username && { 'proxy-authorization': `Basic ${login}` }) }
  const options = { host: hostOf(proxy), port: proxy.port, method: 'CONNECT', path: target, headers, agent: false }
  const request = (proxy.protocol === 'https:' ? secureRequest : plainRequest)(options).end()
  const [{ statusCode = 0 }, socket] = (await once(request, 'connect', { signal }).catch((error: unknown) => {
    request.on('error', () => {}).destroy()
    throw failure('proxy', `${proxy.host} cannot be reached (${signal.aborted ? 'no response' : codeOf(error)}; check HTTPS_PROXY)`)
  })) as [IncomingMessage, Socket]
  if (statusCode === 200) return socket.setNoDelay()
  socket.destroy()
  if (statusCode >= 500)
    throw failure('address', `the proxy cannot reach ${target} (status ${statusCode}; the coordinator may not be running)`)
  const fix = statusCode === 407 ? 'put its login into HTTPS_PROXY, as in http://USER:PASSWORD@HOST:PORT' : 'ask to have it allowed'
  throw failure('proxy', `${proxy.host} refuses to connect to ${target} (status ${statusCode}; ${fix})`)
}

/** Accepts the certificate of the invitation, or one that an authority has signed, such as that of a load balancer. */
async function secure(socket: Socket, url: URL, pinned: string | undefined, signal: AbortSignal): Promise<TLSSocket> {
  const host = hostOf(url)
  const secured = connectSecurely({ socket, host, rejectUnauthorized: false, ...(isIP(host) === 0 && { servername: host }) })
  await once(secured, 'secureConnect', { signal }).catch((error: unknown) => {
    throw failure('address', `${url.host} does not answer with TLS (${signal.aborted ? 'no response' : codeOf(error)}; check the port)`)
  })
  secured.on('error', () => {})
  const { raw } = secured.getPeerCertificate()
  if (secured.authorized || (raw !== undefined && certificateHash(raw) === pinned)) return secured
  const fix = 'if a proxy inspects TLS, set NODE_EXTRA_CA_CERTS to its certificate'
  throw failure(
    'certificate',
    `${url.host} does not have the certificate of the invitation (${String(secured.authorizationError)}; ${fix})`,
  )
}

/** The largest WebSocket message. It holds one piece and its headers. */
export const mostFrameBytes = 2 * pieceBytes

async function upgrade(socket: Socket, url: URL, signal: AbortSignal): Promise<Duplex> {
  const options = { createConnection: () => socket, perMessageDeflate: false }
  const webSocket = new WebSocket(`wss://${url.host}${url.pathname}`, 'mqtt', options)
  const stream = streamOf(webSocket)
  await once(webSocket, 'open', { signal }).catch((error: unknown) => {
    const why = signal.aborted ? 'no response' : brief((error as Error).message)
    throw failure('address', `${url.host} accepts no WebSocket (${why}; a load balancer must pass them on with TLS)`)
  })
  return stream
}

/** The stream of `ws` would send the header, the topic and the content of a packet as separate frames. This one joins them. */
export function streamOf(webSocket: WebSocket): Duplex {
  const stream = new Duplex({
    read: () => webSocket.resume(),
    writev(chunks, done) {
      const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer))
      for (let at = 0; at < bytes.length; at += mostFrameBytes) {
        const end = at + mostFrameBytes
        webSocket.send(bytes.subarray(at, end), end < bytes.length ? undefined : done)
      }
      if (bytes.length === 0) done()
    },
    final(done) {
      webSocket.close()
      done()
    },
    destroy(_, done) {
      webSocket.terminate()
      done(null)
    },
  })
  webSocket.on('message', (bytes) => stream.push(bytes) || webSocket.pause())
  webSocket.on('close', () => stream.destroy()).on('error', () => stream.destroy())
  return stream
}

/** Logs in on an open stream. */
export async function logIn(
  stream: Duplex,
  { id, password, will, topics }: Login,
  own: IClientOptions,
  signal?: AbortSignal,
): Promise<MqttClient> {
  const settings = { clientId: id, username: id, password, reconnectPeriod: 0, queueQoSZero: false, writeCache: false }
  const client = new MqttClient(() => stream, { ...settings, ...own, will: { topic: will, payload: resetPacket, qos: 0, retain: false } })
  // The caller learns of later errors from the event `close`.
  const closed = new Promise<never>((_, reject) => {
    client.on('error', reject).on('close', () => reject(new Error('closed')))
    signal?.addEventListener('abort', () => reject(new Error('no response')))
  })
  try {
    await Promise.race([closed, new Promise((resolve) => client.once('connect', resolve))])
    await Promise.race([closed, client.subscribeAsync([...topics])])
    return client
  } catch (error) {
    client.end(true)
    if (typeof (error as { code?: unknown }).code !== 'number')
      throw failure('address', `the broker has ended the connection (${codeOf(error)})`)
    const why = own.username ? 'the login in its address' : 'this key: it was removed, or its invitation is used or has expired'
    throw failure('login', `the broker refuses ${why} (ask the coordinator for a new invitation)`)
  }
}
