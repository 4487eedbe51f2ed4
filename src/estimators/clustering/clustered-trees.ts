import type { Dataset } from '../../data/dataset.ts'
import { listed } from '../../base/text/fault-text.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { clusterVotes, type TreeClusters, treeClustersFrom, treeClustersState } from '../../systems/clustering/parts/tree-clusters.ts'
import { type Kind, kinds, shown } from '../../base/option-checks.ts'
import type { FitRun } from '../../run/fit.ts'
import { Classifier } from '../classifier.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import { defineForm } from '../form.ts'
import type { Rows } from '../matrix.ts'

/** Options of {@link ClusteredTreesClassifier}. */
export interface ClusteredTreesOptions {
  /** Name or number of the column that says where a row comes from, such as its shop. It must have 3 to 200 values (default: 0). */
  readonly groupColumn?: string | number
  /** Number of clusters of groups; `auto` chooses it by the silhouette (default: `auto`). */
  readonly nClusters?: number | 'auto'
  /** Maximum depth of each tree (default: 5). */
  readonly maxDepth?: number
  /** Has no effect on the trees, because they use no random numbers (default: 1). */
  readonly seed?: number
}

const treeClusters = defineForm<TreeClusters>(
  'tree-clusters',
  ['column', 'databases', 'trees', 'clusters', 'distances'],
  treeClustersFrom,
  treeClustersState,
)

const known: Readonly<Record<string, Kind>> = {
  groupColumn: { expected: 'the name or number of a column', fits: (value) => typeof value === 'string' || Number.isInteger(value) },
  nClusters: { expected: `${kinds.count.expected}, or auto`, fits: (value) => value === 'auto' || kinds.count.fits(value) },
  maxDepth: kinds.count,
}

/**
 * A classifier for groups of rows that may follow different rules. It trains one tree per group, and clusters the trees that agree. A row
 * gets the majority vote of the cluster of its group, or of all trees if its group is new.
 * @see Tsoumakas, Angelis, Vlahavas, Clustering classifiers for knowledge discovery from physically distributed databases, 2004
 */
export class ClusteredTreesClassifier extends Classifier<ClusteredTreesOptions, TreeClusters> {
  override readonly takes = 'codes and gaps'
  protected readonly form = treeClusters

  constructor(options: Given<ClusteredTreesOptions> = {}) {
    super({ groupColumn: 0, nClusters: 'auto', maxDepth: 5, seed: 1 }, options, { known })
  }

  protected plan(data: Dataset): Plan {
    const { nClusters, maxDepth: depth, seed } = this.options
    const systemOptions = { column: this.#columnIn(data), depth, k: nClusters === 'auto' ? 0 : nClusters }
    return { system: 'clf-cluster', systemOptions, maxSteps: 2, seed }
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, { ...how, partition: how.partition ?? { kind: 'byGroup', column: this.#columnIn(data) } })
  }

  #columnIn(data: Dataset): number {
    const { groupColumn } = this.options
    const { featureNames: names = [] } = data
    const column = typeof groupColumn === 'string' ? names.indexOf(groupColumn) : groupColumn
    if (column >= 0 && column < widthOf(data)) return column
    const expected = `0 to ${widthOf(data) - 1}${names.length > 0 ? ` or one of ${listed(names)}` : ''}`
    throw new ConfigError(`ClusteredTreesClassifier: groupColumn is not a column — expected ${expected}, got ${shown(groupColumn)}`)
  }

  /** The fraction of the votes for every class, float64 `[rows, classes]`. */
  predictProba(x: Rows): Float64Array {
    return this.classScores(x)
  }

  protected classScores(x: Rows): Float64Array {
    return this.eachBlock(x, this.classes_.length, (rows, width) => clusterVotes(this.model, rows, width))
  }

  /** The values of `groupColumn` in the training rows. After preprocessing, these are the codes of the categories. */
  get groups_(): readonly (number | string)[] {
    const { column, databases } = this.model
    const words = this.seen.columns?.[column]?.words
    return Array.from(databases, (value) => words?.[value] ?? value)
  }

  /** The cluster of each of `groups_`. */
  get groupClusters_(): Int32Array {
    return this.model.clusters
  }

  /** For two groups, the fraction of the rows of all other groups on which their trees disagree, `[groups, groups]`. */
  get distances_(): Float64Array {
    return this.model.distances
  }
}
