import type { Given } from '../given.ts'
import { ConfigError } from '../../errors.ts'
import { type Committee, committeeFrom, committeeMedians, committeeShares, GrowingCommittee } from '../../learners/trees/committee.ts'
import { sharesOfSum } from '../../learners/trees/forest.ts'
import { kinds, oneOf } from '../../option-checks.ts'
import { softmax } from '../../learners/softmax.ts'
import { Classifier } from '../classifier.ts'
import type { Plan } from '../estimator.ts'
import { defineForm, type Graph } from '../form.ts'
import type { Rows } from '../matrix.ts'
import { Regressor } from '../regressor.ts'
import { centred, treeNodes } from './tree-nodes.ts'

/** Options of {@link AdaBoostClassifier}, with scikit-learn's names and meanings. */
export interface AdaBoostOptions {
  /** Most trees (default 50) */
  readonly nEstimators?: number
  /** How much a tree counts, and changes what rows count (default 1) */
  readonly learningRate?: number
  /** Splits on the longest path of a tree (default 1; 3 for values): what scikit-learn takes as `estimator` */
  readonly maxDepth?: number
  /** Default 1 */
  readonly seed?: number
}

/** Options of {@link AdaBoostRegressor}. */
export interface AdaBoostRegressorOptions extends AdaBoostOptions {
  /** What a row counts by how far it is off: `linear` (default), `square` or `exponential` */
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

/** Shares of votes become probabilities by a softmax of so many times them. */
const sharpness = (classes: number): number => (classes < 2 ? 1 : classes / (classes - 1) ** 2)

/** What columns have done for the splits. @throws {ConfigError} when the system has not counted it */
function importancesOf({ importances }: Committee): Float64Array {
  if (importances.length > 0) return sharesOfSum(importances)
  throw new ConfigError('featureImportances_: sites that boost together do not count them — expected the system boost-adaboost')
}

/**
 * Classes by trees that vote (SAMME); `fit` with `system: 'boost-lo-dist'` lets workers boost together that keep their rows (AdaBoost.M2).
 * @see Hastie, Rosset, Zhu, Zou, Multi-class AdaBoost, Statistics and Its Interface 2, 2009; Lazarevic, Obradovic 2002 for workers that keep their rows
 */
export class AdaBoostClassifier extends Classifier<AdaBoostOptions, Committee> {
  override readonly takes = 'codes and gaps'
  protected readonly form = committee

  constructor(options: Given<AdaBoostOptions> = {}) {
    super({ nEstimators: 50, learningRate: 1, maxDepth: 1, seed: 1 }, options, { known })
  }

  protected plan(): Plan {
    const { nEstimators: maxSteps, maxDepth: depth, learningRate, seed } = this.options
    return { system: 'boost-adaboost', systemOptions: { depth, learningRate }, maxSteps, seed }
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

  /** Share of the votes for every class. */
  protected classScores(x: Rows): Float64Array {
    return this.eachBlock(x, this.classes_.length, (rows, width) => committeeShares(this.model, rows, width))
  }

  /** What each column has done for the splits, as a share. */
  get featureImportances_(): Float64Array {
    return importancesOf(this.model)
  }
}

/**
 * Values by the middle of what trees say that vote (R2).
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

  /** What each column has done for the splits, as a share. */
  get featureImportances_(): Float64Array {
    return importancesOf(this.model)
  }
}

/** Every group's shares `[batch, groups, classes]`, added up by votes. */
function lowerShares({ groups, votes }: Committee, graph: Graph): string {
  const { onnx, classes: K, dtype } = graph
  const groupOf = groups.flatMap((group, t) => group.map(() => t))
  const flat = treeNodes(groups.flat(), graph, { outputs: groups.length * K, outputOf: (t) => groupOf[t] * K })
  const [weights] = onnx.node('Reshape', [flat, onnx.constant([-1, groups.length, K], [3], 'int64')], {}, 1) as [string]
  const [sums] = onnx.node('ReduceSum', [weights, onnx.constant([2], [1], 'int64')], { keepdims: 1 }, 1) as [string]
  const [shares] = onnx.node('Div', [weights, sums], {}, 1) as [string]
  const all = votes.reduce((a, b) => a + b, 0)
  const counts = onnx.constant(
    Array.from(votes, (vote) => (sharpness(K) * vote) / all),
    [votes.length, 1],
    dtype,
  )
  const [counted] = onnx.node('Mul', [shares, counts], {}, 1) as [string]
  const [scores] = onnx.node('ReduceSum', [counted, onnx.constant([1], [1], 'int64')], { keepdims: 0 }, 1) as [string]
  return onnx.node('Softmax', [scores], { axis: 1 }, 1)[0]
}

/** The first answer, by rising value, at which half of the votes are reached. */
function lowerMedians({ groups, votes, centre }: Committee, graph: Graph): string {
  const { onnx, dtype } = graph
  const T = groups.length
  const answers = treeNodes(groups.flat(), graph, { outputs: T, outputOf: (t) => t })
  const sorted = onnx.node('TopK', [answers, onnx.constant([T], [1], 'int64')], { axis: 1, largest: 0, sorted: 1 }, 2) as [string, string]
  const [counts] = onnx.node('Gather', [onnx.constant([...votes], [T], dtype), sorted[1]], { axis: 0 }, 1) as [string]
  const [sums] = onnx.node('CumSum', [counts, onnx.constant([1], [], 'int64')], {}, 1) as [string]
  const half = onnx.constant([votes.reduce((a, b) => a + b, 0) / 2], [1], dtype)
  const [isReached] = onnx.node('GreaterOrEqual', [sums, half], {}, 1) as [string]
  const [asNumbers] = onnx.node('Cast', [isReached], { to: 1 }, 1) as [string]
  const [first] = onnx.node('ArgMax', [asNumbers], { axis: 1, keepdims: 1 }, 1) as [string]
  return centred(onnx.node('GatherElements', [sorted[0], first], { axis: 1 }, 1)[0], centre, graph)
}
