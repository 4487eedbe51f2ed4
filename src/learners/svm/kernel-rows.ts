import type { Task } from '../../train/roles/role.ts'
import type { KernelValues } from './kernel.ts'

/** Bytes that rows of one matrix may take, as scikit-learn has it. */
const cacheBytes = 200 * 2 ** 20

/** Rows of the matrix K, made when they are asked for. Those that were asked for last are kept, as many as fit: memory grows with the number of points, not with its square. */
export class KernelRows {
  readonly points: number
  readonly #make: (numbers: Int32Array) => Task<KernelValues>
  readonly #mostBytes: number
  /** In the order of their last use. */
  readonly #kept = new Map<number, KernelValues>()

  /** @param make - `[numbers, points]`: rows of K */
  constructor(points: number, make: (numbers: Int32Array) => Task<KernelValues>, mostBytes = cacheBytes) {
    this.points = points
    this.#make = make
    this.#mostBytes = mostBytes
  }

  /** Some rows of K, `[points]` each, until others are asked for. */
  *of(numbers: Int32Array): Task<readonly KernelValues[]> {
    const missing = numbers.filter((number) => !this.#kept.has(number))
    for (const number of numbers) {
      const row = this.#kept.get(number)
      if (!row) continue
      this.#kept.delete(number)
      this.#kept.set(number, row)
    }
    const made = missing.length > 0 ? yield* this.#make(missing) : new Float32Array(0)
    for (const [i, number] of missing.entries()) {
      this.#kept.set(number, this.#store(made.subarray(i * this.points, (i + 1) * this.points), numbers.length))
    }
    return Array.from(numbers, (number) => this.#kept.get(number)!)
  }

  /** Copies a row to new memory while there is room, then over the row whose last use is longest ago. @param asked - Rows that are asked for now, which stay */
  #store(made: KernelValues, asked: number): KernelValues {
    const capacity = Math.floor(this.#mostBytes / made.byteLength)
    if (this.#kept.size < Math.max(asked, capacity)) return made.slice()
    const [oldest, row] = this.#kept.entries().next().value!
    this.#kept.delete(oldest)
    row.set(made)
    return row
  }
}
