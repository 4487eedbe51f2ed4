import { growthKernels } from '../../../base/kernels/impurity.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { rng, word } from '../../../base/rng.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site } from '../../../engine/roles/role.ts'
import { codeRows, layOutCodes, layOutGrowth } from './coded-rows.ts'
import { growTree, wholeTree } from './grow-impurity.ts'
import { leafOf, type Tree } from './tree.ts'
import { valueKindOf, type Values } from './value-kind.ts'
import { upTo } from '../../../base/up-to.ts'
import type { ClassMemory } from './class-site.ts'

/** The average number of splits that isolate one of n rows. It equals the length of an unsuccessful search in a binary tree. */
export function meanPath(n: number): number {
  if (n <= 2) return n <= 1 ? 0 : 1
  return 2 * (Math.log(n - 1) + 0.5772156649015329) - (2 * (n - 1)) / n
}

/**
 * The scores 2^(−h/c) for mean path lengths h, with c = meanPath(samples). They are near 1 for rows that are isolated early.
 * c is rounded to float32 like the leaves, so that rows which no tree can split get exactly ½.
 */
export function anomalyScores(paths: Float64Array, samples: number): Float64Array {
  const c = Math.fround(meanPath(samples))
  return paths.map((path) => (c > 0 ? 2 ** (-path / c) : 0.5))
}

export function layOutIsolation(samples: number, shape: Pick<RoleShape, 'width' | 'featureDtype'>, allocate: Allocate): ClassMemory {
  const values = { ...shape, classes: 0 }
  return { rows: layOutCodes(samples, values, allocate), growth: layOutGrowth(samples, 0, values, allocate) }
}

/** A tree, and the mean anomaly score of its own sample. */
interface ScoredTree {
  readonly tree: Tree
  readonly score: number
}

/** The random stream for growing trees. */
const treeStream = 11

/**
 * Returns a function that grows tree t, which depends only on t. It splits `samples` rows at random until each is isolated or the depth
 * limit is reached.
 */
export function openIsolation(site: Site<ClassMemory>, samples: number, columns: number): (t: number) => ScoredTree {
  const { data, memory, rows: n, width: d, seed } = site
  const { growth } = memory
  const kernels = growthKernels(Segment.of(memory.rows.codes) as Segment)
  const Kind = valueKindOf(data, 0, n)
  const counted = data.weight && upTo(n).filter((row) => data.weight?.[row] !== 0)
  const count = counted?.length ?? n
  /** The places that a partial shuffle has changed, so that a tree costs no pass over all rows. */
  const moved = new Map<number, number>()
  const rowAt = (place: number): number => moved.get(place) ?? counted?.[place] ?? place
  const size = Math.min(samples, count)
  const x = new Kind(size * columns)
  const all = Int32Array.from({ length: d }, (_, column) => column)
  const depth = Math.ceil(Math.log2(Math.max(size, 2)))
  // Random targets keep every node impure until its rows are isolated.
  const values = rng(seed, treeStream)
  const targets = Float64Array.from({ length: size }, () => values.uniform())
  const { features, scale, shift } = data
  return (t) => {
    const random = rng(word(seed, treeStream, t, 0), treeStream)
    const chosen = columns < d ? random.shuffle(all.slice()).subarray(0, columns) : all
    moved.clear()
    for (let i = 0; i < size; i++) {
      const other = i + random.integer(count - i)
      const row = rowAt(other)
      moved.set(other, rowAt(i))
      for (let j = 0; j < columns; j++) x[i * columns + j] = features[row * d + chosen[j]] * scale + shift
    }
    memory.rows.taken[0] = 0
    const own = { rows: size, width: columns, features: x, targets, targetWidth: 1, units: 1, scale: 1, shift: 0 }
    const rows = codeRows(kernels, own, { start: 0, end: size }, memory.rows, growth, Kind)
    growth.weights.fill(0).fill(1, 0, size)
    kernels.seed(word(seed, treeStream, t, 1), word(seed, treeStream, t, 2))
    const limits = { ...wholeTree, criterion: 'squared_error', isRandom: true, features: 1, depth } as const
    const { tree, score } = withPaths(growTree(kernels, rows, 0, growth, limits), x, columns)
    return { tree: { ...tree, feature: tree.feature.map((f) => (f < 0 ? ~chosen[~f] : chosen[f])) }, score }
  }
}

/** Replaces each leaf's value by its path length: its depth, plus the expected splits to isolate its rows. */
function withPaths(tree: Tree, x: Values, d: number): ScoredTree {
  const counts = new Float32Array(tree.leaves.length)
  for (let at = 0; at < x.length; at += d) counts[leafOf(tree, x, at)]++
  const leaves = counts.map(meanPath)
  const open: (readonly [number, number])[] = [[tree.feature.length === 0 ? -1 : 0, 0]]
  for (let next = open.pop(); next; next = open.pop()) {
    const [node, depth] = next
    if (node < 0) leaves[~node] = leaves[~node] + depth
    else open.push([tree.children[2 * node], depth + 1], [tree.children[2 * node + 1], depth + 1])
  }
  const size = x.length / d
  const total = anomalyScores(new Float64Array(leaves), size).reduce((sum, score, leaf) => sum + counts[leaf] * score, 0)
  return { tree: { ...tree, leaves }, score: total / size }
}
