import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Kind, kinds, oneOf, shown } from '../../base/option-checks.ts'
import { type ClassWeight, withClassWeight } from '../class-weight.ts'
import { BoostedClassifier, BoostedRegressor, heldOutShare, systemLoss } from './boosted.ts'
import { categoriesOf, columnOf } from './categorical-columns.ts'
import { boostedLeaves, countOrInfinity } from './tree-options.ts'
import type { UnitLimits } from '../warn-of-units.ts'
import { optionTable } from '../read-options.ts'

/** Options of {@link HistGradientBoostingClassifier} and {@link HistGradientBoostingRegressor}, with scikit-learn's names and meanings. */
export interface HistGradientBoostingOptions {
  /** Maximum number of boosting rounds. Each round adds one tree, or one per class if there are more than two classes (default: 100). */
  readonly maxIter?: number
  /** Factor by which the contribution of each tree is shrunk (default: 0.1). */
  readonly learningRate?: number
  /** Maximum number of leaves in a tree, grown best-first (default: 31). */
  readonly maxLeafNodes?: number
  /** Maximum depth of a tree (default: no limit). */
  readonly maxDepth?: number
  /** Minimum number of rows in a leaf, regardless of their weights (default: 20). */
  readonly minSamplesLeaf?: number
  /** Strength of the L2 penalty on the leaf values (default: 0). */
  readonly l2Regularization?: number
  /** Fraction of the features that each split chooses from (default: 1). */
  readonly maxFeatures?: number
  /** Maximum number of histogram bins per feature, at most 255 (default: 255). */
  readonly maxBins?: number
  /**
   * The features to treat as unordered categories, by number or name (default: `from_dtype`, which selects the text columns with at most
   * 255 categories).
   */
  readonly categoricalFeatures?: 'from_dtype' | readonly (number | string)[]
  /**
   * Monotonic constraints, as a list or by feature name: 1 if the prediction may only rise with the feature, -1 if it may only fall, and 0
   * for no constraint (default: 0 for all).
   */
  readonly monotonicCst?: readonly number[] | Readonly<Record<string, number>>
  /** Whether to stop when the loss on held-out rows no longer improves (default: `auto`, which is true for more than 10000 rows). */
  readonly earlyStopping?: 'auto' | boolean
  /** With early stopping, stop after this many rounds without an improvement (default: 10). */
  readonly nIterNoChange?: number
  /** With early stopping, the loss must fall by this much to count as an improvement (default: 1e-7). */
  readonly tol?: number
  /** Fraction of the rows to hold out for early stopping, 0 to 0.9 (default: 0.1). */
  readonly validationFraction?: number
  /** Seed for sampling rows and features (default: 1). */
  readonly seed?: number
}

/** Options of {@link HistGradientBoostingClassifier}, in addition to {@link HistGradientBoostingOptions}. */
export interface HistGradientBoostingClassifierOptions extends HistGradientBoostingOptions {
  /** A weight for each class name, or `balanced` to give all classes the same total weight (default: `none`). */
  readonly classWeight?: ClassWeight
}

/** Options of {@link HistGradientBoostingRegressor}, in addition to {@link HistGradientBoostingOptions}. */
export interface HistGradientBoostingRegressorOptions extends HistGradientBoostingOptions {
  /**
   * The loss function: `squaredError`, `absoluteError`, `poisson` for counts, `gamma` for positive amounts, or `quantile` (default:
   * `squaredError`).
   */
  readonly loss?: 'squaredError' | 'absoluteError' | 'poisson' | 'gamma' | 'quantile'
  /** For the loss `quantile`, the quantile to predict. With 0.9, a tenth of the true values exceed the prediction (default: 0.5). */
  readonly quantile?: number
}

const flagOrAuto: Kind = { expected: '"auto", true or false', fits: (value) => value === 'auto' || typeof value === 'boolean' }
const columns: Kind = { expected: '"from_dtype" or a list of columns', fits: (value) => value === 'from_dtype' || kinds.array.fits(value) }
const fraction: Kind = { expected: 'a fraction from 0.001 to 1', fits: (value) => kinds.share.fits(value) && (value as number) >= 0.001 }
const signs: Kind = { expected: '1, 0 or -1 for each column', fits: (value) => kinds.array.fits(value) || kinds.object.fits(value) }

const { defaults, known } = optionTable<HistGradientBoostingOptions>({
  maxIter: [100, kinds.count],
  learningRate: [0.1],
  maxLeafNodes: [31, countOrInfinity],
  maxDepth: [Number.POSITIVE_INFINITY, countOrInfinity],
  minSamplesLeaf: [20],
  l2Regularization: [0],
  maxFeatures: [1, fraction],
  maxBins: [255],
  categoricalFeatures: ['from_dtype', columns],
  monotonicCst: [[], signs],
  earlyStopping: ['auto', flagOrAuto],
  nIterNoChange: [10],
  tol: [1e-7],
  validationFraction: [0.1, heldOutShare],
  seed: [1],
})

