import { recordBytes, treeOffset } from '../../../base/kernels/pair-grower.ts'
import type { F64, U8 } from '../../../base/memory/dtype.ts'
import { upTo } from '../../../base/up-to.ts'
import { ofCategories } from './tree.ts'

/** The records that the kernels write for the trees of a round. */
export class TreeRecords {
  readonly #records: readonly { readonly head: Uint32Array; readonly gains: F64; readonly tree: Int32Array }[]

  constructor(bytes: U8, outputs: number, maxLeaves: number) {
    const [size, offset] = [recordBytes(maxLeaves), treeOffset(maxLeaves)]
    this.#records = upTo(outputs).map((k) => {
      const { buffer, byteOffset: at } = bytes.subarray(k * size)
      const tree = new Int32Array(buffer, at + offset, (size - offset) / 4)
      return { head: new Uint32Array(buffer, at, 1), gains: new Float64Array(buffer, at + 8, maxLeaves), tree }
    })
  }

  addressOf(k: number): number {
    return this.#records[k].head.byteOffset
  }

  /** Adds the gain of each split to its column, and returns views on the encoded trees. */
  read(ofColumns: F64): Uint8Array[] {
    return this.#records.map(({ head, gains, tree }) => {
      for (let i = 0; i < tree[0]; i++) ofColumns[Math.max(tree[3 + i], ~tree[3 + i]) % ofCategories] += gains[i]
      return new Uint8Array(tree.buffer, tree.byteOffset, head[0])
    })
  }
}
