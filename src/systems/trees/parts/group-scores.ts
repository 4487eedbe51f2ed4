import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { borrowWorkbench } from '../../../data/metrics/workbench.ts'
import type { Tree } from './tree.ts'
import type { Values } from './value-kind.ts'

/** The rows that the kernel takes together. */
const groupRows = 64

/** Whether {@link groupScores} accepts the trees, and has enough work to repay its copies of them and of the rows. */
export function suitsGroups(trees: readonly Tree[], rows: number, d: number): boolean {
  if (rows < 16 || d > 16 * trees.length) return false
  const { BYTES_PER_ELEMENT } = trees[0].threshold
  return trees.every(({ threshold, leaves }) => threshold.BYTES_PER_ELEMENT === BYTES_PER_ELEMENT && leaves.length <= 16 * rows)
}

/**
 * The scores `[n, outputs]` of the rows `x` `[n, d]`. Each starts at its prior. Either all trees add to all scores, or they have one output,
 * and tree i adds to score i mod outputs.
 */
export function groupScores(trees: readonly Tree[], prior: Float64Array, x: ArrayLike<number>, d: number): Float64Array {
  const [rows, outputs, ofTree] = [x.length / d, prior.length, trees[0].outputs]
  const numGroups = Math.ceil(rows / groupRows)
  const { memory, close } = borrowWorkbench((allocate) => layOutGroups(trees, numGroups * groupRows, d, allocate))
  const { feature, threshold, children, leaves, sets, reached, open, addresses, values, categories, sums } = memory
  const { addTreeScores, writeCategories } = exportsOn(values)
  const isFloat64 = values instanceof Float64Array
  fillGroups(x, d, values)
  writeCategories(values.byteOffset, isFloat64, categories.length, categories.byteOffset)
  addresses.set(addressesOf(feature, threshold, children, leaves, sets.length > 0 ? sets : undefined, reached, open))
  const groups = [isFloat64, ...addressesOf(values, categories), numGroups, d, sums.byteOffset] as const
  const scores = new Float64Array(rows * outputs)
  for (let first = 0; first < outputs; first += ofTree) {
    for (let k = 0; k < ofTree; k++) fillColumn(sums, k, ofTree, prior[first + k])
    for (let t = first; t < trees.length; t += outputs / ofTree) {
      const tree = trees[t]
      feature.set(tree.feature)
      threshold.set(tree.threshold)
      children.set(tree.children)
      leaves.set(tree.leaves)
      if (tree.sets) sets.set(tree.sets)
      addTreeScores(addresses.byteOffset, tree.feature.length, ofTree, ...groups)
    }
    if (ofTree === outputs) scores.set(sums.subarray(0, scores.length))
    else for (let row = 0; row < rows; row++) scores[row * outputs + first] = sums[row]
  }
  close()
  return scores
}

function fillColumn(rows: Float64Array, column: number, width: number, value: number): void {
  for (let at = column; at < rows.length; at += width) rows[at] = value
}

function layOutGroups(trees: readonly Tree[], rows: number, d: number, allocate: Allocate) {
  const longest = (part: Exclude<keyof Tree, 'outputs'>): number => trees.reduce((most, tree) => Math.max(most, tree[part]?.length ?? 0), 0)
  const dtype = trees[0].threshold.BYTES_PER_ELEMENT === 8 ? 'float64' : 'float32'
  const [numInner, setWords] = [longest('feature'), longest('sets')]
  return {
    feature: allocate('int32', numInner, 'features'),
    threshold: allocate(dtype, numInner, 'thresholds'),
    children: allocate('int32', 2 * numInner, 'children'),
    leaves: allocate('float32', longest('leaves'), 'leaves'),
    sets: allocate('int32', setWords, 'sets of categories'),
    reached: allocate('int32', groupRows, 'nodes of rows'),
    open: allocate('int32', 2 * groupRows, 'rows without a leaf'),
    addresses: allocate('int32', 7, 'addresses of a tree'),
    values: allocate(dtype, rows * d, 'groups of rows'),
    categories: allocate('uint8', setWords > 0 ? rows * d : 0, 'categories of rows'),
    sums: allocate('float64', rows * trees[0].outputs, 'scores'),
  }
}

/** Copies the rows `[n, d]` to `[groups, d, 64]`. */
function fillGroups(x: ArrayLike<number>, d: number, groups: Values): void {
  for (let first = 0; first < x.length; first += groupRows * d)
    for (let column = 0, end = Math.min(x.length, first + groupRows * d); column < d; column++)
      for (let from = first + column, to = first + column * groupRows; from < end; from += d) groups[to++] = x[from]
}
