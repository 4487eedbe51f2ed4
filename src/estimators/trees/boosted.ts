/** The base classes of estimators that predict with a sum of trees. */
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { classShares } from '../../systems/shared/class-shares.ts'
import { type BoostedTrees, boostedTreesFrom, GrowingTrees, scoresOf } from '../../systems/trees/parts/boosted-trees.ts'
import { sharesOfSum } from '../../systems/trees/parts/forest.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import { type Kind, kinds } from '../../base/option-checks.ts'
import { Classifier } from '../classifier.ts'
import type { FitOptions, Plan } from '../estimator.ts'
import { defineForm } from '../form.ts'
import type { Rows } from '../matrix.ts'
import { Regressor } from '../regressor.ts'
import { treeNodes } from './tree-nodes.ts'

const boostedTrees = defineForm<BoostedTrees>(
  'boosted-trees',
  ['trees', 'prior', 'losses'],
  boostedTreesFrom,
  (model) => new GrowingTrees(model, Float64Array.from(model.gains ?? []), model).state,
  ({ trees, prior, isLog }, graph) => {
    const { onnx, classes, dtype } = graph
    const outputs = prior.length
    const scores = treeNodes(trees, graph, { outputs, outputOf: (t) => t % outputs, base: prior })
    if (classes === 0) return { values: isLog ? onnx.emit('Exp', [scores]) : scores, columns: 1 }
    if (graph.method === 'decisionFunction') return { values: scores, columns: outputs }
    if (classes > 2) return { probabilities: onnx.emit('Softmax', [scores], { axis: 1 }) }
    const second = onnx.emit('Sigmoid', [scores])
    const first = onnx.emit('Sub', [onnx.constant([1], [1], dtype), second])
    return { probabilities: classes === 2 ? onnx.emit('Concat', [first, second], { axis: 1 }) : second }
  },
)

/** The rule for `validationFraction`. */
export const heldOutShare: Kind = {
  expected: 'a fraction from 0 to 0.9',
  fits: (value) => kinds.notNegative.fits(value) && (value as number) <= 0.9,
}

/** Translates the scikit-learn name of a loss to the options of the system. */
export function systemLoss(loss: string, quantile: number): { readonly loss: string; readonly quantile: number } {
  if (loss === 'absoluteError') return { loss: 'quantile', quantile: 0.5 }
  return { loss: loss === 'squaredError' || loss === 'logLoss' ? 'auto' : loss, quantile }
}

/** Each worker needs a row. Voting gets shuffled rows, because sorted ones mislead it. */
function spreadOf(how: FitOptions, { rows }: Dataset): FitOptions {
  const parallel = how.systemOptions?.['parallel']
  if (parallel === undefined) return atMostWorkers(rows, how)
  return parallel === 'voting' ? { ...how, partition: how.partition ?? { kind: 'iid' } } : how
}

/** The base class of gradient-boosted classifiers. */
export abstract class BoostedClassifier<Options extends object> extends Classifier<Options, BoostedTrees> {
  override readonly takes = 'codes and gaps'
  protected readonly form = boostedTrees

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, spreadOf(how, data))
  }

  /** The sum of the trees, float64 `[rows]` for two classes, or `[rows, classes]` for more. */
  decisionFunction(x: Rows): Float64Array {
    const classes = this.classes_.length
    return this.eachBlock(x, classes > 2 ? classes : 1, (rows, width) => scoresOf(this.model, rows, width))
  }

  /** Probability of every class, float64 `[rows, classes]`. */
  predictProba(x: Rows): Float64Array {
    return classShares(this.decisionFunction(x), this.classes_.length)
  }

  protected classScores(x: Rows): Float64Array {
    return this.predictProba(x)
  }

  /** The loss after each round, on the training rows or on the held-out rows. */
  get trainScore_(): Float64Array {
    return this.model.losses
  }

  /** The importance of each feature: its fraction of the total gain of all splits. */
  get featureImportances_(): Float64Array {
    return sharesOfSum(this.model.gains ?? new Float64Array(this.nFeaturesIn_))
  }
}

/** The base class of gradient-boosted regressors. */
export abstract class BoostedRegressor<Options extends object> extends Regressor<Options, BoostedTrees> {
  override readonly takes = 'codes and gaps'
  protected readonly form = boostedTrees

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, spreadOf(how, data))
  }

  predict(x: Rows): Float64Array {
    const scores = this.eachBlock(x, 1, (rows, width) => scoresOf(this.model, rows, width))
    return this.model.isLog ? scores.map(Math.exp) : this.floored(scores)
  }

  /** The loss after each round, on the training rows or on the held-out rows. */
  get trainScore_(): Float64Array {
    return this.model.losses
  }

  /** The importance of each feature: its fraction of the total gain of all splits. */
  get featureImportances_(): Float64Array {
    return sharesOfSum(this.model.gains ?? new Float64Array(this.nFeaturesIn_))
  }
}
