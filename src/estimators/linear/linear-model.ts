/** The base classes of linear models. They compute w·x + b once per row, or once per row and class if there are more than two classes. */
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ownersOf } from '../../run/owners.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { mostBytesInMemory } from '../../data/disk/row-writer.ts'
import { sparseOf } from '../../data/sparse.ts'
import { thinRows } from '../../data/rows/thin-rows.ts'
import { balanceClasses } from '../../systems/shared/balance-classes.ts'
import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import { type Kind, kinds } from '../../base/option-checks.ts'
import type { State } from '../../engine/roles/role.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import { warn } from '../../base/warn.ts'
import { type ClassWeight, sumsOfClasses, weightsOfLabels, withClassWeight } from '../class-weight.ts'
import { bothClasses, Classifier, requireTwoClasses } from '../classifier.ts'
import { Doubles } from '../doubles.ts'
import type { FitOptions, Plan } from '../estimator.ts'
import { defineForm, type Form, type Graph, type Lowered } from '../form.ts'
import { type Rows, transposed } from '../matrix.ts'
import { Regressor } from '../regressor.ts'
import { requireSquares } from '../require-squares.ts'
import { planForSystem } from './plan-for-system.ts'
import { isFederated } from '../federated.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { fabricOf, choosesOnHosts } from '../../fabric/host-choice.ts'

/** Coefficients `[outputs, d]` (`[d]` for regression), intercepts `[outputs]`, and the arrays from which `partialFit` continues. */
export interface Linear extends State {
  readonly coef: NamedTensor
  readonly intercept: NamedTensor
}

/** Values of the option `penalty`. */
export const penaltyNames = ['l2', 'l1', 'elasticnet', 'none'] as const

/** The rule for `C`, the inverse strength of the penalty. Infinity means no penalty. */
export const strength: Kind = { expected: 'a number above 0', fits: (value) => value === Infinity || kinds.positive.fits(value) }

const savedArrays = new Set(['coef', 'intercept', 'nextStep', 'lastCoef', 'lastIntercept', 'runningSums'])

/** Whether several processes learn from a dataset that is too large for each of them to load. */
export function isLargeOnProcesses({ features }: Dataset, how: FitOptions): boolean {
  if (!usesMpi(fabricOf(how)) || ((how.workers ?? 1) === 1 && !choosesOnHosts(how))) return false
  return lazyOf(features) !== undefined || (sparseOf(features) ?? features).values.byteLength > mostBytesInMemory()
}

function linearForm(lower: (scores: string, graph: Graph, outputs: number) => Lowered): Form<Linear> {
  return defineForm(
    'linear',
    ['coef', 'intercept'],
    (state) => Object.fromEntries(Object.entries(state).filter(([name]) => savedArrays.has(name))) as Linear,
    (model) => model,
    ({ coef, intercept }, graph) => {
      const { onnx, x, width, dtype } = graph
      const outputs = intercept.values.length
      const products = onnx.emit('MatMul', [x, onnx.constant([...transposed(coef.values, outputs)], [width, outputs], dtype)])
      const scores = onnx.emit('Add', [products, onnx.constant([...intercept.values], [outputs], dtype)])
      return graph.method === 'decisionFunction' ? { values: scores, columns: outputs } : lower(scores, graph, outputs)
    },
  )
}

const ofValues = linearForm((values) => ({ values, columns: 1 }))

/** With two classes, the model has one score per row, which is the score of the second class. */
const ofClasses = linearForm((scores, { onnx, dtype, method }, outputs) => {
  const graph = new Doubles(onnx)
  const all = outputs > 1 ? scores : graph.join([graph.node('Neg', [scores]), scores])
  if (method !== 'predictProba') return { scores: all }
  // `SGDClassifier` normalises its one-vs-rest probabilities.
  return { probabilities: graph.cast(graph.normalised(graph.fallingSigmoid(graph.node('Neg', [graph.cast(all)]))), dtype) }
})

const ofShares = linearForm((scores, { onnx, dtype }, outputs) => {
  if (outputs > 1) return { probabilities: onnx.emit('Softmax', [scores], { axis: 1 }) }
  const second = onnx.emit('Sigmoid', [scores])
  const first = onnx.emit('Sub', [onnx.constant([1], [1], dtype), second])
  return { probabilities: onnx.emit('Concat', [first, second], { axis: 1 }) }
})

/** The weight of each class number. */
function weightsOfClasses(who: string, data: Dataset, classWeight: ClassWeight, sampleWeight?: ArrayLike<number>): readonly number[] {
  if (typeof classWeight === 'object') return weightsOfLabels(who, classWeight, data)
  const sums = sumsOfClasses(data, sampleWeight)
  const balanced = sums.slice()
  balanceClasses(balanced, [...sums.keys()], sums.length)
  return Array.from(balanced, (weight, label) => (sums[label] > 0 ? weight / sums[label] : 1))
}

