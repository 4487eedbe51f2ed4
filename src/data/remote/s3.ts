/** Lists, reads and writes the objects of the bucket of an `s3://` address. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import type { Readable } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import type { ListObjectsV2CommandOutput, S3 } from '@aws-sdk/client-s3'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError, DataError, TuttiError } from '../../base/errors.ts'
import { loadS3 } from '../../base/memory/optional-packages.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { cacheVariable, unwritable } from '../files/unwritable.ts'
import { type FilePiece, isDiskError, receiveFile, spanOf } from '../files/receive-file.ts'
import { certificateFix, isCertificateFault, statusText, TransferFault } from '../files/request.ts'
import type { ReadContext } from '../read-context.ts'
import { mostAttempts, s3Client, statusOf } from './s3-client.ts'

export interface StoredObject {
  readonly key: string
  readonly etag: string | undefined
  readonly sizeBytes: number
}

/** The store refuses a write unless the object has this ETag, or unless there is none yet. */
export type WriteCondition = { readonly IfMatch?: string; readonly IfNoneMatch?: '*' }

type NextPage = { readonly ContinuationToken?: string; readonly StartAfter?: string }

const parallelDownloads = 8
/** S3 takes at most 10,000 parts, and each but the last must have 5 MiB. */
const partBytesFor = (sizeBytes: number): number => Math.max(5 * 2 ** 20, Math.ceil(sizeBytes / 9000))

/** The start of all keys in a folder. A listing of `sales` alone would include `sales-old/`. */
export const prefixOf = (folder: string): string => folder && `${folder}/`

