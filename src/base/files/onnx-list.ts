/**
 * Attributes with a value for each node of a forest. The classes of `onnx-proto` create several objects for each value, which takes too much memory for millions of them.
 */
import { onnx } from './onnx-proto.ts'

/** Calls `take` with every value, in order. A list may call it twice: to compute its size, and to write the values. */
export type Each<Value> = (take: (value: Value) => void) => void

const kinds = onnx.AttributeProto.AttributeType

/** The tag of a length-delimited protobuf field. */
export const tagOf = (field: number): number => (field << 3) | 2

/** A long attribute of an ONNX node, encoded without an object for each value. */
export class OnnxList {
  /** Bytes of the values in the file. */
  readonly byteLength: number
  readonly #type: number
  readonly #write: (bytes: Buffer, at: number) => void
  /** The protobuf field for packed values; undefined if each value is a separate field. */
  readonly #field: number | undefined

  private constructor(type: number, byteLength: number, write: (bytes: Buffer, at: number) => void, field?: number) {
    this.#type = type
    this.byteLength = byteLength
    this.#write = write
    this.#field = field
  }

  /** Integers from 0 to 2³² − 1. */
  static ints(each: Each<number>): OnnxList {
    let size = 0
    each((value) => {
      size += integerBytes(value)
    })
    const write = (bytes: Buffer, start: number): void => {
      let at = start
      each((value) => {
        at = writeInteger(bytes, at, value)
      })
    }
    return new OnnxList(kinds.INTS, size, write, 8)
  }

  /** @param count - Number of values */
  static floats(each: Each<number>, count: number): OnnxList {
    const write = (bytes: Buffer, start: number): void => {
      let at = start
      each((value) => {
        at = bytes.writeFloatLE(value, at)
      })
    }
    return new OnnxList(kinds.FLOATS, 4 * count, write, 7)
  }

  /** ASCII strings of fewer than 128 characters. */
  static strings(each: Each<string>): OnnxList {
    let size = 0
    each((text) => {
      size += 2 + text.length
    })
    const write = (bytes: Buffer, start: number): void => {
      let at = start
      each((text) => {
        bytes[at++] = tagOf(9)
        bytes[at++] = text.length
        for (let i = 0; i < text.length; i++) bytes[at++] = text.charCodeAt(i)
      })
    }
    return new OnnxList(kinds.STRINGS, size, write)
  }

  /** The bytes of an `AttributeProto`. */
  encode(name: string): Uint8Array {
    const head = onnx.AttributeProto.encode({ name, type: this.#type }).finish()
    const prefix = this.#field === undefined ? 0 : 1 + integerBytes(this.byteLength)
    const bytes = Buffer.allocUnsafe(head.length + prefix + this.byteLength)
    bytes.set(head)
    if (this.#field !== undefined) {
      bytes[head.length] = tagOf(this.#field)
      writeInteger(bytes, head.length + 1, this.byteLength)
    }
    this.#write(bytes, head.length + prefix)
    return bytes
  }
}

/** The size of a protobuf varint, which stores seven bits per byte. */
export function integerBytes(value: number): number {
  if (value < 2 ** 7) return 1
  if (value < 2 ** 14) return 2
  if (value < 2 ** 21) return 3
  return value < 2 ** 28 ? 4 : 5
}

/** Writes a varint, and returns the offset after it. */
function writeInteger(bytes: Buffer, start: number, value: number): number {
  let [at, rest] = [start, value]
  for (; rest > 127; rest >>>= 7) bytes[at++] = (rest & 127) | 128
  bytes[at++] = rest
  return at
}
