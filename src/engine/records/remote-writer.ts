/**
 * The only writer of a folder on S3. A store cannot tell a paused run from a lost one, so a new writer takes over at once, by replacing
 * the claim. The old one looks at the claim before each change. It may be paused right after that, so each write is also conditional on
 * the ETag that the writer knows. Thus it never replaces a file of its successor.
 */
import { createHash, randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import type { Readable } from 'node:stream'
import { AbortError, ConfigError, StorageError } from '../../base/errors.ts'
import { hasStatus, prefixOf, type S3Place, type StoredObject } from '../../data/remote/s3.ts'

export const claimFile = 'writer.json'

/** Writing and removing it proves these rights, before the run starts. */
const probeFile = 'probe.0.0.tmp'

/** Returns the content anew for each attempt. */
type Content = () => Readable | Uint8Array

/** Some stores leave out the quotes in some answers. */
const isSameTag = (a: string | undefined, b: string | undefined): boolean => a?.replaceAll('"', '') === b?.replaceAll('"', '')

export class RemoteWriter {
  readonly #place: S3Place
  readonly #prefix: string
  readonly #warn: (text: string) => void
  /** The ETag of each file, as this writer has last seen it. */
  readonly #tags = new Map<string, string | undefined>()
  readonly #lost = new AbortController()
  #claim: string | undefined
  #hasConditions = true

  constructor(place: S3Place, warn: (text: string) => void) {
    this.#place = place
    this.#prefix = prefixOf(place.key)
    this.#warn = warn
  }

  /** Aborted when this writer has noticed its successor. */
  get lost(): AbortSignal {
    return this.#lost.signal
  }

  /** The objects of the folder, by their relative names. */
  async list(): Promise<Map<string, StoredObject>> {
    const objects = new Map((await this.#place.list(this.#prefix)).map((object) => [object.key.slice(this.#prefix.length), object]))
    for (const [name, { etag }] of objects) this.#tags.set(name, etag)
    return objects
  }

  /** @throws {ConfigError} if another run has claimed the folder since {@link list} */
  async claim(): Promise<void> {
    await this.#place.upload(this.#prefix + probeFile, new Uint8Array(0), 0)
    await this.#place.remove(this.#prefix + probeFile)
    const text = Buffer.from(JSON.stringify({ host: hostname(), pid: process.pid, id: randomUUID() }))
    const isWritten = await this.#tryWrite(claimFile, () => text, text.length)
    // If an answer gets lost, the repeated request conflicts with the first one.
    if (!isWritten && !isSameTag(this.#tags.get(claimFile), createHash('md5').update(text).digest('hex')))
      throw new ConfigError(`out: another run writes to ${this.#place.address} — expected a separate folder (choose another with --out)`)
    this.#claim = this.#tags.get(claimFile)
    // This needs two more rights, and a run works without them.
    await this.#place.abortUploads(this.#prefix).catch(() => {})
  }

  /** @throws {StorageError} if another run has taken over */
  async write(name: string, content: Content, sizeBytes: number): Promise<void> {
    // While the claim is ours, a conflict comes from a lost answer, or from the last write of the previous writer.
    do await this.#requireClaim()
    while (!(await this.#tryWrite(name, content, sizeBytes)))
  }

  /** @throws {StorageError} if another run has taken over */
  async remove(name: string): Promise<void> {
    await this.#requireClaim()
    await this.#place.remove(this.#prefix + name)
    this.#tags.delete(name)
  }

  async #requireClaim(): Promise<void> {
    if (!this.lost.aborted && isSameTag(await this.#tagOf(claimFile), this.#claim)) return
    this.#lost.abort(new AbortError('interrupted'))
    throw new StorageError(`out: another run has taken over ${this.#place.address}, so this one stops`)
  }

  /** With limited rights, HEAD cannot tell a missing object from a forbidden one. */
  async #tagOf(name: string): Promise<string | undefined> {
    const key = this.#prefix + name
    return (await this.#place.list(key)).find((object) => object.key === key)?.etag
  }

  /** Returns false if the file is not the one that this writer knew. It then knows the new one. */
  async #tryWrite(name: string, content: Content, sizeBytes: number, failures = 0): Promise<boolean> {
    const known = this.#tags.get(name)
    const condition = known === undefined ? ({ IfNoneMatch: '*' } as const) : { IfMatch: known }
    try {
      this.#tags.set(name, await this.#place.upload(this.#prefix + name, content(), sizeBytes, this.#hasConditions ? condition : {}))
      return true
    } catch (error) {
      if (!this.#hasConditions || !hasStatus(error, 404, 409, 412, 501)) throw error
      this.#tags.set(name, await this.#tagOf(name))
      if (!isSameTag(this.#tags.get(name), known)) return false
      if (name !== claimFile) await this.#requireClaim()
      // The condition was true. Either two requests have collided, or the store does not understand it.
      if (failures > 0 && !hasStatus(error, 412, 501)) throw error
      if (failures > 0) this.#dropConditions()
      return await this.#tryWrite(name, content, sizeBytes, failures + 1)
    }
  }

  #dropConditions(): void {
    this.#hasConditions = false
    this.#warn(`s3: the store of ${this.#place.address} has no conditional writes, so start only one run for this folder`)
  }
}
