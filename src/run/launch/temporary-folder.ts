import { randomUUID } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { beforeExitNow } from '../../base/before-exit.ts'
import { scratchFolder } from '../../data/disk/scratch-file.ts'
import { isAlive } from '../../base/files/leftovers.ts'

/** A shorter run creates no folder, unless it loses a worker. */
const shortRunMs = 500
/** The folder of a killed driver is removed when it is this old. A younger one may belong to another container. */
const abandonedMs = 3_600_000

const prefix = `tutti-restart-${hostname()}-`
const open = new Set<TemporaryFolder>()

function removeAll(): void {
  for (const folder of open) folder[Symbol.dispose]()
}

/** Holds the checkpoints for the restarts of a run without `out`. */
export class TemporaryFolder {
  readonly dir = resolve(scratchFolder(), `${prefix}${process.pid}-${randomUUID()}`)
  readonly #timer = setTimeout(() => quietly(() => this.#create()), shortRunMs).unref()

  constructor() {
    beforeExitNow(removeAll)
    if (open.add(this).size === 1) process.on('exit', removeAll)
  }

  /** Leaves the folder to the user. @returns its new path */
  keep(): string {
    const kept = join(dirname(this.dir), `tutti-run-${this.dir.slice(-12)}`)
    chmodSync(this.dir, 0o700)
    renameSync(this.dir, kept)
    return kept
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer)
    if (open.delete(this) && open.size === 0) process.off('exit', removeAll)
    if (existsSync(this.dir)) quietly(() => rmSync(this.dir, { recursive: true }))
  }

  #create(): void {
    if (!existsSync(this.dir)) mkdirSync(this.dir)
    chmodSync(this.dir, 0o700)
    for (const name of readdirSync(dirname(this.dir))) {
      if (!name.startsWith(prefix) || isAlive(Number.parseInt(name.slice(prefix.length), 10) || process.pid)) continue
      const path = join(dirname(this.dir), name)
      const { uid, mtimeMs } = statSync(path)
      if (uid === process.getuid?.() && statSync(this.dir).mtimeMs - mtimeMs > abandonedMs) rmSync(path, { recursive: true })
    }
  }
}

function quietly(work: () => void): void {
  try {
    work()
  } catch {
    // The user asked for no files, so the run must not fail because of them.
  }
}
