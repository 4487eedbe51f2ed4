/** Turns the many small reads of a reader into few requests over the network, without fetching much that it does not need. */
import type { FileRef } from './file-refs.ts'

export interface ByteRange {
  readonly start: number
  readonly end: number
}

/** Bytes that this thread has fetched. */
interface Piece extends ByteRange {
  readonly file: string
  readonly bytes: Uint8Array
  /** The length of the consecutive pieces that end with this one. */
  readonly runBytes: number
}

type FetchRange = (start: number, end: number) => Promise<Uint8Array>

const requestBytes = { least: 2 ** 12, most: 2 ** 24 }
/** A reader that has come this far wants more than a sample. */
const sampleBytes = 2 ** 19
/** Fetching a gap of this size takes less time than another request. */
const gapBytes = 2 ** 16
const mostKept = { bytes: 2 ** 24, pieces: 4096 }

/** The newest piece is last. Pieces outlast an open file, because readers open it several times for its beginning or its footer. */
const pieces: Piece[] = []

const has = ({ start, end }: ByteRange, byte: number): boolean => start <= byte && byte < end
const bytesIn = (ranges: readonly ByteRange[]): number => ranges.reduce((sum, { start, end }) => sum + end - start, 0)

/** A `RawFile` on another machine. */
export class ReadAhead {
  readonly sizeBytes: number
  readonly #file: string
  readonly #fetchRange: FetchRange
  #expected: readonly ByteRange[] = []
  #needsAll = false
  #mostAheadBytes = requestBytes.most / 4

  constructor(ref: FileRef, fetchRange: FetchRange) {
    this.sizeBytes = ref.sizeBytes
    this.#file = JSON.stringify([ref.path, ref.sizeBytes, 'ends' in ref ? [ref.modifiedMs, ref.ends] : ref.etag])
    this.#fetchRange = fetchRange
  }

  expect(ranges: readonly ByteRange[], needsAll: boolean): void {
    const joined = withoutGaps(ranges)
    const fits = needsAll && bytesIn(joined) <= mostKept.bytes
    this.#expected = fits ? joined : ranges
    this.#needsAll = needsAll
    // Otherwise the pieces of one range would replace those of another before they are used.
    this.#mostAheadBytes = fits ? requestBytes.most : Math.floor(mostKept.bytes / 2 / Math.max(1, ranges.length))
  }

  async read(into: Uint8Array, byte: number): Promise<number> {
    const end = Math.min(this.sizeBytes, byte + into.length)
    let at = byte
    while (at < end) {
      const piece = pieces.findLast((each) => has(each, at) && each.file === this.#file) ?? (await this.#fetch(at, end))
      if (piece.end === at) break
      into.set(piece.bytes.subarray(at - piece.start, end - piece.start), at - byte)
      at = Math.min(end, piece.end)
    }
    return at - byte
  }

  close(): Promise<void> {
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #fetch(start: number, wantedEnd: number): Promise<Piece> {
    const own = pieces.filter(({ file }) => file === this.#file)
    const runBytes = own.findLast(({ end }) => end === start)?.runBytes ?? 0
    const expected = this.#expected.find((range) => has(range, start))
    const likelyBytes = expected && this.#needsAll ? Infinity : runBytes > sampleBytes ? runBytes : runBytes >> 2
    const nextKnown = Math.min(...own.map((piece) => (piece.start > start ? piece.start : Infinity)))
    const aheadEnd = Math.min(start + Math.min(likelyBytes, this.#mostAheadBytes), expected?.end ?? Infinity, nextKnown)
    const end = Math.min(this.sizeBytes, start + requestBytes.most, Math.max(wantedEnd, aheadEnd, start + requestBytes.least))
    const bytes = await this.#fetchRange(start, end)
    return keep({ file: this.#file, start, end: start + bytes.length, bytes, runBytes: runBytes + bytes.length })
  }
}

function withoutGaps(ranges: readonly ByteRange[]): ByteRange[] {
  const joined: ByteRange[] = []
  for (const { start, end } of ranges.toSorted((a, b) => a.start - b.start)) {
    const isNear = start - (joined.at(-1)?.end ?? -Infinity) <= gapBytes
    joined.push({ start: isNear ? joined.pop()!.start : start, end })
  }
  return joined
}

function keep(piece: Piece): Piece {
  pieces.push(piece)
  for (let kept = bytesIn(pieces); kept > mostKept.bytes || pieces.length > mostKept.pieces;) kept -= pieces.shift()!.bytes.length
  return piece
}
