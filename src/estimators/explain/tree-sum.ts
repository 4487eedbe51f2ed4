/** Describes each kind of tree model as a constant plus a weighted sum of leaves, which is the form that TreeSHAP needs. */
import { AdaBoostClassifier } from '../trees/ada-boost.ts'
import { BoostedClassifier, BoostedRegressor } from '../trees/boosted.ts'
import { ForestClassifier, ForestRegressor } from '../trees/forest.ts'
import { scoresOf } from '../../systems/trees/parts/boosted-trees.ts'
import { committeeShares } from '../../systems/trees/parts/committee.ts'
import { forestMeans } from '../../systems/trees/parts/forest.ts'
import type { Tree } from '../../systems/trees/parts/tree.ts'
import type { Unit } from './model-outputs.ts'
import { bothClasses } from '../classifier.ts'

/** A model whose output for each class is a sum over trees. */
export interface TreeSum {
  readonly unit: Unit
  readonly trees: readonly Tree[]
  /** The factor of tree t in the output for a class; 0 if the tree belongs to another class. */
  weightOf(t: number, label: number): number
  /** The leaves of tree t, if they differ from the stored ones. A tree with several outputs has one per class. */
  leavesOf?(t: number): Float64Array
  /** The model's own outputs for rows `[n, width]`, as `[n, classes]` or `[n]`. */
  outputsOf(x: Float64Array, width: number): Float64Array
}

/** @returns undefined for other models, and for those that take the median of their trees */
export function treeSumOf(model: object): TreeSum | undefined {
  if (model instanceof ForestClassifier || model instanceof ForestRegressor) {
    const forest = model['model']
    const { trees } = forest
    const unit = model instanceof ForestClassifier ? 'probability' : 'target'
    return { unit, trees, weightOf: () => 1 / trees.length, outputsOf: (x, width) => forestMeans(forest, x, width) }
  }
  if (model instanceof BoostedClassifier || model instanceof BoostedRegressor) {
    const boosted = model['model']
    const { trees, prior, isLog } = boosted
    const outputsOf = (x: Float64Array, width: number): Float64Array => scoresOf(boosted, x, width)
    if (model instanceof BoostedRegressor) return { unit: isLog ? 'log of target' : 'target', trees, weightOf: () => 1, outputsOf }
    if (model.classes_.length !== 2) return { unit: 'score', trees, weightOf: (t, label) => Number(t % prior.length === label), outputsOf }
    return { unit: 'log-odds', trees, weightOf: (_, label) => 2 * label - 1, outputsOf: (x, width) => bothClasses(outputsOf(x, width)) }
  }
  if (!(model instanceof AdaBoostClassifier)) return undefined
  const committee = model['model']
  if (committee.groups.some((group) => group.length !== 1)) return undefined
  const trees = committee.groups.flat()
  const all = committee.votes.reduce((a, b) => a + b, 0)
  return {
    unit: 'vote',
    trees,
    weightOf: (t) => committee.votes[t] / all,
    leavesOf: (t) => leafShares(trees[t]),
    outputsOf: (x, width) => committeeShares(committee, x, width),
  }
}

/** The leaves, each divided by its sum over the classes. */
function leafShares({ leaves, outputs }: Tree): Float64Array {
  return Float64Array.from(leaves, (value, at) => {
    const first = at - (at % outputs)
    const sum = leaves.subarray(first, first + outputs).reduce((a, b) => a + b, 0)
    return sum > 0 ? value / sum : 1 / outputs
  })
}
