/**
 * The nodes of a Hoeffding tree, the class counts of its leaves, and its decisions. The statistics about the columns are separate
 * (leaf-statistics.ts), because other workers may have them.
 */
import type { F64, I32 } from '../../../base/memory/dtype.ts'
import type { OptionValues } from '../../define.ts'
import type { treeOptions } from './hoeffding-parts.ts'
import { categoryLimit, recordLength, type TableShape } from './leaf-statistics.ts'
import { type Split, tests } from './split-search.ts'

/** The settings of a tree, with the names of river. */
export type TreeRules = OptionValues<typeof treeOptions>

/** The arrays of a tree. */
export interface TreeArrays {
  /** `[nodes, 6]`: the column or the kind of leaf, the test, the first child, the number of children, the child for missing values, the depth. */
  readonly nodes: I32
  readonly thresholds: F64
  /** `[nodes, 4 + classes]`: rows since the last attempt, n of the bound, right predictions of the majority and of naive Bayes, class counts. */
  readonly tallies: F64
}

/** An inner node. `missing` is one of its children. */
export interface Branches extends Pick<Split, 'column' | 'test' | 'value' | 'missing'> {
  readonly children: readonly number[]
}

// Positions in a row of `nodes`, and of `tallies`.
const [columnAt, testAt, firstAt, childrenAt, missingAt, depthAt, nodeLength] = [0, 1, 2, 3, 4, 5, 6]
const [untriedAt, rowsAt, majorityAt, bayesAt, countsAt] = [0, 1, 2, 3, 4]

// Nodes without a column. An `unused` node is the branch of a category that its parent never saw.
const [collecting, resting, unused] = [-1, -2, -3]

/** The memory that the engine needs for an array and its entry in a list, in bytes. */
const arrayOverhead = 256

/** Probabilities that differ by less than this fraction are ties, so that the order of the sums over the columns does not matter. */
const tolerance = 1e-9

/** A tree that grows as rows arrive. Node 0 is the root, and the children of a node are consecutive. */
export class HoeffdingTree {
  readonly rules: TreeRules
  /** The predictions of the majority and of naive Bayes in the last call of {@link predict}. */
  majority = 0
  bayes = 0
  /** The probability of each class in the last call of {@link predict}. */
  probabilities: Float64Array
  readonly needsLikelihoods: boolean
  readonly #isAdaptive: boolean
  #shape: TableShape
  #nodes: Int32Array
  #thresholds: Float64Array
  #tallies: Float64Array
  #stride: number
  #size: number
  #numCollecting: number
  #dropped: number[] = []

  /** Creates a tree with one leaf, or with a copy of `saved`. */
  constructor(rules: TreeRules, shape: TableShape, saved?: TreeArrays) {
    this.rules = rules
    this.needsLikelihoods = rules.leafPrediction !== 'mc'
    this.#isAdaptive = rules.leafPrediction === 'nba'
    this.probabilities = new Float64Array(shape.classes)
    this.#shape = shape
    this.#stride = countsAt + shape.classes
    this.#nodes = saved?.nodes.slice() ?? Int32Array.of(collecting, 0, 0, 0, 0, 0)
    this.#thresholds = saved?.thresholds.slice() ?? new Float64Array(1)
    this.#tallies = saved?.tallies.slice() ?? new Float64Array(this.#stride)
    this.#size = this.#thresholds.length
    this.#numCollecting = this.collectingLeaves().length
  }

  get shape(): TableShape {
    return this.#shape
  }

  /** A copy of the arrays. */
  get arrays(): TreeArrays {
    const size = this.#size
    return {
      nodes: this.#nodes.slice(0, size * nodeLength),
      thresholds: this.#thresholds.slice(0, size),
      tallies: this.#tallies.slice(0, size * this.#stride),
    }
  }

