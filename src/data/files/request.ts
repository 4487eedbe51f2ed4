/** HTTP requests that undici repeats until the server answers. The `fetch` of Node is not used, because it can take a cut body as whole. */
import type { Readable } from 'node:stream'
import type { Dispatcher, RetryHandler } from 'undici'
import type { Stoppable } from '../../base/abort.ts'
import { proxyAgent, proxyVariable } from './proxy.ts'
import { warn } from '../../base/warn.ts'

/** How long a download waits, and how often it tries again. */
export interface Patience {
  /** Number of retries per URL after a broken connection; the received bytes are kept (default: 4). */
  readonly retries?: number
  /** Delay before the first retry, which doubles with each retry, in ms (default: 500). */
  readonly retryDelayMs?: number
  /** Maximum time to wait for data from the server, in ms (default: 30000). */
  readonly timeoutMs?: number
}

export const usualPatience: Required<Patience> = { retries: 4, retryDelayMs: 500, timeoutMs: 30_000 }

interface RequestOptions extends Patience, Stoppable {
  /** Only GET follows redirects. It does not pass `authorization` on to another origin (default: GET). */
  readonly method?: 'GET' | 'HEAD'
  readonly headers?: Readonly<Record<string, string>>
}

export interface Answer {
  readonly status: number
  readonly headers: Headers
  /** The bytes as they were sent, even with a `Content-Encoding`. Read or destroy it. */
  readonly body: Readable
}

/** The message is only the reason, such as `HTTP 404 Not Found`. The caller adds what has failed, and the fix. */
export class TransferFault extends Error {}

/** An error of undici. It has a status and headers if the server has answered. */
type Failure = NodeJS.ErrnoException & Partial<Pick<Dispatcher.ResponseData, 'statusCode' | 'headers'>>

const passingStatuses = [408, 429, ...Array.from({ length: 100 }, (_, at) => 500 + at)]

/** @throws {TransferFault} if there is no answer, if the server stays busy, or if the signal is aborted */
export async function request(url: URL, options: RequestOptions = {}): Promise<Answer> {
  const { method = 'GET', timeoutMs = usualPatience.timeoutMs, signal } = options
  const { interceptors } = await import('undici')
  const retry: RetryHandler.RetryCallback = (error, { state }, done) => {
    const delayMs = delayAfter(error, state.counter, url, options)
    // undici clears the returned timer after an abort.
    return delayMs < Infinity ? setTimeout(done, delayMs) : done(error)
  }
  const dispatcher = (await proxyAgent(timeoutMs)).compose(
    // undici would resume a body even without an ETag, and so join two versions. `receiveFile` continues it instead.
    interceptors.retry({ statusCodes: passingStatuses, retry, resume: false }),
    interceptors.redirect({ maxRedirections: method === 'GET' ? 20 : 0 }),
  )
  const sent = dispatcher.request({
    origin: url.origin,
    path: url.pathname + url.search,
    method,
    headers: { 'user-agent': 'tutti', accept: '*/*', 'accept-encoding': 'identity', ...options.headers },
    headersTimeout: timeoutMs,
    bodyTimeout: timeoutMs,
    signal: signal ?? null,
  })
  try {
    const { statusCode, headers, body } = await sent
    // Destroying the body emits an error, which only a reader needs.
    return { status: statusCode, headers: headersOf(headers), body: body.on('error', () => {}) }
  } catch (cause) {
    throw new TransferFault(cause instanceof Error ? reasonOf(cause, url, timeoutMs) : String(cause))
  }
}

/** undici decodes values as UTF-8, but `Headers` takes only bytes. */
function headersOf(plain: Failure['headers'] = {}): Headers {
  return new Headers(Object.entries(plain).map(([name, value]): [string, string] => [name, Buffer.from(String(value)).toString('latin1')]))
}

const silent = /^UND_ERR_\w+_TIMEOUT$/
const unreachable = /^(ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ENETUNREACH|EHOSTUNREACH)$/
const lasting = /^(ERR_SSL_WRONG_VERSION_NUMBER|ERR_INVALID_URL|UND_ERR_INVALID_ARG)$/

/**
 * The wait before the next attempt, in ms, or Infinity if there is none. undici's own rule has one count for all errors, so a user
 * without a network would wait 7.5 s instead of 0.5 s. It also obeys a `Retry-After` of minutes without a message.
 */
function delayAfter(error: Failure, failures: number, url: URL, options: RequestOptions): number {
  const { retries = usualPatience.retries, retryDelayMs = usualPatience.retryDelayMs } = options
  const code = causeCode(error)
  if (isCertificateFault(code) || lasting.test(code) || (options.method === 'HEAD' && silent.test(code))) return Infinity
  const askedMs = failures > usualPatience.retries ? 0 : retryAfterMs(headersOf(error.headers), url)
  if (askedMs > 0) return askedMs
  // Without a network, more retries would fail in the same way. The caller can fall back to its cache, or to generated data.
  return failures > (unreachable.test(code) ? Math.min(1, retries) : retries) ? Infinity : retryDelayMs * 2 ** (failures - 1)
}

/** The rate limits of the Hugging Face hub last five minutes. */
const longestWaitSeconds = 300
/** The user is told about a longer wait. */
const silentWaitSeconds = 5

/** Reads `Retry-After`, in ms. Returns 0 without that header, and Infinity if the wait is too long. A long wait is announced. */
function retryAfterMs(headers: Headers, url: URL): number {
  const text = headers.get('retry-after') ?? ''
  // The clock of the server may differ from ours.
  const now = Date.parse(headers.get('date') ?? '') || performance.timeOrigin + performance.now()
  const seconds = /^[\d.]+$/.test(text) ? Number(text) : Math.ceil((Date.parse(text) - now) / 1000)
  if (seconds > silentWaitSeconds) warn(`download: ${url.host} asks to wait for ${seconds} s`)
  if (seconds > longestWaitSeconds) return Infinity
  return seconds > 0 ? 1000 * seconds : 0
}

export const statusText = (status: number): string =>
  `HTTP ${status} ${process.getBuiltinModule('node:http').STATUS_CODES[status] ?? ''}`.trim()

function reasonOf(error: Failure, url: URL, timeoutMs: number): string {
  if (error.statusCode) return error.statusCode >= 300 ? statusText(error.statusCode) : error.message
  if (error.message.startsWith('Redirect loop')) return 'the redirects form a loop'
  const [code, proxy] = [causeCode(error), proxyVariable(url)]
  if (code === 'UND_ERR_HEADERS_TIMEOUT') return `no response for ${timeoutMs} ms`
  return `fetch failed (${code}${proxy ? `, with ${proxy}` : ''})`
}

/** If a proxy refuses a tunnel, only the innermost message has its status. */
function causeCode({ cause, code, message }: Failure): string {
  if (cause instanceof Error) return causeCode(cause)
  return code && !/^(UND_ERR_ABORTED|ERR_ASSERTION)$/.test(code) ? code : message
}

/** Whether a text has one of Node's error codes for a certificate that it does not accept. */
export const isCertificateFault = (text: string): boolean => /_CERT|CERT_|LEAF_SIGNATURE/.test(text)

export const certificateFix = 'check the name of the host, or set NODE_EXTRA_CA_CERTS to the certificate of its authority'
