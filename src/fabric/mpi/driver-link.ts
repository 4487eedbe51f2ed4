/** The connections between the driver and its processes. Between hosts, they use TLS 1.3, with the token of the run as the pre-shared key. */
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { messageOf } from '../../base/errors.ts'
import type { JobPlace } from './job-frame.ts'

const connectMs = 5000
/** A busy driver accepts a connection at once, but may answer the handshake much later. */
const handshakeMs = 90_000

/** Runs on one host do not load this module, which takes 15 ms. */
const tls = () => process.getBuiltinModule('node:tls')
/** OpenSSL uses a pre-shared key only with the hash SHA-256. */
const protocol = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const

/** @param onSocket - Between hosts, it gets only connections that have the token */
export function createDriverServer(token: string, hasHosts: boolean, onSocket: (socket: Socket) => void): Server {
  if (!hasHosts) return createServer(onSocket)
  const server = tls().createServer({ ...protocol, handshakeTimeout: handshakeMs, pskCallback: () => Buffer.from(token, 'hex') }, onSocket)
  // An unfinished handshake must not keep the program alive.
  return server.on('connection', (socket: Socket) => socket.unref()).on('tlsClientError', (_, socket) => socket.destroy())
}

/** Tries the driver's addresses in turn. */
export async function connectToDriver(place: JobPlace): Promise<Socket> {
  const failures: string[] = []
  for (const address of place.addresses) {
    try {
      const socket = await open(address, place)
      return socket.setTimeout(0).on('error', () => socket.destroy())
    } catch (error) {
      failures.push(`${address}: ${messageOf(error)}`)
    }
  }
  throw new Error(`rank process cannot reach the driver — tried ${failures.join('; ')} (open the port, or put all hosts into one network)`)
}

async function open(host: string, { port, token, hasHosts }: JobPlace): Promise<Socket> {
  const plain = await ready(connect({ host, port, noDelay: true }), 'connect', connectMs)
  if (!hasHosts) return plain
  const pskCallback = () => ({ psk: Buffer.from(token, 'hex'), identity: 'tutti' })
  // No authority is trusted, so a server cannot present a certificate instead of the key.
  const options = { ...protocol, socket: plain.setTimeout(0), pskCallback, ca: [], checkServerIdentity: () => undefined }
  return await ready(tls().connect(options), 'secureConnect', handshakeMs)
}

async function ready(socket: Socket, event: string, timeoutMs: number): Promise<Socket> {
  socket.setTimeout(timeoutMs, () => socket.destroy(new Error(`no answer within ${timeoutMs} ms`)))
  await once(socket, event)
  return socket
}
