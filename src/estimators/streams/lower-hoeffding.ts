/** A Hoeffding tree as an ONNX graph. A tree operator finds the leaf, and tables give the terms of its naive Bayes model. */
import type { HoeffdingModel } from '../../systems/streams/parts/hoeffding-model.ts'
import type { HoeffdingTree } from '../../systems/streams/parts/hoeffding-tree.ts'
import { categoryLimit, type LeafStatistics, unseenShare } from '../../systems/streams/parts/leaf-statistics.ts'
import { tests } from '../../systems/streams/parts/split-search.ts'
import { type Tree, TreeBuilder } from '../../systems/trees/parts/tree.ts'
import type { Graph, Lowered } from '../form.ts'
import { treeNodes } from '../trees/tree-nodes.ts'

/** The logarithm of 0. It is finite, because the tree operator adds it to other numbers. */
const impossible = -1e30

export function lowerHoeffding({ tree, statistics }: HoeffdingModel, graph: Graph): Lowered {
  const { onnx, x, classes, dtype } = graph
  const { emit } = onnx
  const integers = (values: readonly number[]): string => onnx.constant(values, [values.length], 'int64')
  const numbers = (values: readonly number[]): string => onnx.constant(values, [values.length], dtype)
  const table = (values: readonly number[], shape: readonly number[]): string =>
    onnx.stored(dtype === 'float32' ? Float32Array.from(values) : Float64Array.from(values), shape)

  // The outputs of a leaf are the logarithms of its class counts, and its row in the tables. Majority leaves share the empty row 0.
  const bayes: Float64Array[] = [new Float64Array(classes * statistics.stride)]
  const binary = binaryTree(tree, classes + 1, (leaf) => {
    const hasRows = (c: number): boolean => statistics.of(leaf)[c * statistics.stride] >= 2
    const counts = Array.from(tree.countsOf(leaf))
    const usesBayes = tree.collects(leaf) && tree.prefersBayes(leaf) && counts.some((_, c) => hasRows(c))
    const priors = counts.map((count, c) => (count > 0 && (!usesBayes || hasRows(c)) ? Math.log(count) : impossible))
    return [...priors, usesBayes ? bayes.push(statistics.of(leaf)) - 1 : 0]
  })
  const outputs = treeNodes([binary], graph, { outputs: classes + 1 })
  let scores = emit('Slice', [outputs, integers([0]), integers([classes]), integers([1])])
  if (bayes.length === 1) return { probabilities: emit('Softmax', [scores], { axis: 1 }) }
  const place = emit('Gather', [outputs, onnx.constant([classes], [], 'int64')], { axis: 1 })
  const row = emit('Cast', [place], { to: 7 })
  const all = Array.from(statistics.categories.keys())

  const numeric = all.filter((column) => statistics.categories[column] === 0)
  if (numeric.length > 0) {
    /** Looks up a term of each class and column, `[batch, classes, columns]`. */
    const term = (of: (n: number, mean: number, precision: number) => number): string => {
      const values = bayes.flatMap((records, at) =>
        Array.from({ length: classes * numeric.length }, (_, i) => {
          const p = Math.floor(i / numeric.length) * statistics.stride + statistics.starts[numeric[i % numeric.length]]
          return at === 0 ? 0 : of(records[p], records[p + 1], records[p + 2] > 0 ? (records[p] - 1) / records[p + 2] : 0)
        }),
      )
      return emit('Gather', [table(values, [bayes.length, classes, numeric.length]), row], { axis: 0 })
    }
    const values = emit('Unsqueeze', [emit('Gather', [x, integers(numeric)], { axis: 1 }), integers([1])])
    const apart = emit('Sub', [values, term((_, mean) => mean)])
    const scaled = emit('Mul', [apart, term((_n, _mean, precision) => Math.sqrt(precision / 2))])
    const peak = term((_n, _mean, precision) => (precision > 0 ? 0.5 * Math.log(precision / (2 * Math.PI)) : 0))
    const unseen = term((n, _mean, precision) => (precision > 0 ? 0 : Math.log(unseenShare(n))))
    const ofConstant = emit('Mul', [emit('Abs', [emit('Sign', [apart])]), unseen])
    const logs = emit('Add', [emit('Sub', [peak, emit('Mul', [scaled, scaled])]), ofConstant])
    const known = emit('Where', [emit('IsNaN', [apart]), numbers([0]), logs])
    scores = emit('Add', [scores, emit('ReduceSum', [known, integers([2])], { keepdims: 0 })])
  }

  for (const column of all.filter((each) => statistics.categories[each] > 0)) {
    const count = statistics.categories[column]
    const value = emit('Gather', [x, onnx.constant([column], [], 'int64')], { axis: 1 })
    const isCode = emit('And', [emit('GreaterOrEqual', [value, numbers([0])]), emit('Less', [value, numbers([categoryLimit])])])
    const code = emit('Cast', [emit('Where', [isCode, emit('Min', [value, numbers([count])]), numbers([count + 1])])], { to: 7 })
    const logs = bayes.flatMap((records, at) => categoryLogs(statistics, records, column).map((log) => (at === 0 ? 0 : log)))
    const position = emit('Add', [emit('Mul', [row, integers([count + 2])]), code])
    scores = emit('Add', [scores, emit('Gather', [table(logs, [bayes.length * (count + 2), classes]), position], { axis: 0 })])
  }
  return { probabilities: emit('Softmax', [scores], { axis: 1 }) }
}

/** log P(code | class), `[categories + 2, classes]`. The last two rows are for a new category and for a missing value. */
function categoryLogs({ classes, stride, starts, categories }: LeafStatistics, records: Float64Array, column: number): number[] {
  return Array.from({ length: (categories[column] + 2) * classes }, (_, at) => {
    const [code, p] = [Math.floor(at / classes), (at % classes) * stride + starts[column]]
    if (code > categories[column]) return 0
    const rows = code < categories[column] ? records[p + 1 + code] : 0
    return Math.log(rows > 0 ? rows / records[p] : unseenShare(records[p]))
  })
}

/** The same tree with two children per node. A node with more becomes a chain of tests, which ends in its child for missing values. */
function binaryTree(tree: HoeffdingTree, outputs: number, valuesOf: (leaf: number) => readonly number[]): Tree {
  const builder = new TreeBuilder(outputs, Float64Array)
  const setOf = (category: number): Int32Array => new Int32Array(8).map((_, word) => (word === category >> 5 ? 1 << (category & 31) : 0))
  const open = [{ node: 0, slot: -1 }]
  for (let next = open.pop(); next; next = open.pop()) {
    let { slot } = next
    const branches = tree.branchesOf(next.node)
    if (branches === undefined) {
      builder.join(slot, builder.leaf(...valuesOf(next.node)))
      continue
    }
    const { column, test, value, children, missing } = branches
    const last = test === tests.each ? missing : children[1]
    for (const [branch, node] of children.entries()) {
      if (node === last) continue
      const set = test === tests.atMost ? undefined : setOf(test === tests.each ? branch : value)
      builder.join(slot, builder.numInner)
      slot = builder.split(column, node === missing, value, set) + 1
      open.push({ node, slot: slot - 1 })
    }
    open.push({ node: last, slot })
  }
  return builder.tree()
}
