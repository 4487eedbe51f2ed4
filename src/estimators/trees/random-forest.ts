import type { Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ForestClassifier, ForestRegressor, outOfBag } from './forest.ts'
import { type ForestClassWeight, readingOf, treeDefaults, type TreeOptions, treePlan } from './tree-options.ts'

/** Options of a forest in addition to {@link TreeOptions}, with scikit-learn's names and meanings. */
export interface ForestOptions extends TreeOptions {
  /** Number of trees (default: 100). */
  readonly nEstimators?: number
  /** Whether each tree trains on rows sampled with replacement (default: true for random forests, false for extra trees). */
  readonly bootstrap?: boolean
  /** Number of rows to sample for each tree, or a fraction up to 1 (default: 1, which means as many as the dataset has). */
  readonly maxSamples?: number
  /** Whether to compute `oobScore_`, which scores each row with the trees that did not sample it (default: false). */
  readonly oobScore?: boolean
}

/** Options of forest classifiers. */
export interface ForestClassifierOptions extends ForestOptions {
  /**
   * A weight for each class name, `balanced` to give all classes the same total weight, or `balanced_subsample` to do so within the sample
   * of each tree (default: `none`).
   */
  readonly classWeight?: ForestClassWeight
}

export const forestDefaults = { ...treeDefaults, nEstimators: 100, bootstrap: true, maxSamples: 1, oobScore: false }

/** The plan for a forest on the system `rf-dist`. */
export function forestPlan(who: string, options: Required<ForestOptions>, data: Dataset, thresholds: 'best' | 'random' = 'best'): Plan {
  const tree = treePlan(who, options, data)
  const { nEstimators: maxSteps, bootstrap, maxSamples: drawn, oobScore } = options
  return { ...tree, maxSteps, systemOptions: { ...tree.systemOptions, thresholds, bootstrap, drawn, scoreAll: oobScore && bootstrap } }
}

/**
 * A random forest classifier. Each tree trains on a random sample of the rows, and each split uses the best of a few random features. It
 * supports missing values (NaN).
 *
 * @example
 * ```ts
 * const model = await new RandomForestClassifier({ nEstimators: 200 }).fit(forests, { workers: 2 })
 * console.log(model.score(forests.test!), model.featureImportances_)
 * ```
 * @see Breiman, Random forests, Machine Learning 45, 2001
 */
export class RandomForestClassifier extends ForestClassifier<ForestClassifierOptions> {
  constructor(options: Given<ForestClassifierOptions> = {}) {
    super({ ...forestDefaults, criterion: 'gini', maxFeatures: 'sqrt', classWeight: 'none' }, options, readingOf('classes'))
  }

  protected plan(data: Dataset): Plan {
    return forestPlan('RandomForestClassifier', this.options, data)
  }

  /** The out-of-bag accuracy. It needs `oobScore: true`. */
  get oobScore_(): number {
    return outOfBag('RandomForestClassifier', this.model)
  }
}

/** A random forest regressor. Otherwise it works like {@link RandomForestClassifier}. */
export class RandomForestRegressor extends ForestRegressor<ForestOptions> {
  constructor(options: Given<ForestOptions> = {}) {
    super({ ...forestDefaults, criterion: 'squared_error' }, options, readingOf('values'))
  }

  protected plan(data: Dataset): Plan {
    return forestPlan('RandomForestRegressor', this.options, data)
  }

  /** The out-of-bag R². It needs `oobScore: true`. */
  get oobScore_(): number {
    return outOfBag('RandomForestRegressor', this.model)
  }
}
