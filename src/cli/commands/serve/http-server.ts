/** An HTTP server for routes that answer with JSON. A request that fails gets a status and one line, and affects no other. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { unescape as unescaped } from 'node:querystring'
import { ConfigError, TuttiError } from '../../../base/errors.ts'
import { brief } from '../../../base/text/fault-text.ts'
import { formatBytes } from '../../../base/text/format.ts'
import { asErrorOf } from '../../../workflows/flags.ts'

/** The keys have a method and a path, such as `POST /predict`. */
export type Routes = Readonly<Record<string, (body: Buffer, request: IncomingMessage) => unknown>>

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

/**
 * Disposing the result finishes the open requests.
 * @param onFault - Receives the errors that are not the fault of a request
 */
export async function startServer(
  routes: Routes,
  { host, port }: { readonly host: string; readonly port: number },
  onFault: (error: unknown) => void,
): Promise<AsyncDisposable & { readonly url: string }> {
  const open = { bytes: 0 }
  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const own = { bytes: 0 }
    let [status, text] = [200, '']
    try {
      const route = routeOf(routes, request)
      text = JSON.stringify(await route(await readBody(request, own, open), request))
    } catch (thrown) {
      const error = asErrorOf('serve', thrown)
      status = error instanceof Refusal ? error.status : error instanceof TuttiError && error.isUsage ? 400 : 500
      if (status === 500) onFault(error)
      text = JSON.stringify({ error: status === 500 ? 'serve: internal error (see the log of the server)' : (error as Error).message })
    }
    open.bytes -= own.bytes
    if (!server.listening) response.setHeader('connection', 'close')
    response.writeHead(status, { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) }).end(text)
  }
  const server = createServer(
    { keepAliveTimeout: keepAliveMs, requestTimeout: sendingMs },
    (request, response) => void handle(request, response).catch(onFault),
  )
  await once(server.listen(port, host), 'listening').catch(({ code }: NodeJS.ErrnoException) => {
    const fix = code === 'EADDRINUSE' || code === 'EACCES' ? 'choose another --port' : 'check --host'
    throw new ConfigError(`serve: cannot listen on ${host}:${port} — expected a free port of this machine, got ${code} (${fix})`)
  })
  server.on('error', onFault)
  return {
    url: `http://${host.includes(':') ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      const late = setTimeout(() => server.closeAllConnections(), closingMs)
      await once(server.close(), 'close')
      clearTimeout(late)
    },
  }
}

function routeOf(routes: Routes, { method, url = '' }: IncomingMessage): Routes[string] {
  const path = unescaped(url.split('?')[0]!).replace(/(?<=[^/])\/$/, '')
  // Probes add parameters to get past caches. Those of a prediction would be options without an effect.
  if (method === 'POST' && /\?./.test(url))
    throw new Refusal(400, 'serve: the address has parameters — expected none (give options to tutti serve)')
  const route = routes[`${method === 'HEAD' ? 'GET' : method} ${path}`]
  if (route) return route
  const known = Object.keys(routes)
  const other = known.find((each) => each.endsWith(` ${path}`))
  if (other) throw new Refusal(405, `serve: wrong method — expected ${other}, got ${method}`)
  throw new Refusal(404, `serve: unknown path ${brief(path)} — expected one of ${known.join(', ')}`)
}

/** The rest of a refused body is read and dropped, because many clients send all of it before they read the answer. */
function readBody(request: IncomingMessage, own: { bytes: number }, open: { bytes: number }): Promise<Buffer> {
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
    request.on('end', () => resolve(Buffer.concat(pieces)))
    request.on('error', () => reject(new Refusal(400, 'serve: the request is incomplete')))
  })
}
