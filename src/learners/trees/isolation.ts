import { growthKernels } from '../../kernels/impurity.ts'
import { Segment } from '../../memory/segment.ts'
import { rng, word } from '../../rng.ts'
import type { Allocate } from '../../memory/allocate.ts'
import type { RoleShape, Site } from '../../train/roles/role.ts'
import { type CodedRows, codeRows, layOutCodes, layOutGrowth } from './coded-rows.ts'
import { growTree, wholeTree } from './grow-impurity.ts'
import type { Growth } from '../../kernels/impurity.ts'
import { leafOf, type Tree } from './tree.ts'
import { valueKindOf, type Values } from './value-kind.ts'
import { upTo } from '../../up-to.ts'

/** Splits that it takes on average to be alone among n rows: those of an unsuccessful search in a binary tree. */
export function meanPath(n: number): number {
  if (n <= 2) return n <= 1 ? 0 : 1
  return 2 * (Math.log(n - 1) + 0.5772156649015329) - (2 * (n - 1)) / n
}

/**
 * 2^(−h/c) of mean paths h, c that of as many rows as a tree has seen: near 1 for rows that are soon alone. Leaves hold float32, so c is rounded alike: rows that
 * no tree can split have a score of exactly ½.
 */
export function anomalyScores(paths: Float64Array, samples: number): Float64Array {
  const c = Math.fround(meanPath(samples))
  return paths.map((path) => (c > 0 ? 2 ** (-path / c) : 0.5))
}

/** Where a rank grows trees of a few rows. */
export interface IsolationMemory {
  readonly rows: CodedRows
  readonly growth: Growth
}

export function layOutIsolation(samples: number, shape: Pick<RoleShape, 'width' | 'featureDtype'>, allocate: Allocate): IsolationMemory {
  const values = { ...shape, classes: 0 }
  return { rows: layOutCodes(samples, values, allocate), growth: layOutGrowth(samples, 0, values, allocate) }
}

/** Of the random numbers that trees are grown with. */
const treeStream = 11

/** Grows tree t, a function of its number alone, on `samples` rows: columns and thresholds are drawn until every row is alone, or deep enough. */
export function openIsolation(site: Site<IsolationMemory>, samples: number, columns: number): (t: number) => Tree {
  const { data, memory, rows: n, width: d, seed } = site
  const { growth } = memory
  const kernels = growthKernels(Segment.of(memory.rows.codes) as Segment)
  const Kind = valueKindOf(data, 0, n)
  const counted = upTo(n).filter((row) => data.weight?.[row] !== 0)
  const drawn = Int32Array.from(counted)
  const size = Math.min(samples, drawn.length)
  const x = new Kind(size * columns)
  const all = Int32Array.from({ length: d }, (_, column) => column)
  const depth = Math.ceil(Math.log2(Math.max(size, 2)))
  // Values by chance: no node is done before its rows are alone.
  const values = rng(seed, treeStream)
  const targets = Float64Array.from({ length: size }, () => values.uniform())
  const { features, scale, shift } = data
  return (t) => {
    const random = rng(word(seed, treeStream, t, 0), treeStream)
    const chosen = columns < d ? random.shuffle(all.slice()).subarray(0, columns) : all
    drawn.set(counted)
    for (let i = 0; i < size; i++) {
      const other = i + random.integer(drawn.length - i)
      const row = drawn[other]
      drawn[other] = drawn[i]
      drawn[i] = row
      for (let j = 0; j < columns; j++) x[i * columns + j] = features[row * d + chosen[j]] * scale + shift
    }
    memory.rows.taken[0] = 0
    const own = { rows: size, width: columns, features: x, targets, targetWidth: 1, units: 1, scale: 1, shift: 0 }
    const rows = codeRows(kernels, own, { start: 0, end: size }, memory.rows, growth, Kind)
    growth.weights.fill(0).fill(1, 0, size)
    kernels.seed(word(seed, treeStream, t, 1), word(seed, treeStream, t, 2))
    const limits = { ...wholeTree, criterion: 'squared_error', isRandom: true, features: 1, depth } as const
    const tree = withPaths(growTree(kernels, rows, 0, growth, limits), x, columns)
    return { ...tree, feature: tree.feature.map((f) => (f < 0 ? ~chosen[~f] : chosen[f])) }
  }
}

/** The tree with the path to each leaf in place of its value: its splits, and those that its rows would still take. */
function withPaths(tree: Tree, x: Values, d: number): Tree {
  const leaves = new Float32Array(tree.leaves.length)
  for (let at = 0; at < x.length; at += d) {
    const leaf = leafOf(tree, x, at)
    leaves[leaf] = leaves[leaf] + 1
  }
  for (const [leaf, rows] of leaves.entries()) leaves[leaf] = meanPath(rows)
  const open: (readonly [number, number])[] = [[tree.feature.length === 0 ? -1 : 0, 0]]
  for (let next = open.pop(); next; next = open.pop()) {
    const [node, depth] = next
    if (node < 0) leaves[~node] = leaves[~node] + depth
    else open.push([tree.children[2 * node], depth + 1], [tree.children[2 * node + 1], depth + 1])
  }
  return { ...tree, leaves }
}
