/** Half-space trees: complete binary trees that are built without data, and count the rows of two windows in each node. */
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import { requireMemory } from '../../../base/memory/machine.ts'
import { rng } from '../../../base/rng.ts'
import type { State } from '../../../engine/roles/role.ts'
import { decodeJson, encodeJson } from '../../shared/json-bytes.ts'

/** The settings of a forest. */
export interface ForestRules {
  readonly nTrees: number
  readonly height: number
  readonly windowSize: number
  /**
   * - `paper`: a node halves a random range around the data, and only the last node of a path counts.
   * - `river`: a node cuts the range of the data at a random place in its middle 70 %, and all nodes of a path count.
   */
  readonly variant: 'paper' | 'river'
  readonly seed: number
  /** The lowest and highest value of each feature, `[width, 2]`. */
  readonly limits: readonly number[]
}

/** The names of the arrays in the state of a {@link HalfSpaceForest}. */
export const halfSpaceArrays = ['rules', 'rows', 'masses', 'recent']

/** A forest remembers this many anomaly scores. */
const recentScores = 1000

/** The number of rows that go through a tree together. */
const batchRows = 256

/** A path ends at a node with less than this fraction of a window, as in the paper. */
const sizeLimit = 0.1

/** Converts a feature or a threshold to an integer, which can be compared without a branch. All thresholds are between −2 and 3. */
export const fixedPoint = (value: number): number => (Math.max(-3, Math.min(3, value)) * 2 ** 27) | 0

/** The position of a value between the limits of feature `j`, as a {@link fixedPoint} number. */
const withinLimits = (value: number, limits: readonly number[], j: number): number =>
  fixedPoint((value - limits[2 * j]) / (limits[2 * j + 1] - limits[2 * j]))

/** Some of the trees of a forest. A tree depends only on the seed and its number. */
export class HalfSpaceForest {
  readonly rules: ForestRules
  /**
   * `[trees, 2^(height + 1), 4]`: the feature of each node, its threshold as a {@link fixedPoint} number, and its rows in even
   * and in odd windows. Node 1 is the root, and node i has the children 2i and 2i + 1.
   */
  readonly nodes: Int32Array
  /** The number of rows that the trees have counted. */
  rows = 0
  readonly #treeLength: number
  readonly #firstNode: number
  readonly #recent = new Float64Array(recentScores).fill(Number.NaN)
  readonly #width: number
  /** For each row of a batch: its features from 0 to 1, its node, and whether that node still counts for its score. */
  readonly #scaled: Int32Array
  readonly #at = new Int32Array(batchRows)
  readonly #isOpen = new Int32Array(batchRows)

  /** @throws {MemoryError} if the trees do not fit into the memory */
  constructor(rules: ForestRules, trees: RowRange = { start: 0, end: rules.nTrees }) {
    this.rules = rules
    this.#treeLength = 4 << (rules.height + 1)
    this.#firstNode = trees.start * 2 ** (rules.height + 1)
    const length = (trees.end - trees.start) * this.#treeLength
    requireMemory(4 * length, 'half-space trees', undefined, 'lower height or nTrees')
    this.nodes = new Int32Array(length)
    this.#width = rules.limits.length / 2
    this.#scaled = new Int32Array(batchRows * this.#width)
    for (let tree = trees.start; tree < trees.end; tree++) this.#build(tree, (tree - trees.start) * this.#treeLength)
  }

