/** A .txt file has one text in each line. */
import { openByteStream } from './byte-stream.ts'
import { partFiles } from './part-files.ts'
import { textBytes } from './text-bytes.ts'
import type { ReadContext } from '../read-context.ts'
import { textLines } from '../readers/text-lines.ts'

/** Whether a file, or all its parts, end in .txt. */
export function isTextFile(path: string): boolean {
  return (partFiles(path) ?? [path]).every((file) => /\.txt(\.(gz|zst|zip))?$/i.test(file))
}

/** All lines, including empty ones. @param command - The start of error messages */
export async function* linesOf(path: string, command: string, context: ReadContext = {}, encoding?: string): AsyncGenerator<string> {
  for (const file of partFiles(path) ?? [path])
    for await (const { lines } of textLines(textBytes(await openByteStream(file, context), file, command, encoding), file)) yield* lines
}
