import type { Criterion } from '../../../base/kernels/impurity.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { type Tree, TreeBuilder } from './tree.ts'
import { sumOf } from '../../../base/sums.ts'

/** The impurity of a node times its weight, up to a term that does not depend on the splits. */
const costs: Readonly<Record<Criterion, (sums: Float64Array) => number>> = {
  gini: (of) => sumOf(of) - of.reduce((sum, each) => sum + each ** 2, 0) / sumOf(of),
  entropy: (of) => of.reduce((sum, each) => (each > 0 ? sum - each * Math.log2(each / sumOf(of)) : sum), 0),
  squared_error: ([weight, sum]) => -(sum ** 2) / weight,
  poisson: ([weight, sum]) => (sum > 0 ? -sum * Math.log(sum / weight) : 0),
}

/**
 * Cost-complexity pruning. Returns the smallest subtree that minimises impurity + α · leaves, and the gain of each column.
 * @param held - The class weights of each leaf `[leaves, classes]`, or its total weight `[leaves]` for a regression
 * @see Breiman, Friedman, Olshen, Stone, Classification and regression trees, 1984, 3.3
 */
export function pruneTree(
  tree: Tree,
  held: ArrayLike<number>,
  { criterion, alpha, columns }: { readonly criterion: Criterion; readonly alpha: number; readonly columns: number },
): { readonly tree: Tree; readonly gains: F64 } {
  const { feature, threshold, children, leaves, outputs } = tree
  const areValues = criterion === 'squared_error' || criterion === 'poisson'
  const costOf = costs[criterion]
  // Subtract an origin, because squares of values far from 0 would lose the differences between leaves.
  const origin = criterion === 'squared_error' ? leaves[0] : 0
  const ofLeaf = (leaf: number): Float64Array => {
    if (!areValues) return Float64Array.from({ length: outputs }, (_, c) => held[leaf * outputs + c])
    return Float64Array.of(held[leaf], held[leaf] * (leaves[leaf] - origin))
  }
  const inner = feature.length
  const sums: Float64Array[] = []
  const total = new Float64Array(areValues ? 2 : outputs)
  for (let leaf = 0; leaf <= inner; leaf++) for (const [i, each] of ofLeaf(leaf).entries()) total[i] = total[i] + each
  const leafCost = alpha * (areValues ? total[0] : sumOf(total))

  // Parents come before their children.
  const order = inner > 0 ? [0] : []
  for (let at = 0; at < order.length; at++) order.push(...childrenOf(order[at]).filter((child) => child >= 0))
  const least = new Float64Array(inner)
  const isLeaf = new Uint8Array(inner)
  const sumsOf = (child: number): Float64Array => (child < 0 ? ofLeaf(~child) : sums[child])
  const leastOf = (child: number): number => (child < 0 ? costOf(sumsOf(child)) + leafCost : least[child])
  for (const node of order.toReversed()) {
    const [left, right] = childrenOf(node)
    const other = sumsOf(right)
    sums[node] = sumsOf(left).map((each, i) => each + other[i])
    const [asLeaf, asTree] = [costOf(sumsOf(node)) + leafCost, leastOf(left) + leastOf(right)]
    isLeaf[node] = asLeaf <= asTree ? 1 : 0
    least[node] = Math.min(asLeaf, asTree)
  }

  const gains = new Float64Array(columns)
  const kept = new TreeBuilder(outputs, threshold instanceof Float64Array ? Float64Array : Float32Array)
  const open: (readonly [child: number, slot: number])[] = [[inner > 0 ? 0 : ~0, -1]]
  for (let next = open.pop(); next; next = open.pop()) {
    const [node, slot] = next
    if (node < 0 || isLeaf[node]) {
      const [weight, sum] = sumsOf(node) as unknown as [number, number]
      kept.join(slot, kept.leaf(...(areValues ? [node < 0 ? leaves[~node] : origin + sum / weight] : sumsOf(node))))
      continue
    }
    const [left, right] = childrenOf(node)
    const f = feature[node]
    const column = f < 0 ? ~f : f
    gains[column] = gains[column] + costOf(sumsOf(node)) - costOf(sumsOf(left)) - costOf(sumsOf(right))
    const number = kept.numInner
    const first = kept.split(column, f < 0, threshold[node])
    kept.join(slot, number)
    open.push([right, first + 1], [left, first])
  }
  return { tree: kept.tree(), gains }

  function childrenOf(node: number): readonly [number, number] {
    return [children[2 * node], children[2 * node + 1]]
  }
}
