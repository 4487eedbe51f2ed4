import { throwIfAborted } from '../../base/abort.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import { fitOptions } from '../../run/options/known-options.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Components, stateOfComponents } from '../../systems/decomposition/parts/components.ts'
import { kinds } from '../../base/option-checks.ts'
import type { Rows, Target } from '../matrix.ts'
import { Decomposition } from './decomposition.ts'
import { hasOnlyHosts } from '../../fabric/host-choice.ts'

/** Options of {@link IncrementalPCA}, with scikit-learn's names and meanings. */
export interface IncrementalPCAOptions {
  /** Number of components (default: the number of features, or the number of rows in the first batch if that is smaller). */
  readonly nComponents?: number
  /** Scale each output column to variance 1 (default: false). */
  readonly whiten?: boolean
  /** Number of rows in a batch (default: five times the number of features). */
  readonly batchSize?: number
}

/** A block that needs fewer multiplications than this is fitted in the calling thread, because starting a worker would take longer. */
const fewProducts = 2 ** 28

/** Principal component analysis in batches of rows. `partialFit` adds more rows later. Otherwise it works like {@link PCA}. */
export class IncrementalPCA extends Decomposition<IncrementalPCAOptions> {
  constructor(options: Given<IncrementalPCAOptions> = {}) {
    const known = { nComponents: kinds.wholeNumber, whiten: kinds.flag, batchSize: kinds.wholeNumber }
    super({ nComponents: 0, whiten: false, batchSize: 0 }, options, { known })
  }

  protected plan(data: Dataset): Plan {
    return this.#planOf(data, this.options.batchSize)
  }

  #planOf(data: Dataset, batchRows: number, model?: Components): Plan {
    const { nComponents: components, whiten } = this.options
    // Only the first batch needs at least as many rows as there are components.
    const most = model ? widthOf(data) : Math.min(data.rows, widthOf(data))
    if (components > most)
      throw new ConfigError(`IncrementalPCA: nComponents is too large — expected at most ${most} (rows or columns), got ${components}`)
    const before = model && { input: { before: stateOfComponents(model) } }
    return { system: 'pca-incremental', systemOptions: { components, whiten, batchRows }, maxSteps: data.rows, ...before }
  }

  /** Updates the components with more rows, as one batch. */
  partialFit(x: Rows, how?: FitOptions): Promise<this>
  partialFit(x: Rows, y: Target | undefined, how?: FitOptions): Promise<this>
  partialFit(x: Rows, second?: Target | FitOptions, third?: FitOptions): Promise<this> {
    const update = async (data: Dataset, before: Components | undefined, how: FitOptions) => {
      const d = widthOf(data)
      const isSmall = (data.rows + d) * d ** 2 < fewProducts && how.workers === undefined
      const run = await this.learn(
        data,
        this.#planOf(data, data.rows, before),
        isSmall && !hasOnlyHosts(how) ? { fabric: 'virtual', ...how } : how,
      )
      if (run.summary.status !== 'done') throwIfAborted(how.signal)
      return { model: this.form.from(run.state), run }
    }
    return this.learnBlock(x, second, third, update, fitOptions)
  }

  /** Mean of each column, `[d]`. */
  get mean_(): Float64Array {
    return this.model.mean
  }

  /** Number of rows seen so far, weighted by `sampleWeight`. */
  get nSamplesSeen_(): number {
    return this.model.weight
  }
}
