import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { borrowWorkbench } from '../../../data/metrics/workbench.ts'
import type { Tree } from './tree.ts'

/** The rows that the kernel takes together. */
const groupRows = 64

/** Whether {@link groupScores} accepts the trees, and has enough work to repay its copies of them and of the rows. */
export function suitsGroups(trees: readonly Tree[], rows: number, d: number): boolean {
  return rows >= 16 && d <= 16 * trees.length && trees.every(({ threshold }) => threshold.BYTES_PER_ELEMENT === 4)
}

/** The scores `[n, outputs]` of the rows `x` `[n, d]`. Each starts at its prior, and tree i adds to score i mod outputs. */
export function groupScores(trees: readonly Tree[], prior: Float64Array, x: ArrayLike<number>, d: number): Float64Array {
  const [rows, outputs] = [x.length / d, prior.length]
  const numGroups = Math.ceil(rows / groupRows)
  const longest = (part: Exclude<keyof Tree, 'outputs'>): number => trees.reduce((most, tree) => Math.max(most, tree[part]?.length ?? 0), 0)
  const { memory, close } = borrowWorkbench((allocate) => ({
    feature: allocate('int32', longest('feature'), 'features'),
    threshold: allocate('float32', longest('threshold'), 'thresholds'),
    children: allocate('int32', longest('children'), 'children'),
    leaves: allocate('float32', longest('leaves'), 'leaves'),
    sets: allocate('int32', longest('sets'), 'sets of categories'),
    stack: allocate('uint8', 16 * (groupRows + 1), 'open nodes'),
    groups: allocate('float32', numGroups * groupRows * d, 'groups of rows'),
    sums: allocate('float64', numGroups * groupRows, 'scores'),
  }))
  const { feature, threshold, children, leaves, sets, stack, groups, sums } = memory
  for (let row = 0; row < rows; row++) {
    const first = (row - (row % groupRows)) * d + (row % groupRows)
    for (let column = 0; column < d; column++) groups[first + column * groupRows] = x[row * d + column]
  }
  const { addTreeScores } = exportsOn(groups)
  const addresses = addressesOf(feature, threshold, children, leaves, sets, stack, groups)
  const scores = new Float64Array(rows * outputs)
  for (let k = 0; k < outputs; k++) {
    sums.fill(prior[k])
    for (let t = k; t < trees.length; t += outputs) {
      const tree = trees[t]
      feature.set(tree.feature)
      threshold.set(tree.threshold)
      children.set(tree.children)
      leaves.set(tree.leaves)
      if (tree.sets) sets.set(tree.sets)
      addTreeScores(...addresses, numGroups, d, tree.feature.length === 0 ? -1 : 0, sums.byteOffset)
    }
    for (let row = 0; row < rows; row++) scores[row * outputs + k] = sums[row]
  }
  close()
  return scores
}
