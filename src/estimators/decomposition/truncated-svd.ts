import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import type { FitRun } from '../../run/fit.ts'
import { builtInOf, unsuitedSystem } from '../chosen-system.ts'
import { Decomposition } from './decomposition.ts'

/** Options of {@link TruncatedSVD}, with scikit-learn's names and meanings. */
export interface TruncatedSVDOptions {
  /** Number of components (default: 2). */
  readonly nComponents?: number
  /** `randomized` is approximate, and `arpack` is exact and suits up to a few thousand features (default: `randomized`). */
  readonly algorithm?: 'randomized' | 'arpack'
  /**
   * Number of power iterations of the randomised solver. Dense float64 rows with at most 300 features are always solved exactly (default:
   * 5).
   */
  readonly nIter?: number
  /** Number of extra random directions that the randomised solver uses for accuracy (default: 10). */
  readonly nOversamples?: number
  /** Seed of the randomised solver (default: 1). */
  readonly seed?: number
}

/** Dense float64 rows with at most this many columns are always solved exactly. */
const mostExact = 300

/**
 * Finds the largest singular vectors without centring the rows, so sparse rows such as word counts stay sparse (latent semantic analysis).
 */
export class TruncatedSVD extends Decomposition<TruncatedSVDOptions> {
  protected override readonly alsoFittedBy = 'triangle'

  constructor(options: Given<TruncatedSVDOptions> = {}) {
    const known = {
      nComponents: kinds.count,
      algorithm: oneOf('randomized', 'arpack'),
      nIter: kinds.wholeNumber,
      nOversamples: kinds.wholeNumber,
    }
    super({ nComponents: 2, algorithm: 'randomized', nIter: 5, nOversamples: 10, seed: 1 }, options, { known })
  }

  protected plan(data: Dataset): Plan {
    const { nComponents: components, algorithm, nIter, nOversamples: oversamples, seed } = this.options
    const width = widthOf(data)
    if (components > width)
      throw new ConfigError(`TruncatedSVD: nComponents is too large — expected at most ${width}, the number of columns, got ${components}`)
    // Values such as timestamps need more precision than the randomised solver has.
    const isExact = algorithm === 'arpack' || (data.features.dtype === 'float64' && !isSparse(data.features) && width <= mostExact)
    if (isExact) return { system: 'pca-dist', systemOptions: { components, center: false }, maxSteps: 1, seed }
    return { system: 'la-rsvd', systemOptions: { components, oversamples, center: false }, maxSteps: nIter + 1, seed }
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const system = builtInOf(how)
    if (system?.learns === 'components' && !('center' in system.options))
      throw unsuitedSystem(this, system.id, 'always centres the rows', 'IncrementalPCA')
    return super.learn(data, plan, how)
  }
}
