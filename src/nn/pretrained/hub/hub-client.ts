import { createHash } from 'node:crypto'
import { createReadStream, readFileSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { throwIfAborted } from '../../../base/abort.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { tryDownload } from '../../../data/files/download.ts'
import { type Answer, request } from '../../../data/files/request.ts'
import type { ReadContext } from '../../../data/read-context.ts'
import { ConfigError, DataError, messageOf } from '../../../base/errors.ts'
import { isSwitchedOn, tokenFile } from './hub-cache.ts'
import { isCommit } from './names.ts'
import { warn } from '../../../base/warn.ts'

/** The checksum and the size that the hub states for a file. */
interface Content {
  /** SHA-256 (64 digits) for a large file, or the SHA-1 of the git blob (40 digits) for a small one. */
  readonly checksum?: string
  readonly sizeBytes?: number
}

/** The response of the hub about one file. */
export interface FileFacts extends Content {
  readonly exists: boolean
  /** Whether the hub itself says that the model has no such file. A plain 404 may be a temporary fault of a mirror. */
  readonly isSurelyAbsent?: boolean
  /** Mirrors leave it out if the file does not exist. */
  readonly commit?: string
}

/** The hub cannot be asked. The caller knows what the cache lacks, so it writes the message for the user. */
export class HubUnavailable extends Error {}

const maxRedirects = 5

/** Requests the files of one model from the hub at `HF_ENDPOINT`. */
export class HubClient {
  private readonly repository: string
  private readonly context: ReadContext
  private readonly endpoint = endpoint()
  // A private field of JavaScript, so that the token does not appear if the object is printed.
  #headers = authorization()

  constructor(repository: string, context: ReadContext) {
    this.repository = repository
    this.context = context
  }

  /** @throws {HubUnavailable} if there is no network, or if the hub fails */
  async describe(revision: string, file: string): Promise<FileFacts> {
    const { status, headers } = await this.head(this.url(revision, file))
    if (status === 401 && 'authorization' in this.#headers && !process.env['HF_TOKEN']) {
      // An expired login must not block a public model.
      this.#headers = {}
      return this.describe(revision, file)
    }
    const sent = headers.get('x-repo-commit') ?? ''
    const commit = isCommit(sent) ? { commit: sent } : {}
    const code = headers.get('x-error-code')
    if (status === 404 && (code === null || code === 'EntryNotFound')) return { exists: false, isSurelyAbsent: code !== null, ...commit }
    if (status >= 400) throw this.refusal(revision, status, code)
    if (!isCommit(sent) || (isCommit(revision) && sent !== revision)) {
      const what = `model: ${this.endpoint.host} sent a wrong commit for hf:${this.repository}`
      const expected = isCommit(revision) ? revision : '40 hexadecimal digits'
      throw new DataError(faultText(what, expected, sent.slice(0, 60) || 'none', 'check HF_ENDPOINT and your proxy'))
    }
    // The hub redirects a large file to another host. Then `etag` and `content-length` describe only the redirect.
    const own = (header: string): string | null => (status < 300 ? headers.get(header) : null)
    const checksum = /^(?:W\/)?"?([0-9a-f]{64}|[0-9a-f]{40})"?$/.exec(headers.get('x-linked-etag') ?? own('etag') ?? '')?.[1]
    const size = headers.get('x-linked-size') ?? own('content-length') ?? ''
    return { exists: true, ...commit, ...(checksum && { checksum }), ...(/^\d+$/.test(size) && { sizeBytes: Number(size) }) }
  }

  /** Downloads a file to `path`, and verifies it. */
  async download(commit: string, file: string, content: Content, path: string): Promise<void> {
    const { checksum, sizeBytes } = content
    const reasons = await tryDownload([this.url(commit, file).href], path, {
      ...this.context,
      ...(sizeBytes !== undefined && { sizeBytes }),
      name: file,
      movedBy: 'HF_HUB_CACHE',
      headers: this.#headers,
      timeoutMs: timeoutMs('HF_HUB_DOWNLOAD_TIMEOUT'),
      faultOf: (part) => damageOf(part, file, content, this.context),
    })
    const subject = `${file} of hf:${this.repository}`
    if (reasons !== undefined) {
      const expected = `${sizeBytes === undefined ? 'a file' : `${sizeBytes} bytes`}${checksum ? ` with the checksum ${checksum}` : ''}`
      throw new DataError(faultText(`model: ${subject} could not be downloaded`, expected, reasons[0], 'check the network, and try again'))
    }
    if (checksum === undefined) warn(`model: ${subject} is not verified, because ${this.endpoint.host} sent no checksum`)
  }

  /** The error for a model or revision that the hub does not hand out. */
  refusal(revision: string, status: number, code: string | null): DataError {
    const name = `hf:${this.repository}`
    const fault = (what: string, expected: string, fix: string): DataError =>
      new DataError(faultText(`model: ${what}`, expected, `HTTP ${status} from ${this.endpoint.host}`, fix), { status })
    if (code === 'GatedRepo')
      return fault(
        `${name} is gated`,
        'access to its files',
        `accept its terms at ${this.endpoint.href}${this.repository}, and set HF_TOKEN or run hf auth login`,
      )
    if (code === 'RevisionNotFound')
      return fault(`${name} has no revision '${revision}'`, 'a branch, tag or commit', 'check the text after @')
    // The hub does not tell a private model from one that does not exist.
    const token = 'authorization' in this.#headers ? 'check the name and HF_TOKEN' : 'check the name, or set HF_TOKEN for a private model'
    return fault(`${name}${revision === 'main' ? '' : `@${revision}`} was not found`, 'a model on the hub', token)
  }

  private url(revision: string, file: string): URL {
    const path = file.split('/').map(encodeURIComponent).join('/')
    return new URL(`${this.endpoint.href}${this.repository}/resolve/${encodeURIComponent(revision)}/${path}`)
  }

  private async head(url: URL): Promise<Answer> {
    try {
      return await this.follow(url)
    } catch (error) {
      throwIfAborted(this.context.signal, `data: the download of hf:${this.repository}`)
      throw new HubUnavailable(`${messageOf(error)} from ${this.endpoint.host}`)
    }
  }

  /** Follows redirects up to the response that describes the file. Renamed models and small files are redirected within the hub. */
  private async follow(start: URL): Promise<Answer> {
    let url = start
    for (let redirects = 0; redirects <= maxRedirects; redirects++) {
      const headers = url.origin === start.origin ? this.#headers : {}
      const response = await request(url, {
        ...this.context,
        method: 'HEAD',
        headers,
        retries: 1,
        timeoutMs: timeoutMs('HF_HUB_ETAG_TIMEOUT'),
      })
      response.body.resume()
      const location = response.status >= 300 && response.status < 400 ? response.headers.get('location') : null
      if (location === null) return response
      const next = new URL(location, url)
      const describesFile = response.headers.has('x-repo-commit') && (response.headers.has('x-linked-etag') || next.origin !== url.origin)
      if (describesFile) return response
      url = next
    }
    throw new Error('too many redirects')
  }
}

function endpoint(): URL {
  const text = `${(process.env['HF_ENDPOINT'] || 'https://huggingface.co').replace(/\/+$/, '')}/`
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url && /^https?:$/.test(url.protocol) && url.href === `${url.origin}${url.pathname}`) return url
  // The value is not shown, because it may contain a password.
  const expected = 'an http or https URL without a password or query'
  throw new ConfigError(faultText('model: HF_ENDPOINT is malformed', expected, 'another text', 'write it like https://huggingface.co'))
}

