import type { I32 } from '../../base/memory/dtype.ts'
import { joinSparse, sparseFeatures } from '../sparse.ts'
import { copyLazy, sparseBlocks } from './blocks.ts'
import { denseRows, type LazyRows, lazyTensor } from './lazy-tensor.ts'

/** Words of `bits` between two entries of the index. */
const indexWords = 32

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
      for (let word = bits[at] | 0; word !== 0; word &= word - 1) size++
    }
    this.size = size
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
    const rows = denseRows(type, (start, end, into) => copyLazy(all, this.numbers(start, end, numbers), into), recipe)
    const numbers = new Int32Array(rows.blockRows)
    const numberAt = (place: number): number => this.numbers(place, place + 1, numbers)[0]
    return { ...rows, copyFew: (places, into) => copyLazy(all, places.map(numberAt), into) }
  }
}
