/** The thread that talks to the clients. It leaves all work to the main thread, so it answers a health check at once. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { unescape as unescaped } from 'node:querystring'
import { parentPort, workerData } from 'node:worker_threads'
import { brief } from '../../../base/text/fault-text.ts'
import { formatBytes } from '../../../base/text/format.ts'
import type { FromClients, HttpSetup, Reply, ToClients } from './http-server.ts'

const mostBodyBytes = 2 ** 24
/** The bodies of all open requests together. A small one is accepted anyway, so that large ones cannot lock it out. */
const [mostOpenBytes, smallBytes] = [16 * mostBodyBytes, 2 ** 18]
/** The time in which a whole request must arrive. */
const sendingMs = 70_000
/** After a signal, clients have this long to finish their requests. Kubernetes kills a process after 30 s. */
const closingMs = 25_000
/** Load balancers keep a connection for 60 s, and report an error if the server closes it first. */
const keepAliveMs = 65_000

class Refusal extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

const { host, port, facts, actions } = workerData as HttpSetup
const known = [...Object.keys(facts), ...actions]
const open = { bytes: 0 }
const waiting = new Map<number, (reply: Reply) => void>()
let lastId = 0

const tell = (message: FromClients, transfer: ArrayBuffer[] = []): void => parentPort!.postMessage(message, transfer)

const server = createServer(
  { keepAliveTimeout: keepAliveMs, requestTimeout: sendingMs },
  (request, response) => void handle(request, response),
)
server.on('error', ({ code, message }: NodeJS.ErrnoException) => tell({ kind: 'failed', cause: code ?? message }))
server.listen(port, host, () => tell({ kind: 'listening', port: (server.address() as AddressInfo).port }))

parentPort!.on('message', (message: ToClients) => {
  if (message.kind === 'reply') waiting.get(message.id)!(message)
  else void finish()
})

async function finish(): Promise<void> {
  const late = setTimeout(() => server.closeAllConnections(), closingMs)
  await once(server.close(), 'close')
  clearTimeout(late)
  tell({ kind: 'closed' })
}

async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const own = { bytes: 0 }
  const { status, body } = await replyTo(request, response, own).catch(({ status = 500, message }: Refusal) => ({
    status,
    body: JSON.stringify({ error: message }),
  }))
  open.bytes -= own.bytes
  if (!server.listening) response.setHeader('connection', 'close')
  response.writeHead(status, { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }).end(body)
}

async function replyTo(request: IncomingMessage, response: ServerResponse, own: { bytes: number }): Promise<Reply> {
  const route = routeOf(request)
  const body = await readBody(request, own)
  if (route in facts) return { status: 200, body: JSON.stringify(facts[route]) }
  const id = ++lastId
  const replied = new Promise<Reply>((resolve) => waiting.set(id, resolve))
  tell({ kind: 'request', id, route, headers: request.headers, body }, [body.buffer])
  response.on('close', () => {
    if (waiting.has(id)) tell({ kind: 'gone', id })
  })
  const reply = await replied
  waiting.delete(id)
  return reply
}

function routeOf({ method, url = '' }: IncomingMessage): string {
  const path = unescaped(url.split('?')[0]!).replace(/(?<=[^/])\/$/, '')
  // Probes add parameters to get past caches. Those of a prediction would be options without an effect.
  if (method === 'POST' && /\?./.test(url))
    throw new Refusal(400, 'serve: the address has parameters — expected none (give options to tutti serve)')
  const route = `${method === 'HEAD' ? 'GET' : method} ${path}`
  if (known.includes(route)) return route
  const other = known.find((each) => each.endsWith(` ${path}`))
  if (other) throw new Refusal(405, `serve: wrong method — expected ${other}, got ${method}`)
  throw new Refusal(404, `serve: unknown path ${brief(path)} — expected one of ${known.join(', ')}`)
}

/** The rest of a refused body is read and dropped, because many clients send all of it before they read the answer. */
function readBody(request: IncomingMessage, own: { bytes: number }): Promise<Uint8Array<ArrayBuffer>> {
  return new Promise((resolve, reject) => {
    const { 'content-length': length = 0, 'content-encoding': encoding = 'identity' } = request.headers
    const tooLarge = () =>
      new Refusal(413, `serve: the body is too large — expected at most ${formatBytes(mostBodyBytes)} (send fewer rows)`)
    if (Number(length) > mostBodyBytes) throw tooLarge()
    if (encoding !== 'identity') throw new Refusal(415, 'serve: the body is compressed — expected no Content-Encoding')
    const pieces: Buffer[] = []
    function onData(piece: Buffer): void {
      own.bytes += piece.length
      open.bytes += piece.length
      if (own.bytes <= (open.bytes <= mostOpenBytes ? mostBodyBytes : smallBytes)) return void pieces.push(piece)
      request.off('data', onData)
      pieces.length = 0
      reject(own.bytes > mostBodyBytes ? tooLarge() : new Refusal(503, 'serve: too many large requests are open (try again)'))
    }
    request.on('data', onData)
    request.on('end', () => resolve(new Uint8Array(Buffer.concat(pieces))))
    request.on('error', () => reject(new Refusal(400, 'serve: the request is incomplete')))
  })
}
