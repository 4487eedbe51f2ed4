/** Packing a kit takes seconds, so the drivers of all test files share their archives. Each gets copies, which it may remove. */
import { chownSync, copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const store = fileURLToPath(new URL('../../.build/kit-archives', import.meta.url))

const archivesIn = (folder: string): string[] =>
  existsSync(folder) ? readdirSync(folder).filter((name) => /^archive-\w+\.(tgz|json)$/.test(name)) : []

/** Copies the archives of this build into the cache of a driver, and removes older ones. */
export function lendArchives(cache: string): void {
  const builtMs = statSync(new URL('../../dist/index.js', import.meta.url)).mtimeMs
  const { uid, gid } = statSync(cache)
  for (const name of archivesIn(store)) {
    const kept = join(store, name)
    if ((statSync(kept, { throwIfNoEntry: false })?.mtimeMs ?? 0) < builtMs) rmSync(kept, { force: true })
    else {
      copyFileSync(kept, join(cache, name))
      chownSync(join(cache, name), uid, gid)
    }
  }
}

/** Keeps the new archives in the cache of a driver. */
export function keepArchives(cache: string): void {
  mkdirSync(store, { recursive: true })
  for (const name of archivesIn(cache)) {
    if (existsSync(join(store, name))) continue
    const part = join(store, `part-${process.pid}`)
    copyFileSync(join(cache, name), part)
    renameSync(part, join(store, name))
  }
}
