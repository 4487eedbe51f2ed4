/** The folders of local copies. A copy gets its final name only when it is complete. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import type { Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { cacheFolder } from '../../base/files/search-path.ts'
import { unwritable } from '../files/download.ts'

export const cacheVariable = 'XDG_CACHE_HOME'

export const shortHash = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 24)

/** The folder with the cached versions of an address. */
export const versionsOf = (address: string): string => join(cacheFolder(), 'remote', shortHash(address))

/** The names of the complete versions in such a folder. */
export const listVersions = (dir: string): string[] => (existsSync(dir) ? readdirSync(dir).filter((name) => name.startsWith('v-')) : [])

/** A folder that only its owner can read. It is removed when it is disposed or when the process ends, even after `kill -9`. */
export class CopyFolder implements Disposable {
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
      renameSync(this.path, join(parent, version))
    } catch (error) {
      // Another process may have fetched the same version.
      if (!existsSync(join(parent, version))) throw error
    }
    for (const name of listVersions(parent)) if (name !== version) rmSync(join(parent, name), { recursive: true, force: true })
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true })
    this.#remover.stdin?.destroy()
  }
}
