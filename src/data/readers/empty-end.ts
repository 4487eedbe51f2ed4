import { mostRowBytes } from '../../base/files/limits.ts'

const lineFeed = 10
/** The bytes that an empty row can contain: line ends and delimiters. */
const empty = new Set(Buffer.from('\r\n\t ,;|'))

/** Drops the empty rows at the end of a text, such as the `;;;` that spreadsheets save below a table. */
export async function* withoutEmptyEnd(pieces: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
  const held: Uint8Array[] = []
  let heldBytes = 0
  let isInRow = false
  for await (const piece of pieces) {
    // No spreadsheet saves that many empty rows, and they must not fill the memory.
    if (heldBytes > mostRowBytes) {
      yield* held.splice(0)
      yield piece
      continue
    }
    const last = piece.findLastIndex((byte) => !empty.has(byte))
    const row = last >= 0 ? last : isInRow ? 0 : piece.length
    const line = piece.indexOf(lineFeed, row)
    const end = line < 0 ? piece.length : line + 1
    // The rest is copied, because the next piece may reuse the buffer.
    const rest = piece.slice(row < piece.length ? end : 0)
    if (row < piece.length) {
      yield* held.splice(0)
      heldBytes = 0
      isInRow = line < 0
      yield piece.subarray(0, end)
    }
    if (rest.length > 0) held.push(rest)
    heldBytes += rest.length
  }
}
