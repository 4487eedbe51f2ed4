import type { Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ForestClassifier, ForestRegressor, outOfBag } from './forest.ts'
import { type ForestClassifierOptions, type ForestOptions, forestDefaults, forestPlan } from './random-forest.ts'
import { readingOf } from './tree-options.ts'

/**
 * A classifier of extremely randomised trees. Each split uses the best of a few random thresholds, and each tree trains on all rows.
 * @see Geurts, Ernst, Wehenkel, Extremely randomized trees, Machine Learning 63, 2006
 */
export class ExtraTreesClassifier extends ForestClassifier<ForestClassifierOptions> {
  constructor(options: Given<ForestClassifierOptions> = {}) {
    const own = { criterion: 'gini', maxFeatures: 'sqrt', classWeight: 'none', bootstrap: false } as const
    super({ ...forestDefaults, ...own }, options, readingOf('classes'))
  }

  protected plan(data: Dataset): Plan {
    return forestPlan('ExtraTreesClassifier', this.options, data, 'random')
  }

  /** The out-of-bag accuracy. It needs `oobScore: true` and `bootstrap: true`. */
  get oobScore_(): number {
    return outOfBag('ExtraTreesClassifier', this.model)
  }
}

/** A regressor of extremely randomised trees. Otherwise it works like {@link ExtraTreesClassifier}. */
export class ExtraTreesRegressor extends ForestRegressor<ForestOptions> {
  constructor(options: Given<ForestOptions> = {}) {
    super({ ...forestDefaults, criterion: 'squared_error', bootstrap: false }, options, readingOf('values'))
  }

  protected plan(data: Dataset): Plan {
    return forestPlan('ExtraTreesRegressor', this.options, data, 'random')
  }

  /** The out-of-bag R². It needs `oobScore: true` and `bootstrap: true`. */
  get oobScore_(): number {
    return outOfBag('ExtraTreesRegressor', this.model)
  }
}
