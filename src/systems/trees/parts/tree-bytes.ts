import type { U8 } from '../../../base/memory/dtype.ts'
import { appendOnlyBytes } from '../../../engine/roles/state-copy.ts'

/** A growing buffer of encoded trees. A run can save it at any time without encoding or copying the old trees again. */
export class TreeBytes {
  #bytes: U8 = appendOnlyBytes(2 ** 12)
  #length = 0

  /** @param numLater - The number of trees that will follow. Room for them saves copies, and takes no memory until it is used. */
  add(tree: Uint8Array, numLater = 0): void {
    const length = this.#length + tree.length
    if (length > this.#bytes.length) {
      const larger = appendOnlyBytes(2 * length + Math.min(2 ** 30, Math.ceil(1.1 * numLater * tree.length)))
      larger.set(this.#bytes.subarray(0, this.#length))
      this.#bytes = larger
    }
    // `set` would copy to shared memory byte by byte.
    Buffer.from(this.#bytes.buffer).fill(tree, this.#length, length)
    this.#length = length
  }

  /** The trees as an array of a state. */
  get tensor(): { readonly shape: readonly number[]; readonly values: U8 } {
    return { shape: [this.#length], values: this.#bytes.subarray(0, this.#length) }
  }
}
