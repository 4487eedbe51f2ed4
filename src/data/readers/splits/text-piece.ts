/** Opens a piece of a text file. The readers on both sides of a cut find the same byte, and the one before it verifies that a row ends there. */
import { basename } from 'node:path'
import { throwIfAborted } from '../../../base/abort.ts'
import type { CellSyntax } from '../../../base/kernels/cells.ts'
import { type ByteStream, memoryStream, openByteStream } from '../../files/byte-stream.ts'
import { packingOf } from '../../files/packing.ts'
import { openRawFile, type RawFile } from '../../files/raw-file.ts'
import { markedEncoding } from '../../files/text-bytes.ts'
import type { ReadContext } from '../../read-context.ts'
import { tailBytes } from '../table-end.ts'
import { type FilePiece, pieceOf } from './file-split.ts'

/** The bytes of a whole file, or of a piece of it. */
export interface PieceStream extends ByteStream {
  readonly startsAtCut?: boolean
  readonly endsAtCut?: boolean
}

/** A cut is chosen from this many bytes. */
const windowBytes = 2 ** 15
const chunkBytes = 2 ** 19

/** Opens a file, or the piece of it that the context names. @param syntax - Undefined if every line is a row */
export async function openPiece(path: string, context: ReadContext, syntax?: CellSyntax, encoding?: string): Promise<PieceStream> {
  const piece = pieceOf(context.split)
  if (!piece) return await openWhole(path, context)
  await using file = await openRawFile(path, context)
  if (!(await canBeCut(file, encoding))) return piece.start === 0 ? await openWhole(path, context) : memoryStream(path, new Uint8Array(0))
  const start = await cutAt(file, piece, piece.start, syntax)
  const end = await cutAt(file, piece, piece.end, syntax)
  if (end < start) context.split!.isMiscut = true
  return Object.assign(rangeStream(path, start, Math.max(start, end), context), {
    startsAtCut: start > 0,
    endsAtCut: end < piece.sizeBytes,
  })
}

/** A split must get the same codes in every reading. They depend on the sizes of the chunks, which an inflater chooses by its timing. */
async function openWhole(path: string, context: ReadContext): Promise<ByteStream> {
  const stream = await openByteStream(path, context)
  return context.split && stream.isPacked ? { ...stream, [Symbol.asyncIterator]: () => equalChunks(stream) } : stream
}

async function* equalChunks(stream: ByteStream): AsyncGenerator<Uint8Array> {
  const size = chunkBytes / 4
  let rest = new Uint8Array(0)
  for await (const bytes of stream) {
    rest = Buffer.concat([rest, bytes])
    for (; rest.length >= size + tailBytes; rest = rest.subarray(size)) yield rest.subarray(0, size)
  }
  if (rest.length > 0) yield rest
}

/** Whether a line of a file can be decoded without the bytes before it. */
export async function canBeCut(file: RawFile, encoding: string | undefined): Promise<boolean> {
  if (await packingOf(file)) return false
  const marked = markedEncoding(await bytesAt(file, 0, 64))
  return marked ? marked === 'utf-8' && marked === (encoding ?? marked) : !/utf-?16|ucs|unicode|2022/i.test(encoding ?? '')
}

async function bytesAt(file: RawFile, byte: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(length)
  return bytes.subarray(0, await file.read(bytes, byte))
}

/** The first byte of a share. The end of a file is never cut, because it may have notes. */
async function cutAt(file: RawFile, { sizeBytes, shares }: FilePiece, share: number, syntax: CellSyntax | undefined): Promise<number> {
  if (share === 0) return 0
  const last = sizeBytes - tailBytes
  for (let byte = Math.floor((sizeBytes * share) / shares); byte < last; byte += windowBytes) {
    const text = (await bytesAt(file, byte, windowBytes)).toString('latin1')
    const start = (syntax && afterQuotedRow(text, syntax)) ?? text.indexOf(syntax?.newline ?? '\n') + 1
    if (start > 0) return byte + start < last ? byte + start : sizeBytes
  }
  return sizeBytes
}

/**
 * The end of the first row whose quotes show where its fields end. A quote after a letter cannot open a field, and one before a letter
 * hardly closes one.
 */
function afterQuotedRow(text: string, { delimiter, newline, quote: q = '"' }: CellSyntax): number | undefined {
  if (!text.includes(q)) return undefined
  const comma = `\\x${delimiter.charCodeAt(0).toString(16).padStart(2, '0')}`
  const [letter, plain] = [`[^${comma}${q}\\s]`, `[^${comma}${newline}]*`]
  const quoted = `${q}[^${q}]*(?:${q}${q}[^${q}]*)*${q}`
  const known = new RegExp(`(?:${letter}(?:${q}${q})*${q}|[${comma}${newline}](?=${q}${letter})${quoted})(?!${q})`).exec(text)
  if (!known) return undefined
  const rest = new RegExp(`${plain}(?:${comma}(?:${quoted})?(?!${q})${plain})*${newline}`, 'y')
  rest.lastIndex = known.index + known[0].length
  return rest.test(text) ? rest.lastIndex : undefined
}

function rangeStream(path: string, start: number, end: number, context: ReadContext): ByteStream {
  const fileBytes = end - start
  // The chunks are equally long, so that the last one has all notes below the table.
  const size = Math.ceil(fileBytes / Math.ceil(fileBytes / chunkBytes))
  let reused: Uint8Array | undefined
  const stream = {
    ...memoryStream(path, new Uint8Array(0)),
    fileBytes,
    reuseMemory() {
      reused = new Uint8Array(size)
    },
    async *[Symbol.asyncIterator]() {
      await using file = await openRawFile(path, { ...context, blockingBytes: chunkBytes })
      for (let byte = start; byte < end; byte += size) {
        throwIfAborted(context.signal, `data: reading ${basename(path)}`)
        const chunk = (reused ?? new Uint8Array(size)).subarray(0, end - byte)
        stream.doneBytes += chunk.length
        yield chunk.subarray(0, await file.read(chunk, byte))
      }
    },
  }
  return stream
}
