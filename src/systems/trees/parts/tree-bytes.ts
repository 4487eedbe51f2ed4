import type { U8 } from '../../../base/memory/dtype.ts'
import { appendOnlyBytes } from '../../../engine/roles/state-copy.ts'

/** A growing buffer of encoded trees. A run can save it at any time without encoding or copying the old trees again. */
export class TreeBytes {
  #bytes: U8 = appendOnlyBytes(2 ** 12)
  #length = 0

  add(tree: Uint8Array): void {
    const length = this.#length + tree.length
    if (length > this.#bytes.length) {
      const larger = appendOnlyBytes(2 * length)
      larger.set(this.#bytes.subarray(0, this.#length))
      this.#bytes = larger
    }
    this.#bytes.set(tree, this.#length)
    this.#length = length
  }

  get values(): U8 {
    return this.#bytes.subarray(0, this.#length)
  }
}
