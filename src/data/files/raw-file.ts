import { readSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { fileFault, openFault } from './file-fault.ts'
import { bytesFromDriver, isOnThisHost, refAt } from './file-refs.ts'
import { type ByteRange, ReadAhead } from './read-ahead.ts'

/** The stored bytes of a data file, wherever it is. */
export interface RawFile extends AsyncDisposable {
  readonly sizeBytes: number
  /** Fills `into` with the bytes from position `byte` on. Returns their number, which is smaller at the end of the file. */
  read(into: Uint8Array, byte: number): Promise<number>
  /**
   * Announces ranges that will be read side by side, each from front to back. A file on another machine then needs fewer requests.
   * @param needsAll - False if the reader may skip bytes or stop early
   */
  expect?(ranges: readonly ByteRange[], needsAll: boolean): void
  close(): Promise<void>
}

interface RawOptions {
  readonly signal?: AbortSignal | undefined
  /** Reads from a disk up to this size block the thread, which takes less time than handing them to another one (default: 0). */
  readonly blockingBytes?: number
}

/** Node reads less than 2 GiB in one call. */
const mostBytesAtOnce = 2 ** 30

/** @throws {DataError} if the file cannot be opened */
export async function openRawFile(path: string, { signal, blockingBytes = 0 }: RawOptions = {}): Promise<RawFile> {
  const ref = refAt(path)
  if (!ref || ('ends' in ref && isOnThisHost(ref))) return await openOnDisk(path, blockingBytes)
  return new ReadAhead(ref, async (start, end) =>
    'ends' in ref ? bytesFromDriver(ref, start, end) : (await import('../remote/s3-range.ts')).s3Range(ref, start, end, signal),
  )
}

async function openOnDisk(path: string, blockingBytes: number): Promise<RawFile> {
  const file = await open(path, 'r').catch((error: unknown) => {
    throw openFault(path, error)
  })
  const close = (): Promise<void> => file.close()
  async function read(into: Uint8Array, byte: number): Promise<number> {
    let done = 0
    while (done < into.length) {
      const [rest, from] = [into.subarray(done, done + mostBytesAtOnce), { position: byte + done }]
      const count = rest.length <= blockingBytes ? readSync(file.fd, rest, from) : (await file.read(rest, from)).bytesRead
      if (count === 0) break
      done += count
    }
    return done
  }
  try {
    const stats = await file.stat()
    const refusal = (got: string, mend: string) => fileFault({ area: 'data', path, what: 'cannot be read', expected: 'a file', got, mend })
    if (stats.isDirectory()) throw refusal('a folder', 'name a file in the folder')
    // Pipes are rejected, because readers read the beginning more than once.
    if (!stats.isFile()) throw refusal('a pipe or a device', 'save it as a file first, or pipe it into standard input and give the name -')
    return { sizeBytes: stats.size, read, close, [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}
