/** The driver's side of `DriverFiles`. */
import { existsSync, statSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { type ErrorJSON, errorToJSON, PeerLostError, ProtocolError } from '../../base/errors.ts'
import { checksumOfFile } from '../../base/files/checksum.ts'
import type { Replacement } from '../../base/files/replace-file.ts'
import type { ByteSource } from '../../base/files/safetensors-header.ts'
import { type Attempt, DiskFiles } from './folder-files.ts'

/** The worker chooses an `id` for each open file, so that it need not wait for a reply before it writes. */
export type FileRequest = { readonly path: string; readonly id?: string } & (
  | { readonly file: 'list' | 'remove' | 'open' | 'create' | 'offer' | 'close' }
  | { readonly file: 'append' | 'write'; readonly bytes: Uint8Array }
  | { readonly file: 'overwrite'; readonly bytes: Uint8Array; readonly at: number }
  | { readonly file: 'read'; readonly at: number; readonly length: number }
  | { readonly file: 'checksum'; readonly at: number; readonly before: number }
  | { readonly file: 'finish'; readonly isDurable: boolean }
)

export interface FileReply {
  readonly value?: unknown
  readonly error?: ErrorJSON
}

/** Maximum bytes of a file in one message. */
export const chunkBytes = 2 ** 18
/** If an upload pauses for this long, another worker may send its copy of the file, in ms. */
const stalledMs = 3000
const knownName = /^(latest\.json|best\.safetensors|step-\d+\.notes|(step|rescue-[\da-f]+)-\d+(\.rank-\d+)?\.safetensors)$/

interface Upload {
  readonly id: string | undefined
  readonly writer: Replacement
  heardAt: number
}

/** A text that is equal on two hosts if they see the same file. */
export function identityOf(path: string): string {
  const { ino, size, mtimeNs } = statSync(path, { bigint: true })
  return `${ino} ${size} ${mtimeNs}`
}

/** Serves the folders of one attempt. */
export class FileServer {
  readonly #attempt: Attempt
  readonly #files: DiskFiles
  /** By path. */
  readonly #uploads = new Map<string, Upload>()
  /** By id. They stay readable if a newer checkpoint replaces their files. */
  readonly #sources = new Map<unknown, ByteSource & { readonly identity: string }>()
  readonly #checksums = new Map<string, number>()
  /** Later chunks are already on their way when a write fails. They must fail too, or the file would have a gap. */
  readonly #failures = new Map<string, ErrorJSON>()
  #isClosed = false

  constructor(attempt: Attempt) {
    this.#attempt = attempt
    this.#files = new DiskFiles(attempt)
  }

  async answer(request: FileRequest): Promise<FileReply> {
    const key = request.id ?? request.path
    if (request.file === 'close' || request.file === 'remove') this.#failures.delete(key)
    const failure = this.#failures.get(key)
    if (failure) return { error: failure }
    try {
      this.#requireAllowed(request)
      return { value: await this.#serve(request) }
    } catch (thrown) {
      const error = errorToJSON(thrown)
      if ('bytes' in request) this.#failures.set(key, error)
      return { error }
    }
  }

  /** Removes unfinished uploads. */
  [Symbol.dispose](): void {
    this.#isClosed = true
    for (const { writer } of this.#uploads.values()) writer[Symbol.dispose]()
    for (const source of this.#sources.values()) source.close()
    this.#uploads.clear()
    this.#sources.clear()
  }

  #requireAllowed({ file, path }: FileRequest): void {
    const { dir, resume } = this.#attempt
    const folders = ['list', 'open', 'read', 'checksum', 'close'].includes(file) ? [dir, resume] : [dir]
    const isKnown = file === 'list' ? folders.includes(path) : folders.includes(dirname(path)) && knownName.test(basename(path))
    if (!isKnown || this.#isClosed)
      throw new ProtocolError(`checkpoint: a worker may not ${file} ${JSON.stringify(path)} — expected a checkpoint file of its attempt`)
  }

  #serve(request: FileRequest): unknown {
    const { path, id } = request
    switch (request.file) {
      case 'list':
        return this.#files.list(path).filter((name) => knownName.test(name))
      case 'remove':
        return this.#files.remove(path)
      case 'append':
        return this.#files.append(path, request.bytes)
      case 'create':
        return this.#create(request)
      case 'offer':
        return this.#offer(request)
      case 'write':
        return this.#upload(request).writer.write(request.bytes)
      case 'overwrite':
        return this.#upload(request).writer.overwrite(request.bytes, request.at)
      case 'finish':
        return this.#finish(request, request.isDurable)
      case 'open': {
        const source = { identity: identityOf(path), ...this.#files.open(path) }
        this.#sources.set(id, source)
        return { size: source.size, identity: source.identity }
      }
      case 'read': {
        const bytes = new Uint8Array(Math.min(request.length, chunkBytes))
        this.#sources.get(id)!.copy(request.at, bytes)
        return bytes
      }
      case 'checksum': {
        const { identity, ...source } = this.#sources.get(id)!
        if (!this.#checksums.has(identity)) this.#checksums.set(identity, checksumOfFile(source, request.at, request.before))
        return this.#checksums.get(identity)
      }
      case 'close':
        if (this.#uploads.get(path)?.id === id) this.#dropUpload(path)
        this.#sources.get(id)?.close()
        return this.#sources.delete(id)
    }
  }

  #create({ path, id }: FileRequest): void {
    this.#dropUpload(path)
    this.#uploads.set(path, { id, writer: this.#files.create(path), heardAt: performance.now() })
  }

  #dropUpload(path: string): void {
    this.#uploads.get(path)?.writer[Symbol.dispose]()
    this.#uploads.delete(path)
  }

  /** Like `create`, for a file that several workers have. The others wait, in case the first is lost. @returns whether to send it */
  async #offer(request: FileRequest): Promise<boolean> {
    const { path } = request
    while (performance.now() - (this.#uploads.get(path)?.heardAt ?? -Infinity) < stalledMs) await setTimeout(10)
    if (this.#isClosed || existsSync(path)) return false
    this.#create(request)
    return true
  }

  #upload({ path, id }: FileRequest): Upload {
    const upload = this.#uploads.get(path)
    if (upload === undefined || upload.id !== id) throw new PeerLostError(`checkpoint: the driver no longer waits for ${path}`)
    upload.heardAt = performance.now()
    return upload
  }

  async #finish(request: FileRequest, isDurable: boolean): Promise<void> {
    const upload = this.#upload(request)
    upload.heardAt = Infinity
    try {
      if (isDurable && !this.#attempt.isTemporary) await upload.writer.flush()
      this.#upload(request).writer.finish(false)
    } finally {
      upload.heardAt = -Infinity
    }
  }
}
