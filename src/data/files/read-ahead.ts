/** Turns the many small reads of a reader into few requests over the network, without fetching much that it does not need. */
import type { FileRef } from './file-refs.ts'

/** Bytes that this thread has fetched. */
interface Piece {
  readonly file: string
  readonly start: number
  readonly bytes: Uint8Array
  /** The length of the consecutive pieces that end with this one. */
  readonly runBytes: number
}

type FetchRange = (start: number, end: number) => Promise<Uint8Array>

const requestBytes = { least: 2 ** 12, most: 2 ** 23 }
/** A reader that has come this far wants more than a sample. */
const sampleBytes = 2 ** 19
const mostAheadBytes = 2 ** 21
const mostKept = { bytes: 2 ** 24, pieces: 1024 }

/** The newest piece is last. Pieces outlast an open file, because readers open it several times for its beginning or its footer. */
const pieces: Piece[] = []

const endOf = ({ start, bytes }: Piece): number => start + bytes.length

/** @returns the method `read` of a raw file */
export function readingAhead(ref: FileRef, fetchRange: FetchRange): (into: Uint8Array, byte: number) => Promise<number> {
  const file = JSON.stringify(ref)
  async function fetchPiece(start: number, wantedBytes: number): Promise<Piece> {
    const before = pieces.findLast((piece) => endOf(piece) === start && piece.file === file)?.runBytes ?? 0
    const aheadBytes = Math.min(mostAheadBytes, before > sampleBytes ? before : before >> 2)
    const length = Math.min(requestBytes.most, Math.max(requestBytes.least, wantedBytes, aheadBytes))
    const bytes = await fetchRange(start, Math.min(ref.sizeBytes, start + length))
    return keep({ file, start, bytes, runBytes: before + bytes.length })
  }
  return async (into, byte) => {
    const end = Math.min(ref.sizeBytes, byte + into.length)
    let at = byte
    while (at < end) {
      const known = pieces.findLast((piece) => piece.start <= at && at < endOf(piece) && piece.file === file)
      const { start, bytes } = known ?? (await fetchPiece(at, end - at))
      if (bytes.length === 0) break
      into.set(bytes.subarray(at - start, end - start), at - byte)
      at = Math.min(end, start + bytes.length)
    }
    return at - byte
  }
}

function keep(piece: Piece): Piece {
  pieces.push(piece)
  let keptBytes = pieces.reduce((sum, { bytes }) => sum + bytes.length, 0)
  while (keptBytes > mostKept.bytes || pieces.length > mostKept.pieces) keptBytes -= pieces.shift()!.bytes.length
  return piece
}