/** Warns if the solver used all its steps, unless the user has turned off `tol`. @returns the same run */
function warnAtMaxIter(estimator: { readonly options: object }, run: FitRun, how: FitOptions): FitRun {
  const { maxIter, tol = 0 } = estimator.options as { readonly maxIter?: number; readonly tol?: number }
  const hasTolerance = tol > 0 && Number.isFinite(tol) && !isFederated(how)
  if (hasTolerance && run.summary.status === 'done' && run.summary.steps === maxIter) {
    const text = `the fit stopped at maxIter ${maxIter}, and may not have converged (raise maxIter, or use StandardScaler)`
    warn(`${estimator.constructor.name}: ${text}`)
  }
  return run
}

/** A regressor that predicts w·x + b. */
export abstract class LinearRegressor<Options extends object> extends Regressor<Options, Linear> {
  protected readonly form = ofValues

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    requireSquares(this.constructor.name, data)
    return warnAtMaxIter(this, await super.learn(data, planForSystem(this, plan, data, how), how), how)
  }

  predict(x: Rows): Float64Array {
    return this.floored(multiplyRows(this.rowsOf(x), this.coef_, [this.intercept_]))
  }

  /** Coefficients, float64 `[d]`. */
  get coef_(): Float64Array {
    return this.model.coef.values as Float64Array
  }

  get intercept_(): number {
    return this.model.intercept.values[0]
  }

  /** Number of iterations of the fit. */
  get nIter_(): number {
    return this.run_.summary.steps
  }
}

/** A classifier that predicts the class with the highest w·x + b. */
export abstract class LinearClassifier<Options extends { readonly classWeight?: ClassWeight }> extends Classifier<Options, Linear> {
  /** Whether the scores are log-odds. */
  protected readonly hasShares: boolean = false
  /** Whether more than two classes are fitted one-vs-rest. The rest then has no class weight, as in scikit-learn. */
  protected readonly isOneAgainstRest: boolean = true
  /** See {@link withClassWeight}. */
  protected readonly balances: 'weights' | 'rows' = 'weights'

  protected get form(): Form<Linear> {
    return this.hasShares ? ofShares : ofClasses
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    return warnAtMaxIter(this, await this.#learnWeighted(data, plan, how), how)
  }

  #learnWeighted(data: Dataset, own: Plan, how: FitOptions): Promise<FitRun> {
    requireTwoClasses(this.constructor.name, data)
    requireSquares(this.constructor.name, data)
    const plan = planForSystem(this, own, data, how)
    const { classWeight } = this.options as { readonly classWeight: ClassWeight }
    const rows = usesMpi(fabricOf(how)) || how.passes || ownersOf(data) ? data : thinRows(data)
    if (classWeight === 'none') return super.learn(rows, plan, how)
    const weighted = withClassWeight(this.constructor.name, data, classWeight, how, this.balances)
    if (!this.isOneAgainstRest || data.classes!.length === 2) return super.learn(rows, plan, weighted)
    const sampleWeight = this.balances === 'weights' ? how.sampleWeight : undefined
    const classWeights = weightsOfClasses(this.constructor.name, data, classWeight, sampleWeight)
    return super.learn(rows, { ...plan, input: { ...plan.input, classWeights } }, how)
  }

  /** The scores w·x + b, float64 `[rows, classes]`. For two classes, the shape is `[rows]`, and a positive score means the second class. */
  decisionFunction(x: Rows): Float64Array {
    return multiplyRows(this.rowsOf(x), this.coef_, this.intercept_)
  }

  protected classScores(x: Rows): Float64Array {
    return this.#scoresOf(this.rowsOf(x))
  }

  protected override bestClasses(x: Rows): Int32Array {
    return this.bestInBlocks(x, (block) => this.#scoresOf(block))
  }

  #scoresOf(rows: Dataset): Float64Array {
    const scores = multiplyRows(rows, this.coef_, this.intercept_)
    return this.intercept_.length > 1 ? scores : bothClasses(scores)
  }

  /** Coefficients, float64 `[d]` for two classes, or `[classes, d]`. */
  get coef_(): Float64Array {
    return this.model.coef.values as Float64Array
  }

  /** Intercepts: one for two classes, and otherwise one per class. */
  get intercept_(): Float64Array {
    return this.model.intercept.values as Float64Array
  }

  /** Number of iterations of the fit. */
  get nIter_(): number {
    return this.run_.summary.steps
  }
}
