/** Lists, reads and writes the objects at an `s3://` address. The usual `AWS_…` variables and files supply the keys and the endpoint. */
import { createWriteStream, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { S3 } from '@aws-sdk/client-s3'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError, DataError, TuttiError } from '../../base/errors.ts'
import { loadS3 } from '../../base/memory/optional-packages.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { certificateFix, isCertificateFault, unwritable } from '../files/download.ts'
import { namePattern } from '../files/part-files.ts'
import type { ReadContext } from '../read-context.ts'
import { cacheVariable } from './copy-folder.ts'

export interface StoredObject {
  /** The rest of its key after the folder. It is empty if the address names the object itself. */
  readonly name: string
  readonly etag: string | undefined
  readonly sizeBytes: number
}

const timeouts = { connectionTimeout: 30_000, socketTimeout: 30_000 }
/** The SDK repeats a request, but not a download that breaks after its start. */
const downloadAttempts = 3
const parallelDownloads = 8
/** S3 takes at most 10,000 parts, and each but the last must have 5 MiB. */
const partBytesFor = (sizeBytes: number): number => Math.max(5 * 2 ** 20, Math.ceil(sizeBytes / 9000))

export class S3Place implements Disposable {
  readonly #address: string
  readonly #client: S3
  readonly #bucket: string
  /** The key without its final slash, and without the names from the first wildcard on. */
  readonly #key: string
  readonly #pattern: string | undefined
  readonly #sending: { readonly abortSignal?: AbortSignal }

  static async open(address: string, signal?: AbortSignal): Promise<S3Place> {
    const [, bucket, key = ''] = /^\w+:\/\/([\w.-]+)(?:\/(.*))?$/s.exec(address) ?? []
    if (bucket === undefined)
      throw new ConfigError('s3: the address cannot be read — expected s3://BUCKET/KEY (put keys and the endpoint into AWS_… variables)')
    const { S3 } = await loadS3()
    const hasEndpoint = Boolean(process.env['AWS_ENDPOINT_URL_S3'] || process.env['AWS_ENDPOINT_URL'])
    const probe = new S3({})
    const [region, credentials] = await Promise.allSettled([probe.config.region(), probe.config.credentials()])
    const isAnonymous = credentials.status === 'rejected' && /from any providers/.test(String(credentials.reason))
    const client = new S3({
      region: region.status === 'fulfilled' ? region.value : process.env['AWS_DEFAULT_REGION'] || 'us-east-1',
      followRegionRedirects: true,
      requestHandler: timeouts,
      // Many other stores reject the checksums that the SDK adds by default.
      ...(hasEndpoint && { forcePathStyle: true, requestChecksumCalculation: 'WHEN_REQUIRED' }),
      // A public bucket can be read without keys.
      ...(isAnonymous && { credentials: { accessKeyId: '', secretAccessKey: '' }, signer: { sign: (plain) => Promise.resolve(plain) } }),
    })
    return new S3Place(address, client, bucket, key, signal)
  }

  private constructor(address: string, client: S3, bucket: string, key: string, signal: AbortSignal | undefined) {
    const [, plain, pattern] = /^(?:([^*]*)\/)?([^/]*\*.*)$/s.exec(key) ?? [key, key]
    this.#address = address
    this.#client = client
    this.#bucket = bucket
    this.#key = (plain ?? '').replace(/\/+$/, '')
    this.#pattern = pattern
    this.#sending = signal ? { abortSignal: signal } : {}
  }

  /** The object of this key, or else those in its folder. A listing of `sales` alone would include `sales-old/`. */
  async find(): Promise<StoredObject[]> {
    const mayBeFile = this.#key !== '' && this.#pattern === undefined && !this.#address.endsWith('/')
    // The listing gives the reason for a failure, which a response to HEAD lacks.
    const head = () => this.#client.headObject(this.#at(''), this.#sending).catch(unlessRefused)
    const found = mayBeFile ? await this.#try('read', head) : undefined
    if (found?.ContentLength) return [{ name: '', etag: found.ETag, sizeBytes: found.ContentLength }]
    const all = await this.list()
    return this.#pattern === undefined ? all : all.filter(({ name }) => matches(this.#pattern!.split('/'), name.split('/')))
  }

