import { builtInOf } from '../chosen-system.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Committee, committeeFrom, committeeMedians, committeeShares, GrowingCommittee } from '../../systems/trees/parts/committee.ts'
import { sharesOfSum } from '../../systems/trees/parts/forest.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import { warn } from '../../base/warn.ts'
import { softmax } from '../../systems/shared/softmax.ts'
import type { FitRun } from '../../run/fit.ts'
import { Classifier } from '../classifier.ts'
import { defineForm, type Graph } from '../form.ts'
import type { Rows } from '../matrix.ts'
import { Regressor } from '../regressor.ts'
import { centred, treeNodes } from './tree-nodes.ts'

/** Options of {@link AdaBoostClassifier}, with scikit-learn's names and meanings. */
export interface AdaBoostOptions {
  /** Maximum number of trees (default: 50). */
  readonly nEstimators?: number
  /** Factor for the vote of each tree, and for its update of the row weights (default: 1). */
  readonly learningRate?: number
  /** Maximum depth of each tree. It replaces scikit-learn's option `estimator` (default: 1 for classification, 3 for regression). */
  readonly maxDepth?: number
  /** Seed for sampling rows. The default system of the classifier samples none, so the seed has no effect there (default: 1). */
  readonly seed?: number
}

/** Options of {@link AdaBoostRegressor}. */
export interface AdaBoostRegressorOptions extends AdaBoostOptions {
  /** How the error of a row increases its weight: `linear`, `square` or `exponential` (default: `linear`). */
  readonly loss?: 'linear' | 'square' | 'exponential'
}

const committee = defineForm<Committee>(
  'committee',
  ['trees', 'members', 'votes'],
  committeeFrom,
  (model) => new GrowingCommittee(model).state,
  (model, graph) => (graph.classes > 0 ? { probabilities: lowerShares(model, graph) } : { values: lowerMedians(model, graph), columns: 1 }),
)

const known = {
  nEstimators: kinds.count,
  learningRate: kinds.positive,
  maxDepth: kinds.count,
  loss: oneOf('linear', 'square', 'exponential'),
}

/** The fractions of the votes are multiplied by this factor before the softmax that gives the probabilities. */
const sharpness = (classes: number): number => (classes < 2 ? 1 : classes / (classes - 1) ** 2)

/** The normalised feature importances. @throws {ConfigError} if the system did not compute them */
function importancesOf({ importances }: Committee): Float64Array {
  if (importances.length > 0) return sharesOfSum(importances)
  throw new ConfigError('featureImportances_: the system of this fit does not compute them — expected the system boost-adaboost')
}

/** The maximum number of attempts of `boost-resilient`. */
const mostAttempts = 300

/** If `boost-resilient` has removed most rows or has not finished, its stumps have learned little, although the training rows score well. */
function warnOfRemovedRows({ ofRows: { removed }, summary }: FitRun): void {
  const count = removed?.reduce((a, b) => a + b, 0)
  if (removed === undefined || (2 * count <= removed.length && summary.steps < mostAttempts)) return
  warn(
    `AdaBoostClassifier: boost-resilient removed ${count} of ${removed.length} rows, so the model may predict badly (raise the system's option hard to 0.3, or use boost-preweak)`,
  )
}

/**
 * An AdaBoost classifier, in which trees cast weighted votes (SAMME). `fit` accepts every system whose id starts with `boost-`, such as
 * `system: 'boost-lo-dist'` for workers that exchange only trees.
 * @see Hastie, Rosset, Zhu, Zou, Multi-class AdaBoost, Statistics and Its Interface 2, 2009
 */
export class AdaBoostClassifier extends Classifier<AdaBoostOptions, Committee> {
  override readonly takes = 'codes and gaps'
  protected readonly form = committee

  constructor(options: Given<AdaBoostOptions> = {}) {
    super({ nEstimators: 50, learningRate: 1, maxDepth: 1, seed: 1 }, options, { known })
  }

  protected plan(): Plan {
    const { nEstimators: maxSteps, maxDepth: depth, learningRate, seed } = this.options
    return { system: 'boost-adaboost', systemOptions: { depth, learningRate, localRounds: maxSteps }, maxSteps, seed }
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const system = builtInOf(how)
    if (system?.options.rounds === undefined || system.learns !== 'committee') return await super.learn(data, plan, how)
    const { id, options: offered } = system
    const { nEstimators: rounds, maxDepth, learningRate } = this.options
    if (maxDepth !== 1)
      throw new ConfigError(
        `AdaBoostClassifier: ${id} boosts only stumps — expected maxDepth 1, got ${maxDepth} (use boost-preweak for deeper trees)`,
      )
    if (!('learningRate' in offered) && learningRate !== 1)
      throw new ConfigError(
        `AdaBoostClassifier: ${id} gives all trees the same vote — expected learningRate 1, got ${learningRate} (omit learningRate)`,
      )
    // A step of these systems is a whole run of boosting: an attempt if they remove hard rows, and otherwise a category.
    const maxSteps = 'hard' in offered ? mostAttempts : (data.classes?.length ?? 1)
    const run = await super.learn(data, { ...plan, systemOptions: { rounds, learningRate }, maxSteps }, how)
    warnOfRemovedRows(run)
    return run
  }

