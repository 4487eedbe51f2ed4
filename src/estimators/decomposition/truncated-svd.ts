import type { Given } from '../given.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../errors.ts'
import { kinds, oneOf } from '../../option-checks.ts'
import type { Plan } from '../estimator.ts'
import { Decomposition } from './decomposition.ts'

/** Options of {@link TruncatedSVD}, with scikit-learn's names and meanings. */
export interface TruncatedSVDOptions {
  /** How many components (default 2). */
  readonly nComponents?: number
  /** `randomized`, or `arpack`: exact, for up to some thousands of columns (default `randomized`). */
  readonly algorithm?: 'randomized' | 'arpack'
  /** Rounds of the randomised solver. Dense float64 rows of at most 300 columns need none, because they are solved exactly (default 5). */
  readonly nIter?: number
  /** Further directions that it looks at (default 10). */
  readonly nOversamples?: number
  /** Default 1. */
  readonly seed?: number
}

/** Dense float64 rows of at most so many columns are solved exactly in any case. */
const mostExact = 300

/** The largest singular vectors of rows as they are, not about their mean: counts of words stay sparse (latent semantic analysis). */
export class TruncatedSVD extends Decomposition<TruncatedSVDOptions> {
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
    if (components > width) throw new ConfigError(`TruncatedSVD: nComponents — expected at most ${width}, the columns, got ${components}`)
    // Time stamps and the like need digits that the products of a thin matrix have not.
    const isExact = algorithm === 'arpack' || (data.features.dtype === 'float64' && !isSparse(data.features) && width <= mostExact)
    if (isExact) return { system: 'pca-dist', systemOptions: { components, center: false }, maxSteps: 1, seed }
    return { system: 'la-rsvd', systemOptions: { components, oversamples, center: false }, maxSteps: nIter + 1, seed }
  }
}
