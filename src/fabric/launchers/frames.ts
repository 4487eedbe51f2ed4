/**
 * Packets on a byte stream: a length as u32 little-endian, then v8-serialised data. All connections to the driver use them.
 */
import { Buffer } from 'node:buffer'
import { randomBytes } from 'node:crypto'
import { DefaultSerializer, deserialize } from 'node:v8'

const headBytes = 4
/** The largest length that the header can hold. */
const maxFrameBytes = 2 ** 32 - 1
/** Stands for a large array in the serialised data. */
const mark = randomBytes(16)

/** Encodes a value as one packet. */
export const frame = (value: unknown): Buffer => Buffer.concat(frameParts(value))

/** The same packet in parts. Its large arrays are not copied, so they must not change until they are sent. */
export function frameParts(value: unknown): Uint8Array[] {
  const [writer, large]: [DefaultSerializer, Uint8Array[]] = [new DefaultSerializer(), []]
  const write = writer.writeRawBytes.bind(writer)
  writer.writeRawBytes = (bytes: Uint8Array) => {
    if (bytes.length < 2 ** 16) return write(bytes)
    large.push(bytes)
    write(mark)
  }
  write(new Uint8Array(headBytes))
  writer.writeHeader()
  writer.writeValue(value)
  let rest = writer.releaseBuffer()
  const length = large.reduce((sum, bytes) => sum + bytes.length - mark.length, rest.length - headBytes)
  if (length > maxFrameBytes) throw new RangeError(`packet too large — expected at most ${maxFrameBytes} bytes, got ${length}`)
  rest.writeUInt32LE(length, 0)
  const parts = large.flatMap((bytes) => {
    const before = rest.subarray(0, rest.indexOf(mark))
    rest = rest.subarray(before.length + mark.length)
    return [before, bytes]
  })
  return [...parts, rest]
}

/** Decodes packets from the chunks of a stream. */
export class FrameReader {
  readonly #onFrame: (value: unknown) => void
  readonly #limit: number
  #chunks: Buffer[] = []
  #size = 0
  #wanted: number | undefined
  #stopped = false

  /** @param limit - Largest packet that is accepted, in bytes. */
  constructor(onFrame: (value: unknown) => void, limit = maxFrameBytes) {
    this.#onFrame = onFrame
    this.#limit = limit
  }

  /** @throws {RangeError} if a packet is longer than the limit. */
  push(chunk: Buffer): void {
    this.#chunks.push(chunk)
    this.#size += chunk.length
    for (;;) {
      if (this.#wanted === undefined) {
        if (this.#size < headBytes) return
        this.#wanted = this.#take(headBytes).readUInt32LE(0)
        if (this.#wanted > this.#limit)
          throw new RangeError(`packet too large — expected at most ${this.#limit} bytes, got ${this.#wanted}`)
      }
      if (this.#size < this.#wanted) return
      const body = this.#take(this.#wanted)
      this.#wanted = undefined
      this.#onFrame(deserialize(body))
      if (this.#stopped) return
    }
  }

  /** Stops after the current packet, and returns the unread bytes. */
  stop(): Buffer {
    this.#stopped = true
    return this.#take(this.#size)
  }

  #take(length: number): Buffer {
    const first = this.#chunks[0]
    const all = first !== undefined && first.length >= length ? this.#chunks.shift()! : Buffer.concat(this.#chunks.splice(0))
    if (all.length > length) this.#chunks.unshift(all.subarray(length))
    this.#size -= length
    return all.subarray(0, length)
  }
}
