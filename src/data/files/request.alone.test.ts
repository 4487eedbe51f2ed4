import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, createServer as createTcpServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, afterEach, beforeEach, expect, it, vi } from 'vitest'
import { proxyFor } from './proxy.ts'
import { request, TransferFault } from './request.ts'

/** The server is both the proxy and the target. A proxy is asked for a whole URL, and a target only for a path. */
const server = createServer(({ url, headers }, response) => response.end(`${url} ${headers['proxy-authorization']}`))
let tunnelResponse = ''
server.on('connect', (_, socket) => socket.on('error', () => undefined).end(tunnelResponse))
await once(server.listen(0, '127.0.0.1'), 'listening')
const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
const get = async (url: string): Promise<string> => text((await request(new URL(url), { retries: 0 })).body)

beforeEach(() => {
  for (const name of ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY']) vi.stubEnv(name, '').stubEnv(name.toLowerCase(), '')
})
afterEach(() => vi.unstubAllEnvs())
afterAll(() => server.close().closeAllConnections())

it('uses the proxy with its login, and leaves other requests alone', async () => {
  vi.stubEnv('http_proxy', `ann:made-up@${host}`)
  expect(await get(`http://${host}/a`)).toBe(`http://${host}/a Basic ${btoa('ann:made-up')}`)
  expect(await (await fetch(`http://${host}/a`)).text()).toBe('/a undefined')
  vi.stubEnv('NO_PROXY', '127.0.0.1')
  expect(await get(`http://${host}/a`)).toBe('/a undefined')
})

it.each([
  ['HTTP/1.1 407 Login\r\n\r\n', /407.*with HTTPS_PROXY/],
  ['', /^fetch failed .*with HTTPS_PROXY/],
])('names a proxy that answers a tunnel with %j', async (response, expected) => {
  tunnelResponse = response
  vi.stubEnv('HTTPS_PROXY', `http://ann:made-up@${host}`)
  const reason = await get(`https://${host}/a`).catch((error: Error) => error.message)
  expect(reason).toMatch(expected)
  expect(reason).not.toContain('made-up')
})

it.each([
  ['a handshake', 'https', false],
  ['a tunnel', 'https', true],
  ['a retry', 'http', false],
])('an abort ends the wait for %s', async (_, scheme, isProxy) => {
  await using other = createTcpServer().listen(0, '127.0.0.1')
  await once(other, 'listening')
  const address = `127.0.0.1:${(other.address() as AddressInfo).port}`
  if (isProxy) vi.stubEnv('HTTPS_PROXY', address)
  const stop = new AbortController()
  const waiting = request(new URL(`${scheme}://${address}`), { signal: stop.signal, timeoutMs: 3_600_000, retryDelayMs: 3_600_000 })
  const [socket] = (await once(other, 'connection')) as [Socket]
  await once(socket, 'data')
  if (scheme === 'http') await once(socket.end('HTTP/1.1 503 Busy\r\nconnection: close\r\ncontent-length: 0\r\n\r\n'), 'close')
  stop.abort()
  await expect(waiting).rejects.toBeInstanceOf(TransferFault)
  socket.destroy()
})

it('NO_PROXY covers subdomains and ports', () => {
  vi.stubEnv('HTTPS_PROXY', host)
  const isDirect = (exceptions: string): boolean => {
    vi.stubEnv('NO_PROXY', exceptions)
    return proxyFor(new URL('https://hub.example.test')) === undefined
  }
  const covering = ['*', 'a, Example.test', '.example.test', '*.example.test', 'hub.example.test:443']
  expect([...covering, '', 'ample.test', 'example.test:80'].filter(isDirect)).toEqual(covering)
})
