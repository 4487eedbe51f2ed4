import { renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join, resolve, sep } from 'node:path'
import { beforeExitNow } from '../../base/before-exit.ts'
import { ConfigError, StorageError } from '../../base/errors.ts'
import { readText } from '../../base/memory/machine.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { temporaryName, writeGuards } from '../../base/files/replace-file.ts'
import { keepFresh, refreshEveryMs } from './keep-fresh.ts'
import { isAlive } from '../../base/files/leftovers.ts'

/** The lock file. It exists while a run writes to the folder, and identifies the run's process. */
export const lockFile = 'running.json'

/** The lock of another host expires if its heartbeat thread does not refresh it within this time. */
export const lockExpiresMs = 10_000
/** The same for a lock without that thread, which a busy driver cannot refresh. */
const lostAfterMs = 120_000
/** The thread takes 50 ms of a core, so it starts only after this time. Threads begin to train much sooner than the processes of a cluster. */
const heartbeatAfterMs = { cluster: 500, threads: 3000 }
/**
 * The time allowed between creating the lock file and writing it. A file that stays empty for longer is left over, as after a power cut.
 */
const writtenAfterMs = 5000

interface Holder {
  readonly host: string
  readonly pid: number
  /** The start time of the process. It is needed because process ids are reused, especially in containers. */
  readonly since: string
  /** The boot id of the machine, because process ids and start times restart after a reboot. */
  readonly boot?: string
  readonly hasHeartbeat?: true
}

/** The lock of a run folder. */
export interface FolderLock extends Disposable {
  /** Aborted when another driver has taken the folder. From then on, this thread cannot replace files there. */
  readonly lost: AbortSignal
}

/**
 * Locks a folder against other runs until the result is disposed. The lock of a killed run is ignored.
 * @throws {ConfigError} if another run writes to the folder
 */
export function lockFolder(dir: string, runsOn: keyof typeof heartbeatAfterMs = 'cluster'): FolderLock {
  const path = resolve(dir, lockFile)
  const holder: Holder = { host: hostname(), pid: process.pid, since: startOf(process.pid), boot: bootId() }
  let own = JSON.stringify(holder)
  while (!tryCreate(path, own)) {
    const found = requireUnlocked(dir)
    if (found !== undefined) removeStale(path, found)
  }
  const lost = new AbortController()
  let checkedAt = performance.now()
  /** Rewrites the lock, unless it has become that of another driver. */
  const refresh = (text = own): void => {
    const found = readText(path)
    // After a long pause, a missing lock means that the other driver has already ended.
    if (found === undefined ? performance.now() - checkedAt > lockExpiresMs : found !== own)
      lost.abort(new StorageError(`out: another driver has taken over ${dir}, so this one stops`, { dir }))
    else if (found === own && overwrite(path, text)) own = text
    checkedAt = performance.now()
  }
  const guard = (file: string): void => {
    if (performance.now() - checkedAt > refreshEveryMs) refresh()
    if (lost.signal.aborted && resolve(file).startsWith(resolve(dir) + sep)) throw new Error('another driver has taken over')
  }
  let heartbeat: Disposable | undefined
  const startHeartbeat = (): void => {
    const text = JSON.stringify({ ...holder, hasHeartbeat: true })
    try {
      heartbeat = keepFresh({ path, own: text })
      refresh(text)
    } catch {
      // The permissions of the process may forbid threads.
    }
  }
  const timers = [setInterval(refresh, refreshEveryMs).unref(), setTimeout(startHeartbeat, heartbeatAfterMs[runsOn]).unref()]
  const release = (): void => {
    for (const timer of timers) clearTimeout(timer)
    heartbeat?.[Symbol.dispose]()
    writeGuards.delete(guard)
    forget()
    if (readText(path) === own) rmSync(path, { force: true })
  }
  // A lock that stayed after a second Ctrl-C would make a standby take over.
  const forget = beforeExitNow(release)
  writeGuards.add(guard)
  return { lost: lost.signal, [Symbol.dispose]: release }
}

