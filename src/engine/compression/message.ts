import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { F32, I32, U8 } from '../../base/memory/dtype.ts'
import type { Codec, Draw, Layer } from './codec.ts'
import { codecs, type GatheredSpec } from './table.ts'

/** A layer, or a range of one. */
export type Piece = Omit<Layer, 'shape'>

interface Part {
  /** The range in the flat buffer, in floats. */
  readonly start: number
  readonly end: number
  /** The range in the message, in bytes. */
  readonly at: number
  readonly bytes: number
  readonly codec: Codec<GatheredSpec>
}

/** Copies floats without compression. */
const plain: Codec<unknown> = {
  bytes: (length) => 4 * length,
  encode: (values, codes) => codes.set(bytesOf(values)),
  add(codes, into, factor) {
    const values = new Float32Array(codes.buffer, codes.byteOffset, into.length)
    for (let i = 0; i < into.length; i++) into[i] += factor * values[i]
  },
}

const codecOf = (spec: GatheredSpec, { isCoded }: Piece): Codec<unknown> => (isCoded ? (codecs[spec.kind] as Codec<unknown>) : plain)

/** The size of a piece in a message. It is padded to a multiple of 4 bytes, so that the next floats are aligned. */
export const pieceBytes = (spec: GatheredSpec, piece: Piece): number => 4 * Math.ceil(codecOf(spec, piece).bytes(piece.length, spec) / 4)

/** The layout of some pieces of a flat buffer in a message. Its methods take the whole buffer, and the byte at which the message starts. */
export class Message {
  readonly #spec: GatheredSpec
  readonly parts: readonly Part[]
  readonly bytes: number

  constructor(spec: GatheredSpec, pieces: readonly Piece[]) {
    this.#spec = spec
    let at = 0
    this.parts = pieces.map((piece) => {
      const codec = codecOf(spec, piece)
      const part = { start: piece.offset, end: piece.offset + piece.length, at, bytes: codec.bytes(piece.length, spec), codec }
      at += pieceBytes(spec, piece)
      return part
    })
    this.bytes = at
  }

  write(data: F32, codes: U8, from: number, draw: Draw, words: I32): void {
    for (const part of this.parts) {
      const { start, end, codec } = part
      codec.encode(data.subarray(start, end), codesOf(part, codes, from), this.#spec, (first, into) => draw(start + first, into), words)
    }
  }

  /** into += factor · what the codes decode to. */
  add(codes: U8, from: number, into: F32, factor: 1 | -1): void {
    for (const part of this.parts) part.codec.add(codesOf(part, codes, from), into.subarray(part.start, part.end), factor, this.#spec)
  }

  /** Clears `values` at the places that a sparse codec has chosen. */
  clearChosen(codes: U8, from: number, values: F32): void {
    for (const part of this.parts) part.codec.clearChosen?.(codesOf(part, codes, from), values.subarray(part.start, part.end))
  }
}

const codesOf = ({ at, bytes }: Part, codes: U8, from: number): U8 => codes.subarray(from + at, from + at + bytes)
