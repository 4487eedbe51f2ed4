/**
 * What estimators share that answer with a sum of trees.
 * @packageDocumentation
 */
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { classShares } from '../../learners/class-shares.ts'
import { type BoostedTrees, boostedTreesFrom, GrowingTrees, scoresOf } from '../../learners/trees/boosted-trees.ts'
import { sharesOfSum } from '../../learners/trees/forest.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import { type Kind, kinds } from '../../option-checks.ts'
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
    if (classes === 0) return { values: isLog ? onnx.node('Exp', [scores], {}, 1)[0] : scores, columns: 1 }
    if (classes > 2) return { probabilities: onnx.node('Softmax', [scores], { axis: 1 }, 1)[0] }
    const [second] = onnx.node('Sigmoid', [scores], {}, 1) as [string]
    const [first] = onnx.node('Sub', [onnx.constant([1], [1], dtype), second], {}, 1) as [string]
    return { probabilities: classes === 2 ? onnx.node('Concat', [first, second], { axis: 1 }, 1)[0] : second }
  },
)

/** The values of `validationFraction`. */
export const heldOutShare: Kind = {
  expected: 'a share from 0 to 0.9',
  fits: (value) => kinds.notNegative.fits(value) && (value as number) <= 0.9,
}

/** What the system calls a loss of scikit-learn's name. */
export function systemLoss(loss: string, quantile: number): { readonly loss: string; readonly quantile: number } {
  if (loss === 'absoluteError') return { loss: 'quantile', quantile: 0.5 }
  return { loss: loss === 'squaredError' || loss === 'logLoss' ? 'auto' : loss, quantile }
}

/** Rows that are worth a rank: ranks meet at every leaf. */
const rowsOfRank = 50_000

const worthwhile = (how: FitOptions, { rows }: Dataset): FitOptions => atMostWorkers(Math.max(1, Math.floor(rows / rowsOfRank)), how)

/** Classes by boosted trees. */
export abstract class BoostedClassifier<Options extends object> extends Classifier<Options, BoostedTrees> {
  override readonly takes = 'codes and gaps'
  protected readonly form = boostedTrees

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, worthwhile(how, data))
  }

  /** What the trees add up to, float64 `[rows]` for two classes, `[rows, classes]` for more. */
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

  /** Loss after each round: of the rows learned from, or of those held out. */
  get trainScore_(): Float64Array {
    return this.model.losses
  }

  /** What each column has done for the splits, as a share. */
  get featureImportances_(): Float64Array {
    return sharesOfSum(this.model.gains ?? new Float64Array(this.nFeaturesIn_))
  }
}

/** Values by boosted trees. */
export abstract class BoostedRegressor<Options extends object> extends Regressor<Options, BoostedTrees> {
  override readonly takes = 'codes and gaps'
  protected readonly form = boostedTrees

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return super.learn(data, plan, worthwhile(how, data))
  }

  predict(x: Rows): Float64Array {
    const scores = this.eachBlock(x, 1, (rows, width) => scoresOf(this.model, rows, width))
    return this.model.isLog ? scores.map(Math.exp) : scores
  }

  /** Loss after each round: of the rows learned from, or of those held out. */
  get trainScore_(): Float64Array {
    return this.model.losses
  }

  /** What each column has done for the splits, as a share. */
  get featureImportances_(): Float64Array {
    return sharesOfSum(this.model.gains ?? new Float64Array(this.nFeaturesIn_))
  }
}
