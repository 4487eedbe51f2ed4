import type { RowRange } from '../../../data/rows/row-numbers.ts'
import { CheckpointError } from '../../../base/errors.ts'
import type { State } from '../../../engine/roles/role.ts'
import { decodeJson, encodeJson } from '../../shared/json-bytes.ts'
import type { StreamBlock } from './block.ts'
import { HoeffdingTree, type TreeArrays, type TreeRules } from './hoeffding-tree.ts'
import { categoryLimit, LeafStatistics, recordLength, type TableShape } from './leaf-statistics.ts'
import { SplitSearch } from './split-search.ts'

/** The names of the arrays in the state of a {@link HoeffdingModel}. */
export const hoeffdingArrays = ['rules', 'rows', 'categories', 'nodes', 'thresholds', 'tallies', 'statistics']

/** Inactive leaves can collect statistics again whenever these bits of the row number are 0, which is about every million rows. */
const reviewMask = 2 ** 20 - 1

/** The shape of a table before its first row. @param isNominal - For each column, whether it has categories */
export function firstShape(isNominal: readonly boolean[]): TableShape {
  return { classes: 1, categories: Int32Array.from(isNominal, (nominal) => (nominal ? 2 : 0)) }
}

/** A Hoeffding tree with the statistics of its leaves, for all columns or for the first ones. */
export class HoeffdingModel {
  readonly tree: HoeffdingTree
  readonly statistics: LeafStatistics
  readonly search: SplitSearch
  readonly width: number
  /** The number of rows of the stream so far. The caller counts them. */
  rows = 0
  readonly #nominal: Int32Array
  #likelihoods: Float64Array

  constructor(rules: TreeRules, shape: TableShape, columns?: RowRange, saved?: TreeArrays) {
    this.tree = new HoeffdingTree(rules, shape, saved)
    this.statistics = new LeafStatistics(shape, columns)
    this.search = new SplitSearch(rules)
    this.width = shape.categories.length
    this.#nominal = Int32Array.from(shape.categories.keys()).filter((column) => shape.categories[column] > 0)
    this.#likelihoods = new Float64Array(shape.classes)
  }

  /** Restores a copy of a {@link HoeffdingModel.state}. @throws {CheckpointError} if the arrays do not fit together */
  static from(state: State, columns?: RowRange): HoeffdingModel {
    const { rules, rows, categories, nodes, thresholds, tallies, statistics } = state
    const shape = { classes: statistics.shape[1], categories: Int32Array.from(categories.values) }
    const arrays = { nodes: nodes.values, thresholds: thresholds.values, tallies: tallies.values } as TreeArrays
    const model = new HoeffdingModel(decodeJson(rules.values) as TreeRules, shape, columns, arrays)
    const leaves = model.tree.collectingLeaves()
    const expected = leaves.length * shape.classes * recordLength(model.statistics.categories)
    if (statistics.values.length !== expected)
      throw new CheckpointError(`Hoeffding tree: the model is damaged — expected ${expected} statistics, got ${statistics.values.length}`)
    model.statistics.unpack(leaves, statistics.values as Float64Array)
    model.rows = rows.values[0]
    return model
  }

  /** A copy of the model as named arrays. @param statistics - Replaces those of this model */
  state(statistics = this.statistics): State {
    const { tree } = this
    const { nodes, thresholds, tallies } = tree.arrays
    const { length: size } = thresholds
    const leaves = tree.collectingLeaves()
    const rules = encodeJson(tree.rules)
    return {
      rules: { shape: [rules.length], values: rules },
      rows: { shape: [1], values: Float64Array.of(this.rows) },
      categories: { shape: [this.width], values: tree.shape.categories.slice() },
      nodes: { shape: [size, nodes.length / size], values: nodes },
      thresholds: { shape: [size], values: thresholds },
      tallies: { shape: [size, tallies.length / size], values: tallies },
      statistics: { shape: [leaves.length, statistics.classes, statistics.stride], values: statistics.pack(leaves) },
    }
  }

  /** Whether {@link upkeep} must be called before the model learns from a row. */
  needsUpkeep({ first, classes, features }: StreamBlock, row: number): boolean {
    const { shape } = this.tree
    const nominal = this.#nominal
    for (let i = 0; i < nominal.length; i++) {
      const value = features[row * this.width + nominal[i]]
      if (value >= shape.categories[nominal[i]] && value < categoryLimit) return true
    }
    return classes > shape.classes || ((first + row) & reviewMask) === 0
  }

  /**
   * Makes room for the class and the categories of a row, and chooses again which leaves collect.
   * @returns the leaves that have stopped collecting
   */
  upkeep(block: StreamBlock, row: number): number[] {
    const { tree, statistics } = this
    const categories = tree.shape.categories.map((count, column) => {
      const value = block.features[row * this.width + column]
      // Half as many categories again are reserved, so that the statistics are seldom copied.
      return count > 0 && value >= count && value < categoryLimit ? Math.min(categoryLimit, Math.floor(1.5 * value) + 1) : count
    })
    const shape = { classes: Math.max(block.classes, tree.shape.classes), categories }
    tree.widen(shape)
    const dropped = tree.takeDropped()
    statistics.drop(dropped)
    statistics.widen(shape)
    this.#likelihoods = new Float64Array(shape.classes)
    return dropped
  }

  /** Predicts the class of the row that starts at `x[at]` and reaches `leaf`. See `tree.probabilities` for all classes. */
  predict(leaf: number, x: Float64Array, at: number): number {
    const { tree, statistics } = this
    if (!(tree.needsLikelihoods && tree.collects(leaf))) return tree.predict(leaf, undefined, 0)
    statistics.logLikelihoods(statistics.of(leaf), x, at, this.#likelihoods, 0)
    return tree.predict(leaf, this.#likelihoods, 0)
  }

  /** Finds the leaf of a row, and writes its prediction into the block. @returns the leaf */
  predictRow(block: StreamBlock, row: number): number {
    const leaf = this.tree.leafOf(block.features, row * this.width)
    const predicted = this.predict(leaf, block.features, row * this.width)
    block.predictions[row] = predicted
    block.details[row] = this.tree.probabilities[predicted]
    return leaf
  }

  /** Searches the best split of a leaf, and makes it if the bound allows that. */
  attemptSplit(leaf: number): void {
    this.tree.decide(leaf, this.search.best(this.statistics, leaf))
    this.statistics.drop(this.tree.takeDropped())
  }
}