  /** Makes room for new classes and categories, and chooses again which leaves collect. */
  widen(shape: TableShape): void {
    const [old, stride] = [this.#tallies, countsAt + shape.classes]
    if (stride > this.#stride) {
      this.#tallies = new Float64Array(this.#thresholds.length * stride)
      for (let node = 0; node < this.#size; node++)
        this.#tallies.set(old.subarray(node * this.#stride, (node + 1) * this.#stride), node * stride)
    }
    this.probabilities = new Float64Array(shape.classes)
    this.#stride = stride
    this.#shape = shape
    this.#chooseCollectingLeaves()
  }

  /** The leaf of the row that starts at `x[at]`. */
  leafOf(x: Float64Array, at: number): number {
    const nodes = this.#nodes
    const thresholds = this.#thresholds
    let node = 0
    for (let p = 0; nodes[p] >= 0; p = node * nodeLength) {
      const value = x[at + nodes[p]]
      const first = nodes[p + firstAt]
      if (nodes[p + testAt] === tests.atMost) node = Number.isNaN(value) ? nodes[p + missingAt] : first + Number(value > thresholds[node])
      else if (!(value >= 0 && value < categoryLimit)) node = nodes[p + missingAt]
      else if (nodes[p + testAt] === tests.equal) node = first + Number((value | 0) !== thresholds[node])
      else {
        node = first + (value | 0)
        if (value >= nodes[p + childrenAt] || nodes[node * nodeLength] === unused) node = nodes[p + missingAt]
      }
    }
    return node
  }

  /** The test of a node and its children; undefined for a leaf. The child of a category that the node never saw is `missing`. */
  branchesOf(node: number): Branches | undefined {
    const [column, test, first, length, missing] = this.#nodes.subarray(node * nodeLength)
    if (column < 0) return undefined
    const children = Array.from({ length }, (_, branch) =>
      this.#nodes[(first + branch) * nodeLength] === unused ? missing : first + branch,
    )
    return { column, test, value: this.#thresholds[node], children, missing }
  }

  /** Whether a leaf collects statistics. A resting leaf only counts the classes, and predicts the majority. */
  collects(leaf: number): boolean {
    return this.#nodes[leaf * nodeLength] === collecting
  }

  /**
   * Predicts the class of a row in a leaf, and sets {@link majority}, {@link bayes} and {@link probabilities}.
   * @param likelihoods - From position `at` on, log P(row | class); undefined to predict the majority
   */
  predict(leaf: number, likelihoods: Float64Array | undefined, at: number): number {
    const tallies = this.#tallies
    const { probabilities } = this
    const { length: classes } = probabilities
    const counts = leaf * this.#stride + countsAt
    let majority = 0
    let rows = 0
    for (let c = 0; c < classes; c++) {
      rows += tallies[counts + c]
      if (tallies[counts + c] > tallies[counts + majority] + 1e-6) majority = c
    }
    let bayes = majority
    let top = Number.NEGATIVE_INFINITY
    for (let c = 0; likelihoods !== undefined && c < classes; c++) if (likelihoods[at + c] > top) top = likelihoods[at + c]
    let sum = 0
    for (let c = 0, most = 0; likelihoods !== undefined && c < classes; c++) {
      const below = likelihoods[at + c] - top
      probabilities[c] = tallies[counts + c] * (below === 0 ? 1 : below > -700 ? Math.exp(below) : 0)
      sum += probabilities[c]
      if (probabilities[c] <= most * (1 + tolerance)) continue
      most = probabilities[c]
      bayes = c
    }
    this.majority = majority
    this.bayes = bayes
    if (sum > 0 && this.prefersBayes(leaf, rows)) {
      for (let c = 0; c < classes; c++) probabilities[c] /= sum
      return bayes
    }
    for (let c = 0; c < classes; c++) probabilities[c] = rows > 0 ? tallies[counts + c] / rows : 1 / classes
    return majority
  }

  /** Whether a leaf that collects predicts by naive Bayes. */
  prefersBayes(leaf: number, rows = this.#rowsAndMost(leaf)[0]): boolean {
    const p = leaf * this.#stride
    if (this.#isAdaptive) return this.#tallies[p + bayesAt] >= this.#tallies[p + majorityAt]
    return this.needsLikelihoods && rows >= this.rules.nbThreshold
  }

  /** Counts rows of class `y` in a leaf, and how many of them the majority and naive Bayes predicted correctly. */
  count(leaf: number, y: number, rows = 1, byMajority = Number(this.majority === y), byBayes = Number(this.bayes === y)): void {
    const tallies = this.#tallies
    const p = leaf * this.#stride
    tallies[p + rowsAt] += rows
    tallies[p + majorityAt] += byMajority
    tallies[p + bayesAt] += byBayes
    tallies[p + countsAt + y] += rows
  }

  /** Notes that a leaf has collected more rows. Returns true whenever its grace period is over, and then starts the next one. */
  isDue(leaf: number, rows = 1): boolean {
    const p = leaf * this.#stride + untriedAt
    this.#tallies[p] += rows
    if (this.#tallies[p] < this.rules.gracePeriod) return false
    this.#tallies[p] = 0
    return true
  }

  /** ε = √(R² ln(1/δ) / 2n). With probability 1 − δ, the true difference between two gains is within ε of the observed one. */
  bound(leaf: number): number {
    const seen = this.countsOf(leaf).reduce((sum, count) => sum + Number(count > 0), 0)
    const range = this.rules.splitCriterion === 'gini' ? 1 : Math.log2(Math.max(2, seen))
    return range * Math.sqrt(Math.log(1 / this.rules.delta) / (2 * this.#tallies[leaf * this.#stride + rowsAt]))
  }

  /** Splits a leaf if the bound shows that `split` is the best one, or that the two best are as good as equal. */
  decide(leaf: number, split: Split): void {
    const { tau, maxShareToSplit } = this.rules
    if (split.column < 0 || !this.collects(leaf)) return
    const bound = this.bound(leaf)
    if (!(split.gain - split.secondGain > bound || bound < tau)) return
    const [rows, most] = this.#rowsAndMost(leaf)
    const fits = this.#size + split.counts.length / this.#shape.classes <= this.#maxNodes()
    if (fits && most <= maxShareToSplit * rows) this.#split(leaf, split)
  }

  #split(leaf: number, { column, test, value, missing, counts }: Split): void {
    const { classes } = this.#shape
    const [first, children] = [this.#size, counts.length / classes]
    this.#grow(first + children)
    const depth = this.#nodes[leaf * nodeLength + depthAt] + 1
    this.#rest(leaf)
    this.#nodes.set([column, test, first, children, first + missing], leaf * nodeLength)
    this.#thresholds[leaf] = value
    for (let branch = 0; branch < children; branch++) {
      const node = first + branch
      this.#tallies.set(counts.subarray(branch * classes, (branch + 1) * classes), node * this.#stride + countsAt)
      // As in river and MOA, the rows that a leaf inherits count for its bound.
      const [rows] = this.#rowsAndMost(node)
      this.#tallies[node * this.#stride + rowsAt] = rows
      const kind = rows === 0 && test === tests.each ? unused : depth < this.rules.maxDepth ? collecting : resting
      this.#nodes.set([kind, 0, 0, 0, 0, depth], node * nodeLength)
      if (kind === collecting) this.#numCollecting++
    }
    if (this.#numCollecting > this.#room()) this.#chooseCollectingLeaves()
  }

  #grow(size: number): void {
    this.#size = size
    if (size <= this.#thresholds.length) return
    const capacity = Math.min(2 * size, this.#maxNodes())
    const longer = <A extends Int32Array | Float64Array>(old: A, next: A): A => {
      next.set(old)
      return next
    }
    this.#nodes = longer(this.#nodes, new Int32Array(capacity * nodeLength))
    this.#thresholds = longer(this.#thresholds, new Float64Array(capacity))
    this.#tallies = longer(this.#tallies, new Float64Array(capacity * this.#stride))
  }

  /**
   * Lets only the most promising leaves collect: those whose majority has been wrong most often. They fill nine tenths of the room, so that
   * the next splits need no new choice.
   */
  #chooseCollectingLeaves(): void {
    const { maxDepth } = this.rules
    const leaves = this.#nodesWhere((kind, depth) => kind < 0 && kind !== unused && depth < maxDepth)
    if (leaves.length === this.#numCollecting && leaves.length <= this.#room()) return
    const promise = new Float64Array(this.#size)
    for (const leaf of leaves) {
      const [rows, most] = this.#rowsAndMost(leaf)
      promise[leaf] = Math.round(rows - most)
    }
    const kept = Math.ceil(0.9 * this.#room())
    for (const [place, leaf] of leaves.sort((a, b) => promise[b] - promise[a] || a - b).entries())
      if (place >= kept) this.#rest(leaf)
      else if (!this.collects(leaf)) {
        this.#nodes[leaf * nodeLength] = collecting
        this.#numCollecting++
        this.#tallies.fill(0, leaf * this.#stride, leaf * this.#stride + countsAt)
      }
  }

  #rest(leaf: number): void {
    if (!this.collects(leaf)) return
    this.#nodes[leaf * nodeLength] = resting
    this.#numCollecting--
    this.#dropped.push(leaf)
  }

  /** The nodes that have stopped collecting since the last call. The caller must drop their statistics. */
  takeDropped(): number[] {
    return this.#dropped.splice(0)
  }

  /** The nodes may take half of `maxSize`. The tree then stops growing. */
  #maxNodes(): number {
    return Math.floor((this.rules.maxSize * 2 ** 19) / this.#nodeBytes())
  }

  /** The number of leaves whose statistics fit next to the nodes, but at least 1. */
  #room(): number {
    return Math.max(1, Math.floor((this.rules.maxSize * 2 ** 20 - this.#size * this.#nodeBytes()) / this.#leafBytes()))
  }

  #nodeBytes(): number {
    return 4 * nodeLength + 8 + 8 * this.#stride
  }

  #leafBytes(): number {
    return 8 * this.#shape.classes * recordLength(this.#shape.categories) + arrayOverhead
  }

  /** The rows of each class in a node, as a view. */
  countsOf(node: number): Float64Array {
    return this.#tallies.subarray(node * this.#stride + countsAt, (node + 1) * this.#stride)
  }

  /** The rows of all classes, and those of the most frequent one. */
  #rowsAndMost(node: number): [number, number] {
    let [rows, most] = [0, 0]
    for (let p = node * this.#stride + countsAt; p < (node + 1) * this.#stride; p++) {
      rows += this.#tallies[p]
      most = Math.max(most, this.#tallies[p])
    }
    return [rows, most]
  }

  #nodesWhere(fits: (kind: number, depth: number) => boolean): Int32Array {
    const all = new Int32Array(this.#size).map((_, node) => node)
    return all.filter((node) => fits(this.#nodes[node * nodeLength + columnAt], this.#nodes[node * nodeLength + depthAt]))
  }

  /** The leaves that collect, in ascending order. */
  collectingLeaves(): Int32Array {
    return this.#nodesWhere((kind) => kind === collecting)
  }

  /** The sizes of the tree. `height` counts levels, and `bytes` includes the statistics. */
  get summary(): Readonly<Record<'nodes' | 'leaves' | 'collectingLeaves' | 'height' | 'bytes', number>> {
    const nodes = this.#nodesWhere((kind) => kind !== unused)
    return {
      nodes: nodes.length,
      leaves: nodes.filter((node) => this.#nodes[node * nodeLength] < 0).length,
      collectingLeaves: this.#numCollecting,
      height: 1 + nodes.reduce((most, node) => Math.max(most, this.#nodes[node * nodeLength + depthAt]), 0),
      bytes: this.#size * this.#nodeBytes() + this.#numCollecting * this.#leafBytes(),
    }
  }
}
