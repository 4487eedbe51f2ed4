/**
 * Access to the files of a checkpoint folder. Threads use the disk, and processes ask the driver. Each start of the workers is an
 * *attempt* with a random id. Only the attempt that the empty file `attempt-<id>` names may change the folder.
 */
import { appendFileSync, existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CheckpointError } from '../../base/errors.ts'
import { type SeekingWriter, makeFolder, Replacement, writeError } from '../../base/files/replace-file.ts'
import { tensorSource } from '../../base/files/safetensors.ts'
import type { ByteSource } from '../../base/files/safetensors-header.ts'

export interface FolderFiles {
  /** A missing folder counts as empty. */
  list(dir: string): readonly string[]
  open(path: string): ByteSource
  create(path: string): SeekingWriter
  append(path: string, bytes: Uint8Array): void
  /** Waits until the appended bytes are in their file, if `append` does not. */
  flush?(): void
  remove(path: string): void
}

export interface Attempt {
  readonly id: string
  readonly dir: string
  readonly resume?: string
  /** The folder ends with the run, so its files need not survive the driver. */
  readonly isTemporary?: true
  /** Whether the folder has the file with the id. */
  readonly ownsFolder: boolean
  /** The workers are processes, which may be on other hosts. */
  readonly isRemote: boolean
  /** All workers are on the driver's host, so their rank threads can save the time and memory of a transfer. */
  readonly isLocal?: boolean
}

/** The files on this host. With an attempt, every change first checks that it still owns the folder. */
export class DiskFiles implements FolderFiles {
  readonly #attempt: Attempt | undefined
  readonly open = tensorSource

  constructor(attempt?: Attempt) {
    this.#attempt = attempt
  }

  list(dir: string): readonly string[] {
    try {
      return existsSync(dir) ? readdirSync(dir) : []
    } catch (error) {
      if (['ENOENT', 'ENOTDIR', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return []
      throw error
    }
  }

  create(path: string): Replacement {
    return new Replacement(path, { check: () => this.#requireOwner(), isTemporary: this.#attempt?.isTemporary === true })
  }

  append(path: string, bytes: Uint8Array): void {
    this.#requireOwner()
    try {
      makeFolder(dirname(path))
      appendFileSync(path, bytes)
    } catch (cause) {
      throw writeError(path, cause)
    }
  }

  remove(path: string): void {
    this.#requireOwner()
    // `force` alone throws for a folder that cannot be entered.
    if (existsSync(path)) rmSync(path, { force: true })
  }

  #requireOwner(): void {
    if (!this.#attempt?.ownsFolder) return
    const { dir, id } = this.#attempt
    const owner = ownerOf(dir)
    if (owner === id) return
    if (owner !== undefined || existsSync(join(dir, 'latest.json')))
      throw new CheckpointError(`checkpoint: another run has taken over ${dir} — expected one run per folder (use the newer run)`)
    // The user has deleted the folder during the run.
    setOwner(dir, id)
  }
}

export const disk = new DiskFiles()

const ownerPrefix = 'attempt-'

/** The id of the attempt that runs in a folder, or whose driver was lost there. */
export function ownerOf(dir: string): string | undefined {
  const name = disk.list(dir).find((each) => /^attempt-[\da-f]{16}$/.test(each))
  return name?.slice(ownerPrefix.length)
}

export function setOwner(dir: string, id: string | undefined): void {
  try {
    for (let old = ownerOf(dir); old !== undefined; old = ownerOf(dir)) disk.remove(join(dir, ownerPrefix + old))
  } catch (cause) {
    throw writeError(dir, cause)
  }
  if (id !== undefined) disk.append(join(dir, ownerPrefix + id), new Uint8Array(0))
}

export function removeIfEmpty(dir: string): void {
  try {
    rmdirSync(dir)
  } catch {
    // The folder has files, or another process was faster.
  }
}

/** How a worker reaches the folders of its attempt. */
export interface FolderAccess {
  readonly attempt: Attempt
  readonly files: FolderFiles
  emit(event: unknown): void
}

/** A thread can serve several runs, such as a search and its fits. */
const accesses = new Set<FolderAccess>()

/** Makes the checkpoint functions of this thread use `access` until the result is disposed. */
export function useAccess(access: FolderAccess): Disposable {
  accesses.add(access)
  return { [Symbol.dispose]: () => void accesses.delete(access) }
}

export function accessTo(dir: string): FolderAccess | undefined {
  return [...accesses].findLast(({ attempt }) => attempt.dir === dir || attempt.resume === dir)
}

export const filesOf = (dir: string): FolderFiles => accessTo(dir)?.files ?? disk

/** Reads a whole file, if it exists. */
export function readWhole(dir: string, name: string): Buffer | undefined {
  const files = filesOf(dir)
  if (!files.list(dir).includes(name)) return undefined
  const source = files.open(join(dir, name))
  using _ = { [Symbol.dispose]: () => source.close() }
  const bytes = Buffer.alloc(source.size)
  source.copy(0, bytes)
  return bytes
}

export function writeWhole(dir: string, name: string, bytes: Uint8Array): void {
  using file = filesOf(dir).create(join(dir, name))
  file.write(bytes)
  file.finish()
}
