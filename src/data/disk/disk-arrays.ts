/**
 * Keeps the weights of a large model in a scratch file, and maps them into memory as ordinary typed arrays (see `base/memory/mapped.ts`).
 * The file is a private copy without a name. So the arrays stay valid if the user overwrites or deletes the file that they came from.
 */
import { isMainThread } from 'node:worker_threads'
import { MemoryError } from '../../base/errors.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { collectGarbage } from '../../base/memory/collect-garbage.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { koffi } from '../../base/memory/koffi.ts'
import { isMapped, mappings, pieceBytes, release } from '../../base/memory/mapped.ts'
import { closedWithRun } from '../../base/memory/run-scope.ts'
import { freeScratchBytes, ScratchFile } from './scratch-file.ts'

/** Smaller models stay in memory, because an idle process is larger than they are. */
export const largeModelBytes = 96 * 2 ** 20

/** The largest size of a page. Mapped arrays start at multiples of it, and smaller arrays are not mapped. */
const pageBytes = 2 ** 16

/** Constants of Linux. */
const [readOnly, readAndWrite, shared, populate, dontNeed, remove] = [1, 3, 1, 0x8000, 4, 9]

function loadCalls() {
  const library = koffi.load(null)
  return {
    map: library.func('intptr_t mmap(uintptr_t address, size_t bytes, int protection, int flags, int file, int64_t offset)'),
    unmap: library.func('int munmap(uintptr_t address, size_t bytes)'),
    advise: library.func('int madvise(uintptr_t address, size_t bytes, int advice)'),
    allocate: library.func('int posix_fallocate(int file, int64_t offset, int64_t bytes)'),
  }
}

let calls: ReturnType<typeof loadCalls>

const unused = new FinalizationRegistry<{ readonly address: bigint; readonly sizeBytes: number }>(({ address, sizeBytes }) => {
  calls.advise(address, sizeBytes, remove)
  calls.unmap(address, sizeBytes)
})

/** Another thread could end without removing its mappings, which would keep their files on the disk. */
export const canMapFiles = (): boolean => process.platform === 'linux' && isMainThread && 'load' in koffi

/** Maps the floats at a place of another thread's or process's scratch file, until the run ends. Undefined if that is not possible. */
export function mappedForRun(fd: number, at: number, length: number): F32 | undefined {
  if (process.platform !== 'linux' || !('load' in koffi)) return undefined
  calls ??= loadCalls()
  const address = BigInt(calls.map(0, 4 * length, readOnly, shared | populate, fd, at))
  if (address === -1n) return undefined
  closedWithRun({ close: async () => void calls.unmap(address, 4 * length) })
  return new Float32Array(koffi.view(address, 4 * length))
}

/** One scratch file with arrays. The space of an array is freed when nothing refers to it any more. */
export class DiskArrays {
  readonly file = ScratchFile.create()
  readonly #piece = new Uint8Array(pieceBytes)
  #end = 0

  /** Undefined if a model of this size stays in memory: because it is small, or would take over half of the free scratch space. */
  static forModel(sizeBytes: number): DiskArrays | undefined {
    if (sizeBytes < largeModelBytes || !canMapFiles() || 2 * sizeBytes > freeScratchBytes()) return undefined
    try {
      return new DiskArrays()
    } catch (error) {
      if (error instanceof MemoryError) return undefined
      throw error
    }
  }

  constructor() {
    calls ??= loadCalls()
  }

  /** Takes space on the disk at once, so that later writes cannot fail. @returns its position, or undefined if the disk is full */
  reserve(sizeBytes: number): number | undefined {
    const at = this.#end
    if (sizeBytes > 0 && calls.allocate(this.file.ref.fd, at, sizeBytes) !== 0) return undefined
    this.#end += Math.ceil(sizeBytes / pageBytes) * pageBytes
    return at
  }

  /** Turns reserved space into a buffer, which then owns it. Call it once, after the bytes are written. */
  bufferAt(at: number, sizeBytes: number): ArrayBuffer {
    const address = sizeBytes < pageBytes ? -1n : BigInt(calls.map(0, sizeBytes, readAndWrite, shared, this.file.ref.fd, at))
    if (address === -1n) {
      const bytes = new Uint8Array(sizeBytes)
      this.file.read(bytes, at)
      return bytes.buffer
    }
    const buffer = koffi.view(address, sizeBytes)
    mappings.set(buffer, { owner: this, at, release: () => calls.advise(address, sizeBytes, dontNeed) })
    unused.register(buffer, { address, sizeBytes })
    return buffer
  }

  /** A new buffer. It is in memory if it is small, or if the disk is full. @param fill - Writes the bytes from `start` on into `piece` */
  filled(sizeBytes: number, fill: (start: number, piece: Uint8Array) => void): ArrayBuffer {
    const at = sizeBytes < pageBytes ? undefined : this.reserve(sizeBytes)
    if (at === undefined) {
      const bytes = new Uint8Array(sizeBytes)
      fill(0, bytes)
      return bytes.buffer
    }
    for (let start = 0; start < sizeBytes; start += pieceBytes) {
      const piece = this.#piece.subarray(0, sizeBytes - start)
      fill(start, piece)
      this.file.write(piece, at + start)
    }
    return this.bufferAt(at, sizeBytes)
  }

  /** The same values in an array that takes no memory, unless it is small or the disk is full. */
  keep(values: Float32Array): Float32Array {
    release(values)
    const at = isMapped(values) || values.byteLength < pageBytes ? undefined : this.reserve(values.byteLength)
    if (at === undefined) return values
    this.file.write(bytesOf(values), at)
    // This frees the array of the previous call.
    collectGarbage('young')
    return new Float32Array(this.bufferAt(at, values.byteLength))
  }
}
