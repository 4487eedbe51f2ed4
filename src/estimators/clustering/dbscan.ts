import type { Dataset } from '../../data/dataset.ts'
import { metricNames } from '../../systems/clustering/parts/points.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import { warn } from '../../base/warn.ts'
import type { FitRun } from '../../run/fit.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import { requireSquares } from '../require-squares.ts'
import { storedRows } from '../matrix.ts'
import { assignment, LabelledRows, labelledForm } from './labelled-rows.ts'
import { forDistances, type UnitLimits } from '../warn-of-units.ts'

/** Options of {@link DBSCAN}, with scikit-learn's names and meanings. */
export interface DBSCANOptions {
  /** Largest distance between neighbours (default: 0.5). */
  readonly eps?: number
  /** A row with this many neighbours, including itself, is a core row. With `sampleWeight`, their weights are summed (default: 5). */
  readonly minSamples?: number
  /** `euclidean`, `manhattan`, `chebyshev`, `cosine` or `minkowski` (default: `euclidean`). */
  readonly metric?: 'euclidean' | 'manhattan' | 'chebyshev' | 'cosine' | 'minkowski'
  /** Exponent of the Minkowski distance, at least 1 (default: 2). */
  readonly p?: number
}

const coreRows = labelledForm('core-rows', ['coreRows'])

/**
 * Finds clusters of any shape as regions of high density. Rows outside all clusters are noise, with the label −1. `predict` gives a row
 * the cluster of a core row within `eps`. If there are several clusters, it chooses the lowest one, as `fit` does.
 * @see Ester, Kriegel, Sander, Xu, KDD 1996
 */
export class DBSCAN extends LabelledRows<DBSCANOptions> {
  protected readonly form = coreRows

  constructor(options: Given<DBSCANOptions> = {}) {
    const p = { expected: 'a number of at least 1', fits: (value: unknown) => kinds.number.fits(value) && (value as number) >= 1 }
    const known = { eps: kinds.positive, minSamples: kinds.count, metric: oneOf(...metricNames, 'minkowski'), p }
    super({ eps: 0.5, minSamples: 5, metric: 'euclidean', p: 2 }, options, { known })
  }

  protected override unitLimits(): UnitLimits {
    const { eps, metric } = this.options
    return {
      features: { ...forDistances, minSpan: metric === 'cosine' ? 0 : eps / 10, fix: 'use StandardScaler, and an eps that suits it' },
    }
  }

  protected plan(data: Dataset): Plan {
    requireSquares('DBSCAN', data)
    const { eps, minSamples, metric: distance, p: power } = this.options
    return { system: 'dbscan-pds', systemOptions: { eps, minSamples, distance, power }, maxSteps: 1 }
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const run = await super.learn(data, plan, atMostWorkers(data.rows, how))
    if (!run.state['coreRows']) return run
    const { metric, p, eps } = this.options
    if (run.state['coreRows'].values.length === 0)
      warn(`DBSCAN: all rows are noise with eps ${eps} (raise eps, lower minSamples, or use StandardScaler)`)
    const rows = storedRows(data, run.state['coreRows'].values as Int32Array)
    return { ...run, state: { ...run.state, rows, assignment: assignment(metric, p, eps) } }
  }

  protected labelOfStored(row: number): number {
    return this.labels_[this.coreSampleIndices_[row]]
  }

  /** The numbers of the core rows, ascending. */
  get coreSampleIndices_(): Int32Array {
    return this.model['coreRows'].values as Int32Array
  }

  /** The core rows, `[coreSampleIndices_.length, d]`. */
  get components_(): Float32Array | Float64Array {
    return this.model['rows'].values as Float32Array | Float64Array
  }
}
