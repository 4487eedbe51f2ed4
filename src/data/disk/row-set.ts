import { exportsOn } from '../../base/kernels/kernel-memory.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { I32, NumericArray, U8 } from '../../base/memory/dtype.ts'
import { Segment } from '../../base/memory/segment.ts'
import { joinSparse, sparseFeatures } from '../sparse.ts'
import { copyLazy, sparseBlocks } from './blocks.ts'
import { blockBytes, denseRows, type LazyRows, lazyTensor } from './lazy-tensor.ts'

/** Words of `bits` between two entries of the index. */
const indexWords = 8
/** A kernel selects rows up to this size, because JavaScript takes longer to start a copy than to make it. */
const shortRowBytes = 1024
/** Memory for that kernel: a block, its selected rows, and their bits. */
let room: U8 | undefined
const indexed = new WeakMap<Uint32Array, RowSet>()

/** A subset of the rows of a dataset in their original order, stored as one bit per row. */
export class RowSet {
  /** Row r belongs to the set if bit r % 32 of word ⌊r / 32⌋ is 1. */
  readonly bits: Uint32Array
  readonly size: number
  /** How many rows of the set come before each group of words. */
  readonly #before: Int32Array

  constructor(bits: Uint32Array) {
    this.bits = bits
    this.#before = new Int32Array(Math.ceil(bits.length / indexWords))
    let size = 0
    for (let at = 0; at < bits.length; at++) {
      if (at % indexWords === 0) this.#before[at / indexWords] = size
      size += countBits(bits[at] | 0)
    }
    this.size = size
  }

  /** The set of a recipe. Every split of a pass needs it, so its index is built once. */
  static withBits(bits: Uint32Array): RowSet {
    if (!indexed.has(bits)) indexed.set(bits, new RowSet(bits))
    return indexed.get(bits)!
  }

  /** Makes a set of the listed rows of a dataset with `rows` rows. Returns undefined unless the numbers are strictly ascending. */
  static from(numbers: ArrayLike<number>, rows: number): RowSet | undefined {
    const bits = new Uint32Array(Math.ceil(rows / 32))
    for (let i = 0; i < numbers.length; i++) {
      if (i > 0 && numbers[i] <= numbers[i - 1]) return undefined
      bits[numbers[i] >> 5] |= 1 << (numbers[i] & 31)
    }
    return new RowSet(bits)
  }

  /** The other rows of a dataset with `rows` rows. */
  complement(rows: number): RowSet {
    const bits = this.bits.map((word) => ~word)
    if (rows % 32 > 0) bits[bits.length - 1] &= 2 ** (rows % 32) - 1
    return new RowSet(bits)
  }

  /** The number of rows in the set that come before a row of the dataset. */
  countBefore(row: number): number {
    const last = row >> 5
    if (last >= this.bits.length) return this.size
    let count = this.#before[Math.floor(last / indexWords)]
    for (let at = last - (last % indexWords); at <= last; at++) count += countBits(this.bits[at] & (at < last ? -1 : ~(-1 << (row & 31))))
    return count
  }

  /** Converts positions `[start, end)` in the set to row numbers of the dataset. */
  numbers(start = 0, end = this.size, into = new Int32Array(end - start)): I32 {
    let [group, last] = [0, this.#before.length - 1]
    while (group < last) {
      const middle = (group + last + 1) >> 1
      if (this.#before[middle] <= start) group = middle
      else last = middle - 1
    }
    for (let at = group * indexWords, place = this.#before[group]; place < end; at++) {
      for (let word = this.bits[at] | 0; word !== 0 && place < end; word &= word - 1, place++)
        if (place >= start) into[place - start] = 32 * at + 31 - Math.clz32(word & -word)
    }
    return into.subarray(0, end - start)
  }

  /** Selects these rows of a lazy tensor without copying them. */
  of(all: LazyRows): LazyRows {
    const type = { dtype: all.dtype, shape: [this.size, ...all.shape.slice(1)] }
    const recipe = all.recipe && { ...type, kind: 'subset' as const, of: all.recipe, bits: this.bits }
    if (all.isSparse) {
      const blocksOf = (start: number, end: number) => sparseBlocks(lazyTensor(all), this.numbers(start, end))
      const read = (start: number, end: number) =>
        sparseFeatures(joinSparse(blocksOf(start, end), all.dtype as 'float32'), all.shape[1], 'these rows')
      return { ...all, ...type, recipe, read }
    }
    const numbers = new Int32Array(1)
    const numberAt = (place: number): number => this.numbers(place, place + 1, numbers)[0]
    const fill = (start: number, end: number, into: NumericArray): void => {
      const [bytes, last] = [bytesOf(into), numberAt(end - 1)]
      const rowBytes = bytes.length / (end - start)
      if (rowBytes === 0 || rowBytes > shortRowBytes) return copyLazy(all, this.numbers(start, end), into)
      for (let done = 0; done < bytes.length;) {
        const first = numberAt(start + done / rowBytes)
        const count = Math.min(last + 1 - first, all.blockRows, Math.floor(blockBytes / rowBytes))
        const kept = this.#among(bytesOf(all.read(first, first + count).values), first, count)
        bytes.set(kept, done)
        done += kept.length
      }
    }
    return { ...denseRows(type, fill, recipe), copyFew: (places, into) => copyLazy(all, places.map(numberAt), into) }
  }

  /** The rows of the set within a block of `count` rows from `first` on. The next call overwrites them. */
  #among(block: Uint8Array, first: number, count: number): Uint8Array {
    room ??= Segment.create(3 * blockBytes, 'subset').allocate('uint8', 3 * blockBytes)
    const [last, rowBytes, at] = [first + count - 1, block.length / count, room.byteOffset]
    const bits = new Uint32Array(room.buffer, at + 2.5 * blockBytes, (last >> 5) - (first >> 5) + 1)
    bits.set(this.bits.subarray(first >> 5, (last >> 5) + 1))
    bits[0] &= -1 << (first & 31)
    bits[bits.length - 1] &= -1 >>> (31 - (last & 31))
    room.set(block)
    const end = exportsOn(room).gatherMarked(at - (first & 31) * rowBytes, bits.byteOffset, bits.length, rowBytes, at + blockBytes)
    return room.subarray(blockBytes, end - at)
  }
}

/** Adds the bits in pairs, then in fours, and then in bytes. */
function countBits(word: number): number {
  const pairs = (word - ((word >>> 1) & 0x55555555)) | 0
  const fours = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333)
  return Math.imul((fours + (fours >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24
}
