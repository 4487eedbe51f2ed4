import type { Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import { BoostedClassifier, BoostedRegressor, heldOutShare, systemLoss } from './boosted.ts'
import { boostedLeaves, countOrInfinity } from './tree-options.ts'
import type { UnitLimits } from '../warn-of-units.ts'
import { optionTable } from '../read-options.ts'

/** Options of {@link GradientBoostingClassifier} and {@link GradientBoostingRegressor}, with scikit-learn's names and meanings. */
export interface GradientBoostingOptions {
  /** Number of boosting rounds. Each round adds one tree, or one per class if there are more than two classes (default: 100). */
  readonly nEstimators?: number
  /** Factor by which the contribution of each tree is shrunk (default: 0.1). */
  readonly learningRate?: number
  /** Maximum depth of a tree (default: 3). */
  readonly maxDepth?: number
  /**
   * Maximum number of leaves in a tree, grown best-first. `maxDepth: 64` with `maxLeafNodes: 31` gives the trees of LightGBM (default:
   * limited only by `maxDepth`).
   */
  readonly maxLeafNodes?: number
  /** Minimum number of rows in a leaf, regardless of their weights (default: 1). */
  readonly minSamplesLeaf?: number
  /** Fraction of the rows that is sampled for each round. A value below 1 gives stochastic gradient boosting (default: 1). */
  readonly subsample?: number
  /** Strength of the L2 penalty on the leaf values (default: 0). */
  readonly l2Regularization?: number
  /** Maximum number of histogram bins per feature, at most 255 (default: 255). */
  readonly maxBins?: number
  /** Stop after this many rounds without an improvement on held-out rows; 0 never stops early (default: 0). */
  readonly nIterNoChange?: number
  /** Fraction of the rows to hold out for `nIterNoChange`, 0 to 0.9 (default: 0.1). */
  readonly validationFraction?: number
  /** Seed for sampling rows (default: 1). */
  readonly seed?: number
}

/** Options of {@link GradientBoostingClassifier}, in addition to {@link GradientBoostingOptions}. */
export interface GradientBoostingClassifierOptions extends GradientBoostingOptions {
  /** The loss function. `exponential` is the loss of AdaBoost, and supports only two classes (default: `logLoss`). */
  readonly loss?: 'logLoss' | 'exponential'
}

/** Options of {@link GradientBoostingRegressor}, in addition to {@link GradientBoostingOptions}. */
export interface GradientBoostingRegressorOptions extends GradientBoostingOptions {
  /** The loss function: `squaredError`, `absoluteError`, `quantile`, or `huber`, which is robust to outliers (default: `squaredError`). */
  readonly loss?: 'squaredError' | 'absoluteError' | 'huber' | 'quantile'
  /** For the loss `quantile`, the quantile to predict. For `huber`, the fraction of rows that do not count as outliers (default: 0.9). */
  readonly alpha?: number
}

const fraction: Kind = { expected: 'a fraction above 0, up to 1', fits: (value) => kinds.positive.fits(value) && (value as number) <= 1 }

const { defaults, known } = optionTable<GradientBoostingOptions>({
  nEstimators: [100, kinds.count],
  learningRate: [0.1, kinds.positive],
  maxDepth: [3, countOrInfinity],
  maxLeafNodes: [Number.POSITIVE_INFINITY],
  minSamplesLeaf: [1, kinds.count],
  subsample: [1, fraction],
  l2Regularization: [0, kinds.notNegative],
  maxBins: [255, kinds.count],
  nIterNoChange: [0, kinds.wholeNumber],
  validationFraction: [0.1, heldOutShare],
  seed: [1],
})

/** The plan for the system `gbt-hist`. */
function planOf(options: Required<GradientBoostingOptions>, rows: number, loss: ReturnType<typeof systemLoss>): Plan {
  const { nEstimators: maxSteps, learningRate, maxDepth, minSamplesLeaf, l2Regularization, maxBins, seed } = options
  const { nIterNoChange: patience, validationFraction } = options
  return {
    system: 'gbt-hist',
    maxSteps,
    seed,
    systemOptions: {
      ...loss,
      leaves: boostedLeaves(options, rows),
      depth: Math.min(64, maxDepth),
      learningRate,
      l2: l2Regularization,
      minRows: minSamplesLeaf,
      bins: maxBins,
      drawn: Math.max(0.001, options.subsample),
      patience,
      least: 1e-4,
      splits: 'rows',
      heldOut: patience > 0 ? validationFraction : 0,
    },
  }
}

/**
 * A classifier of gradient-boosted trees, with log loss and histograms of at most 255 bins. It supports missing values (NaN).
 *
 * @example
 * ```ts
 * const model = await new GradientBoostingClassifier({ nEstimators: 50 }).fit(forests, { workers: 2 })
 * console.log(model.predict(more))
 * ```
 * @see Friedman, Greedy function approximation: a gradient boosting machine, Annals of Statistics 29, 2001
 */
export class GradientBoostingClassifier extends BoostedClassifier<GradientBoostingClassifierOptions> {
  constructor(options: Given<GradientBoostingClassifierOptions> = {}) {
    super({ ...defaults, loss: 'logLoss' }, options, { known: { ...known, loss: oneOf('logLoss', 'exponential') } })
  }

  protected plan({ rows }: Dataset): Plan {
    return planOf(this.options, rows, systemLoss(this.options.loss, 0.5))
  }
}

/** A regressor of gradient-boosted trees, for means or quantiles. Otherwise it works like {@link GradientBoostingClassifier}. */
export class GradientBoostingRegressor extends BoostedRegressor<GradientBoostingRegressorOptions> {
  constructor(options: Given<GradientBoostingRegressorOptions> = {}) {
    const loss = oneOf('squaredError', 'absoluteError', 'huber', 'quantile')
    super({ ...defaults, loss: 'squaredError', alpha: 0.9 }, options, { known: { ...known, loss, alpha: kinds.share } })
  }

  protected override unitLimits(): UnitLimits {
    // Early stopping needs the loss to fall by a fixed amount.
    return this.options.nIterNoChange > 0 ? { target: { minSpan: 0.5 } } : {}
  }

  protected plan({ rows }: Dataset): Plan {
    return planOf(this.options, rows, systemLoss(this.options.loss, this.options.alpha))
  }
}
