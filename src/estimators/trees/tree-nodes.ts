import { isInSet, ofCategories, type Tree } from '../../systems/trees/parts/tree.ts'
import { type Each, OnnxList } from '../../base/files/onnx-list.ts'
import type { Graph } from '../form.ts'
import { countsOf, requireOnnxSize } from './onnx-size.ts'
import { groupBy } from '../../base/group-by.ts'

/** How an ONNX graph combines the outputs of trees. */
export interface TreeSum {
  /** Number of output values per row. */
  readonly outputs: number
  /** The output that the first leaf value of tree t is added to (default: 0). */
  readonly outputOf?: (t: number) => number
  readonly aggregate?: 'SUM' | 'AVERAGE'
  /** The initial value of each output. */
  readonly base?: ArrayLike<number>
}

/**
 * Adds trees to an ONNX graph as one node. Returns the name of its output, `[batch, outputs]`, which has the dtype of the graph.
 * @throws {ConfigError} if the trees do not fit in an ONNX file
 */
export function treeNodes(trees: readonly Tree[], graph: Graph, { outputs, outputOf = () => 0, aggregate = 'SUM', base }: TreeSum): string {
  const { onnx, dtype } = graph
  const isExact = dtype === 'float64' && trees.some(({ threshold }) => threshold instanceof Float64Array)
  requireOnnxSize(trees, isExact ? 8 : 4)
  // Trees with float32 thresholds compare float32 values, so float64 rows are cast first.
  const rows = dtype === 'float32' || isExact ? graph.x : onnx.emit('Cast', [graph.x], { to: 1 })
  const { x, columnOf } = withSets(trees, { ...graph, x: rows, dtype: isExact ? 'float64' : 'float32' })
  /** A value for every inner node, then for every leaf, of each tree. */
  const ofNodes =
    <Value>(inner: (tree: Tree, node: number, t: number) => Value, leaf: (node: number, t: number) => Value): Each<Value> =>
    (take) => {
      for (const [t, tree] of trees.entries()) {
        const first = tree.feature.length
        for (let node = 0; node < first; node++) take(inner(tree, node, t))
        const end = first + tree.leaves.length / tree.outputs
        for (let node = first; node < end; node++) take(leaf(node, t))
      }
    }
  /** A value for every number in the leaves. */
  const ofWeights =
    (value: (tree: Tree, at: number, t: number) => number): Each<number> =>
    (take) => {
      for (const [t, tree] of trees.entries()) for (let at = 0; at < tree.leaves.length; at++) take(value(tree, at, t))
    }
  const none = (): number => 0
  const ints = (inner: (tree: Tree, node: number, t: number) => number, leaf: (node: number, t: number) => number = none): OnnxList =>
    OnnxList.ints(ofNodes(inner, leaf))
  const targets = (value: (tree: Tree, at: number, t: number) => number): OnnxList => OnnxList.ints(ofWeights(value))
  // A set test reads a column that is 1 for members and has the threshold ½. Members go left, so the left child is the false branch.
  const child = (tree: Tree, node: number, isTrue: boolean): number => {
    const found = tree.children[2 * node + (isTrue === asksSet(tree, node) ? 1 : 0)]
    return found < 0 ? tree.feature.length + ~found : found
  }
  const limits = ofNodes((tree, node) => {
    if (asksSet(tree, node)) return 0.5
    return isExact ? tree.threshold[node] : float32UpTo(tree.threshold[node])
  }, none)
  const weights = ofWeights(({ leaves }, at) => leaves[at])
  const [nodeCount, weightCount] = countsOf(trees)
  const attributes = {
    n_targets: outputs,
    aggregate_function: aggregate,
    nodes_modes: OnnxList.strings(
      ofNodes(
        () => 'BRANCH_LEQ',
        () => 'LEAF',
      ),
    ),
    nodes_treeids: ints(
      (_tree, _node, t) => t,
      (_node, t) => t,
    ),
    nodes_nodeids: ints(
      (_tree, node) => node,
      (node) => node,
    ),
    nodes_featureids: ints((tree, node) => (asksSet(tree, node) ? columnOf(tree, node) : columnAt(tree, node))),
    nodes_truenodeids: ints((tree, node) => child(tree, node, true)),
    nodes_falsenodeids: ints((tree, node) => child(tree, node, false)),
    nodes_missing_value_tracks_true: ints((tree, node) => (tree.feature[node] < 0 && !asksSet(tree, node) ? 1 : 0)),
    target_treeids: targets((_tree, _at, t) => t),
    target_nodeids: targets((tree, at) => tree.feature.length + Math.floor(at / tree.outputs)),
    target_ids: targets((tree, at, t) => outputOf(t) + (at % tree.outputs)),
    // ONNX Runtime accepts float64 rows only if the thresholds and weights are float64 tensors.
    ...(isExact
      ? {
          nodes_values_as_tensor: { doubles: collected(limits, nodeCount) },
          target_weights_as_tensor: { doubles: collected(weights, weightCount) },
        }
      : { nodes_values: OnnxList.floats(limits, nodeCount), target_weights: OnnxList.floats(weights, weightCount) }),
    ...(base && dtype === 'float32' && { base_values: { floats: Array.from(base) } }),
  }
  const sums = onnx.emit('TreeEnsembleRegressor', [x], attributes, 'ai.onnx.ml')
  if (dtype === 'float32') return sums
  // The tree operator always outputs float32.
  const exact = onnx.emit('Cast', [sums], { to: 11 })
  return base ? onnx.emit('Add', [exact, onnx.constant(Array.from(base), [base.length], dtype)]) : exact
}

