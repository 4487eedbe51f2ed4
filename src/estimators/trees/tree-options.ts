import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { overSplits } from '../../data/splits/over-splits.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { warn } from '../../base/warn.ts'
import { type ClassWeight, weightsOfLabels } from '../class-weight.ts'
import type { Plan, Reading } from '../estimator.ts'
import { optionTable } from '../read-options.ts'
import { hasNegativeTarget } from './invalid-values.ts'

/** Options of single trees and forests, with scikit-learn's names and meanings. */
export interface TreeOptions {
  /**
   * The impurity that splits reduce. Classifiers accept `gini` and `entropy` (or `log_loss`). Regressors accept `squared_error` (or
   * `friedman_mse`) and `poisson` (default: `gini` or `squared_error`).
   */
  readonly criterion?: string
  /** Maximum depth of a tree (default: no limit, so nodes are split until they are pure). */
  readonly maxDepth?: number
  /** Minimum number of rows that a node needs to be split, or a fraction of all rows if below 1 (default: 2). */
  readonly minSamplesSplit?: number
  /** Minimum number of rows in a leaf, or a fraction of all rows if below 1 (default: 1). */
  readonly minSamplesLeaf?: number
  /** Minimum weight of a leaf, as a fraction of the total weight of all rows (default: 0). */
  readonly minWeightFractionLeaf?: number
  /**
   * Number of random features that each split chooses from: `sqrt`, `log2`, an integer above 1, or a fraction up to 1 (default: `sqrt` for
   * forest classifiers, otherwise all).
   */
  readonly maxFeatures?: 'sqrt' | 'log2' | number
  /** Maximum number of leaves in a tree, grown best-first (default: no limit). */
  readonly maxLeafNodes?: number
  /** Minimum decrease in impurity that a split must achieve, weighted by the fraction of rows in its node (default: 0). */
  readonly minImpurityDecrease?: number
  /** The α of cost-complexity pruning: a subtree is kept only if it reduces the impurity by this much per leaf (default: 0, no pruning). */
  readonly ccpAlpha?: number
  /** Seed for sampling rows, features and thresholds (default: 1). */
  readonly seed?: number
}

/** The class weights of a forest. `balanced_subsample` balances the classes within the sample of each tree. */
export type ForestClassWeight = ClassWeight | 'balanced_subsample'

/** The rule for a limit such as `maxDepth`, where Infinity means no limit. */
export const countOrInfinity: Kind = {
  expected: 'a positive integer, or Infinity',
  fits: (value) => value === Number.POSITIVE_INFINITY || kinds.count.fits(value),
}

/** The most leaves that a boosted tree can have. Too small a limit gives a warning instead of an error, because saved models may have one. */
export function boostedLeaves({ maxLeafNodes, maxDepth }: Required<Pick<TreeOptions, 'maxLeafNodes' | 'maxDepth'>>, rows: number): number {
  if (maxLeafNodes < 2) warn(faultText('boosting: maxLeafNodes is raised to 2', 'at least 2', maxLeafNodes, 'use Infinity for no limit'))
  return Math.max(2, Math.min(maxLeafNodes, 2 ** maxDepth, rows))
}

const rowsOrShare: Kind = {
  expected: 'a number of rows, or a fraction of them below 1',
  fits: (value) => kinds.positive.fits(value) && ((value as number) < 1 || Number.isInteger(value)),
}
const some: Kind = {
  expected: '"sqrt", "log2", an integer above 1, or a fraction up to 1',
  fits: (value) =>
    value === 'sqrt' || value === 'log2' || (kinds.positive.fits(value) && ((value as number) <= 1 || Number.isInteger(value))),
}
const weightsOfClasses: Kind = {
  expected: '"balanced", "balanced_subsample", "none" or a weight for each class',
  fits: (value) => ['none', 'balanced', 'balanced_subsample'].includes(value as string) || kinds.object.fits(value),
}

const criteria = {
  classes: { gini: 'gini', entropy: 'entropy', log_loss: 'entropy' },
  values: { squared_error: 'squared_error', friedman_mse: 'squared_error', poisson: 'poisson' },
} as const

export const { defaults: treeDefaults, known: treeKinds } = optionTable<Omit<TreeOptions, 'criterion'>>({
  maxDepth: [Number.POSITIVE_INFINITY, countOrInfinity],
  minSamplesSplit: [2, rowsOrShare],
  minSamplesLeaf: [1, rowsOrShare],
  minWeightFractionLeaf: [0, kinds.notNegative],
  maxFeatures: [1, some],
  maxLeafNodes: [Number.POSITIVE_INFINITY, countOrInfinity],
  minImpurityDecrease: [0, kinds.notNegative],
  ccpAlpha: [0, kinds.notNegative],
  seed: [1],
})

const ofForests = { nEstimators: kinds.count, bootstrap: kinds.flag, oobScore: kinds.flag, maxSamples: some }

/** The validation rules for the options of single trees and forests. Each estimator accepts only the options that it has defaults for. */
export function readingOf(task: keyof typeof criteria): Reading {
  const others = { criterion: oneOf(...Object.keys(criteria[task])), splitter: oneOf('best', 'random'), classWeight: weightsOfClasses }
  // `maxFeatures: null` means all features.
  return { known: { ...treeKinds, ...ofForests, ...others }, ifNull: { maxFeatures: 1 } }
}

/** The plan for a single tree on the system `rf-dist`. */
export function treePlan(who: string, options: Required<TreeOptions> & { readonly classWeight?: ForestClassWeight }, data: Dataset): Plan {
  const { criterion, maxDepth, minSamplesSplit, minSamplesLeaf, maxLeafNodes, seed, classWeight = 'none' } = options
  const share = (of: number): number => (of < 1 ? Math.max(1, Math.ceil(of * data.rows)) : of)
  const minLeaf = share(minSamplesLeaf)
  if (criterion === 'poisson' && data.target && [...overSplits(data, hasNegativeTarget, undefined)].includes(true))
    throw new ConfigError(`${who}: criterion poisson needs counts — expected targets of at least 0, got a negative one`)
  const isText = typeof classWeight === 'string'
  return {
    system: 'rf-dist',
    maxSteps: 1,
    seed,
    input: isText ? {} : { classWeights: weightsOfLabels(who, classWeight, data) },
    systemOptions: {
      criterion: { ...criteria.classes, ...criteria.values }[criterion as 'gini'],
      features: featuresOf(options.maxFeatures, widthOf(data)),
      depth: Math.min(maxDepth, 1e9),
      leaves: maxLeafNodes === Number.POSITIVE_INFINITY ? 0 : maxLeafNodes,
      minSplit: Math.max(2, share(minSamplesSplit), 2 * minLeaf),
      minLeaf,
      minLeafWeight: options.minWeightFractionLeaf,
      minDecrease: options.minImpurityDecrease,
      pruning: options.ccpAlpha,
      bootstrap: false,
      classWeight: isText ? classWeight.replace('balanced_', '') : 'none',
    },
  }
}

function featuresOf(some: 'sqrt' | 'log2' | number, d: number): number {
  const number = some === 'sqrt' ? Math.sqrt(d) : some === 'log2' ? Math.log2(d) : some <= 1 ? some * d : some
  return Math.max(1, Math.min(d, Math.floor(number)))
}
