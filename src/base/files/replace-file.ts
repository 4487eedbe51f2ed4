import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fsync,
  fsyncSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs'
import { hostname } from 'node:os'
import { dirname } from 'node:path'
import { threadId } from 'node:worker_threads'
import { beforeExitNow } from '../before-exit.ts'
import { isSameFile, requireLocalPath } from './local-path.ts'
import { ConfigError, StorageError, type TuttiError } from '../errors.ts'
import { piecesOf } from '../memory/mapped.ts'

/** Creates a folder and its parents one by one. Node's recursive `mkdirSync` hangs if the system answers ENOENT, as it does in /proc. */
export function makeFolder(dir: string): void {
  if (statSync(dir, { throwIfNoEntry: false })?.isDirectory()) return
  if (dirname(dir) !== dir) makeFolder(dirname(dir))
  try {
    mkdirSync(dir)
  } catch (error) {
    // Another process may have created it in the meantime.
    if (!statSync(dir, { throwIfNoEntry: false })?.isDirectory()) throw error
  }
}

/** A name next to `path` that no other writer uses. Threads share a process id and hosts can have equal ones, so it includes all three. */
export function temporaryName(path: string): string {
  return `${path}.${hostname()}.${process.pid}.${threadId}.tmp`
}

/** Whether a name comes from {@link temporaryName}. */
export function isTemporary(name: string): boolean {
  return /\.\d+\.\d+\.tmp$/.test(name)
}

/** Maximum bytes per read or write call. The operating system transfers less than 2 GiB at once. */
export const mostAtOnce = 2 ** 30

/** Error codes for a full or broken disk, which is not a mistake of the user. */
const diskFailures: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT', 'EFBIG', 'EIO'])

/** The error for a file that could not be written: `details.reason` is the code of the operating system. */
export function writeError(path: string, cause: unknown): TuttiError {
  const reason = cause instanceof Error && 'code' in cause ? cause.code : cause
  const details = { path, reason: String(reason) }
  return diskFailures.has(reason)
    ? new StorageError(
        `out: cannot write ${path} — expected room on the disk, got ${reason} (free some space, or choose another path)`,
        details,
      )
    : new ConfigError(`out: cannot write ${path} — ${reason} (choose another path)`, details)
}

/** Whether an error comes from {@link writeError}. */
export function isWriteError(error: unknown): error is TuttiError {
  return (error instanceof StorageError || error instanceof ConfigError) && 'reason' in error.details
}

/** Runs a write that is allowed to fail. @returns the error if it failed */
export function writeFailure(write: () => void): TuttiError | undefined {
  try {
    write()
    return undefined
  } catch (error) {
    if (isWriteError(error)) return error
    throw error
  }
}

/**
 * Checks a path before the work whose result is to be written there. Creates nothing.
 * @throws {ConfigError} if the path is a folder, or its folder cannot be written or created
 */
export function requireWritable(path: string): void {
  requireLocalPath('out', path)
  let there = path
  while (!existsSync(there) && dirname(there) !== there) there = dirname(there)
  const isFolder = statSync(there).isDirectory()
  const refusal = there === path ? isFolder && 'EISDIR' : !isFolder && 'ENOTDIR'
  try {
    if (refusal) throw Object.assign(new Error(refusal), { code: refusal })
    accessSync(there, constants.W_OK)
  } catch (cause) {
    throw writeError(path, cause)
  }
}

const watched = new Map<string, () => void>()

/** Calls `keep` once before a {@link Replacement} replaces this file under any of its names. If `keep` throws, the file stays. */
export function beforeReplacing(path: string, keep: () => void): Disposable {
  watched.set(path, keep)
  return { [Symbol.dispose]: () => void watched.delete(path) }
}

/** Checks that run before a file is changed. A folder's lock adds one, which throws after another driver has taken the folder. */
export const writeGuards = new Set<(path: string) => void>()

/** A {@link Replacement} on this host or on another. */
export type FileWriter = Pick<Replacement, 'write' | 'finish'> & Disposable
export type SeekingWriter = FileWriter & Pick<Replacement, 'overwrite'>

interface ReplacementOptions {
  /** Called just before the target is replaced. If it throws, the target stays. */
  readonly check?: () => void
  /** The file need not survive a power failure. */
  readonly isTemporary?: boolean
}

/** Writes a file atomically: to a temporary file first, which then replaces the target. Readers never see a partial file. */
export class Replacement {
  readonly #path: string
  readonly #temporary: string
  readonly #cancelCleanup: () => void
  readonly #options: ReplacementOptions
  #file: number | undefined
  #isFinished = false

  /** Creates the folder if necessary. @throws {ConfigError} {@link StorageError} if the file cannot be written */
  constructor(path: string, options: ReplacementOptions = {}) {
    requireLocalPath('out', path)
    this.#options = options
    this.#path = path
    this.#temporary = temporaryName(path)
    this.#attempt(() => {
      makeFolder(dirname(path))
      // A private file must stay private.
      this.#file = openSync(this.#temporary, 'w', statSync(path, { throwIfNoEntry: false })?.mode)
    })
    this.#cancelCleanup = beforeExitNow(() => this[Symbol.dispose]())
  }

  /** @throws {StorageError} if the disk is full */
  write(part: Uint8Array): void {
    this.#attempt(() => {
      for (const piece of piecesOf(part, mostAtOnce)) for (let at = 0; at < piece.length;) at += writeSync(this.#file as number, piece, at)
    })
  }

  /** Replaces a few bytes that were already written. */
  overwrite(part: Uint8Array, position: number): void {
    this.#attempt(() => writeSync(this.#file as number, part, 0, part.length, position))
  }

  /** Puts the bytes on the disk without blocking the thread. */
  async flush(): Promise<void> {
    const cause = await new Promise((resolve) => fsync(this.#file as number, resolve))
    if (cause) throw writeError(this.#path, cause)
  }

  /**
   * Replaces the target. By default the bytes are on the disk first, because after a power failure the new name must not refer to missing bytes.
   * @param isDurable - False for files that are replaced often and need to survive only the end of this process
   */
  finish(isDurable = true): void {
    if (isDurable && !this.#options.isTemporary) this.#attempt(() => fsyncSync(this.#file as number))
    this.#options.check?.()
    this.#attempt(() => {
      this.#close()
      for (const guard of writeGuards) guard(this.#path)
      for (const [path, keep] of watched) if (isSameFile(path, this.#path) && watched.delete(path)) keep()
      renameSync(this.#temporary, this.#path)
      this.#isFinished = true
    })
  }

  /** Removes the temporary file unless `finish` was called. */
  [Symbol.dispose](): void {
    this.#cancelCleanup()
    if (this.#isFinished) return
    this.#close()
    rmSync(this.#temporary, { force: true })
  }

  #close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }

  #attempt(step: () => void): void {
    try {
      step()
    } catch (cause) {
      throw writeError(this.#path, cause)
    }
  }
}

/**
 * Writes a whole file atomically with {@link Replacement}.
 * @param bytes - The content, or its parts in order
 * @throws {ConfigError} {@link StorageError} if the file cannot be written
 */
export function replaceFile(path: string, bytes: Uint8Array | readonly Uint8Array[]): void {
  using file = new Replacement(path)
  for (const part of bytes instanceof Uint8Array ? [bytes] : bytes) file.write(part)
  file.finish()
}
