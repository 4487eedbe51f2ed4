import type { Given } from '../given.ts'
import type { Dataset } from '../../data/dataset.ts'
import { kinds } from '../../option-checks.ts'
import type { Plan } from '../estimator.ts'
import type { Rows } from '../matrix.ts'
import { Clusters, type Init } from './clusters.ts'

/** Options of {@link FuzzyCMeans}, named as those of k-means. */
export interface FuzzyCMeansOptions {
  /** Clusters (default 8). */
  readonly nClusters?: number
  /** How far clusters run into each other: near 1 a row belongs to one of them (default 2). */
  readonly m?: number
  /** `k-means++`, or initial centres `[nClusters, d]`, row after row or as a list (default `k-means++`). */
  readonly init?: Init
  /** Most iterations (default 300). */
  readonly maxIter?: number
  /** Stop when no centre moves farther (default 1e-4). */
  readonly tol?: number
  /** Default 1. */
  readonly seed?: number
}

/**
 * Fuzzy c-means: clusters to which a row belongs more or less.
 * @see Bezdek, Pattern recognition with fuzzy objective function algorithms, 1981
 */
export class FuzzyCMeans extends Clusters<FuzzyCMeansOptions> {
  constructor(options: Given<FuzzyCMeansOptions & { k?: number }> = {}) {
    const m = { expected: 'a number from 1.001 on', fits: (value: unknown) => (value as number) >= 1.001 }
    const known = { nClusters: kinds.count, m, maxIter: kinds.count, tol: kinds.notNegative }
    super({ nClusters: 8, m: 2, init: 'k-means++', maxIter: 300, tol: 1e-4, seed: 1 }, options, { known, aliases: { k: 'nClusters' } })
  }

  protected plan(data: Dataset): Plan {
    const { nClusters: k, m: fuzziness, init, maxIter: maxSteps, tol, seed } = this.options
    return { system: 'fcm-dist', systemOptions: { k, fuzziness, tol }, maxSteps, seed, ...this.startFrom(init, 'nClusters', k, data) }
  }

  /** How far every row belongs to every cluster, float64 `[rows, nClusters]`: shares that add up to 1. */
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

  /** Σ u^m·|x − v|² of the fitted rows. */
  get objective_(): number {
    return this.run_.summary.finalMetric as number
  }
}
