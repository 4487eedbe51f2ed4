/**
 * Keeps a run folder on S3. The run writes to a local folder, whose changes are uploaded in the background. At any moment, the uploaded
 * files can be resumed: `latest.json` follows the files that it lists, and older files are removed only after it.
 */
import { closeSync, fstatSync, mkdirSync, mkdtempSync, openSync, readdirSync, readSync, rmSync, type Stats, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { Readable } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import { ConfigError, errorToJSON, StorageError } from '../../base/errors.ts'
import { isTemporary } from '../../base/files/replace-file.ts'
import { cacheFolder } from '../../base/files/search-path.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { remoteName } from '../../data/remote/remote-source.ts'
import { hasStatus, prefixOf, S3Place } from '../../data/remote/s3.ts'
import { lockFile } from './folder-lock.ts'
import { claimFile, RemoteWriter } from './remote-writer.ts'
import { runFileNames } from './run-folder.ts'

const lookEveryMs = 500
/** Curves grow with every step, so they alone cause an upload only after this time. */
const curvesEveryMs = 30_000
const isCurve = (name: string): boolean => /(^|\/)(metrics\.jsonl|events\.out\.tfevents\..*)$/.test(name)
/** These files declare others complete, so they are uploaded last, in this order. */
const seals = ['latest.json', 'summary.json']
/** A folder that has none of these names is not that of a run. */
const marks = [...runFileNames, 'comparison.json', 'results.json']

export interface RemoteFolderOptions extends ReadContext {
  /** Whether the folder may already have a run, which is then downloaded. */
  readonly mayExist: boolean
  /** Receives the reason why an upload has failed. It is tried again. */
  onWarning(text: string): void
}

export class RemoteFolder {
  /** The local folder. */
  readonly dir: string
  /** Aborted when another run has taken over the folder. */
  readonly lost: AbortSignal
  readonly #place: S3Place
  readonly #writer: RemoteWriter
  readonly #warn: (text: string) => void
  /** The stamp of each file at the time of its upload. */
  readonly #uploaded: Map<string, string>
  readonly #end = new AbortController()
  readonly #watching: Promise<void>

  /** @throws {ConfigError} if the address has other files; {@link DataError} if it cannot be read or written */
  static async open(address: string, { mayExist, onWarning, onProgress }: RemoteFolderOptions): Promise<RemoteFolder> {
    if (address.includes('*')) throw new ConfigError(`out: ${address} is a pattern — expected the name of one folder`)
    const place = await S3Place.open(address)
    const writer = new RemoteWriter(place, onWarning)
    requireUsable(address, [...(await writer.list()).keys()], mayExist)
    mkdirSync(join(cacheFolder(), 'runs'), { recursive: true })
    await writer.claim()
    const parent = mkdtempSync(join(cacheFolder(), 'runs', 's3-'))
    const dir = join(parent, remoteName(address))
    async function download(): Promise<void> {
      const objects = new Map([...(await writer.list())].filter(([name]) => name !== claimFile && !isTemporary(name)))
      requireUsable(address, [...objects.keys()], mayExist)
      rmSync(dir, { recursive: true, force: true })
      await place.download([...objects.values()], (key) => place.pathIn(dir, key.slice(prefixOf(place.key).length)), onProgress)
    }
    try {
      // The previous writer may complete one more change.
      await download().catch((error: Error) => (hasStatus(error, 404, 412) ? download() : Promise.reject(error)))
    } catch (error) {
      rmSync(parent, { recursive: true, force: true })
      await writer.remove(claimFile).catch(() => {})
      throw error
    }
    return new RemoteFolder(dir, place, writer, onWarning)
  }

  private constructor(dir: string, place: S3Place, writer: RemoteWriter, warn: (text: string) => void) {
    this.dir = dir
    this.lost = writer.lost
    this.#place = place
    this.#writer = writer
    this.#warn = warn
    this.#uploaded = stampsIn(dir)
    this.#watching = this.#watch()
  }

  /** Uploads the rest, and removes the local folder. @throws {StorageError} with the name of the local folder, which then stays */
  async finish(): Promise<void> {
    using _ = this.#place
    this.#end.abort()
    await this.#watching
    try {
      await this.#upload()
      await this.#writer.remove(claimFile)
    } catch (error) {
      throw new StorageError(`${errorToJSON(error).message}; the run is in ${this.dir}`, { dir: this.dir, midRun: true })
    }
    rmSync(join(this.dir, '..'), { recursive: true, force: true })
  }

  async #watch(): Promise<void> {
    let [uploadedAt, hasFailed] = [performance.now(), false]
    while (await pause(hasFailed ? 10 * lookEveryMs : lookEveryMs, true, { signal: this.#end.signal }).catch(() => false)) {
      const isOld = performance.now() - uploadedAt > curvesEveryMs
      try {
        if (![...stampsIn(this.dir)].some(([name, stamp]) => stamp !== this.#uploaded.get(name) && (isOld || !isCurve(name)))) continue
        await this.#upload()
        ;[uploadedAt, hasFailed] = [performance.now(), false]
      } catch (error) {
        if (this.lost.aborted) return
        if (!hasFailed) this.#warn(`${errorToJSON(error).message}; the run continues, and the upload is tried again`)
        hasFailed = true
      }
    }
  }

  async #upload(): Promise<void> {
    const { names, opened } = await this.#openChanged()
    try {
      for (const { name, fd, stats } of opened.sort((a, b) => seals.indexOf(basename(a.name)) - seals.indexOf(basename(b.name)))) {
        await this.#writer.write(name, () => (stats.size === 0 ? new Uint8Array(0) : Readable.from(piecesOf(fd, stats.size))), stats.size)
        this.#uploaded.set(name, stampOf(stats))
      }
    } finally {
      for (const { fd } of opened) closeSync(fd)
    }
    for (const name of this.#uploaded.keys()) {
      if (names.has(name)) continue
      await this.#writer.remove(name)
      this.#uploaded.delete(name)
    }
  }

  /** Workers may replace a checkpoint during its upload, so all files are opened first. They must belong to the same `latest.json`. */
  async #openChanged(): Promise<{ names: ReadonlyMap<string, string>; opened: { name: string; fd: number; stats: Stats }[] }> {
    const sealsOf = (stamps: Map<string, string>): string => [...stamps].filter(([name]) => seals.includes(basename(name))).join()
    for (; ; await pause(1)) {
      const before = sealsOf(stampsIn(this.dir))
      const names = stampsIn(this.dir)
      const changed = [...names.keys()].filter((name) => names.get(name) !== this.#uploaded.get(name))
      const opened = changed.flatMap((name) => {
        const fd = unlessGone(() => openSync(join(this.dir, name), 'r'))
        return fd === undefined ? [] : [{ name, fd, stats: fstatSync(fd) }]
      })
      if (sealsOf(stampsIn(this.dir)) === before) return { names, opened }
      for (const { fd } of opened) closeSync(fd)
    }
  }
}

function requireUsable(address: string, all: readonly string[], mayExist: boolean): void {
  const names = all.filter((name) => !isTemporary(name))
  const files = names.filter((name) => name !== claimFile)
  if (files.length > 0 && !files.some((name) => marks.includes(name.split('/')[0]!)))
    throw new ConfigError(`out: ${address} has files that are not those of a run — expected a new folder (choose another --out)`)
  if (names.length > 0 && !mayExist)
    throw new ConfigError(`out: ${address} contains a run — expected a new folder (use --resume, another --out, or --force)`)
}

/** A stream of `node:fs` would close the file when its upload fails. */
function* piecesOf(fd: number, sizeBytes: number): Generator<Buffer> {
  for (let position = 0; position < sizeBytes;) {
    const piece = Buffer.allocUnsafe(Math.min(2 ** 18, sizeBytes - position))
    const bytes = readSync(fd, piece, 0, piece.length, position)
    if (bytes === 0) return
    position += bytes
    yield piece.subarray(0, bytes)
  }
}

const stampOf = ({ ino, size, mtimeMs }: Stats): string => `${ino} ${size} ${mtimeMs}`

/** The files to upload, by their relative names. A copy of the lock would block a resume. */
function stampsIn(dir: string, prefix = '', stamps = new Map<string, string>()): Map<string, string> {
  for (const name of unlessGone(() => readdirSync(dir)) ?? []) {
    const stats = name === lockFile || isTemporary(name) ? undefined : statSync(join(dir, name), { throwIfNoEntry: false })
    if (stats?.isDirectory()) stampsIn(join(dir, name), `${prefix}${name}/`, stamps)
    else if (stats?.isFile()) stamps.set(prefix + name, stampOf(stats))
  }
  return stamps
}

function unlessGone<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
