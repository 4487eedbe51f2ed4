import type { F64 } from '../../../base/memory/dtype.ts'
import { groupScores, suitsGroups } from './group-scores.ts'
import { decodeTrees, encodeTree, leafOf, type Tree, treesIn } from './tree.ts'
import { TreeBytes } from './tree-bytes.ts'
import type { State } from '../../../engine/roles/role.ts'

/** An ensemble that predicts the mean of its trees. */
export interface Forest {
  readonly trees: readonly Tree[]
  /** The sum over the trees of each column's relative importance. */
  readonly importances: Float64Array
  /** An offset for predicted values (default: 0). It keeps the float32 leaves precise for targets far from 0. */
  readonly centre?: number
  /** The out-of-bag error, if it was requested. */
  readonly error?: number
}

/** Means of the trees for every row of `x` `[n, d]`: `[n, outputs]`. */
export function forestMeans({ trees, centre = 0 }: Pick<Forest, 'trees' | 'centre'>, x: ArrayLike<number>, d: number): Float64Array {
  const means = sumsOf(trees, x, d)
  for (let at = 0; at < means.length; at++) means[at] = centre + means[at] / trees.length
  return means
}

function sumsOf(trees: readonly Tree[], x: ArrayLike<number>, d: number): Float64Array {
  const [rows, outputs] = [x.length / d, trees[0]?.outputs ?? 1]
  if (suitsGroups(trees, rows, d)) return groupScores(trees, new Float64Array(outputs), x, d)
  const sums = new Float64Array(rows * outputs)
  for (const tree of trees) addAnswers(tree, x, d, sums)
  return sums
}

/** Adds a tree's prediction for every row of `x` `[n, d]` to `into` `[n, outputs]`. */
export function addAnswers(tree: Tree, x: ArrayLike<number>, d: number, into: Float64Array, counts?: (row: number) => boolean): void {
  const { leaves, outputs } = tree
  for (let row = 0, at = 0; at < into.length; row++, at += outputs) {
    if (counts && !counts(row)) continue
    const leaf = leafOf(tree, x, row * d) * outputs
    for (let c = 0; c < outputs; c++) into[at + c] = into[at + c] + leaves[leaf + c]
  }
}

/** The forest in the learned state of a run. */
export function forestFrom(state: State): Forest {
  const { trees, importances, error, centre } = state
  return {
    // The result of a run has its own buffer, and may be too large for a quick copy.
    trees: (trees.values.byteLength === trees.values.buffer.byteLength ? treesIn : decodeTrees)(trees.values as Uint8Array),
    importances: importances.values as Float64Array,
    ...(error && { error: error.values[0] }),
    ...(centre && { centre: centre.values[0] }),
  }
}

/** A {@link Forest} during training. */
export class GrowingForest {
  readonly #trees = new TreeBytes()
  readonly #importances: F64
  /** The out-of-bag error of all trees, once it is known. */
  error: number | undefined
  centre: number

  /** @param before - The forest from which a run resumes */
  constructor(columns: number, before?: Forest) {
    this.#importances = before ? Float64Array.from(before.importances) : new Float64Array(columns)
    for (const tree of before?.trees ?? []) this.#trees.add(encodeTree(tree))
    this.error = before?.error
    this.centre = before?.centre ?? 0
  }

  /** Adds an encoded tree. @param gains - The impurity decrease of each column */
  add(tree: Uint8Array, gains: Float64Array, numLater = 0): void {
    this.#trees.add(tree, numLater)
    for (const [f, share] of sharesOfSum(gains).entries()) this.#importances[f] = this.#importances[f] + share
  }

  /** The forest as the learned state of a run. */
  get state(): State {
    return {
      trees: this.#trees.tensor,
      importances: { shape: [this.#importances.length], values: this.#importances },
      ...(this.error !== undefined && { error: { shape: [1], values: Float64Array.of(this.error) } }),
      ...(this.centre !== 0 && { centre: { shape: [1], values: Float64Array.of(this.centre) } }),
    }
  }
}

/** Divides the values by their sum. Returns zeros if the sum is 0. */
export function sharesOfSum(values: Float64Array): F64 {
  const sum = values.reduce((a, b) => a + b, 0)
  return Float64Array.from(values, (value) => (sum > 0 ? value / sum : 0))
}