/** The prefixes of all folders above a key, from the bucket on. */
export const prefixesAbove = (key: string): string[] => ['', ...Array.from(key.matchAll(/\//g), ({ index }) => key.slice(0, index + 1))]

/** Whether a method of {@link S3Place} has failed with one of these statuses. */
export const hasStatus = (error: unknown, ...statuses: number[]): boolean =>
  error instanceof DataError && statuses.includes(error.details['status'] as number)

/** Its methods take whole keys. They throw a {@link DataError} with the reason of the store. */
export class S3Place implements Disposable {
  readonly address: string
  readonly bucket: string
  /** The key of the address, without its final slash. */
  readonly key: string
  readonly #client: S3
  readonly #sending: { readonly abortSignal?: AbortSignal }

  static async open(address: string, signal?: AbortSignal): Promise<S3Place> {
    const [, bucket, key = ''] = /^\w+:\/\/(\w[\w.-]*)(?:\/(.*))?$/s.exec(address) ?? []
    if (bucket === undefined)
      throw new ConfigError('s3: the address cannot be read — expected s3://BUCKET/KEY (put keys and the endpoint into AWS_… variables)')
    return new S3Place(address, await s3Client(signal), bucket, key, signal)
  }

  constructor(address: string, client: S3, bucket: string, key: string, signal: AbortSignal | undefined) {
    this.address = address
    this.bucket = bucket
    this.key = key.replace(/\/+$/, '')
    this.#client = client
    this.#sending = signal ? { abortSignal: signal } : {}
  }

  async head(key: string): Promise<StoredObject> {
    const { ETag, ContentLength = 0 } = await this.#try('GetObject', () => this.#client.headObject(this.#at(key), this.#sending))
    return { key, etag: ETag, sizeBytes: ContentLength }
  }

  /** The objects whose keys start with a text, without those that stand for folders. */
  async list(Prefix: string, { hasSubfolders = true } = {}): Promise<StoredObject[]> {
    const objects: StoredObject[] = []
    for (let next: NextPage | undefined = {}; next;) {
      const request = { Bucket: this.bucket, Prefix, ...next, Delimiter: hasSubfolders ? undefined : '/' }
      const page = await this.#try('ListBucket', () => this.#client.listObjectsV2(request, this.#sending))
      for (const { Key = '', ETag, Size = 0 } of page.Contents ?? []) objects.push({ key: Key, etag: ETag, sizeBytes: Size })
      next = this.#pageAfter(page, next)
    }
    const folders = new Set(objects.flatMap(({ key }) => prefixesAbove(key)))
    return objects.filter(({ key }) => !key.endsWith('/') && !folders.has(`${key}/`))
  }

  /** Some stores send no token, although more keys follow. @throws {DataError} if the listing does not advance */
  #pageAfter(page: ListObjectsV2CommandOutput, asked: NextPage): NextPage | undefined {
    if (page.NextContinuationToken) return { ContinuationToken: page.NextContinuationToken }
    if (!page.IsTruncated) return undefined
    const StartAfter = page.Contents?.at(-1)?.Key ?? page.CommonPrefixes?.at(-1)?.Prefix
    if (StartAfter !== undefined && StartAfter !== asked.StartAfter) return { StartAfter }
    throw new DataError(shownText(`s3: ${this.address} cannot be read — the store lists only its first keys (download the folder first)`))
  }

  /** The path for a key or for its end, below a local folder. */
  pathIn(dir: string, key: string): string {
    if (!key.split(/[/\\]/).includes('..')) return join(dir, key)
    throw new DataError(shownText(`s3: ${this.address} cannot be read — the key ${key} leaves its folder (rename it)`))
  }

  /** It fails if an object has changed since it was listed. */
  async download(objects: readonly StoredObject[], pathOf: (key: string) => string, onProgress?: ReadContext['onProgress']): Promise<void> {
    const total = objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    const waiting = objects.toReversed()
    let done = 0
    const work = async (): Promise<void> => {
      for (let object = waiting.pop(); object; object = waiting.pop()) {
        const name = posix.basename(object.key)
        let counted = 0
        await this.#fetch(object, pathOf(object.key), (bytes) => {
          done += bytes - counted
          counted = bytes
          onProgress?.({ phase: 'download', name, done, total, unit: 'bytes' })
        })
      }
    }
    // The caller may remove the folder, so all downloads must have ended.
    const ended = await Promise.allSettled(Array.from({ length: parallelDownloads }, () => work().finally(() => waiting.splice(0))))
    for (const each of ended) if (each.status === 'rejected') throw each.reason
  }

  /** The bytes `[start, end)` of the listed version of an object. An answer that breaks is continued. */
  async range({ key, etag }: StoredObject, start: number, end: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(end - start)
    return await this.#try('GetObject', async () => {
      for (let [done, failures] = [0, 0]; ;) {
        const request = { ...this.#at(key), IfMatch: etag, Range: `bytes=${start + done}-${end - 1}` }
        const { Body, ETag, ContentRange } = await this.#client.getObject(request, this.#sending)
        const count = await fillFrom(Body as Readable, bytes.subarray(done))
        // Some stores ignore the condition or the range.
        if (etag && ETag && bareTag(ETag) !== bareTag(etag)) throw new TransferFault(otherVersion)
        if (spanOf(ContentRange, undefined).start !== start + done) throw new TransferFault('the store does not send the requested range')
        done += count
        if (done === bytes.length) return bytes
        failures = count > 0 ? 1 : failures + 1
        if (failures >= mostAttempts()) throw new TransferFault(`the connection ended at byte ${start + done}`)
        await pause(count > 0 ? 0 : 125 * 2 ** failures, undefined, { signal: this.#sending.abortSignal })
      }
    })
  }

  /** @returns the new ETag */
  async upload(key: string, body: Readable | Uint8Array, sizeBytes: number, condition?: WriteCondition): Promise<string | undefined> {
    const { Upload } = await loadS3()
    const upload = { client: this.#client, params: { ...this.#at(key), ...condition, Body: body }, partSize: partBytesFor(sizeBytes) }
    return (await this.#try('PutObject', () => new Upload(upload).done())).ETag
  }

  /** Copies an object of at most 5 GB within the store. */
  async copy(from: string, to: string): Promise<void> {
    const CopySource = [this.bucket, ...from.split('/')].map(encodeURIComponent).join('/')
    await this.#try('PutObject', () => this.#client.copyObject({ ...this.#at(to), CopySource }, this.#sending))
  }

  async remove(key: string): Promise<void> {
    await this.#try('DeleteObject', () => this.#client.deleteObject(this.#at(key), this.#sending))
  }

  /** Removes the parts of unfinished uploads, which no listing of objects shows. */
  async abortUploads(Prefix: string): Promise<void> {
    await this.#try('AbortMultipartUpload', async () => {
      const aborted = new Set<string | undefined>()
      // An aborted upload leaves the listing, so its first page then has the next ones.
      for (let hasMore = true; hasMore;) {
        const { Uploads = [], IsTruncated } = await this.#client.listMultipartUploads({ Bucket: this.bucket, Prefix }, this.#sending)
        const own = Uploads.filter(({ Key = '', UploadId }) => Key.startsWith(Prefix) && !aborted.has(UploadId))
        for (const { Key = '', UploadId } of own) {
          await this.#client.abortMultipartUpload({ ...this.#at(Key), UploadId }, this.#sending)
          aborted.add(UploadId)
        }
        hasMore = IsTruncated === true && own.length > 0
      }
    })
  }

  [Symbol.dispose](): void {
    this.#client.destroy()
  }

  #at(Key: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.bucket, Key }
  }

  /** The SDK repeats a request, but not a download that breaks after its start. */
  async #fetch({ key, etag, sizeBytes }: StoredObject, file: string, onBytes: (done: number) => void): Promise<void> {
    const { abortSignal: signal } = this.#sending
    const ask = async (from: number): Promise<FilePiece> => {
      const request = { ...this.#at(key), IfMatch: etag, Range: from > 0 && from < sizeBytes ? `bytes=${from}-` : undefined }
      const { Body, ETag, ContentRange, ContentLength = sizeBytes } = await this.#client.getObject(request, this.#sending)
      return { ...spanOf(ContentRange, ContentLength), body: Body as Readable, version: ETag }
    }
    await this.#try('GetObject', async () => {
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, '')
      const patience = { retries: mostAttempts() - 1, retryDelayMs: 250, ...(signal && { signal }) }
      if (sizeBytes > 0) await receiveFile(file, ask, { ...patience, isFixed: false, onBytes })
    })
  }

  /** @param right - The name of the right that the work needs */
  async #try<Result>(right: string, work: () => Promise<Result>): Promise<Result> {
    try {
      return await work()
    } catch (error) {
      throwIfAborted(this.#sending.abortSignal, `s3: ${this.address}`)
      if (error instanceof TuttiError) throw error
      if (isDiskError(error)) throw unwritable(error.path ?? `the copy of ${this.address}`, 'written', error, cacheVariable)
      const what = /^(Get|List)/.test(right) ? 'cannot be read' : right === 'PutObject' ? 'cannot be written' : 'does not allow deleting'
      const text = `s3: ${this.address} ${what} — ${reasonOf(error as Error)} (${fixFor(error as Error, right)})`
      throw new DataError(shownText(text), { status: statusOf(error) })
    }
  }
}