  /** All objects in the folder of this key, without the empty ones that stand for folders. */
  async list(): Promise<StoredObject[]> {
    const objects: StoredObject[] = []
    const Prefix = this.#key && `${this.#key}/`
    let ContinuationToken: string | undefined
    do {
      const request = { Bucket: this.#bucket, Prefix, ContinuationToken }
      const page = await this.#try('read', () => this.#client.listObjectsV2(request, this.#sending))
      for (const { Key = '', ETag, Size = 0 } of page.Contents ?? [])
        if (!Key.endsWith('/')) objects.push({ name: Key.slice(Prefix.length), etag: ETag, sizeBytes: Size })
      ContinuationToken = page.NextContinuationToken
    } while (ContinuationToken)
    const folders = new Set(objects.map(({ name }) => dirname(name)))
    return objects.filter(({ name }) => !folders.has(name))
  }

  /** Writes each object to its name below `path`. @throws {DataError} also if an object has changed since it was listed */
  async download(objects: readonly StoredObject[], path: string, onProgress?: ReadContext['onProgress']): Promise<void> {
    const outside = objects.find(({ name }) => name.split(/[/\\]/).includes('..'))
    if (outside)
      throw new DataError(shownText(`s3: ${this.#address} cannot be read — the key ${outside.name} leaves its folder (rename it)`))
    const total = objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    const waiting = objects.toReversed()
    let done = 0
    const work = async (): Promise<void> => {
      for (let object = waiting.pop(); object; object = waiting.pop()) {
        const { name } = object
        await this.#fetch(object, join(path, name), (bytes) => {
          done += bytes
          onProgress?.({ phase: 'download', name, done: Math.min(done, total), total, unit: 'bytes' })
        })
      }
    }
    // The caller may remove the folder, so all downloads must have ended.
    const ended = await Promise.allSettled(Array.from({ length: parallelDownloads }, () => work().finally(() => waiting.splice(0))))
    for (const each of ended) if (each.status === 'rejected') throw each.reason
  }

  async upload(name: string, body: Readable | Uint8Array, sizeBytes: number): Promise<void> {
    const { Upload } = await loadS3()
    const upload = { client: this.#client, params: { ...this.#at(name), Body: body }, partSize: partBytesFor(sizeBytes) }
    await this.#try('written', () => new Upload(upload).done())
  }

  async remove(name: string): Promise<void> {
    await this.#try('written', () => this.#client.deleteObject(this.#at(name), this.#sending))
  }

  [Symbol.dispose](): void {
    this.#client.destroy()
  }

  #at(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: [this.#key, name].filter((part) => part !== '').join('/') }
  }

  async #fetch({ name, etag }: StoredObject, file: string, onBytes: (bytes: number) => void): Promise<void> {
    await this.#try('read', async () => {
      mkdirSync(dirname(file), { recursive: true })
      for (let attempt = 1; ; attempt++) {
        const body = (await this.#client.getObject({ ...this.#at(name), IfMatch: etag }, this.#sending)).Body as Readable
        try {
          const written = pipeline(body, createWriteStream(file))
          body.on('data', (piece: Buffer) => onBytes(piece.length))
          return await written
        } catch (error) {
          const { syscall = '' } = error as NodeJS.ErrnoException
          if (['open', 'write'].includes(syscall)) throw unwritable(file, 'written', error as NodeJS.ErrnoException, cacheVariable)
          if (attempt === downloadAttempts) throw error
        }
      }
    })
  }

  async #try<Result>(verb: 'read' | 'written', work: () => Promise<Result>): Promise<Result> {
    try {
      return await work()
    } catch (error) {
      throwIfAborted(this.#sending.abortSignal, `s3: ${this.#address}`)
      if (error instanceof TuttiError) throw error
      const { name, message, code } = error as NodeJS.ErrnoException
      const reason = [code ?? name, message.split('\n')[0]].join(': ')
      const fix = isCertificateFault(code ?? '') ? certificateFix : (fixes[statusOf(error)] ?? fixes[0])
      throw new DataError(shownText(`s3: ${this.#address} cannot be ${verb} — ${reason} (${fix})`))
    }
  }
}

const fixes: Readonly<Record<number, string>> = {
  0: 'check the network and AWS_ENDPOINT_URL',
  403: 'check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, and their rights',
  404: 'check the name of the bucket',
  412: 'a file has changed during the download; try again',
}

const statusOf = (error: unknown): number => (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode ?? 0

function unlessRefused(error: unknown): undefined {
  if (statusOf(error) < 400) throw error
}

/** Whether the names of a key fit those of a pattern. As on a disk, a folder that fits includes all files below it. */
function matches([first, ...rest]: readonly string[], names: readonly string[]): boolean {
  if (first === undefined) return true
  if (first === '**') return names.some((_, at) => matches(rest, names.slice(at)))
  return names.length > 0 && namePattern(first).test(names[0]) && matches(rest, names.slice(1))
}
