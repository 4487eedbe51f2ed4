import { builtInOf } from '../chosen-system.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { asComponents, findDirections } from '../../systems/decomposition/parts/components.ts'
import { layOutEigen } from '../../systems/decomposition/parts/symmetric-eigen.ts'
import { workbench } from '../../data/metrics/workbench.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Rows, Target } from '../matrix.ts'
import type { PartialFitOptions } from '../partial-fit.ts'
import { addToSums } from '../running-sums.ts'
import { Decomposition } from './decomposition.ts'

/** Options of {@link PCA}, with scikit-learn's names and meanings. */
export interface PCAOptions {
  /** Number of components, or a value below 1 for the fraction of the variance to keep (default: the smaller of rows and features). */
  readonly nComponents?: number
  /** Scale each output column to variance 1 (default: false). */
  readonly whiten?: boolean
  /**
   * `full` is exact, and `randomized` is faster for a few components of many features (default: `auto`, which is exact for up to 1000
   * features or if most components are needed).
   */
  readonly svdSolver?: 'auto' | 'full' | 'randomized'
  /**
   * Number of power iterations of the randomised solver (default: `auto`, which is 7, or 4 if at least a tenth of all components are
   * needed).
   */
  readonly iteratedPower?: number | 'auto'
  /** Number of extra random directions that the randomised solver uses for accuracy (default: 10). */
  readonly nOversamples?: number
  /** Seed of the randomised solver (default: 1). */
  readonly seed?: number
}

/**
 * Principal component analysis: finds the directions in which the centred rows have the largest variance.
 *
 * @example
 * ```ts
 * const pca = await new PCA({ nComponents: 50 }).fit(images, { workers: 2 })
 * console.log(pca.explainedVarianceRatio_, pca.transform(images).features.shape)
 * ```
 * @see Pearson 1901; Halko, Martinsson, Tropp 2011
 */
export class PCA extends Decomposition<PCAOptions> {
  protected override readonly alsoFittedBy = 'triangle'

  constructor(options: Given<PCAOptions> = {}) {
    const defaults = { nComponents: 0, whiten: false, svdSolver: 'auto', iteratedPower: 'auto', nOversamples: 10, seed: 1 } as const
    const known = {
      nComponents: kinds.notNegative,
      whiten: kinds.flag,
      svdSolver: oneOf('auto', 'full', 'randomized'),
      nOversamples: kinds.wholeNumber,
    }
    super(defaults, options, { known })
  }

  protected plan(data: Dataset): Plan {
    const { nComponents, whiten, svdSolver, iteratedPower, nOversamples, seed } = this.options
    const d = widthOf(data)
    const all = Math.min(data.rows, d)
    requireComponents(nComponents, all)
    const isThin = nComponents >= 1 && nComponents < 0.8 * all
    const systemOptions = { components: nComponents, whiten }
    if (svdSolver === 'randomized' || (svdSolver === 'auto' && d > 1000 && isThin)) {
      const rounds = iteratedPower !== 'auto' ? iteratedPower : nComponents < 0.1 * all ? 7 : 4
      return { system: 'la-rsvd', systemOptions: { ...systemOptions, oversamples: nOversamples }, maxSteps: rounds + 1, seed }
    }
    // With fewer rows than columns, the random matrix can span all rows. The result is then exact, and no d × d matrix is needed.
    if (data.rows < d) return { system: 'la-rsvd', systemOptions: { ...systemOptions, oversamples: data.rows }, maxSteps: 2, seed }
    return { system: 'pca-dist', systemOptions, maxSteps: 1, seed }
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const system = builtInOf(how)
    if (system?.learns === 'triangle' && this.options.svdSolver === 'randomized')
      throw new ConfigError(
        `PCA: ${system.id} is exact — expected svdSolver 'auto' or 'full', got 'randomized' (or use the system la-rsvd)`,
      )
    return super.learn(data, plan, how)
  }

  /**
   * Adds a block of rows. The components are then exact for all blocks together, regardless of `svdSolver`.
   * @throws {ConfigError} after `fit`, or for more than 2048 columns
   */
  partialFit(x: Rows, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, y: Target | undefined, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, second?: Target | PartialFitOptions, third?: PartialFitOptions): Promise<this> {
    return this.learnBlock(x, second, third, (data, before, { sampleWeight }) => {
      const { nComponents, whiten } = this.options
      const d = widthOf(data)
      requireComponents(nComponents, d)
      const owner = { who: 'PCA', instead: 'IncrementalPCA', withTarget: false }
      const runningSums = addToSums(owner, before && { sums: before.runningSums }, data, sampleWeight)
      const memory = workbench((allocate) => layOutEigen(d, allocate))
      let [at, spread] = [0, 0]
      for (let i = 0; i < d; i++) {
        spread += runningSums[at]
        for (let j = i; j < d; j++) memory.matrix[j * d + i] = runningSums[at++]
      }
      const { values, vectors } = findDirections(memory, d, nComponents, spread)
      const found = { vectors, squares: values.subarray(0, vectors.length / d), spread }
      const all = { weight: runningSums[at], mean: runningSums.slice(at + 1) }
      return { model: { ...asComponents(found, all, { center: true, whiten }), runningSums } }
    })
  }

  /** Mean of each column, `[d]`. */
  get mean_(): Float64Array {
    return this.model.mean
  }

  /** Number of components. */
  get nComponents_(): number {
    return this.model.scales.length
  }

  /** Mean variance along the directions that were not kept as components. */
  get noiseVariance_(): number {
    const { variances, totalVariance, weight } = this.model
    const others = Math.min(this.nFeaturesIn_, weight) - variances.length
    return others > 0 ? Math.max(0, totalVariance - variances.reduce((a, b) => a + b, 0)) / others : 0
  }
}

function requireComponents(wanted: number, most: number): void {
  if (wanted <= most && (wanted <= 1 || Number.isInteger(wanted))) return
  throw new ConfigError(
    `PCA: invalid nComponents — expected an integer up to ${most} (rows or columns), or a fraction below 1, got ${wanted}`,
  )
}
