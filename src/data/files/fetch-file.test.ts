import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type OutgoingHttpHeaders, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from 'node:zlib'
import { afterAll, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { fetchFile } from './fetch-file.ts'

/** `from` is the first byte that the client asks for. */
type Step = (response: ServerResponse, from: number) => unknown

/** Each request gets the next step, and the last one is repeated. */
let steps: Step[] = []
const server = createServer(({ headers }, response) => {
  const step = steps.length > 1 ? steps.shift()! : steps[0]
  step(response, Number(/\d+/.exec(headers.range ?? '')))
})
await once(server.listen(0, '127.0.0.1'), 'listening')
afterAll(() => server.close().closeAllConnections())
const folder = tempFolder('fetch')
let files = 0

async function fetched(given: Step[]): Promise<string> {
  steps = [...given]
  const [url, path] = [new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`), join(folder, `${files++}`)]
  await fetchFile(url, path, { isFixed: false, retryDelayMs: 0, onBytes() {} })
  return readFileSync(path, 'utf8')
}

const text = 'abcdefghijklmnopqrstuvwxyz'
const tag = { etag: '"1"' }
const dated = (day: number) => ({ 'last-modified': new Date(2020, 0, day).toUTCString() })

function cut(start: string, headers: OutgoingHttpHeaders): Step {
  return (response) => response.writeHead(200, headers).write(start, () => response.socket?.end())
}

function send(status: number, headers: OutgoingHttpHeaders = {}, body: string | Buffer = text): Step {
  return (response) => response.writeHead(status, { ...headers, 'content-length': body.length }).end(body)
}

/** Ignores `If-Range`. It sends at most `most` bytes, from `shift` bytes behind the wanted one. */
function ranges(headers: OutgoingHttpHeaders, { most = 26, shift = 0 } = {}): Step {
  return (response, from) => {
    const start = from && from + shift
    const body = text.slice(start, start + most)
    send(206, { ...headers, 'content-range': `bytes ${start}-${start + body.length - 1}/26` }, body)(response, from)
  }
}

it.each<[string, Step[]]>([
  ['cut chunks with Connection: close', [cut('abc', { connection: 'close', 'transfer-encoding': 'chunked' }), send(200)]],
  ['a new ETag', [cut('OLD', { etag: '"0"', 'content-length': 26 }), ranges(tag)]],
  ['a new date', [cut('OLD', dated(1)), ranges(dated(2))]],
  ['a new length', [cut('OLD', { ...tag, 'content-length': 20 }), ranges(tag)]],
  ['a change behind a weak ETag', [cut('OLD', { etag: 'W/"1"' }), ranges({ etag: 'W/"1"' })]],
  ['a change without any ETag', [cut('OLD', { 'content-length': 26 }), ranges({})]],
  ['a file that has shrunk', [cut(text + text, { etag: '"0"' }), send(416), send(200)]],
  ['ranges that end early', [cut('abc', tag), ranges(tag, { most: 2 })]],
  ['a range that starts early', [cut('abc', tag), ranges(tag, { shift: -2 })]],
  ['a range that starts late', [cut('abc', tag), ranges(tag, { shift: 2 })]],
  ['a range as the first answer', [ranges(dated(1), { most: 10 })]],
  ['an outage after a cut', [cut('abc', tag), send(503), (response) => response.destroy(), ranges(tag)]],
  ['a redirect to a busy server', [send(302, { location: '/other' }), send(429), send(200)]],
  ['a repeated ETag', [ranges({ ETag: ['"1"', '"1"'] }, { most: 10 })]],
  ['early hints', [(response) => response.writeEarlyHints({ link: '</a.css>; rel=preload' }, () => response.end(text))]],
  ['gzip that is longer than its content', [send(200, { 'content-encoding': 'gzip' }, gzipSync(text))]],
  ['deflate', [send(200, { 'content-encoding': 'deflate' }, deflateSync(text))]],
  ['two codings', [send(200, { 'content-encoding': 'deflate, br' }, brotliCompressSync(deflateRawSync(text)))]],
])('gets all bytes of one version despite %s', async (_, given) => {
  expect(await fetched(given)).toBe(text)
})

it.each<[string, Step]>([
  ['the connection ended after 3 bytes', cut('abc', { connection: 'close', 'transfer-encoding': 'chunked' })],
  ['only 10 of 26 bytes', ranges({}, { most: 10 })],
  ['unknown length', send(206, { 'content-range': 'bytes 0-25/*' })],
  ['gzip content that is cut', send(200, { 'content-encoding': 'gzip' }, gzipSync(text).subarray(0, -10))],
  ['br content that is cut', send(200, { 'content-encoding': 'br' }, brotliCompressSync(text).subarray(0, -3))],
  ['HTTP 202', send(202)],
  ['the redirects form a loop', send(302, { location: '/' })],
])('fails with "%s"', async (reason, step) => {
  await expect(fetched([step])).rejects.toThrow(reason)
})
