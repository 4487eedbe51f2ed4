import { Segment } from '../memory/segment.ts'
import { word } from '../rng.ts'
import { exportsOn } from './kernel-memory.ts'

const blockRows = 1024

/** Returns `word(seed, stream, row, 0)` as a function of the row. It is faster if many rows are visited in order. */
export function rowWords(seed: number, stream: number, rows: number): (row: number) => number {
  if (rows < 2 ** 18) return (row) => word(seed, stream, row, 0)
  const words = Segment.create(4 * blockRows, 'words').allocate('int32', blockRows)
  let first = -blockRows
  return (row) => {
    if (row === 0 || row === first + blockRows) {
      first = row
      exportsOn(words)['wordsOfRows'](seed, stream, first, 0, words.byteOffset, blockRows)
    }
    return row >= first && row < first + blockRows ? words[row - first] >>> 0 : word(seed, stream, row, 0)
  }
}