/** `null` means no categorical features, and early stopping on the training rows. */
const ifNull = { categoricalFeatures: [], validationFraction: 0 }

function planOf(who: string, options: Required<HistGradientBoostingOptions>, data: Dataset): Plan {
  const { maxIter: maxSteps, learningRate, maxDepth, minSamplesLeaf, l2Regularization, maxBins, seed } = options
  const { earlyStopping, nIterNoChange, tol, validationFraction } = options
  const stops = earlyStopping === 'auto' ? data.rows > 10_000 : earlyStopping
  const monotonic = monotonicOf(who, options.monotonicCst, data)
  return {
    system: 'gbt-hist',
    maxSteps,
    seed,
    input: { categorical: categoriesOf(who, options.categoricalFeatures, data), ...(monotonic && { monotonic }) },
    systemOptions: {
      leaves: boostedLeaves(options, data.rows),
      depth: Math.min(maxDepth, 64),
      learningRate,
      l2: l2Regularization,
      minRows: minSamplesLeaf,
      bins: maxBins,
      features: options.maxFeatures,
      patience: stops ? nIterNoChange : 0,
      least: tol,
      heldOut: stops ? validationFraction : 0,
    },
  }
}

function monotonicOf(who: string, given: Required<HistGradientBoostingOptions>['monotonicCst'], data: Dataset): number[] | undefined {
  const entries: (readonly [number | string, number])[] = Array.isArray(given) ? [...given.entries()] : Object.entries(given)
  if (entries.every(([, direction]) => direction === 0)) return undefined
  const directions = new Array<number>(widthOf(data)).fill(0)
  for (const [name, direction] of entries) {
    if (![-1, 0, 1].includes(direction))
      throw new ConfigError(`${who}: invalid monotonicCst for ${name} — expected 1, 0 or -1, got ${shown(direction)}`)
    directions[columnOf(who, name, data)] = direction
  }
  return directions
}

/**
 * A classifier of gradient-boosted trees that are grown best-first on binned features. It supports missing values (NaN) and categories.
 *
 * @example
 * ```ts
 * const model = await new HistGradientBoostingClassifier({ maxIter: 200 }).fit(incomes, { workers: 2 })
 * console.log(model.score(incomes.test!))
 * ```
 * @see Ke et al., LightGBM: a highly efficient gradient boosting decision tree, NIPS 2017
 */
export class HistGradientBoostingClassifier extends BoostedClassifier<HistGradientBoostingClassifierOptions> {
  constructor(options: Given<HistGradientBoostingClassifierOptions> = {}) {
    super({ ...defaults, classWeight: 'none' }, options, { known, ifNull })
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, withClassWeight(this.constructor.name, data, this.options.classWeight, how, 'rows'))
  }

  protected plan(data: Dataset): Plan {
    return planOf('HistGradientBoostingClassifier', this.options, data)
  }
}

/**
 * A regressor of gradient-boosted trees on binned features, for values, counts, amounts or quantiles. Otherwise it works like
 * {@link HistGradientBoostingClassifier}.
 */
export class HistGradientBoostingRegressor extends BoostedRegressor<HistGradientBoostingRegressorOptions> {
  constructor(options: Given<HistGradientBoostingRegressorOptions> = {}) {
    const loss = oneOf('squaredError', 'absoluteError', 'poisson', 'gamma', 'quantile')
    super({ ...defaults, loss: 'squaredError', quantile: 0.5 }, options, { known: { ...known, loss, quantile: kinds.share }, ifNull })
  }

  protected override unitLimits({ rows }: Dataset): UnitLimits {
    const { earlyStopping, tol } = this.options
    const stopsEarly = earlyStopping === 'auto' ? rows > 10_000 : earlyStopping
    return stopsEarly ? { target: { minSpan: Math.min(0.1, 100 * Math.sqrt(tol)), fix: 'standardise it, or lower tol' } } : {}
  }

  protected plan(data: Dataset): Plan {
    const plan = planOf('HistGradientBoostingRegressor', this.options, data)
    const { loss, quantile } = this.options
    if ('monotonic' in plan.input! && (loss === 'absoluteError' || loss === 'quantile'))
      throw new ConfigError(
        `HistGradientBoostingRegressor: monotonicCst does not support the loss ${loss} — expected squaredError, poisson or gamma (change the loss, or omit monotonicCst)`,
      )
    // The tolerance is doubled, because scikit-learn applies it to half the squared error.
    const least = loss === 'squaredError' ? 2 * this.options.tol : this.options.tol
    return { ...plan, systemOptions: { ...plan.systemOptions, ...systemLoss(loss, quantile), least } }
  }
}
