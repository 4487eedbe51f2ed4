import { grouped } from '../base/text/format.ts'
import { arrayConstructor, type ArrayOf, bytesPerElement, type DType } from '../base/memory/dtype.ts'
import { machineMemory, requireRowMemory } from '../base/memory/machine.ts'

/** Arrays above this size check the free memory before they grow. */
const largeBytes = 2 ** 26
/** Arrays up to this size are cheap to copy, so `toArray` always trims them. */
const keptBytes = 2 ** 20

/** A typed array that doubles its capacity as values are appended. Readers use it if the number of rows is not known in advance. */
export class GrowableArray<D extends DType> {
  readonly dtype: D
  #values: ArrayOf[D]
  #length = 0

  constructor(dtype: D, capacity = 1024) {
    this.dtype = dtype
    this.#values = new (arrayConstructor(dtype))(capacity) as ArrayOf[D]
  }

  get length(): number {
    return this.#length
  }

  /** Appends one value. */
  push(value: number): void {
    if (this.#length === this.#values.length) this.#grow(this.#length + 1)
    this.#values[this.#length++] = value
  }

  /** Appends all elements of an array. */
  append(values: ArrayLike<number>): void {
    if (this.#length + values.length > this.#values.length) this.#grow(this.#length + values.length)
    this.#values.set(values, this.#length)
    this.#length += values.length
  }

  /** Removes the values from index `length` on. */
  truncate(length: number): void {
    this.#length = Math.min(this.#length, length)
  }

  /** A view of the values so far. The next `push` may move the values to a new buffer. */
  view(): ArrayOf[D] {
    return this.#values.subarray(0, this.#length) as ArrayOf[D]
  }

  /** Returns an array of exactly the appended values. A nearly full buffer is not copied, because its untouched rest uses no memory. */
  toArray(): ArrayOf[D] {
    if (this.#length === this.#values.length) return this.#values
    if (this.#values.byteLength > keptBytes && this.#length > 0.9 * this.#values.length) return this.view()
    return this.#values.slice(0, this.#length) as ArrayOf[D]
  }

  /** @throws {MemoryError} if there is not enough memory to grow by a quarter */
  #grow(least: number): void {
    const size = bytesPerElement(this.dtype)
    let length = Math.max(least, this.#values.length * 2, 16)
    if (length * size > largeBytes && length * size > machineMemory().freeBytes) {
      length = Math.max(least, Math.ceil(this.#values.length * 1.25))
      requireRowMemory(length * size, `a file of more than ${grouped(this.#length)} values`)
    }
    const grown = new (arrayConstructor(this.dtype))(length) as ArrayOf[D]
    grown.set(this.#values.subarray(0, this.#length))
    this.#values = grown
  }
}
