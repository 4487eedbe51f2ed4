import type { Given } from '../given.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { type Forest, forestFrom, forestMeans, GrowingForest } from '../../learners/trees/forest.ts'
import { anomalyScores, meanPath } from '../../learners/trees/isolation.ts'
import { kinds } from '../../option-checks.ts'
import { Estimator, type FitOptions, type Plan } from '../estimator.ts'
import { defineForm } from '../form.ts'
import type { Rows, Target } from '../matrix.ts'
import { treeNodes } from './tree-nodes.ts'

/** Options of {@link IsolationForest}, with scikit-learn's names and meanings. */
export interface IsolationForestOptions {
  /** Trees (default 100) */
  readonly nEstimators?: number
  /** Rows of a tree: `auto` (default) for 256, a number, or a share up to 1 */
  readonly maxSamples?: 'auto' | number
  /** Share of the fitted rows that are called odd; `auto` (default): those with a score above ½ */
  readonly contamination?: 'auto' | number
  /** Columns that a tree looks at: a share up to 1, or a number (default 1: all) */
  readonly maxFeatures?: number
  /** Default 1 */
  readonly seed?: number
}

/** Trees whose leaves hold the path to them. */
interface Isolation extends Forest {
  readonly samples: number
  /** Scores below it are odd. */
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
    // As shares of the mean path: rows that no tree can split have exactly 1, and 2⁻¹ is exact, too.
    const c = Math.fround(meanPath(samples))
    const ofPath = (path: number): number => (c > 0 ? path / c : 1)
    const shares = trees.map((tree) => ({ ...tree, leaves: tree.leaves.map(ofPath) }))
    const paths = treeNodes(shares, graph, { outputs: 1, aggregate: 'AVERAGE' })
    const [negative] = onnx.node('Neg', [paths], {}, 1) as [string]
    const [scores] = onnx.node('Pow', [constant(2), negative], {}, 1) as [string]
    return { values: onnx.node('Sub', [constant(-offset), scores], {}, 1)[0], columns: 1 }
  },
)

/**
 * Detects outliers: rows that a few random splits isolate. Missing values (NaN) are learned from as they are.
 *
 * @example
 * ```ts
 * const model = await new IsolationForest().fit(payments)
 * console.log(model.predict(more)) // −1 for odd rows, 1 for others
 * ```
 * @see Liu, Ting, Zhou, Isolation forest, ICDM 2008
 */
export class IsolationForest extends Estimator<IsolationForestOptions, Isolation> {
  override readonly takes = 'codes and gaps'
  protected readonly form = isolation
  protected readonly task = 'nothing'

  constructor(options: Given<IsolationForestOptions> = {}) {
    const share = (more: string) => ({
      expected: `${more}a share up to 1, or a whole number`,
      fits: (value: unknown) =>
        (value === 'auto' && more !== '') || (kinds.positive.fits(value) && ((value as number) <= 1 || Number.isInteger(value))),
    })
    const known = {
      nEstimators: kinds.count,
      maxSamples: share('"auto", '),
      maxFeatures: share(''),
      contamination: {
        expected: '"auto", or a share up to 0.5',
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
    const { contamination } = this.options
    if (contamination === 'auto') return this
    const scores = this.scoreSamples(x).sort()
    const at = contamination * (scores.length - 1)
    const [below, above] = [scores[Math.floor(at)], scores[Math.ceil(at)]]
    this.model.offset = below + (at % 1) * (above - below)
    return this
  }

  /** How usual each row is, from −1 for the oddest to 0, float64 `[rows]`. */
  scoreSamples(x: Rows): Float64Array {
    const paths = this.eachBlock(x, 1, (rows, width) => forestMeans(this.model, rows, width))
    return anomalyScores(paths, this.model.samples).map((score) => -score)
  }

  /** The same less {@link offset_}: below 0 for odd rows. */
  decisionFunction(x: Rows): Float64Array {
    return this.scoreSamples(x).map((score) => score - this.offset_)
  }

  /** −1 for odd rows, 1 for others, int32 `[rows]`. */
  predict(x: Rows): Int32Array {
    return Int32Array.from(this.decisionFunction(x), (score) => (score < 0 ? -1 : 1))
  }

  /** Scores below it are odd. */
  get offset_(): number {
    return this.model.offset
  }
}
