/**
 * Keeps a run folder on S3. The run writes to a local folder, whose changes are uploaded in the background. At any moment, the uploaded
 * files can be resumed: `latest.json` follows the files that it lists, and older files are removed only after it.
 */
import {
  closeSync,
  createReadStream,
  fstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  type Stats,
  statSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { ConfigError, errorToJSON, StorageError } from '../../base/errors.ts'
import { isTemporary } from '../../base/files/replace-file.ts'
import { cacheFolder } from '../../base/files/search-path.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { remoteName } from '../../data/remote/remote-source.ts'
import { S3Place } from '../../data/remote/s3.ts'
import { lockFile } from './folder-lock.ts'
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
  readonly #place: S3Place
  readonly #warn: (text: string) => void
  /** The stamp of each file at the time of its upload. */
  readonly #uploaded: Map<string, string>
  readonly #end = new AbortController()
  readonly #watching: Promise<void>

  /** @throws {ConfigError} if the address has other files; {@link DataError} if it cannot be read or written */
  static async open(address: string, { mayExist, onWarning, onProgress }: RemoteFolderOptions): Promise<RemoteFolder> {
    if (address.includes('*')) throw new ConfigError(`out: ${address} is a pattern — expected the name of one folder`)
    const place = await S3Place.open(address)
    const objects = (await place.list()).filter(({ name }) => !isTemporary(name))
    if (objects.length > 0 && !objects.some(({ name }) => marks.includes(name.split('/')[0]!)))
      throw new ConfigError(`out: ${address} has files that are not those of a run — expected a new folder (choose another --out)`)
    if (objects.length > 0 && !mayExist)
      throw new ConfigError(`out: ${address} contains a run — expected a new folder (use --resume, another --out, or --force)`)
    await place.upload(probeName, new Uint8Array(0), 0)
    await place.remove(probeName)
    mkdirSync(join(cacheFolder(), 'runs'), { recursive: true })
    const parent = mkdtempSync(join(cacheFolder(), 'runs', 's3-'))
    const dir = join(parent, remoteName(address))
    await place.download(objects, dir, onProgress).catch((error: unknown) => {
      rmSync(parent, { recursive: true, force: true })
      throw error
    })
    return new RemoteFolder(dir, place, onWarning)
  }

  private constructor(dir: string, place: S3Place, warn: (text: string) => void) {
    this.dir = dir
    this.#place = place
    this.#warn = warn
    this.#uploaded = stampsIn(dir)
    this.#watching = this.#watch()
  }

  /** Uploads the rest, and removes the local folder. @throws {StorageError} with the name of the local folder, which then stays */
  async finish(): Promise<void> {
    using _ = this.#place
    this.#end.abort()
    await this.#watching
    await this.#upload().catch((error: unknown) => {
      throw new StorageError(`${errorToJSON(error).message}; the run is in ${this.dir}`, { dir: this.dir, midRun: true })
    })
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
        if (!hasFailed) this.#warn(`${errorToJSON(error).message}; the run continues, and the upload is tried again`)
        hasFailed = true
      }
    }
  }

  async #upload(): Promise<void> {
    const { names, opened } = await this.#openChanged()
    try {
      for (const { name, fd, stats } of opened.sort((a, b) => seals.indexOf(basename(a.name)) - seals.indexOf(basename(b.name)))) {
        const { size } = stats
        await this.#place.upload(name, size === 0 ? new Uint8Array(0) : createReadStream('', { fd, end: size - 1, autoClose: false }), size)
        this.#uploaded.set(name, stampOf(stats))
      }
    } finally {
      for (const { fd } of opened) closeSync(fd)
    }
    for (const name of this.#uploaded.keys()) {
      if (names.has(name)) continue
      await this.#place.remove(name)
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

/** Writing it proves the right to write, before the run starts. */
const probeName = 'probe.0.0.tmp'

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
