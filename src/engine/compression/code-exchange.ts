import type { U8 } from '../../base/memory/dtype.ts'
import { upTo } from '../../base/up-to.ts'
import { blockOf } from '../../fabric/collectives/blocks.ts'
import type { Operation } from '../../fabric/communicator.ts'
import { tailLength } from '../parameters/layout.ts'
import { Message, type Piece, pieceBytes } from './message.ts'
import { type GatheredSpec, replySpec, sumsInBlocks } from './table.ts'

/**
 * The messages of one compressed sum. Either all ranks gather each other's whole messages, or each rank is the server of one block:
 *
 *   encode p blocks ─▶ all-to-all ─▶ add the p versions of the own block, and encode the sum ─▶ all-gather ─▶ decode p blocks
 *
 * @see Tang et al., 1-bit Adam, ICML 2021, section 6
 */
export class CodeExchange {
  readonly spec: GatheredSpec
  /** The whole message, or one for each server. */
  readonly sent: readonly Message[]
  /** The sum of each server. Empty without servers. */
  readonly replies: readonly Message[]
  /** The distance between two sent or received messages, in bytes. */
  readonly stride: number
  readonly roomBytes: number
  readonly #size: number
  readonly #replyBytes: readonly number[]

  /** @param length - Of the flat buffer, without its tail (loss, stop, save) */
  constructor(spec: GatheredSpec, layers: readonly Piece[], length: number, size: number) {
    const pieces = [...layers, { offset: length, length: tailLength, isCoded: false }]
    const blocks = sumsInBlocks(spec, size) ? cutIntoBlocks(spec, pieces, size) : undefined
    this.spec = spec
    this.sent = (blocks ?? [pieces]).map((block) => new Message(spec, block))
    this.replies = blocks?.map((block) => new Message(replySpec(spec), block)) ?? []
    this.stride = Math.max(...this.sent.map(({ bytes }) => bytes))
    this.#size = size
    this.#replyBytes = this.replies.map(({ bytes }) => bytes)
    this.roomBytes = this.#replyBytes.reduce((sum, bytes) => sum + bytes, this.stride * (this.sent.length + size))
  }

  /** The collectives of one sum, in order. */
  exchanges(room: U8, rank: number): readonly [Transfer] | readonly [Transfer, Transfer] {
    const data = room.subarray(0, this.stride * this.sent.length)
    const into = room.subarray(data.length, data.length + this.stride * this.#size)
    if (this.replies.length === 0) return [{ kind: 'allGather', data, into }]
    const sums = room.subarray(data.length + into.length, this.roomBytes)
    const { start, end } = blockOf(sums.length, this.#size, rank, this.#replyBytes)
    return [
      { kind: 'allToAll', data, into, isDirect: true },
      { kind: 'allGather', data: sums.subarray(start, end), into: sums, lengths: this.#replyBytes },
    ]
  }
}

type Transfer = Operation & { readonly data: U8; readonly into: U8 }

/**
 * Cuts the layers into consecutive blocks whose codes are about equally long. Every cut costs a scale and some padding, so a slice of each
 * layer for each rank would let the traffic of a deep model grow with the ranks. The last blocks may be empty.
 */
function cutIntoBlocks(spec: GatheredSpec, layers: readonly Piece[], size: number): Piece[][] {
  const mean = new Message(spec, layers).bytes / size
  for (let limit = Math.ceil(mean); ; limit += Math.max(4, Math.floor(mean / 500))) {
    const blocks = fillBlocks(spec, layers, size, limit)
    if (blocks) return blocks
  }
}

/** Returns undefined if the layers do not fit into `size` blocks of `limit` bytes. */
function fillBlocks(spec: GatheredSpec, layers: readonly Piece[], size: number, limit: number): Piece[][] | undefined {
  const blocks = upTo(size).map((): Piece[] => [])
  let block = 0
  let free = limit
  for (let rest of layers) {
    while (rest.length > 0) {
      if (block === size) return undefined
      const piece = longestStart(spec, rest, free)
      rest = { ...rest, offset: rest.offset + piece.length, length: rest.length - piece.length }
      if (piece.length > 0) blocks[block].push(piece)
      free = rest.length > 0 ? limit : free - pieceBytes(spec, piece)
      if (rest.length > 0) block++
    }
  }
  return blocks
}

/** The longest start of a piece whose codes fit into `bytes`. Compressed layers are cut between cache lines. */
function longestStart(spec: GatheredSpec, { offset, length, isCoded }: Piece, bytes: number): Piece {
  const step = isCoded ? 16 : 1
  const startOf = (steps: number): Piece => ({ offset, length: Math.min(length, steps * step), isCoded })
  let [low, high] = [0, Math.ceil(length / step)]
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (pieceBytes(spec, startOf(middle)) <= bytes) low = middle
    else high = middle - 1
  }
  return startOf(low)
}
