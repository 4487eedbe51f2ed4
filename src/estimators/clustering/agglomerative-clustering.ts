import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { cutDendrogram } from '../../systems/clustering/parts/dendrogram.ts'
import { linkageNames, storesPairs } from '../../systems/clustering/parts/linkages.ts'
import { metricNames } from '../../systems/clustering/parts/points.ts'
import type { I32 } from '../../base/memory/dtype.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import type { FitRun } from '../../run/fit.ts'
import { requireLinkable } from '../../systems/clustering/hac-chain.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import { requireSquares } from '../require-squares.ts'
import { storedRows } from '../matrix.ts'
import { assignment, LabelledRows, labelledForm } from './labelled-rows.ts'
import { forDistances, type UnitLimits } from '../warn-of-units.ts'

/** Options of {@link AgglomerativeClustering}, with scikit-learn's names and meanings. */
export interface AgglomerativeClusteringOptions {
  /** Number of clusters (default: 2, or `none` if `distanceThreshold` is set). */
  readonly nClusters?: number | 'none'
  /** Clusters at this distance or more are not merged. Set it instead of `nClusters` (default: `none`). */
  readonly distanceThreshold?: number | 'none'
  /** The distance between clusters. `ward` is the growth of the variance; `complete`, `average` and `single` are the largest, mean and smallest distance between their rows (default: `ward`). */
  readonly linkage?: 'ward' | 'complete' | 'average' | 'single'
  /** The distance between rows: `euclidean`, `manhattan`, `chebyshev` or `cosine`. `ward` needs `euclidean` (default: `euclidean`). */
  readonly metric?: 'euclidean' | 'manhattan' | 'chebyshev' | 'cosine'
}

const dendrogram = labelledForm('dendrogram', ['children', 'distances'])

const orNone = (kind: Kind): Kind => ({ expected: `${kind.expected}, or null`, fits: (value) => value === 'none' || kind.fits(value) })

/**
 * Hierarchical clustering: it starts with a cluster for each row, and always merges the nearest two. `predict` gives a row the cluster of
 * the nearest training row.
 */
export class AgglomerativeClustering extends LabelledRows<AgglomerativeClusteringOptions> {
  protected readonly form = dendrogram

  constructor(options: Given<AgglomerativeClusteringOptions> = {}) {
    const known = {
      nClusters: orNone(kinds.count),
      distanceThreshold: orNone(kinds.notNegative),
      linkage: oneOf(...linkageNames),
      metric: oneOf(...metricNames),
    }
    const nClusters = typeof options.distanceThreshold === 'number' ? 'none' : 2
    super({ nClusters, distanceThreshold: 'none', linkage: 'ward', metric: 'euclidean' }, options, { known, ifNull: { nClusters: 'none' } })
    const isCounted = this.options.nClusters !== 'none'
    if (isCounted === (this.options.distanceThreshold !== 'none'))
      throw new ConfigError(
        `AgglomerativeClustering: the number of clusters is unclear — expected either nClusters or distanceThreshold, got ${isCounted ? 'both' : 'neither'}`,
      )
  }

  protected override unitLimits(): UnitLimits {
    return { features: forDistances }
  }

  protected plan(data: Dataset): Plan {
    const { nClusters, linkage, metric } = this.options
    const { rows } = data
    requireLinkable('AgglomerativeClustering', linkage, metric, rows, widthOf(data))
    if (nClusters !== 'none' && nClusters > rows)
      throw new ConfigError(
        `AgglomerativeClustering: nClusters is too large — expected at most ${rows}, the number of rows, got ${nClusters}`,
      )
    requireSquares('AgglomerativeClustering', data)
    return { system: 'hac-chain', systemOptions: { linkage, distance: metric }, maxSteps: 1 }
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const { nClusters, distanceThreshold, linkage, metric } = this.options
    const [rows, width] = [data.rows, widthOf(data)]
    const why = `AgglomerativeClustering: ${linkage} linkage uses only one worker for these rows, because it stores all distances in one table`
    const run = await super.learn(data, plan, storesPairs(linkage, rows, width) ? atMostWorkers(1, how, why) : atMostWorkers(rows, how))
    const { children, distances } = run.state
    if (!children) return run
    const k = nClusters === 'none' ? 1 + distances.values.filter((distance) => distance >= (distanceThreshold as number)).length : nClusters
    const labels = { shape: [rows], values: cutDendrogram(children.values as I32, k) }
    return { ...run, state: { children, distances, labels, rows: storedRows(data), assignment: assignment(metric) } }
  }

  protected labelOfStored(row: number): number {
    return this.labels_[row]
  }

  /** The two nodes of each merge, `[nLeaves_ − 1, 2]`. Node i is row i if i < `nLeaves_`, and otherwise the result of merge i − `nLeaves_`. */
  get children_(): Int32Array {
    return this.model['children'].values as Int32Array
  }

  /** The distance of each merge, ascending. */
  get distances_(): Float64Array {
    return this.model['distances'].values as Float64Array
  }

  /** Number of clusters that were found. */
  get nClusters_(): number {
    return this.labels_.reduce((most, label) => Math.max(most, label), 0) + 1
  }

  /** Number of training rows. */
  get nLeaves_(): number {
    return this.labels_.length
  }
}