const otherVersion = 'the store has another version'
const bareTag = (etag: string): string => etag.replaceAll(/^W\/|"/g, '')

/** @returns the number of bytes, which is smaller if the stream breaks */
async function fillFrom(body: Readable, into: Uint8Array): Promise<number> {
  let done = 0
  try {
    for await (const piece of body as AsyncIterable<Buffer>) {
      into.set(piece.subarray(0, into.length - done), done)
      done += piece.length
      if (done > into.length) return into.length
    }
  } catch {
    // The caller asks for the rest.
  }
  return done
}

function reasonOf(error: NodeJS.ErrnoException): string {
  if (error instanceof TransferFault) return error.message
  // The answer to HEAD has no text, and that of a proxy has none that the SDK understands.
  if (statusOf(error) >= 300 && !(error as { Code?: string }).Code) return statusText(statusOf(error))
  return `${error.code ?? error.name}: ${error.message.split('\n')[0]}`
}

function fixFor(error: NodeJS.ErrnoException, right: string): string {
  const [{ name, code = '' }, status] = [error, statusOf(error)]
  const keys = 'check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE'
  if (isCertificateFault(code)) return certificateFix
  if (name === 'InvalidObjectState') return 'the object is archived, so restore it first'
  if (name === 'RequestTimeTooSkewed') return 'set the clock of this machine'
  if (/Token|Signature|AccessKey|Credentials/.test(name)) return keys
  if (/Quota|StorageFull/.test(name)) return 'free some space in the store'
  if (name === 'NoSuchKey' || status === 412 || error.message === otherVersion) return 'a file has changed meanwhile; try again'
  if (status === 401 || status === 403) return `${keys}, and their right s3:${right}`
  if (status === 404) return 'check the name of the bucket'
  if (status >= 500 || status === 429) return 'the store is busy or down; try again later'
  return status >= 300 ? 'check the settings of the bucket, AWS_REGION and AWS_ENDPOINT_URL' : 'check the network and AWS_ENDPOINT_URL'
}
