import { excerpt, faultAt } from '../files/file-fault.ts'
import { mostTextBytes } from '../files/whole-limit.ts'
import { openByteStream } from '../files/byte-stream.ts'
import type { ReadContext } from '../read-context.ts'
import { textLines } from '../readers/text-lines.ts'

/** Reads all lines of a text file, which may be gzipped. */
export async function readLines(path: string, context: ReadContext): Promise<string[]> {
  const all: string[] = []
  for await (const { lines } of textLines(await openByteStream(path, context), path, mostTextBytes))
    for (const line of lines) all.push(line)
  return all
}

/** Reads all bytes of a file, which may be gzipped. */
export async function readBytes(path: string, context: ReadContext): Promise<Uint8Array> {
  const pieces: Uint8Array[] = []
  for await (const piece of await openByteStream(path, context)) pieces.push(piece)
  return Buffer.concat(pieces)
}

/** The error for an invalid line. @param line - Its number, from 1 */
export function unreadableLine(area: string, path: string, line: number, expected: string, text: string): Error {
  return faultAt({ area, path, line }, 'the line cannot be read', expected, excerpt(text), 'fetch the file again')
}
