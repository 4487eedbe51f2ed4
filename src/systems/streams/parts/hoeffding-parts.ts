/** The options, the start and the predictions that all systems for Hoeffding trees share. */
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import { firstShape, HoeffdingModel } from './hoeffding-model.ts'
import type { TreeRules } from './hoeffding-tree.ts'
import type { TableShape } from './leaf-statistics.ts'
import type { State } from '../../../engine/roles/role.ts'
import { option } from '../../define.ts'
import type { StreamBlock, StreamSite } from './stream-code.ts'

/** The options have the names and defaults of river. */
export const treeOptions = {
  gracePeriod: option.integer({ default: 200, min: 1, doc: 'number of rows in a leaf between two attempts to split it' }),
  delta: option.number({ default: 1e-7, min: 1e-300, max: 1, doc: 'δ, the accepted probability that a split is not the best one' }),
  tau: option.number({ default: 0.05, min: 0, doc: 'τ; once ε is below it, the two best splits count as equal' }),
  splitCriterion: option.choice(['info_gain', 'gini'], { default: 'info_gain', doc: 'gain of a split' }),
  leafPrediction: option.choice(['mc', 'nb', 'nba'], {
    default: 'nba',
    doc: 'mc: majority class; nb: naive Bayes; nba: whichever has been right more often in the leaf',
  }),
  nbThreshold: option.integer({ default: 0, min: 0, doc: 'with nb, number of rows before a leaf uses naive Bayes' }),
  maxDepth: option.integer({ default: 1e9, min: 1, doc: 'maximum depth of the tree' }),
  nSplits: option.integer({ default: 10, min: 1, max: 10_000, doc: 'number of thresholds to try in a numeric column' }),
  binarySplit: option.boolean({ default: false, doc: 'never give each category its own branch' }),
  minBranchFraction: option.number({ default: 0.01, min: 0, max: 0.5, doc: 'two branches must have more than this fraction of the rows' }),
  maxShareToSplit: option.number({ default: 0.99, min: 0, max: 1, doc: 'a leaf is not split if one class has more than this fraction' }),
  maxSize: option.number({
    default: 100,
    min: 0.001,
    max: 2048,
    doc: 'memory of the tree, in MiB; the least promising leaves stop collecting',
  }),
}

type TreeSite = StreamSite<TreeRules, { readonly nominal?: readonly number[] }>

/** The settings of the tree, without the other options of a system. */
export function rulesOf(options: TreeRules): TreeRules {
  return Object.fromEntries(Object.keys(treeOptions).map((name) => [name, options[name as keyof TreeRules]])) as TreeRules
}

/** Text columns are nominal, and so are the columns that an estimator lists in `input.nominal`. */
export function startingShape({ categories, input: { nominal = [] } }: TreeSite): TableShape {
  return firstShape(categories.map((count, column) => count > 0 || nominal.includes(column)))
}

/** Starts a model, or restores the saved one. @param columns - The columns whose statistics it keeps (default: all) */
export function openModel(site: TreeSite, saved: State | undefined, columns?: RowRange): HoeffdingModel {
  return saved ? HoeffdingModel.from(saved, columns) : new HoeffdingModel(rulesOf(site.options), startingShape(site), columns)
}

/** Restoring a model copies it, so each state is restored only once. */
const restored = new WeakMap<State, HoeffdingModel>()

/** The fields of a definition that do not depend on how the workers share the work. */
export const hoeffdingSystem = {
  learns: 'hoeffding-tree',
  evaluates: 'the accuracy of the predictions that were made before learning from each row',
  faultOutcome: 2,
  tasks: ['classification'],
  takes: 'codes and gaps',
  predict(state: State, block: StreamBlock): void {
    const model = restored.get(state) ?? HoeffdingModel.from(state)
    restored.set(state, model)
    for (let row = 0; row < block.rows; row++) model.predictRow(block, row)
  },
} as const
