/** The free texts of a split as bytes. Each column has the positions of its texts as uint32, and then those texts in UTF-8. */
import type { Tensor } from '../dataset.ts'
import type { SplitReader } from './filed-rows.ts'

/** Where the texts of one column are among the bytes of a split. */
export interface PackedColumn {
  readonly startsAt: number
  readonly count: number
  readonly sizeBytes: number
}

export class TextPacker {
  readonly #arrays: Uint8Array[] = []
  #end = 0

  add(texts: readonly string[]): PackedColumn {
    const startsAt = this.#end
    const joined = texts.join('\n')
    const bytes = Buffer.from(joined)
    const isAscii = bytes.length === joined.length
    const starts = new Uint32Array(texts.length + 1)
    starts[0] = startsAt + starts.byteLength
    for (let at = 0; at < texts.length; at++) starts[at + 1] = starts[at] + 1 + (isAscii ? texts[at].length : Buffer.byteLength(texts[at]))
    this.#arrays.push(new Uint8Array(starts.buffer), bytes)
    this.#end = starts[0] + bytes.length
    return { startsAt, count: texts.length, sizeBytes: bytes.length }
  }

  /** Undefined if no column was added. */
  finish(): Tensor | undefined {
    return this.#end === 0 ? undefined : { dtype: 'uint8', shape: [this.#end], values: Buffer.concat(this.#arrays) }
  }
}

/** Texts are read together if their codes are at most this far from the previous one, and from the first one. */
const [widestGap, longestRun] = [64, 4096]

/** The texts of ascending codes. */
export function unpackTexts(read: SplitReader, { startsAt }: PackedColumn, codes: Int32Array): string[] {
  const bytesIn = (start: number, end: number): Buffer => {
    const { buffer, byteOffset, byteLength } = read(start, end).values
    return Buffer.from(buffer, byteOffset, byteLength)
  }
  const texts: string[] = []
  for (let from = 0, to = 1; from < codes.length; from = to++) {
    const first = codes[from]
    while (to < codes.length && codes[to] - codes[to - 1] <= widestGap && codes[to] - first <= longestRun) to++
    const starts = new Uint32Array(new Uint8Array(bytesIn(startsAt + 4 * first, startsAt + 4 * (codes[to - 1] + 2))).buffer)
    const bytes = bytesIn(starts[0], starts[starts.length - 1] - 1)
    for (let at = from; at < to; at++) {
      const place = codes[at] - first
      texts.push(bytes.toString(undefined, starts[place] - starts[0], starts[place + 1] - 1 - starts[0]))
    }
  }
  return texts
}
