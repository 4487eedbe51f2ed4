import { setImmediate } from 'node:timers/promises'
import type { ReadContext } from '../read-context.ts'
import { openByteStream, readAll } from './byte-stream.ts'
import { openRawFile, type RawFile } from './raw-file.ts'

/** Up to this size, a read takes less time than handing it to another thread. */
const shortBytes = 2 ** 21

/** Random access to the content of a file. */
export interface FileBytes extends AsyncDisposable, Pick<RawFile, 'expect'> {
  readonly byteLength: number
  /** Fills `into` with the bytes from position `byte` on. @throws {Error} if the file ends too early */
  read(into: Uint8Array, byte: number): Promise<void>
  slice(start: number, end?: number): Promise<ArrayBuffer>
  close(): Promise<void>
}

/**
 * Opens a file for random access. A compressed file is unpacked into memory.
 * @throws {DataError} if the file cannot be opened
 */
export async function openFileBytes(path: string, context: ReadContext = {}): Promise<FileBytes> {
  const { isPacked, fileBytes, close } = await openByteStream(path)
  await close()
  const content = isPacked ? await readAll(path, { mend: 'unpack the file first' }, context) : undefined
  const file = content ? undefined : await openRawFile(path, { signal: context.signal, blockingBytes: shortBytes })
  const byteLength = content?.length ?? fileBytes
  let numReads = 0
  const read = async (into: Uint8Array, byte: number): Promise<void> => {
    if (byte + into.length > byteLength) throw new Error(`the end of the file at byte ${byteLength}`)
    // Short reads do not wait, so signals and timers get their turn here.
    if (numReads++ % 16 === 0) await setImmediate()
    if (content) into.set(content.subarray(byte, byte + into.length))
    const done = file ? await file.read(into, byte) : into.length
    if (done < into.length) throw new Error(`the end of the file at byte ${byte + done}`)
  }
  return {
    byteLength,
    read,
    // A reader without a split may want only a sample.
    expect: (ranges, needsAll) => file?.expect?.(ranges, needsAll && context.split !== undefined),
    async slice(start, end = byteLength) {
      if (start < 0) throw new Error('a position before the start of the file')
      const bytes = new Uint8Array(Math.max(0, Math.min(end, byteLength) - start))
      await read(bytes, start)
      return bytes.buffer
    },
    close: async () => file?.close(),
    [Symbol.asyncDispose]: async () => file?.close(),
  }
}
