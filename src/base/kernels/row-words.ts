import type { I32 } from '../memory/dtype.ts'
import { Segment } from '../memory/segment.ts'
import { word } from '../rng.ts'
import { exportsOn } from './kernel-memory.ts'

/** The kernel makes this many words at once. Fewer words do not pay for its start. */
const blockRows = 2 ** 16

let room: I32 | undefined

/** Returns `word(seed, stream, row, 0)` for `count` rows from `first` on. */
export function rowWords(seed: number, stream: number, first: number, count: number): Uint32Array {
  const words = new Uint32Array(count)
  if (!room && first + count < blockRows) return words.map((_, at) => word(seed, stream, first + at, 0))
  room ??= Segment.create(4 * blockRows, 'words').allocate('int32', blockRows)
  for (let at = 0; at < count; at += blockRows) {
    const length = Math.min(blockRows, count - at)
    exportsOn(room)['wordsOfRows'](seed, stream, first + at, 0, room.byteOffset, length)
    words.set(new Uint32Array(room.buffer, room.byteOffset, length), at)
  }
  return words
}