function authorization(): Record<string, string> {
  const token = process.env['HF_TOKEN']?.trim() || storedToken()
  if (!token) return {}
  if (/^[!-~]+$/.test(token)) return { authorization: `Bearer ${token}` }
  throw new ConfigError(
    faultText('model: HF_TOKEN is malformed', 'one word in ASCII', 'other characters', 'copy the token again, or unset it'),
  )
}

/** The token that `hf auth login` has saved. Public models need none, so a damaged file counts as no login. */
function storedToken(): string | undefined {
  if (isSwitchedOn('HF_HUB_DISABLE_IMPLICIT_TOKEN')) return undefined
  try {
    return /^[!-~]+$/.exec(readFileSync(tokenFile(), 'utf8').trim())?.[0]
  } catch {
    return undefined
  }
}

/** Reads a timeout of huggingface_hub, which is in seconds. It is five minutes at most. */
function timeoutMs(variable: string): number {
  const seconds = Number(process.env[variable])
  return Math.ceil(1000 * (seconds > 0 ? Math.min(seconds, 300) : 30))
}

/** Returns how a downloaded file differs from the expected content, or undefined if it does not. */
export async function damageOf(path: string, name: string, expected: Content, context: ReadContext): Promise<string | undefined> {
  const { size } = await stat(path)
  if (size !== (expected.sizeBytes ?? size)) return `a damaged file of ${size} bytes`
  if (expected.checksum === undefined) return undefined
  const hash = expected.checksum.length === 64 ? createHash('sha256') : createHash('sha1').update(`blob ${size}\0`)
  let done = 0
  for await (const piece of createReadStream(path, { highWaterMark: 1 << 20 }) as AsyncIterable<Buffer>) {
    throwIfAborted(context.signal, `data: verifying ${name}`)
    hash.update(piece)
    done += piece.length
    context.onProgress?.({ phase: 'verify', name, done, total: size, unit: 'bytes' })
  }
  const found = hash.digest('hex')
  return found === expected.checksum ? undefined : `a damaged file with the checksum ${found}`
}
