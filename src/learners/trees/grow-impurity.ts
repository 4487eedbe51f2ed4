import type { Growth, GrowthKernels, ImpurityLimits } from '../../kernels/impurity.ts'
import type { CodedRows } from './coded-rows.ts'
import type { Tree } from './tree.ts'

/** A tree by Gini impurity, or squared error, down to the last row. */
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

/** A tree on the rows that count by `growth.weights`. Its leaves hold what each class weighs there, or the mean less `rows.origin[0]`. */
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
    threshold: rows.lowest instanceof Float64Array ? thresholds.slice() : Float32Array.from(thresholds),
    children: nodes.slice(3 * capacity, 3 * capacity + 2 * inner),
    leaves: classes > 0 ? held : held.map((value) => value / unit),
    outputs,
  }
}

/** The tree with shares of the classes in place of what they weigh. */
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
