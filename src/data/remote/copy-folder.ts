/** The folders of local copies. A copy gets its final name only when it is complete. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import type { Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { cacheFolder } from '../../base/files/search-path.ts'
import { unwritable } from '../files/unwritable.ts'
import type { ReadContext } from '../read-context.ts'
import { findReader } from '../readers/find-reader.ts'

/** Dispose it after use. A copy with an ETag stays in the cache, and any other is removed. */
export interface LocalCopy extends Disposable {
  /** A file, a folder or a pattern. */
  readonly path: string
  /** For S3: the local folder that stands for the bucket. */
  readonly bucket?: string
}

export interface CopyOptions extends ReadContext {
  /** The SQL whose result is the table, for PostgreSQL. */
  readonly query?: string | undefined
  /** False copies the result of a query as plain CSV, in UTC (default: true). */
  readonly keepsTypes?: boolean | undefined
  /** Selects the files of a folder on S3 by their relative names (default: the parts of a table). */
  readonly only?: RegExp
  /** Whether even a large table on S3 is downloaded. Otherwise only `openRawFile` can read its files. */
  readonly needsDownload?: boolean
  /** The encoding that the user has named. It overrides the charset of a web server. */
  readonly encoding?: string | undefined
}

export const shortHash = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 24)

/** The folder with the cached versions of an address. */
export const versionsOf = (address: string): string => join(cacheFolder(), 'remote', shortHash(address))

/** Begins the name of a complete copy. Any other folder in the cache is replaced. */
const versionMark = 'v2-'

export const versionFolder = (dir: string, version: string): string => join(dir, versionMark + version)

/** The complete versions in such a folder. */
export function listVersions(dir: string): string[] {
  return (existsSync(dir) ? readdirSync(dir) : []).flatMap((name) => (name.startsWith(versionMark) ? name.slice(versionMark.length) : []))
}

/** A folder that only its owner can read. It is removed when it is disposed or when the process ends, even after `kill -9`. */
class CopyFolder implements Disposable {
  readonly path: string
  readonly #remover: ReturnType<typeof spawn>

  /** @param movedBy - The environment variable that errors suggest */
  constructor(parent: string, movedBy: string) {
    try {
      mkdirSync(parent, { recursive: true })
      this.path = mkdtempSync(join(parent, 'tutti-copy-'))
    } catch (error) {
      throw unwritable(parent, 'written', error as NodeJS.ErrnoException, movedBy)
    }
    // The shell waits for the end of its input, which comes with the end of this process. Windows has no such shell.
    this.#remover = spawn('sh', ['-c', 'read -r line; rm -rf "$0"', this.path], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] })
    this.#remover.on('error', () => {}).unref()
    ;(this.#remover.stdin as Socket | null)?.unref()
  }

  /** Renames the folder to `version`, in the same parent, and removes the other versions. */
  keepAs(version: string): void {
    const parent = dirname(this.path)
    try {
      renameSync(this.path, versionFolder(parent, version))
    } catch (error) {
      // Another process may have fetched the same version.
      if (!existsSync(versionFolder(parent, version))) throw error
    }
    for (const name of readdirSync(parent))
      if (/^v\d*-/.test(name) && name !== versionMark + version) rmSync(join(parent, name), { recursive: true, force: true })
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true })
    this.#remover.stdin?.destroy()
  }
}

/** `fill` returns the copy, and its version if it may be cached. */
export async function inNewFolder(
  parent: string,
  movedBy: string,
  fill: (folder: CopyFolder) => Promise<{ readonly path: string; readonly version?: string | undefined }>,
): Promise<LocalCopy> {
  const folder = new CopyFolder(parent, movedBy)
  try {
    const { path, version } = await fill(folder)
    if (version !== undefined) folder.keepAs(version)
    const kept = version === undefined ? path : path.replace(folder.path, () => versionFolder(parent, version))
    return { path: kept, [Symbol.dispose]: () => folder[Symbol.dispose]() }
  } catch (error) {
    folder[Symbol.dispose]()
    throw error
  }
}

/** Some commands choose the reader by the name, so a file without a known ending gets that of its content. */
export async function withEnding(path: string): Promise<string> {
  if (/\.[a-z]\w*$/i.test(path) && !/\.(php|aspx?|jsp|cgi)$/i.test(path)) return path
  const reader = await findReader(path).catch(() => undefined)
  const named = path + (reader?.extensions[0] ?? '')
  renameSync(path, named)
  return named
}