/** @returns the text of a lock that a lost driver has left @throws {ConfigError} if another run writes to the folder */
export function requireUnlocked(dir: string): string | undefined {
  const path = join(dir, lockFile)
  const found = readText(path)
  if (found === undefined || !isHeld(path, found)) return found
  const { pid = '?', host = '?' } = holderIn(found) ?? {}
  throw new ConfigError(
    `out: another run writes to ${dir}, process ${pid} on ${host} — expected a separate folder (use tutti runs --follow or --stop, or choose another with --out; if no run writes there, delete ${path})`,
    { dir, isLocked: true },
  )
}

/** The state of a folder's lock, if it has one. `refreshedAt` is in ms, by the clock of the file system. */
export function readLock(dir: string): (Partial<Holder> & { isHeld: boolean; refreshedAt: number }) | undefined {
  const path = join(dir, lockFile)
  const text = readText(path)
  return text === undefined ? undefined : { ...holderIn(text), isHeld: isHeld(path, text), refreshedAt: changedAt(path) }
}

/** Whether another live process holds the lock. */
export function isLocked(dir: string): boolean {
  const { isHeld = false, host, pid } = readLock(dir) ?? {}
  return isHeld && (host !== hostname() || pid !== process.pid)
}

const changedAt = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0

/** Writes without truncating, so that the file stays complete even if this process is killed. Returns false if that fails. */
function overwrite(path: string, text: string): boolean {
  try {
    writeFileSync(path, text, { flag: 'r+' })
    return true
  } catch {
    return false
  }
}

/** Creates the file. Returns false if it already exists. */
function tryCreate(path: string, text: string): boolean {
  try {
    writeFileSync(path, text, { flag: 'wx' })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    // On a full disk, the file is created but stays empty.
    if (readText(path) === '') rmSync(path, { force: true })
    throw new ConfigError(`out: cannot write ${path} — ${(error as NodeJS.ErrnoException).code} (choose another folder with --out)`, {
      path,
    })
  }
}

/** Parses the lock file. Returns undefined if it was just created and is still empty. */
function holderIn(text: string): Partial<Holder> | undefined {
  return objectIn(text)
}

function isHeld(path: string, text: string): boolean {
  const { host, pid, since, hasHeartbeat, boot = bootId() } = holderIn(text) ?? {}
  if (host === hostname() && pid !== undefined) return boot === bootId() && startOf(pid) === since && isAlive(pid)
  return now(path) - changedAt(path) < (host === undefined ? writtenAfterMs : hasHeartbeat ? lockExpiresMs : lostAfterMs)
}

/** The current time by the clock of the file system, which may be that of a file server. */
function now(path: string): number {
  const probe = temporaryName(path)
  writeFileSync(probe, '')
  const mtimeMs = changedAt(probe)
  rmSync(probe, { force: true })
  return mtimeMs
}

/** The start time of a process in Linux clock ticks. Empty on other systems and for zombie processes. */
function startOf(pid: number): string {
  const text = readText(`/proc/${pid}/stat`) ?? ''
  // The second field is the program name in brackets, which may contain any character.
  const [state, ...rest] = text.slice(text.lastIndexOf(')') + 2).split(' ')
  return state === 'Z' ? '' : (rest[18] ?? '')
}

/** An id that changes with every boot of Linux. Empty on other systems. */
function bootId(): string {
  return readText('/proc/sys/kernel/random/boot_id')?.trim() ?? ''
}

/** Removes the lock of a killed run, unless a new run has already replaced it. */
function removeStale(path: string, found: string): void {
  const aside = temporaryName(path)
  try {
    renameSync(path, aside)
  } catch {
    return
  }
  if (readText(aside) === found) rmSync(aside, { force: true })
  else renameSync(aside, path)
}