  /** Probability of every class, float64 `[rows, classes]`. */
  predictProba(x: Rows): Float64Array {
    const K = this.classes_.length
    const sharp = sharpness(K)
    return softmax(
      this.classScores(x).map((share) => sharp * share),
      K,
    )
  }

  /** The fraction of the votes for every class. */
  protected classScores(x: Rows): Float64Array {
    return this.eachBlock(x, this.classes_.length, (rows, width) => committeeShares(this.model, rows, width))
  }

  /** The importance of each feature: its fraction of the total gain of all splits. */
  get featureImportances_(): Float64Array {
    return importancesOf(this.model)
  }
}

/**
 * An AdaBoost regressor, which predicts the weighted median of its trees (AdaBoost.R2).
 * @see Drucker, Improving regressors using boosting techniques, ICML 1997
 */
export class AdaBoostRegressor extends Regressor<AdaBoostRegressorOptions, Committee> {
  override readonly takes = 'codes and gaps'
  protected readonly form = committee

  constructor(options: Given<AdaBoostRegressorOptions> = {}) {
    super({ nEstimators: 50, learningRate: 1, maxDepth: 3, loss: 'linear', seed: 1 }, options, { known })
  }

  protected plan(): Plan {
    const { nEstimators: maxSteps, maxDepth: depth, learningRate, loss: power, seed } = this.options
    return { system: 'boost-adaboost', systemOptions: { depth, learningRate, power }, maxSteps, seed }
  }

  predict(x: Rows): Float64Array {
    return this.eachBlock(x, 1, (rows, width) => committeeMedians(this.model, rows, width))
  }

  /** The importance of each feature: its fraction of the total gain of all splits. */
  get featureImportances_(): Float64Array {
    return importancesOf(this.model)
  }
}

/**
 * Adds the class probabilities to a graph. It sums the class fractions of all groups, `[batch, groups, classes]`, weighted by their votes.
 */
function lowerShares({ groups, votes }: Committee, graph: Graph): string {
  const { onnx, classes: K, dtype } = graph
  const groupOf = groups.flatMap((group, t) => group.map(() => t))
  const flat = treeNodes(groups.flat(), graph, { outputs: groups.length * K, outputOf: (t) => groupOf[t] * K })
  const weights = onnx.emit('Reshape', [flat, onnx.constant([-1, groups.length, K], [3], 'int64')])
  const sums = onnx.emit('ReduceSum', [weights, onnx.constant([2], [1], 'int64')], { keepdims: 1 })
  const shares = onnx.emit('Div', [weights, sums])
  const all = votes.reduce((a, b) => a + b, 0)
  const counts = onnx.constant(
    Array.from(votes, (vote) => (sharpness(K) * vote) / all),
    [votes.length, 1],
    dtype,
  )
  const counted = onnx.emit('Mul', [shares, counts])
  const scores = onnx.emit('ReduceSum', [counted, onnx.constant([1], [1], 'int64')], { keepdims: 0 })
  return onnx.emit('Softmax', [scores], { axis: 1 })
}

/** Adds the weighted median to a graph: the lowest prediction at which the cumulative votes reach half of the total. */
function lowerMedians({ groups, votes, centre }: Committee, graph: Graph): string {
  const { onnx, dtype } = graph
  const T = groups.length
  const answers = treeNodes(groups.flat(), graph, { outputs: T, outputOf: (t) => t })
  const sorted = onnx.node('TopK', [answers, onnx.constant([T], [1], 'int64')], { axis: 1, largest: 0, sorted: 1 }, 2) as [string, string]
  const counts = onnx.emit('Gather', [onnx.constant([...votes], [T], dtype), sorted[1]], { axis: 0 })
  const sums = onnx.emit('CumSum', [counts, onnx.constant([1], [], 'int64')])
  const half = onnx.constant([votes.reduce((a, b) => a + b, 0) / 2], [1], dtype)
  const isReached = onnx.emit('GreaterOrEqual', [sums, half])
  const asNumbers = onnx.emit('Cast', [isReached], { to: 1 })
  const first = onnx.emit('ArgMax', [asNumbers], { axis: 1, keepdims: 1 })
  return centred(onnx.emit('GatherElements', [sorted[0], first], { axis: 1 }), centre, graph)
}
