import type { Growth, GrowthKernels, ImpurityLimits } from '../../../base/kernels/impurity.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { CodedRows } from './coded-rows.ts'
import type { Tree } from './tree.ts'

/** The limits of a fully grown tree. */
export const wholeTree: Omit<ImpurityLimits, 'features'> = {
  criterion: 'gini',
  isRandom: false,
  depth: 1e9,
  leaves: 0,
  minSplit: 2,
  minLeaf: 1,
  minLeafWeight: 0,
  minDecrease: 0,
}

/**
 * Grows a tree with the row weights `growth.weights`. Its leaves hold the weight of each class, or the mean target minus `rows.origin[0]`.
 */
export function growTree(kernels: GrowthKernels, rows: CodedRows, classes: number, growth: Growth, limits: ImpurityLimits): Tree {
  const inner = kernels.grow(rows, rows.targets, classes, growth, limits)
  const outputs = Math.max(classes, 1)
  const { nodes, leaves } = growth
  const capacity = nodes.length / 5
  const thresholds = new Float64Array(nodes.buffer, nodes.byteOffset, inner)
  const held = leaves.slice(0, (inner + 1) * outputs)
  const unit = rows.origin[1]
  return {
    feature: nodes.slice(2 * capacity, 2 * capacity + inner),
    threshold: rows.lowest instanceof Float64Array ? thresholds.slice() : new Float32Array(thresholds),
    children: nodes.slice(3 * capacity, 3 * capacity + 2 * inner),
    leaves: classes > 0 ? held : held.map((value) => value / unit),
    outputs,
  }
}

/** Converts the class weights in a tree's leaves to probabilities. */
export function sharesOf(tree: Tree): Tree {
  const { outputs } = tree
  const leaves = tree.leaves.slice()
  for (let at = 0; at < leaves.length; at += outputs) {
    let sum = 0
    for (let c = 0; c < outputs; c++) sum += leaves[at + c]
    for (let c = 0; c < outputs; c++) leaves[at + c] = leaves[at + c] / sum
  }
  return { ...tree, leaves }
}

/** Replaces each leaf by a one-hot vector for its heaviest class. */
export function hard(tree: Tree): Tree {
  const { outputs } = tree
  const leaves = new Float32Array(tree.leaves.length)
  for (let at = 0; at < leaves.length; at += outputs) {
    const own = tree.leaves.subarray(at, at + outputs)
    leaves[at + own.indexOf(Math.max(...own))] = 1
  }
  return { ...tree, leaves }
}

/**
 * Samples as many rows as there are, with replacement and by their weights `w`, and writes their counts to `growth.weights`.
 * @param sums - A buffer for one number per row, in the segment of the kernels
 */
export function drawByWeight(
  kernels: GrowthKernels,
  w: Float64Array,
  sums: Float64Array,
  growth: Growth,
  seed: readonly [number, number],
): void {
  for (let i = 0, sum = 0; i < sums.length; i++) sums[i] = sum += w[i]
  kernels.seed(...seed)
  kernels.drawRows(sums.length, growth.weights, sums as F64)
}
