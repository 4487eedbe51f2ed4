import type { Given } from './given.ts'
import type { FitRun } from '../run/fit.ts'
import type { Dataset } from '../data/dataset.ts'
import { Clusters, type Init } from './clustering/clusters.ts'
import type { FitOptions, Plan } from './estimator.ts'

/** Options of {@link KMeans}, with scikit-learn's meanings. */
export interface KMeansOptions {
  /** Clusters (default 8); `nClusters` is another name of it. */
  readonly k?: number
  /** `k-means++`, or initial centres `[k, d]`, row after row or as a list (default `k-means++`). */
  readonly init?: Init
  /** Most iterations (default 300). */
  readonly maxIterations?: number
  /** Stop when the centres move less than tol × mean variance of the columns, squared (default 1e-4). */
  readonly tol?: number
  /** Starts, of which the one with the least inertia is kept (default 1). */
  readonly numInit?: number
  /** Default 1. */
  readonly seed?: number
}

/**
 * K-means by Lloyd's algorithm. How it is spread is an option of `fit`, not of the model.
 *
 * @example
 * ```ts
 * const model = await new KMeans({ k: 10 }).fit(images, { workers: 2 })
 * console.log(model.inertia_, await model.predict(more))
 * ```
 * @see Lloyd 1982; Arthur, Vassilvitskii, k-means++, SODA 2007
 */
export class KMeans extends Clusters<KMeansOptions> {
  constructor(options: Given<KMeansOptions & { nClusters?: number; maxIter?: number; nInit?: number }> = {}) {
    super({ k: 8, init: 'k-means++', maxIterations: 300, tol: 1e-4, numInit: 1, seed: 1 }, options, {
      aliases: { nClusters: 'k', maxIter: 'maxIterations', nInit: 'numInit' },
    })
  }

  protected plan(data: Dataset): Plan {
    const { k, init, maxIterations: maxSteps, tol, seed } = this.options
    const systemOptions = { k, tol, init: init === 'k-means++' ? init : 'given' }
    return { system: 'km-lloyd', systemOptions, maxSteps, seed, ...this.startFrom(init, 'k', k, data) }
  }

  /** The best of `numInit` starts. A folder holds one record: that of the last start. */
  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const { numInit, seed } = this.options
    const { out: _, overwrite: __, resume: ___, ...unrecorded } = how
    const howAt = (start: number): FitOptions => (start === numInit - 1 ? how : unrecorded)
    let best = await super.learn(data, plan, howAt(0))
    for (let start = 1; start < numInit; start++) {
      const run = await super.learn(data, { ...plan, seed: seed + start }, howAt(start))
      if ((run.summary.finalMetric ?? 0) < (best.summary.finalMetric ?? 0)) best = run
    }
    return how.out === undefined ? best : { ...best, dir: how.out }
  }

  /** Centres, float32 `[k, d]`. */
  get clusterCenters_(): Float32Array {
    const { values } = this.model
    return values instanceof Float32Array ? values : Float32Array.from(values)
  }

  /** The same in float64, with all the digits that centres of float64 rows have: those of time stamps need them. */
  get exactCenters_(): Float64Array {
    return Float64Array.from(this.model.values)
  }

  /** Σ of squared distances of the rows to their centres. */
  get inertia_(): number {
    return this.run_.summary.finalMetric as number
  }
}
