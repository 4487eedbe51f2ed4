import type { Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { kinds } from '../../base/option-checks.ts'
import type { Rows } from '../matrix.ts'
import { Clusters, type Init } from './clusters.ts'
import { forDistances, type UnitLimits } from '../warn-of-units.ts'

/** Options of {@link FuzzyCMeans}, named like those of k-means. */
export interface FuzzyCMeansOptions {
  /** Number of clusters, or `auto` to choose it by the Xie-Beni index (default: 8). */
  readonly nClusters?: number | 'auto'
  /** Largest number of clusters that `auto` tries (default: 10). */
  readonly maxK?: number
  /** Fuzziness exponent, at least 1.001. Near 1, each row belongs to a single cluster; larger values make clusters overlap (default: 2). */
  readonly m?: number
  /** `k-means++`, or initial centres `[nClusters, d]` as a flat array or a list of rows (default: `k-means++`). */
  readonly init?: Init
  /** Maximum number of iterations (default: 300). */
  readonly maxIter?: number
  /** Stop when no centre moves farther than this (default: 1e-4). */
  readonly tol?: number
  /** Seed for choosing the initial centres (default: 1). */
  readonly seed?: number
}

/**
 * Fuzzy c-means clustering: each row belongs to every cluster to some degree.
 * @see Bezdek, Pattern recognition with fuzzy objective function algorithms, 1981
 */
export class FuzzyCMeans extends Clusters<FuzzyCMeansOptions> {
  constructor(options: Given<FuzzyCMeansOptions & { k?: number | 'auto' }> = {}) {
    const m = { expected: 'a number of at least 1.001', fits: (value: unknown) => (value as number) >= 1.001 }
    const nClusters = {
      expected: `${kinds.count.expected} or "auto"`,
      fits: (value: unknown) => value === 'auto' || kinds.count.fits(value),
    }
    const known = { nClusters, maxK: kinds.count, m, maxIter: kinds.count, tol: kinds.notNegative }
    super({ nClusters: 8, maxK: 10, m: 2, init: 'k-means++', maxIter: 300, tol: 1e-4, seed: 1 }, options, {
      known,
      aliases: { k: 'nClusters' },
    })
  }

  protected override unitLimits(): UnitLimits {
    // `tol` is a distance, so in very small units the first step would end the fit.
    return { features: { ...forDistances, minSpan: Math.min(0.1, 200 * this.options.tol) } }
  }

  protected plan(data: Dataset): Plan {
    const { nClusters: k, maxK, m: fuzziness, init, maxIter: maxSteps, tol, seed } = this.options
    if (k === 'auto' && init !== 'k-means++')
      throw new ConfigError('FuzzyCMeans: init needs a fixed nClusters — expected a number, got "auto"')
    const start = k === 'auto' ? {} : this.startFrom(init, 'nClusters', k, data)
    return { system: 'fcm-dist', systemOptions: { k, maxK, fuzziness, tol }, maxSteps, seed, ...start }
  }

  /** The number of clusters that was given or chosen. */
  get nClusters_(): number {
    return this.model.shape[0]
  }

  /** The degree of membership of every row in every cluster, float64 `[rows, nClusters]`. Each row sums to 1. */
  predictProba(x: Rows): Float64Array {
    const { clusterCenters_: centers } = this
    const power = 1 / (this.options.m - 1)
    const k = this.model.shape[0]
    return this.eachBlock(x, k, (rows, width) => {
      const shares = new Float64Array((rows.length / width) * k)
      for (let row = 0, first = 0; first < shares.length; row += width, first += k) {
        const own = shares.subarray(first, first + k)
        for (let c = 0, at = 0; c < k; c++) for (let j = row; j < row + width; j++) own[c] += (rows[j] - centers[at++]) ** 2
        const least = Math.min(...own)
        for (let c = 0; c < k; c++) own[c] = own[c] === least ? 1 : (least / own[c]) ** power
        const sum = own.reduce((a, b) => a + b, 0)
        for (let c = 0; c < k; c++) own[c] /= sum
      }
      return shares
    })
  }

  /** Centres, float64 `[nClusters, d]`. */
  get clusterCenters_(): Float64Array {
    return this.model.values as Float64Array
  }

  /** The objective Σ u^m·|x − v|² on the training rows. */
  get objective_(): number {
    return this.run_.summary.finalMetric as number
  }
}