  /** Restores a {@link state} that has the masses of these trees. */
  static from({ rules, rows, masses, recent }: State, trees?: RowRange): HalfSpaceForest {
    const forest = new HalfSpaceForest(decodeJson(rules.values) as ForestRules, trees)
    const values = masses.values as Int32Array
    for (let at = 0; at < values.length; at += 3) {
      forest.nodes[4 * (values[at] - forest.#firstNode) + 2] = values[at + 1]
      forest.nodes[4 * (values[at] - forest.#firstNode) + 3] = values[at + 2]
    }
    forest.rows = rows.values[0]
    forest.#recent.set(recent.values)
    return forest
  }

  /** The number in the whole forest and the two masses of each node that has any rows, `[nodes, 3]`. */
  get masses(): I32 {
    const { nodes } = this
    const found: number[] = []
    for (let p = 0; p < nodes.length; p += 4)
      if (nodes[p + 2] + nodes[p + 3] > 0) found.push(this.#firstNode + p / 4, nodes[p + 2], nodes[p + 3])
    return Int32Array.from(found)
  }

  /** The trees are not stored, because the rules determine them. */
  state(masses = this.masses): State {
    const rules = encodeJson(this.rules)
    return {
      rules: { shape: [rules.length], values: rules },
      rows: { shape: [1], values: Float64Array.of(this.rows) },
      masses: { shape: [masses.length / 3, 3], values: masses },
      recent: { shape: [recentScores], values: this.#recent.slice() },
    }
  }

  #build(tree: number, base: number): void {
    const { height, seed, variant } = this.rules
    const random = rng(seed, tree)
    const [low, high] = [new Float64Array(this.#width), new Float64Array(this.#width).fill(1)]
    for (let j = 0; variant === 'paper' && j < low.length; j++) {
      const centre = random.uniform()
      const reach = 2 * Math.max(centre, 1 - centre)
      low[j] = centre - reach
      high[j] = centre + reach
    }
    const grow = (node: number): void => {
      if (node >> height > 0) return
      const j = random.integer(low.length)
      const from = low[j]
      const to = high[j]
      const cut = from + (to - from) * (variant === 'paper' ? 0.5 : 0.15 + 0.7 * random.uniform())
      this.nodes[base + 4 * node] = j
      this.nodes[base + 4 * node + 1] = fixedPoint(cut)
      high[j] = cut
      grow(2 * node)
      high[j] = to
      low[j] = cut
      grow(2 * node + 1)
      low[j] = from
    }
    grow(1)
  }

  /** The position in a node of the mass of the current window. The other one, 5 minus this, is that of the reference window. */
  #latestAt(): number {
    return 2 + (Math.floor(this.rows / this.rules.windowSize) & 1)
  }

  /**
   * Writes Σ r·2^depth over the trees to `sums`, for each of the first `count` rows of `x`. r is the mass of the reference window.
   * @param learns - Whether each row is then added to the masses of the current window
   */
  walk(x: Float64Array, count: number, sums: Float64Array, learns: boolean): void {
    const { limits, windowSize, height } = this.rules
    const width = this.#width
    const scaled = this.#scaled
    // The paths of a few trees read only a small part of a wide row.
    const scalesAll = 2 * (this.nodes.length / this.#treeLength) * (height + 1) > width
    for (let start = 0; start < count;) {
      const rows = Math.min(count - start, batchRows, learns ? windowSize - (this.rows % windowSize) : count)
      const unscaled = scalesAll ? undefined : x.subarray(start * width)
      for (let row = 0, at = 0; scalesAll && row < rows; row++)
        for (let j = 0; j < width; j++, at++) scaled[at] = withinLimits(x[start * width + at], limits, j)
      const own = sums.subarray(start, start + rows).fill(0)
      for (let base = 0; base < this.nodes.length; base += this.#treeLength) this.#descend(base, own, learns, unscaled)
      start += rows
      if (learns) this.rows += rows
      if (learns && this.rows % windowSize === 0) this.#startWindow()
    }
  }

  /** Moves a batch down one tree, level by level. The rows do not depend on each other, so the processor loads many nodes at once. */
  #descend(base: number, sums: Float64Array, learns: boolean, unscaled: Float64Array | undefined): void {
    const { nodes } = this
    const { height, variant } = this.rules
    const [width, scaled, added] = [this.#width, this.#scaled, Number(learns)]
    const windowSize = learns ? this.rules.windowSize : this.#referenceRows()
    const latest = windowSize < this.rules.windowSize ? 5 - this.#latestAt() : this.#latestAt()
    const at = this.#at.fill(1, 0, sums.length)
    const isOpen = this.#isOpen.fill(1, 0, sums.length)
    const endsOnly = Number(variant === 'paper')
    for (let depth = 0; depth <= height; depth++) {
      const weight = 1 << depth
      const mostToEnd = depth === height ? windowSize : Math.ceil(sizeLimit * windowSize) - 1
      if (unscaled) this.#scaleNext(base, unscaled, sums.length)
      for (let row = 0; row < sums.length; row++) {
        const node = at[row]
        const p = base + 4 * node
        const mass = nodes[p + 5 - latest]
        const continues = (mostToEnd - mass) >>> 31
        sums[row] += (mass & -(isOpen[row] & ~(continues & endsOnly))) * weight
        isOpen[row] = continues
        nodes[p + latest] += added
        at[row] = 2 * node + ((nodes[p + 1] - 1 - scaled[row * width + nodes[p]]) >>> 31)
      }
    }
  }

  /** Scales the one feature of each row that its current node tests. */
  #scaleNext(base: number, x: Float64Array, rows: number): void {
    const { limits } = this.rules
    for (let row = 0, first = 0; row < rows; row++, first += this.#width) {
      const j = this.nodes[base + 4 * this.#at[row]]
      this.#scaled[first + j] = withinLimits(x[first + j], limits, j)
    }
  }

  /** The rows in the reference of {@link score}. Until the first window is complete, the reference is the part of it that exists. */
  #referenceRows(): number {
    return Math.min(this.rows, this.rules.windowSize)
  }

  /** The window that has just ended becomes the reference, and the masses of the one before it are cleared. */
  #startWindow(): void {
    const { nodes } = this
    const latest = this.#latestAt()
    // Most nodes of a deep tree are empty, and so are all nodes below them.
    const empty = (base: number, node: number): void => {
      if (4 * node >= this.#treeLength || nodes[base + 4 * node + latest] === 0) return
      nodes[base + 4 * node + latest] = 0
      empty(base, 2 * node)
      empty(base, 2 * node + 1)
    }
    for (let base = 0; base < nodes.length; base += this.#treeLength) empty(base, 1)
  }

  /** Converts a sum of {@link walk} over all trees to an anomaly score from 0 to 1. */
  #anomalyScore(sum: number): number {
    const { nTrees, height, variant } = this.rules
    const mean = sum / (nTrees * this.#referenceRows())
    return variant === 'river' ? 1 - mean / ((2 << height) - 1) : 1 - Math.log1p(mean) / Math.log1p(1 << height)
  }

  /** Converts the sums of the last `count` learned rows to anomaly scores, in place, and remembers them. The first window gets NaN. */
  finishScores(sums: Float64Array, count: number): void {
    for (let row = 0, before = this.rows - count; row < count; row++, before++) {
      sums[row] = before < this.rules.windowSize ? Number.NaN : this.#anomalyScore(sums[row])
      this.#recent[before % recentScores] = sums[row]
    }
  }

  /** Writes the anomaly scores of rows without learning from them. It needs all trees. */
  score(x: Float64Array, count: number, into: Float64Array): void {
    this.walk(x, count, into, false)
    for (let row = 0; row < count; row++) into[row] = this.#anomalyScore(into[row])
  }

  /** The last anomaly scores, in ascending order. */
  get recent(): Float64Array {
    return this.#recent.filter((score) => !Number.isNaN(score)).sort()
  }
}
