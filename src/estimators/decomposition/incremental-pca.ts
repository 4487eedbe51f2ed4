import type { Given } from '../given.ts'
import { fitOptions } from '../../run/options/known-options.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../errors.ts'
import { type Components, stateOfComponents } from '../../learners/decomposition/components.ts'
import { kinds } from '../../option-checks.ts'
import type { FitOptions, Plan } from '../estimator.ts'
import type { Rows, Target } from '../matrix.ts'
import { Decomposition } from './decomposition.ts'

/** Options of {@link IncrementalPCA}, with scikit-learn's names and meanings. */
export interface IncrementalPCAOptions {
  /** Number of components (default: one for each column, or for each row of the first batch if these are fewer). */
  readonly nComponents?: number
  /** Give every component variance 1 (default false). */
  readonly whiten?: boolean
  /** Rows of a batch (default: five for each column). */
  readonly batchSize?: number
}

/** A block with fewer products of columns is learned in the calling thread, because a worker takes longer to start. */
const fewProducts = 2 ** 28

/** Principal components by batches of rows: `partialFit` goes on with rows that come later. As {@link PCA} otherwise. */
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
    // Only the first rows must be as many as the components.
    const most = model ? widthOf(data) : Math.min(data.rows, widthOf(data))
    if (components > most)
      throw new ConfigError(`IncrementalPCA: nComponents is too large — expected at most ${most} (rows or columns), got ${components}`)
    const before = model && { extra: { before: stateOfComponents(model) } }
    return { system: 'pca-incremental', systemOptions: { components, whiten, batchRows }, maxSteps: data.rows, ...before }
  }

  /** Learns from more rows, as one batch, beside those that it has seen. */
  partialFit(x: Rows, how?: FitOptions): Promise<this>
  partialFit(x: Rows, y: Target | undefined, how?: FitOptions): Promise<this>
  partialFit(x: Rows, second?: Target | FitOptions, third?: FitOptions): Promise<this> {
    const update = async (data: Dataset, before: Components | undefined, how: FitOptions) => {
      const d = widthOf(data)
      const isSmall = (data.rows + d) * d ** 2 < fewProducts && how.workers === undefined
      how.signal?.throwIfAborted()
      const run = await this.learn(data, this.#planOf(data, data.rows, before), isSmall ? { fabric: 'virtual', ...how } : how)
      if (run.summary.status !== 'done') how.signal?.throwIfAborted()
      return { model: this.form.from(run.state), run }
    }
    return this.learnBlock(x, second, third, update, fitOptions)
  }

  /** Mean of each column, `[d]`. */
  get mean_(): Float64Array {
    return this.model.mean
  }

  /** What the rows weigh that it has seen. */
  get nSamplesSeen_(): number {
    return this.model.weight
  }
}
