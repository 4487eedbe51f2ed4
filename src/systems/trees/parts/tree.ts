/** Trees as flat arrays and as bytes. Messages, estimators and checkpoints all use this format. */

import type { U8 } from '../../../base/memory/dtype.ts'
import type { ValueKind } from './value-kind.ts'

/**
 * A decision tree, whose leaves have one number per output. A node with feature f sends a row left if x[f] ≤ threshold. Missing values
 * (NaN) go right, or left if the node stores ~f instead of f. A child ≥ 0 is an inner node, and ~c is leaf c.
 * A node that stores f + {@link ofCategories} is categorical. Its threshold is the index of the set of categories that go left.
 */
export interface Tree {
  readonly feature: Int32Array
  /** Float64 where float32 would make different values of the fitted rows equal. */
  readonly threshold: Float32Array | Float64Array
  /** `[inner, 2]` */
  readonly children: Int32Array
  /** `[leaves, outputs]` */
  readonly leaves: Float32Array
  readonly outputs: number
  /** Bit sets of the categories 0 to 254, `[sets, 8]`. */
  readonly sets?: Int32Array
}

/** Added to the feature of a categorical node. */
export const ofCategories = 2 ** 24

/** Whether a category is in a set. Returns undefined for a value that is not a category, which counts as missing. */
export function isInSet(sets: Int32Array, set: number, category: number): boolean | undefined {
  if (!(category >= 0 && category < 255)) return undefined
  return ((sets[8 * set + (category >> 5)] >> (category & 31)) & 1) === 1
}

/** The leaf of the row that starts at `x[at]`. Values are rounded to the precision of the thresholds, as they were during training. */
export function leafOf({ feature, threshold, children, sets }: Tree, x: ArrayLike<number>, at: number): number {
  const isFloat32 = threshold.BYTES_PER_ELEMENT === 4
  let node = feature.length === 0 ? -1 : 0
  while (node >= 0) {
    const f = feature[node]
    const limit = threshold[node]
    const column = f < 0 ? ~f : f
    let goesLeft: boolean
    if (column >= ofCategories) goesLeft = isInSet(sets as Int32Array, limit, x[at + column - ofCategories]) ?? f < 0
    else {
      const value = isFloat32 ? Math.fround(x[at + column]) : x[at + column]
      goesLeft = f < 0 ? !(value > limit) : value <= limit
    }
    node = children[2 * node + (goesLeft ? 0 : 1)]
  }
  return ~node
}

/** Builds a tree from nodes in any order. */
export class TreeBuilder {
  readonly #feature: number[] = []
  readonly #threshold: number[] = []
  readonly #children: number[] = []
  readonly #leaves: number[] = []
  readonly #sets: number[] = []
  readonly #outputs: number
  readonly #Kind: ValueKind

  /** @param Kind - The array type of the thresholds */
  constructor(outputs: number, Kind: ValueKind = Float32Array) {
    this.#outputs = outputs
    this.#Kind = Kind
  }

  /**
   * Adds an inner node. Returns the slot of its left child; the right one follows. @param set - A bit set of the categories that go left
   */
  split(feature: number, missingLeft: boolean, threshold: number, set?: Int32Array): number {
    const column = set ? feature + ofCategories : feature
    this.#feature.push(missingLeft ? ~column : column)
    this.#threshold.push(set ? this.#sets.length / 8 : threshold)
    if (set) this.#sets.push(...set)
    return this.#children.push(0, 0) - 2
  }

  /** Adds a leaf, and returns its child number for {@link join}. */
  leaf(...values: readonly number[]): number {
    return ~(this.#leaves.push(...values) / this.#outputs - 1)
  }

  /** Stores a child in a slot. The root has slot −1, which is ignored. */
  join(slot: number, child: number): void {
    if (slot >= 0) this.#children[slot] = child
  }

  get numInner(): number {
    return this.#feature.length
  }

  tree(): Tree {
    return {
      feature: Int32Array.from(this.#feature),
      threshold: this.#Kind.from(this.#threshold),
      children: Int32Array.from(this.#children),
      leaves: Float32Array.from(this.#leaves),
      outputs: this.#outputs,
      ...(this.#sets.length > 0 && { sets: Int32Array.from(this.#sets) }),
    }
  }
}

/** The third word of an encoded tree is outputs + `setsFrom` · sets. */
const setsFrom = 2 ** 16

/**
 * `[inner, leaves, outputs + 2¹⁶ · sets | features | thresholds | children | leaves | sets]`, little-endian: 12 + 16 · inner + 4 · leaves · outputs + 32 · sets
 * bytes. If the thresholds are float64, the second word is ~leaves, and there are 4 · inner bytes more.
 */
export function encodeTree({ feature, threshold, children, leaves, outputs, sets = new Int32Array() }: Tree): U8 {
  const inner = feature.length
  const limits = new Int32Array(threshold.slice().buffer)
  const words = new Int32Array(3 + 3 * inner + limits.length + leaves.length + sets.length)
  const numLeaves = leaves.length / outputs
  words.set([inner, threshold.BYTES_PER_ELEMENT === 4 ? numLeaves : ~numLeaves, outputs + (sets.length / 8) * setsFrom])
  words.set(feature, 3)
  words.set(limits, 3 + inner)
  words.set(children, 3 + inner + limits.length)
  new Float32Array(words.buffer).set(leaves, 3 + 3 * inner + limits.length)
  words.set(sets, words.length - sets.length)
  return new Uint8Array(words.buffer)
}

/** Decodes consecutive trees from a copy of the bytes. */
export function decodeTrees(bytes: Uint8Array): Tree[] {
  return treesIn(bytes.slice())
}

/** Like {@link decodeTrees}, but returns views on `bytes`, which the caller must own. */
export function treesIn({ buffer, byteOffset, byteLength }: Uint8Array): Tree[] {
  const words = new Int32Array(buffer, byteOffset, byteLength / 4)
  const floats = new Float32Array(buffer, byteOffset, byteLength / 4)
  const trees: Tree[] = []
  for (let at = 0; at < words.length;) {
    const [inner, said, held] = words.subarray(at, at + 3) as unknown as [number, number, number]
    const [numLeaves, size] = said < 0 ? [~said, 2] : [said, 1]
    const [outputs, numSets] = [held % setsFrom, Math.floor(held / setsFrom)]
    const nodes = at + 3
    const children = nodes + inner + size * inner
    const leaves = children + 2 * inner
    const sets = leaves + numLeaves * outputs
    at = sets + 8 * numSets
    trees.push({
      outputs,
      feature: words.subarray(nodes, nodes + inner),
      // Copy the thresholds, because a Float64Array must be aligned to 8 bytes.
      threshold: size === 2 ? new Float64Array(words.slice(nodes + inner, children).buffer) : floats.subarray(nodes + inner, children),
      children: words.subarray(children, leaves),
      leaves: floats.subarray(leaves, sets),
      ...(numSets > 0 && { sets: words.subarray(sets, at) }),
    })
  }
  return trees
}
