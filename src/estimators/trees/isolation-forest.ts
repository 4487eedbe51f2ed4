import { afterRows, Estimator, type FitOptions, type Given, type Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { widthOf } from '../../data/sparse.ts'
import { type Forest, forestFrom, forestMeans, GrowingForest } from '../../systems/trees/parts/forest.ts'
import { anomalyScores, meanPath } from '../../systems/trees/parts/isolation.ts'
import { kinds } from '../../base/option-checks.ts'
import { defineForm } from '../form.ts'
import type { Rows, Target } from '../matrix.ts'
import { areUnequal, scoreQuantile } from './isolation-passes.ts'
import { treeNodes } from './tree-nodes.ts'
import { ofSorted } from '../../base/quantile.ts'
import { warn } from '../../base/warn.ts'

/** Options of {@link IsolationForest}, with scikit-learn's names and meanings. */
export interface IsolationForestOptions {
  /** Number of trees (default: 100). */
  readonly nEstimators?: number
  /** Number of rows to sample for each tree, or a fraction up to 1 (default: `auto`, which is at most 256). */
  readonly maxSamples?: 'auto' | number
  /** Fraction of the training rows that are outliers, at most 0.5 (default: `auto`, which selects rows with an anomaly score above 0.5). */
  readonly contamination?: 'auto' | number
  /** Number of features for each tree, or a fraction up to 1 (default: 1, which means all). */
  readonly maxFeatures?: number
  /** Seed of the samples and the splits (default: 1). */
  readonly seed?: number
}

/** Trees whose leaves store their path length. */
interface Isolation extends Forest {
  readonly samples: number
  /** Rows with a score below this are outliers. */
  offset: number
}

const isolation = defineForm<Isolation>(
  'isolation',
  ['trees', 'samples'],
  (state) => ({
    ...forestFrom(state),
    samples: state['samples']?.values[0],
    offset: (state['offset']?.values[0] as number | undefined) ?? -0.5,
  }),
  (model) => ({
    ...new GrowingForest(model.importances.length, model).state,
    samples: { shape: [1], values: Float64Array.of(model.samples) },
    offset: { shape: [1], values: Float64Array.of(model.offset) },
  }),
  ({ trees, samples, offset }, graph) => {
    const { onnx, dtype } = graph
    const constant = (value: number): string => onnx.constant([value], [1], dtype)
    // Path lengths are divided by the mean path first. Rows that no tree can split then get exactly 1, and 2⁻¹ is exact, too.
    const c = Math.fround(meanPath(samples))
    const ofPath = (path: number): number => (c > 0 ? path / c : 1)
    const shares = trees.map((tree) => ({ ...tree, leaves: tree.leaves.map(ofPath) }))
    const paths = treeNodes(shares, graph, { outputs: 1, aggregate: 'AVERAGE' })
    const negative = onnx.emit('Neg', [paths])
    const scores = onnx.emit('Pow', [constant(2), negative])
    return { values: onnx.emit('Sub', [constant(-offset), scores]), columns: 1 }
  },
)

/**
 * Detects outliers: rows that a few random splits isolate. It supports missing values (NaN).
 *
 * @example
 * ```ts
 * const model = await new IsolationForest().fit(payments)
 * console.log(model.predict(more)) // −1 for outliers, 1 for other rows
 * ```
 * @see Liu, Ting, Zhou, Isolation forest, ICDM 2008
 */
export class IsolationForest extends Estimator<IsolationForestOptions, Isolation> {
  override readonly takes = 'codes and gaps'
  protected readonly form = isolation
  protected readonly task = 'nothing'

  constructor(options: Given<IsolationForestOptions> = {}) {
    const share = (more: string) => ({
      expected: `${more}a fraction up to 1, or an integer`,
      fits: (value: unknown) =>
        (value === 'auto' && more !== '') || (kinds.positive.fits(value) && ((value as number) <= 1 || Number.isInteger(value))),
    })
    const known = {
      nEstimators: kinds.count,
      maxSamples: share('"auto", '),
      maxFeatures: share(''),
      contamination: {
        expected: '"auto", or a fraction up to 0.5',
        fits: (value: unknown) => value === 'auto' || (kinds.positive.fits(value) && (value as number) <= 0.5),
      },
    }
    super({ nEstimators: 100, maxSamples: 'auto', contamination: 'auto', maxFeatures: 1, seed: 1 }, options, { known })
  }

  protected plan(data: Dataset): Plan {
    const { nEstimators: maxSteps, maxSamples, maxFeatures, seed } = this.options
    const some = (of: number, all: number): number => Math.max(1, Math.min(all, of <= 1 ? Math.floor(of * all) : of))
    const samples = maxSamples === 'auto' ? Math.min(256, data.rows) : some(maxSamples, data.rows)
    return { system: 'ad-iforest', systemOptions: { samples, columns: some(maxFeatures, widthOf(data)) }, maxSteps, seed }
  }

  override fit(x: Rows, how?: FitOptions): Promise<this>
  override fit(x: Rows, y: Target | undefined, how?: FitOptions): Promise<this>
  override async fit(x: Rows, second?: Target | FitOptions, third?: FitOptions): Promise<this> {
    await super.fit(x, second as Target | undefined, third)
    if (areUnequal(afterRows(second, third).how.sampleWeight ?? []))
      warn('IsolationForest: all rows with a sampleWeight above 0 count equally (repeat rows instead)')
    const { contamination } = this.options
    if (contamination === 'auto') return this
    const isLarge = 'features' in x && lazyOf(x.features) !== undefined
    this.model.offset = isLarge
      ? scoreQuantile(this.model, this.rowsOf(x), contamination)
      : ofSorted(this.scoreSamples(x).sort(), contamination)
    return this
  }

  /** The negated anomaly score of each row, float64 `[rows]`. It ranges from −1 for the most abnormal rows to 0. */
  scoreSamples(x: Rows): Float64Array {
    const paths = this.eachBlock(x, 1, (rows, width) => forestMeans(this.model, rows, width))
    return anomalyScores(paths, this.model.samples).map((score) => -score)
  }

  /** {@link scoreSamples} minus {@link offset_}, which is negative for outliers. */
  decisionFunction(x: Rows): Float64Array {
    return this.scoreSamples(x).map((score) => score - this.offset_)
  }

  /** Predicts −1 for outliers and 1 for other rows, int32 `[rows]`. */
  predict(x: Rows): Int32Array {
    return Int32Array.from(this.decisionFunction(x), (score) => (score < 0 ? -1 : 1))
  }

  /** The threshold for {@link scoreSamples}. Rows below it are outliers. */
  get offset_(): number {
    return this.model.offset
  }
}