/** The column that a node tests. For a set test, it is offset by `ofCategories`. */
function columnAt({ feature }: Tree, node: number): number {
  const f = feature[node]
  return f < 0 ? ~f : f
}

/** Whether a node tests if a category is in a set. */
const asksSet = (tree: Tree, node: number): boolean => columnAt(tree, node) >= ofCategories

/** The values as an array. */
function collected(each: Each<number>, count: number): Float64Array {
  const values = new Float64Array(count)
  let at = 0
  each((value) => {
    values[at++] = value
  })
  return values
}

/** The largest float32 value that is at most x. Every float32 value compares the same with it as with x. */
function float32UpTo(x: number): number {
  const near = Math.fround(x)
  if (!(near > x)) return near
  const words = new Int32Array(Float32Array.of(near).buffer)
  words[0] += near > 0 ? -1 : 1
  return new Float32Array(words.buffer)[0]
}

/** Adds the centre that the leaf values are relative to. */
export function centred(values: string, centre: number | undefined, { onnx, dtype }: Graph): string {
  return centre ? onnx.emit('Add', [values, onnx.constant([centre], [1], dtype)]) : values
}

/** Extends the rows by one column for each node that tests a set of categories. The column is 1 for members of the set, and 0 otherwise. */
function withSets(
  trees: readonly Tree[],
  { onnx, x, dtype, width }: Graph,
): { readonly x: string; readonly columnOf: (tree: Tree, node: number) => number } {
  const tests: (readonly [Tree, number])[] = []
  for (const tree of trees) for (let node = 0; node < tree.feature.length; node++) if (asksSet(tree, node)) tests.push([tree, node])
  const columns = new Map<Tree, Map<number, number>>()
  const parts = [x]
  let next = width
  const number = (value: number): string => onnx.constant([value], [1], dtype)
  for (const nodes of groupBy(tests, (test) => columnAt(...test))) {
    const feature = columnAt(...nodes[0]) - ofCategories
    for (const [tree, node] of nodes) {
      if (!columns.has(tree)) columns.set(tree, new Map())
      columns.get(tree)!.set(node, next++)
    }
    const table = new (dtype === 'float64' ? Float64Array : Float32Array)(256 * nodes.length)
    for (let category = 0; category < 256; category++)
      for (const [at, [tree, node]] of nodes.entries())
        table[category * nodes.length + at] = Number(isInSet(tree.sets!, tree.threshold[node], category) ?? tree.feature[node] < 0)
    const values = onnx.emit('Gather', [x, onnx.constant([feature], [], 'int64')], { axis: 1 })
    // Missing values and other values that are not categories use the last row of the table.
    const isLow = onnx.emit('GreaterOrEqual', [values, number(0)])
    const isHigh = onnx.emit('Less', [values, number(255)])
    const isOne = onnx.emit('And', [isLow, isHigh])
    const known = onnx.emit('Where', [isOne, values, number(255)])
    const row = onnx.emit('Cast', [known], { to: 7 })
    parts.push(onnx.emit('Gather', [onnx.stored(table, [256, nodes.length]), row], { axis: 0 }))
  }
  const all = parts.length === 1 ? x : onnx.emit('Concat', parts, { axis: 1 })
  return { x: all, columnOf: (tree, node) => columns.get(tree)!.get(node)! }
}
