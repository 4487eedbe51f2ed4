/**
 * Temporary files for rows that are not kept in memory. A scratch file is unlinked as soon as it is open, so the system frees it
 * when the process ends, even after `kill -9`.
 */
import { close, closeSync, ftruncateSync, openSync, readlinkSync, readSync, statfsSync, unlinkSync, writeSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { collectBlocks } from '../../base/memory/collect-garbage.ts'
import { MemoryError } from '../../base/errors.ts'
import { formatBytes } from '../../base/text/format.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { lacksFolder } from '../../base/files/kit-host.ts'
import { warnOnce } from '../../base/warn.ts'

/** Plain data with which other threads and processes can find a scratch file. */
export interface ScratchRef {
  readonly name: string
  readonly pid: number
  readonly fd: number
}

/** Node reads and writes less than 2 GiB in one call. */
const mostBytesAtOnce = 2 ** 30

const made = new Map<string, WeakRef<ScratchFile>>()
const unused = new FinalizationRegistry<ScratchRef>(({ name, fd }) => {
  made.delete(name)
  closeSync(fd)
})

/** A temporary file. It is closed by {@link ScratchFile.close}, or when nothing refers to it any more. */
export class ScratchFile {
  readonly ref: ScratchRef
  #sizeBytes = 0

  private constructor(name: string, fd: number) {
    this.ref = { name, pid: process.pid, fd }
    made.set(name, new WeakRef(this))
    unused.register(this, this.ref, this)
  }

  /** @throws {MemoryError} if the scratch folder is not writable */
  static create(): ScratchFile {
    const name = `tutti-rows-${globalThis.crypto.randomUUID()}`
    const path = join(scratchFolder(), name)
    try {
      const file = new ScratchFile(name, openSync(path, 'wx+', 0o600))
      unlinkSync(path)
      return file
    } catch (error) {
      throw writeFault(error)
    }
  }

  /** Finds a file that this thread has already opened. */
  static named(name: string): ScratchFile | undefined {
    return made.get(name)?.deref()
  }

  /** Opens the file of another process for reading. Undefined if that process is on another host, or if this is not Linux. */
  static open(ref: ScratchRef): ScratchFile | undefined {
    const known = ScratchFile.named(ref.name)
    if (known) return known
    const fd = openScratch(ref, 'r')
    return fd === undefined ? undefined : new ScratchFile(ref.name, fd)
  }

  /** @param position - In bytes (default: the end of the file) @throws {MemoryError} if the disk is full */
  write(values: ArrayBufferView, position = this.#sizeBytes): void {
    collectBlocks()
    try {
      for (let done = 0; done < values.byteLength;) done += writeSync(this.ref.fd, nextBytes(values, done), 0, undefined, position + done)
    } catch (error) {
      throw writeFault(error)
    }
    this.#sizeBytes = Math.max(this.#sizeBytes, position + values.byteLength)
  }

  /** The number of bytes that this thread has written. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  truncate(sizeBytes: number): void {
    ftruncateSync(this.ref.fd, sizeBytes)
    this.#sizeBytes = sizeBytes
  }

  /** Fills `into` with the bytes from `position` on. */
  read(into: ArrayBufferView, position: number): void {
    collectBlocks()
    readScratch(this.ref, into, position)
  }

  close(): void {
    if (this.#forget()) closeSync(this.ref.fd)
  }

  /** Closes the file on another thread, because the system may need seconds to free its gigabytes. */
  closeInBackground(): void {
    if (this.#forget()) close(this.ref.fd, () => {})
  }

  /** @returns whether the file was still open */
  #forget(): boolean {
    if (!unused.unregister(this)) return false
    made.delete(this.ref.name)
    return true
  }
}

/** Like {@link ScratchFile.open}, but returns a new file descriptor, which the caller closes. */
export function openScratch({ name, pid, fd }: ScratchRef, flags: 'r' | 'r+'): number | undefined {
  const path = `/proc/${pid}/fd/${fd}`
  try {
    return readlinkSync(path).includes(name) ? openSync(path, flags) : undefined
  } catch {
    return undefined
  }
}

/** {@link ScratchFile.read} for any thread of the process that has opened the file. */
export function readScratch({ fd }: ScratchRef, into: ArrayBufferView, position: number): void {
  for (let done = 0; done < into.byteLength;) {
    const bytes = nextBytes(into, done)
    const count = readSync(fd, bytes, 0, bytes.length, position + done)
    if (count === 0) throw new RangeError(`a scratch file ends before byte ${position + into.byteLength}`)
    done += count
  }
}

function nextBytes({ buffer, byteOffset, byteLength }: ArrayBufferView, done: number): Uint8Array {
  return new Uint8Array(buffer, byteOffset + done, Math.min(mostBytesAtOnce, byteLength - done))
}

/** The file system type that Linux reports for tmpfs, which is stored in memory. */
const tmpfs = 0x01021994

/** Returns `TUTTI_SCRATCH` or the system's temporary folder. If the temporary folder is on tmpfs, returns `/var/tmp` instead. */
export function scratchFolder(): string {
  const isOnDisk = (folder: string): boolean => (fileSystemOf(folder)?.type ?? tmpfs) !== tmpfs
  const given = process.env['TUTTI_SCRATCH']
  if (given && !lacksFolder(given)) return given
  const usual = [tmpdir(), '/var/tmp'].find(isOnDisk) ?? tmpdir()
  // Only the first process of each host warns.
  if (given && process.env['OMPI_COMM_WORLD_LOCAL_RANK'] === '0')
    warnOnce(made, `TUTTI_SCRATCH: host ${hostname()} cannot write to ${given}, so it uses ${usual} (create the folder there)`)
  return usual
}

/** Free bytes in the scratch folder; 0 if it does not exist. */
export function freeScratchBytes(): number {
  const { bavail = 0, bsize = 0 } = fileSystemOf(scratchFolder()) ?? {}
  return bavail * bsize
}

/** @param what - `sales.csv, 20,000,000 rows × 50` @throws {MemoryError} if the scratch folder has too little free space */
export function requireScratch(askedBytes: number, what: string): void {
  const freeBytes = freeScratchBytes()
  if (askedBytes <= freeBytes) return
  const expected = `at most ${formatBytes(freeBytes)} (free in ${scratchFolder()})`
  const text = faultText(`memory: ${what} does not fit on the disk`, expected, `${formatBytes(askedBytes)}`, moreRoom)
  throw new MemoryError(text, { what, askedBytes, freeBytes })
}

const moreRoom = 'set TUTTI_SCRATCH to a folder with more free space, or load fewer rows with the option rows'

function fileSystemOf(folder: string): { readonly type: number; readonly bavail: number; readonly bsize: number } | undefined {
  try {
    return statfsSync(folder)
  } catch {
    return undefined
  }
}

function writeFault(error: unknown): MemoryError {
  const { code = String(error) } = error as NodeJS.ErrnoException
  const got = code === 'ENOSPC' || code === 'EDQUOT' ? 'a full disk' : code
  return new MemoryError(
    faultText(`memory: rows cannot be written to ${scratchFolder()}`, 'a writable folder with free space', got, moreRoom),
  )
}
