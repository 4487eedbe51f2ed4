import { Readable } from 'node:stream'
import type { Piece, Source } from './source.ts'
import { unpacked } from '../../../data/files/packing.ts'
import { textBytes } from '../../../data/files/text-bytes.ts'
import { warnOfLoss } from '../../../base/warn.ts'

/** This many bytes identify gzip and a byte-order mark. */
const magicBytes = 4

/** An iterable of the user, or a Node stream. */
export type RowIterable = AsyncIterable<unknown> | Iterable<unknown>

/**
 * Objects and arrays are rows. Bytes, and the strings of a stream of text, may end anywhere. Any other string holds whole lines, as those
 * of `readline` do.
 */
export function iterableSource(iterable: RowIterable, name: string, rows?: number): Source {
  const items = Symbol.asyncIterator in iterable ? iterable[Symbol.asyncIterator]() : iterable[Symbol.iterator]()
  const isText = (iterable instanceof Readable && !iterable.readableObjectMode) || iterable instanceof ReadableStream

  async function* chunks(first: unknown): AsyncGenerator<Uint8Array> {
    for (let next: IteratorResult<unknown> = { value: first }; !next.done; next = await items.next())
      yield next.value instanceof Uint8Array ? next.value : Buffer.from(String(next.value))
  }

  async function* pieces(): AsyncGenerator<Piece> {
    for (let next = await items.next(); !next.done; next = await items.next()) {
      const item: unknown = next.value
      if (item instanceof Uint8Array || (isText && typeof item === 'string'))
        for await (const bytes of unpackedText(chunks(item), name)) yield { kind: 'bytes', bytes }
      else yield typeof item === 'string' ? { kind: 'message', bytes: Buffer.from(item) } : { kind: 'item', item }
    }
  }

  return {
    name,
    pieces: pieces(),
    saysIdle: false,
    continues: false,
    mostRows: Array.isArray(iterable) ? undefined : rows,
    onDropped: (piece) => warnOfDropped(piece, name),
    async [Symbol.asyncDispose]() {
      if (iterable instanceof Readable) iterable.destroy()
      // An iterator that waits for its next item would never finish this call.
      Promise.resolve(items.return?.()).catch(() => {})
    },
  }
}

/** The run may have resolved already, so this is a warning of the process and not an event. */
function warnOfDropped(piece: Piece, name: string): void {
  const item = piece.kind === 'item' ? piece.item : 'bytes' in piece ? Buffer.from(piece.bytes).toString() : ''
  if (item === '') return
  const message = `stream: an item of ${name} arrived after the stop, so it was neither predicted nor learned (send it again)`
  warnOfLoss(message, { item })
}

/** Yields raw bytes as UTF-8 without a byte-order mark, and unpacks gzip. @throws {DataError} if they are not text */
async function* unpackedText(raw: AsyncIterator<Uint8Array>, name: string): AsyncGenerator<Uint8Array> {
  let head = Buffer.alloc(0)
  let doneBytes = 0
  while (head.length < magicBytes && !head.includes(10)) {
    const { done, value } = await raw.next()
    if (done) break
    head = Buffer.concat([head, value])
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    if (head.length > 0) yield head
    doneBytes = head.length
    for await (const bytes of { [Symbol.asyncIterator]: () => raw }) {
      doneBytes += bytes.length
      yield bytes
    }
  }
  const isPacked = head[0] === 0x1f && head[1] === 0x8b
  yield* textBytes(isPacked ? unpacked(all(), name, { kind: 'gzip', start: 0, end: 0 }, () => doneBytes) : all(), name, 'stream')
}
