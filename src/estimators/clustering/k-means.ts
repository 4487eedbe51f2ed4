import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { anySteps } from '../../engine/records/record.ts'
import { findSystem } from '../../systems/index.ts'
import { bestRun } from './best-run.ts'
import { Clusters, type Init } from './clusters.ts'
import { kinds } from '../../base/option-checks.ts'
import { warn } from '../../base/warn.ts'

/** Options of {@link KMeans}, with scikit-learn's meanings. */
export interface KMeansOptions {
  /** Number of clusters, also accepted as `nClusters` (default: 8). */
  readonly k?: number
  /**
   * `k-means++`, `scalable-k-means++` for many clusters on a slow network, or initial centres `[k, d]` as a flat array or a list of rows
   * (default: `k-means++`).
   */
  readonly init?: Init | 'scalable-k-means++'
  /** Maximum number of iterations (default: 300). */
  readonly maxIterations?: number
  /** Stop when the squared movement of the centres is below `tol` times the mean variance of the features (default: 1e-4). */
  readonly tol?: number
  /** Number of runs with different initial centres. The one with the lowest inertia is kept (default: 1). */
  readonly numInit?: number
  /** Seed for choosing the initial centres (default: 1). */
  readonly seed?: number
}

/**
 * K-means clustering with Lloyd's algorithm. To use several workers, pass `workers` to `fit`.
 *
 * @example
 * ```ts
 * const model = await new KMeans({ k: 10 }).fit(images, { workers: 2 })
 * console.log(model.inertia_, await model.predict(more))
 * ```
 * @see Lloyd 1982; Arthur, Vassilvitskii, k-means++, SODA 2007
 */
export class KMeans extends Clusters<KMeansOptions> {
  constructor(options: Given<KMeansOptions & { nClusters?: number; maxIter?: number; nInit?: number | 'auto' }> = {}) {
    super({ k: 8, init: 'k-means++', maxIterations: 300, tol: 1e-4, numInit: 1, seed: 1 }, options, {
      known: {
        numInit: { expected: 'a number of runs, or "auto"', fits: (value) => value === 'auto' || kinds.wholeNumber.fits(Number(value)) },
      },
      aliases: { nClusters: 'k', maxIter: 'maxIterations', nInit: 'numInit' },
    })
  }

  protected plan(data: Dataset): Plan {
    const { k, init, maxIterations: maxSteps, tol, seed } = this.options
    const systemOptions = { k, tol, iterations: maxSteps, init: typeof init === 'string' ? init : 'given' }
    return { system: 'km-lloyd', systemOptions, maxSteps, seed, ...this.startFrom(init, 'k', k, data, ['k-means++', 'scalable-k-means++']) }
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const { k, numInit, seed } = this.options
    const system = how.system && findSystem(how.system)
    // The steps of a system with the option `iterations` contain whole runs of k-means, so `maxIterations` must not limit the steps.
    const steps = system && system.assumed.length === 0 && 'iterations' in system.options && { maxSteps: anySteps }
    // As in scikit-learn, `auto` means one run.
    const run = await bestRun(Number(numInit) || 1, how, (start, each) =>
      super.learn(data, { ...plan, ...steps, seed: seed + start }, each),
    )
    const [found] = run.state['centers']?.shape ?? [k]
    if (system && 'minRows' in system.options && found < k)
      warn(`KMeans: the model has only ${found} of ${k} clusters, because the others had too few rows (lower k, or remove extreme values)`)
    return run
  }

  /** Centres, float32 `[k, d]`. */
  get clusterCenters_(): Float32Array {
    const { values } = this.model
    return values instanceof Float32Array ? values : Float32Array.from(values)
  }

  /** The centres in float64, `[k, d]`. Use them for float64 rows such as timestamps, which float32 would round. */
  get exactCenters_(): Float64Array {
    return Float64Array.from(this.model.values)
  }

  /** Sum of squared distances from the training rows to their centres. */
  get inertia_(): number {
    return this.run_.summary.finalMetric as number
  }
}
