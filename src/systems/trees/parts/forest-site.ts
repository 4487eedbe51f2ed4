import { growthKernels, type ImpurityLimits } from '../../../base/kernels/impurity.ts'
import type { U8 } from '../../../base/memory/dtype.ts'
import { forScatteredReads } from '../../../base/memory/pages.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { word } from '../../../base/rng.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, Task } from '../../../engine/roles/role.ts'
import { balanceClasses } from '../../shared/balance-classes.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { codeRows, layOutCodes, layOutGrowth } from './coded-rows.ts'
import { addAnswers } from './forest.ts'
import { growTree, sharesOf } from './grow-impurity.ts'
import { pruneTree } from './prune-tree.ts'
import { encodeTree, leafOf, type Tree } from './tree.ts'
import { valueKindOf, type Values } from './value-kind.ts'
import { highestAt } from '../../shared/highest-class.ts'

/** Options of the trees of a forest, as a system declares them. */
export interface ForestOptions extends Omit<ImpurityLimits, 'isRandom' | 'columns'>, Readonly<Record<string, unknown>> {
  readonly thresholds: 'best' | 'random'
  readonly pruning: number
  readonly bootstrap: boolean
  readonly drawn: number
  readonly classWeight: 'none' | 'balanced' | 'subsample'
  readonly scoreAll: boolean
}

/** The rows that all workers of a process share, and each worker's memory for growing trees. */
export type ForestMemory = ReturnType<typeof layOutForest>

/**
 * @param leaves - The maximum number of leaves per tree; 0: no limit
 * @param drawsRows - Whether the trees learn from samples of the rows
 */
export function layOutForest(shape: RoleShape, inSegment: Allocate, leaves: number, drawsRows: boolean) {
  const allocate = forScatteredReads(inSegment)
  const { rows, worldSize } = shape
  const ofRanks = <T>(one: () => T): T[] => Array.from({ length: worldSize }, one)
  return {
    rows: layOutCodes(rows, shape, allocate),
    growth: ofRanks(() => layOutGrowth(rows, leaves, shape, allocate)),
    /** For each worker, the cumulative row weights. */
    sums: ofRanks(() => allocate('float64', drawsRows ? rows : 0, 'sums of weights')),
  }
}

/** Encodes all rows together with the other workers of the process. @param areCounts - See {@link codeRows} */
export function* codeTogether({ data, rank, rows: n, shared, sumOf }: Site, areCounts = false) {
  const memory = shared.memory as ForestMemory
  const growth = memory.growth[rank]
  const kernels = growthKernels(Segment.of(memory.rows.codes) as Segment)
  const Kind = valueKindOf(data, 0, n)
  const rows = codeRows(kernels, data, { start: 0, end: n }, memory.rows, growth, Kind, areCounts)
  yield* sumOf(0) // Wait until all columns are encoded.
  return { kernels, Kind, rows, growth, sums: memory.sums[rank] }
}

/** An encoded tree, and the gain of each column. */
interface Grown {
  readonly tree: U8
  readonly gains: Float64Array
}

/** Maximum number of rows for the error, unless `scoreAll` is set. */
const scoredRows = 1000

/** The random stream for growing trees. */
const treeStream = 9

