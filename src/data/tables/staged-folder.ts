/**
 * The one writer of output folders, on a disk or on S3. A job writes into a hidden subfolder, and its files replace those of an earlier job
 * only at the end. So a failed job changes no earlier output.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { openPartStore, type PartStore, removeIfEmpty, unfinished } from './part-store.ts'
import { ConfigError, messageOf, StorageError } from '../../base/errors.ts'
import { beforeExitNow } from '../../base/before-exit.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { remoteKind } from '../remote/remote-source.ts'

/** Spark and Hadoop mark a complete folder in the same way. */
const marker = '_SUCCESS'
const requestsAtOnce = 16

/** Which files of a folder a job may replace, and which must not be there. */
export interface FolderRules {
  /** Whether tutti has provably written this file. */
  isOwn(name: string): boolean
  /** Whether another file would be mistaken for a part of the output. */
  isInTheWay(name: string): boolean
  /** What such files are, for the error. */
  readonly others: string
}

export class StagedFolder implements AsyncDisposable {
  /** The absolute path or the address. */
  readonly folder: string
  readonly subfolder = unfinished + randomUUID()
  readonly store: PartStore
  readonly #rules: FolderRules
  readonly #isNew: boolean
  readonly #cancelCleanup = beforeExitNow(() => this.#removeFromDisk())
  #keepsFiles = false

  /** @throws {ConfigError} if other files are in the way, or if the folder cannot be written */
  static async open(path: string, rules: FolderRules): Promise<StagedFolder> {
    const folder = remoteKind(path) === 's3' ? path.replace(/\/+$/, '') : resolve(path)
    const opened = new StagedFolder(folder, await openPartStore(folder), rules)
    await opened.#start(path).catch(async (error: unknown) => {
      await opened[Symbol.asyncDispose]()
      throw error
    })
    return opened
  }

  private constructor(folder: string, store: PartStore, rules: FolderRules) {
    this.folder = folder
    this.store = store
    this.#rules = rules
    this.#isNew = !existsSync(folder)
  }

  async #start(path: string): Promise<void> {
    const { isOwn, isInTheWay, others } = this.#rules
    const other = (await this.store.list()).find((name) => !/^[._]/.test(name) && isInTheWay(name) && !isOwn(name))
    if (other !== undefined)
      throw new ConfigError(faultText(`out: ${path} has ${others}`, 'at most earlier predictions', other, 'choose another folder'))
    // This shows a missing right before the work begins.
    await this.store.write(`${this.subfolder}/start`, new Uint8Array(0), true)
  }

  /** Writes a file into the subfolder. @returns its name in the store */
  async stage(bytes: Uint8Array): Promise<string> {
    const name = `${this.subfolder}/${randomUUID()}`
    await this.store.write(name, bytes)
    return name
  }

  /** Removes the earlier output, gives the staged files their names, and marks the end. */
  async finish(moves: readonly (readonly [staged: string, name: string])[]): Promise<void> {
    const { folder, subfolder, store } = this
    const names = new Set(await store.list())
    if (!moves.every(([staged]) => names.has(staged)))
      throw new StorageError(`out: unfinished parts in ${folder} were removed — expected one job for each folder (start this one again)`)
    await store.remove(marker)
    this.#keepsFiles = true
    try {
      await forEach([...names].filter(this.#rules.isOwn), (name) => store.remove(name))
      await forEach(moves, ([staged, name]) => store.move(staged, name))
      await store.write(marker, new Uint8Array(0))
    } catch (cause) {
      throw new StorageError(`${messageOf(cause)}; ${folder} is incomplete, and its other parts are in ${subfolder}`, {}, cause)
    }
    // This includes the remains of jobs that were killed.
    await this.#removeAll(unfinished)
  }

  /** A failure is ignored, because no reader sees these files, and the next job removes them. */
  async #removeAll(start: string): Promise<void> {
    const names = (await this.store.list().catch(() => [])).filter((name) => name.startsWith(start))
    await forEach(names, (name) => this.store.remove(name)).catch(() => undefined)
  }

  #removeFromDisk(): void {
    const { folder, subfolder } = this
    if (!existsSync(join(folder, subfolder))) return
    rmSync(join(folder, subfolder), { recursive: true, force: true, maxRetries: 3 })
    if (this.#isNew) removeIfEmpty(folder)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _ = this.store
    this.#cancelCleanup()
    if (this.#keepsFiles) return
    if (remoteKind(this.folder)) await this.#removeAll(this.subfolder)
    else this.#removeFromDisk()
  }
}

async function forEach<Item>(items: readonly Item[], work: (item: Item) => Promise<void>): Promise<void> {
  for (let start = 0; start < items.length; start += requestsAtOnce) await Promise.all(items.slice(start, start + requestsAtOnce).map(work))
}
