import { Segment } from '../memory/segment.ts'
import { exportsFor } from './load.ts'

export const numLanes = 8
/** The number of different n-grams, and of those that a kernel gets at once. */
const [mostGrams, chunkGrams] = [2 ** 16, 2 ** 12]
const tileGrams = 256

/** Computes with the weights of eight models at once, so that they share each access to memory. */
class GramLanes {
  readonly #segment = Segment.create(8 * numLanes * (mostGrams + 8) + 4 * chunkGrams, 'n-grams')
  readonly #wasm = exportsFor(this.#segment)
  readonly #table = this.#segment.allocate('float64', numLanes * mostGrams)
  readonly #chunk = this.#segment.allocate('int32', chunkGrams + 1)
  /** The result of {@link sum}, and the factors for {@link add}. */
  readonly values = this.#segment.allocate('float64', numLanes)

  /** Sets the weights of each lane. A lane without weights gets zeros. */
  load(lanes: readonly (Float64Array | undefined)[], numGrams: number): void {
    const table = this.#table.fill(0, 0, numLanes * numGrams)
    // All lanes fill a few rows before the next ones, so that those rows stay in the cache.
    for (let first = 0; first < numGrams; first += tileGrams) {
      const end = Math.min(numGrams, first + tileGrams)
      for (const [lane, weights] of lanes.entries())
        for (let at = first; weights && at < end; at++) table[numLanes * at + lane] = weights[at]
    }
  }

  weightsOf(lane: number, numGrams: number): Float64Array {
    const weights = new Float64Array(numGrams)
    for (let at = 0; at < numGrams; at++) weights[at] = this.#table[numLanes * at + lane]
    return weights
  }

  /** Sums the weights of some n-grams, in their order. */
  sum(grams: Int32Array): void {
    for (let lane = 0; lane < numLanes; lane++) this.values[lane] = 0
    this.#run(this.#wasm.sumGramLanes, grams)
  }

  /** Adds {@link values}, times the weight in the last lane, to the weights of some n-grams. */
  add(grams: Int32Array): void {
    this.#run(this.#wasm.addGramLanes, grams)
  }

  #run(kernel: (table: number, grams: number, count: number, values: number) => void, grams: Int32Array): void {
    for (let first = 0; first < grams.length; first += chunkGrams) {
      const some = grams.length > chunkGrams ? grams.subarray(first, first + chunkGrams) : grams
      // V8 copies quickly into shared memory only if both sides have the same alignment.
      const skipped = some.byteOffset % 8
      this.#chunk.set(some, skipped / 4)
      kernel(this.#table.byteOffset, this.#chunk.byteOffset + skipped, some.length, this.values.byteOffset)
    }
  }
}

let shared: GramLanes | undefined

/** The lanes of this thread. The next caller overwrites their weights. */
export function gramLanes(): GramLanes {
  shared ??= new GramLanes()
  return shared
}
