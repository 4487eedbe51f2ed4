import { permutation, type Rng } from '../../../base/rng.ts'
import { upTo } from '../../../base/up-to.ts'
import { sharesOf } from './shares.ts'
import { ratingStep } from './factors.ts'
import type { Ratings } from './ratings.ts'

/** The random stream that permutes the items. */
const itemStream = 2

/** The numbers that stay the same during an epoch of SGD. */
interface Step {
  readonly factors: number
  readonly rate: number
  readonly decay: number
}

/** One worker's ratings, divided by item into blocks. All workers have the same items in a block, and all blocks about as many ratings. */
export class RatingBlocks {
  /** The items of each block. Items without a rating are in none. */
  readonly items: readonly Int32Array[]
  readonly #ratings: Ratings
  /** For each block, the indices of this worker's ratings. */
  readonly #indices: readonly Int32Array[]
  /** For each rating, the position of its item in the block. */
  readonly #positions: Int32Array
  readonly #shuffled: Int32Array

  constructor(ratings: Ratings, count: number, seed: number) {
    const { items, ofItem, starts, user } = ratings
    const order = permutation(seed, itemStream, items).filter((item) => ofItem[item] > 0)
    const before = new Int32Array(order.length + 1)
    for (const [at, item] of order.entries()) before[at + 1] = before[at] + ofItem[item]
    this.items = sharesOf(before, count).map(({ start, end }) => order.subarray(start, end))
    this.#positions = new Int32Array(user.length)
    const blockOf = new Int32Array(user.length)
    for (const [block, own] of this.items.entries())
      for (const [position, item] of own.entries()) {
        this.#positions.fill(position, starts[item], starts[item + 1])
        blockOf.fill(block, starts[item], starts[item + 1])
      }
    const all = Int32Array.from(upTo(user.length))
    this.#indices = this.items.map((_, block) => all.filter((n) => blockOf[n] === block))
    this.#shuffled = new Int32Array(Math.max(...this.#indices.map(({ length }) => length)))
    this.#ratings = ratings
  }

  /** The number of this worker's ratings in a block. */
  sizeOf(block: number): number {
    return this.#indices[block].length
  }

  /**
   * Takes an SGD step on each rating of a block, in random order.
   * @param items - The factors of the block's items
   * @returns the weighted sum of the squared errors, each before its step
   */
  learn(block: number, users: Float32Array, items: Float32Array, { factors: f, rate, decay }: Step, random: Rng): number {
    const { user, value, weight, mean } = this.#ratings
    const positions = this.#positions
    const order = this.#shuffled.subarray(0, this.sizeOf(block))
    order.set(this.#indices[block])
    random.shuffle(order)
    let squares = 0
    for (let at = 0; at < order.length; at++) {
      const n = order[at]
      squares += ratingStep(users, user[n] * (f + 1), items, positions[n] * (f + 1), f, value[n] - mean, weight?.[n] ?? 1, rate, decay)
    }
    return squares
  }
}