/** Grows the trees of a forest. Each tree depends only on its number. */
export function* openForest(site: Site<unknown, ForestOptions, { readonly classWeights?: readonly number[] }>) {
  const { data, rows: n, width: d, classes: K, options, seed, sum } = site
  const { criterion, bootstrap } = options
  const { kernels, Kind, rows, growth, sums: ownSums } = yield* codeTogether(site, criterion === 'poisson')

  const { weights } = growth
  const labels = rows.targets
  const given = site.input.classWeights ?? []
  // Scale the weights, because the squares of tiny or huge weights would be 0 or infinite.
  const weightUnit = data.weight ? 2 ** -Math.round(Math.log2(data.weight.reduce((a, b) => Math.max(a, b), Number.MIN_VALUE))) : 1
  for (let i = 0; i < n; i++) weights[i] = (data.weight?.[i] ?? 1) * weightUnit * (given[labels[i]] ?? 1)
  // Without bootstrap, every tree uses all rows, so `subsample` equals `balanced`.
  if (options.classWeight === 'balanced' || (options.classWeight === 'subsample' && !bootstrap)) balanceClasses(weights, labels, K)
  const isWeighted = weights.some((each) => each !== 1)
  const sums = isWeighted && bootstrap ? ownSums : undefined
  for (let i = 0, all = 0; sums && i < n; i++) sums[i] = all += weights[i]
  const drawn = Math.max(1, options.drawn <= 1 ? Math.round(options.drawn * n) : Math.min(n, options.drawn))

  /** Seeds the kernel, and sets the row weights for tree t. */
  function draw(t: number): void {
    kernels.seed(word(seed, treeStream, t, 0), word(seed, treeStream, t, 1))
    if (!bootstrap) return
    kernels.drawRows(drawn, weights, sums)
    if (options.classWeight === 'subsample') balanceClasses(weights, labels, K)
  }

  const scored = options.scoreAll ? n : Math.min(n, scoredRows)
  const numberOf = (i: number): number => Math.floor((i * n) / scored)
  const x = new Kind(scored * d)
  for (let i = 0; i < scored; i++) x.set(rowsAs<Values>(Kind, data, numberOf(i), numberOf(i) + 1), i * d)
  const outputs = Math.max(K, 1)
  /** For each scored row: the sum of its predictions, and their number. */
  const answers = new Float64Array(scored * outputs)
  const times = new Float64Array(scored)
  const isCounted = (i: number): boolean => !bootstrap || weights[numberOf(i)] === 0
  function add(tree: Tree): void {
    addAnswers(tree, x, d, answers, isCounted)
    for (let i = 0; i < scored; i++) if (isCounted(i)) times[i] = times[i] + 1
  }

  function prune(tree: Tree): ReturnType<typeof pruneTree> {
    const held = K > 0 ? tree.leaves : new Float64Array(tree.leaves.length)
    for (let start = 0; K === 0 && start < n; start += scoredRows) {
      const some = rowsAs<Values>(Kind, data, start, Math.min(n, start + scoredRows))
      for (let i = 0, at = 0; at < some.length; i++, at += d) held[leafOf(tree, some, at)] += weights[start + i]
    }
    return pruneTree(tree, held, { criterion: limits.criterion, alpha: options.pruning, columns: d })
  }

  const limits = limitsOf(options, d, K, rows.origin[1])
  const centre = rows.origin[0]
  const truth = (i: number): number => data.targets[numberOf(i)] - centre
  return {
    /** The offset of the values in the leaves. */
    centre,
    grow(t: number): Grown {
      draw(t)
      const all = options.minLeafWeight > 0 ? weights.reduce((a, b) => a + b, 0) : 0
      const whole = growTree(kernels, rows, K, growth, { ...limits, minLeafWeight: options.minLeafWeight * all })
      const { tree: grown, gains } = options.pruning > 0 ? prune(whole) : { tree: whole, gains: growth.gains.slice() }
      const tree = K > 0 ? sharesOf(grown) : grown
      if (site.rank === 0 || options.scoreAll) add(tree)
      return { tree: encodeTree(tree), gains }
    },
    /** Includes a tree from a checkpoint in the error. */
    count(t: number, tree: Tree): void {
      draw(t)
      add(tree)
    },
    /** The out-of-bag error of this worker's trees. */
    error: () => errorOf(answers, times, truth, outputs),
    /** The out-of-bag error of the trees of all workers. */
    *errorOfAll(): Task<number> {
      yield* sum(answers)
      yield* sum(times)
      return errorOf(answers, times, truth, outputs)
    },
  }
}

/** @param unit - The scale of the encoded targets, which also scales their impurity */
function limitsOf(options: ForestOptions, d: number, K: number, unit: number): ImpurityLimits {
  const { criterion, minDecrease, features, thresholds } = options
  const unitOf = { gini: 1, entropy: Math.LN2, squared_error: unit ** 2, poisson: unit }
  const fitting = K > 0 === (criterion === 'gini' || criterion === 'entropy') ? criterion : K > 0 ? 'gini' : 'squared_error'
  return {
    ...options,
    criterion: fitting,
    isRandom: thresholds === 'random',
    features: features === 0 ? d : Math.min(features, d),
    minDecrease: minDecrease * unitOf[fitting],
  }
}

/** The fraction of misclassified rows, or 1 − R² for a regression. Rows without a prediction are ignored. */
function errorOf(answers: Float64Array, times: Float64Array, truth: (i: number) => number, outputs: number): number {
  let [count, wrong, mean, squares] = [0, 0, 0, 0]
  for (let i = 0; i < times.length; i++) {
    if (times[i] === 0) continue
    const y = truth(i)
    count++
    const at = i * outputs
    if (outputs > 1) {
      if (highestAt(answers, at, outputs) !== y) wrong++
      continue
    }
    wrong += (y - answers[at] / times[i]) ** 2
    const off = y - mean
    mean += off / count
    squares += off * (y - mean)
  }
  if (count === 0) return 1
  return outputs > 1 ? wrong / count : squares > 0 ? wrong / squares : 0
}
