import type { Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ForestClassifier, ForestRegressor } from './forest.ts'
import type { ClassWeight } from '../class-weight.ts'
import { readingOf, treeDefaults, type TreeOptions, treePlan } from './tree-options.ts'
import { classCounts } from '../classifier.ts'

/** Options of a single tree, in addition to {@link TreeOptions}. */
export interface DecisionTreeOptions extends TreeOptions {
  /** `best` searches all thresholds. `random` draws random thresholds and uses the best of those (default: `best`). */
  readonly splitter?: 'best' | 'random'
}

/** Options of {@link DecisionTreeClassifier}. */
export interface DecisionTreeClassifierOptions extends DecisionTreeOptions {
  /** A weight for each class name, or `balanced` to give all classes the same total weight (default: `none`). */
  readonly classWeight?: ClassWeight
}

function planOf(who: string, options: Required<DecisionTreeOptions>, data: Dataset): Plan {
  const plan = treePlan(who, options, data)
  return { ...plan, systemOptions: { ...plan.systemOptions, thresholds: options.splitter } }
}

/** A single tree balances classes by their number of rows and ignores `sampleWeight`. Forests use the weights instead. */
function balancedByRows(data: Dataset): Readonly<Record<string, number>> {
  return Object.fromEntries(classCounts(data).map((count, label) => [data.classes![label], data.rows / Math.max(1, count)]))
}

/**
 * A decision tree classifier. It supports missing values (NaN).
 * @see Breiman, Friedman, Olshen, Stone, Classification and regression trees, 1984
 */
export class DecisionTreeClassifier extends ForestClassifier<DecisionTreeClassifierOptions> {
  constructor(options: Given<DecisionTreeClassifierOptions> = {}) {
    super({ ...treeDefaults, criterion: 'gini', splitter: 'best', classWeight: 'none' }, options, readingOf('classes'))
  }

  protected plan(data: Dataset): Plan {
    const { classWeight } = this.options
    const balanced = classWeight === 'balanced' ? { classWeight: balancedByRows(data) } : {}
    return planOf('DecisionTreeClassifier', { ...this.options, ...balanced }, data)
  }
}

/** A decision tree regressor. Otherwise it works like {@link DecisionTreeClassifier}. */
export class DecisionTreeRegressor extends ForestRegressor<DecisionTreeOptions> {
  constructor(options: Given<DecisionTreeOptions> = {}) {
    super({ ...treeDefaults, criterion: 'squared_error', splitter: 'best' }, options, readingOf('values'))
  }

  protected plan(data: Dataset): Plan {
    return planOf('DecisionTreeRegressor', this.options, data)
  }
}
