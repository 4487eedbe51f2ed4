/** A .txt file has one text in each line. */
import { openByteStream } from '../../data/files/byte-stream.ts'
import { partFiles } from '../../data/files/part-files.ts'
import { textBytes } from '../../data/files/text-bytes.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { textLines } from '../../data/readers/text-lines.ts'

/** Whether a file, or all its parts, end in .txt. */
export function isTextFile(path: string): boolean {
  return (partFiles(path) ?? [path]).every((file) => /\.txt(\.(gz|zst|zip))?$/i.test(file))
}

/** All lines, including empty ones. @param command - The start of error messages */
export async function* linesOf(path: string, command: string, context: ReadContext = {}): AsyncGenerator<string> {
  for (const file of partFiles(path) ?? [path])
    for await (const { lines } of textLines(textBytes(await openByteStream(file, context), file, command), file)) yield* lines
}
