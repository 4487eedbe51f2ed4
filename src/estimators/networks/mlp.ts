/** Multilayer perceptrons as estimators. For other networks, and for training on many workers, use `train`. */
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { columnMoments } from '../../data/standardise.ts'
import { ConfigError } from '../../base/errors.ts'
import { classShares } from '../../systems/shared/class-shares.ts'
import { inputGradientsOf, layersOf, lowerPerceptron, outputsOf, shapeArrays } from '../../systems/networks/parts/fitted-perceptron.ts'
import { kinds, shown } from '../../base/option-checks.ts'
import { elementKinds } from '../../data/preprocessing/rule.ts'
import type { FitRun } from '../../run/fit.ts'
import type { State } from '../../engine/roles/role.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import { Classifier, requireTwoClasses } from '../classifier.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import { federatedFit, isFederated, lossesOf } from '../federated.ts'
import { defineForm, type Form, type Graph, type Lowered } from '../form.ts'
import { type Rows, transposed } from '../matrix.ts'
import { Regressor } from '../regressor.ts'
import { widthOf } from '../../data/sparse.ts'
import { perceptron } from '../../nn/models/perceptron.ts'
import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import { autoBatchSize, mlpDefaults, mlpKinds, type MLPOptions, planMlp } from './mlp-options.ts'
import { forGradientSteps, type UnitLimits } from '../warn-of-units.ts'
import { mapped } from '../../data/rows/views.ts'

/** Options of {@link MLPRegressor}. */
export interface MLPRegressorOptions extends MLPOptions {
  /** Whether to train on the standardised target. Predictions keep the units of the target (default: false). */
  readonly scaleTarget?: boolean
}

function perceptronForm(lower: (outputs: string, graph: Graph) => Lowered): Form<State> {
  const same = (state: State): State => state
  return defineForm(
    'perceptron',
    ['d1.weight', 'd1.bias', 'activation', 'bins', 'lossCurve', 'validationScores'],
    same,
    same,
    (state, graph) => {
      const { onnx, x, dtype } = graph
      const floats = dtype === 'float32' ? x : onnx.emit('Cast', [x], { to: elementKinds.float32 })
      const outputs = lowerPerceptron(state, onnx, floats)
      return lower(dtype === 'float32' ? outputs : onnx.emit('Cast', [outputs], { to: elementKinds.float64 }), graph)
    },
  )
}

const ofValues = perceptronForm((values) => ({ values, columns: 1 }))

const ofClasses = perceptronForm((scores, { onnx, classes, method }) => {
  if (method === 'decisionFunction') return { values: scores, columns: classes > 2 ? classes : 1 }
  if (classes > 2) return { probabilities: onnx.emit('Softmax', [scores], { axis: 1 }) }
  const both = onnx.emit('Concat', [onnx.emit('Neg', [scores]), scores], { axis: 1 })
  return { probabilities: onnx.emit('Sigmoid', [both]) }
})

/** The weights of each layer, transposed to `[inputs, outputs]`. */
const coefsOf = (state: State): Float64Array[] => layersOf(state).map(({ weight }) => transposed(weight.values, weight.shape[0]))

const interceptsOf = (state: State): Float64Array[] => layersOf(state).map(({ bias }) => Float64Array.from(bias.values))

/**
 * A neural network that predicts classes. Scale the columns first.
 *
 * @example
 * ```ts
 * const model = await new MLPClassifier({ hiddenLayerSizes: [64, 32] }).fit(await data.load('waveform-21'))
 * ```
 */
export class MLPClassifier extends Classifier<MLPOptions, State> {
  protected readonly form = ofClasses

  constructor(options: Given<MLPOptions> = {}) {
    super(mlpDefaults, options, { known: mlpKinds })
  }

  protected override unitLimits(): UnitLimits {
    return { features: forGradientSteps }
  }

  protected plan(data: Dataset): Plan {
    requireTwoClasses(this.constructor.name, data)
    return planMlp(this.constructor.name, this.options, data)
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    if (isFederated(how)) return learnFederated(this, [data, plan, how], (...fit) => super.learn(data, ...fit))
    return super.learn(data, plan, atMostWorkers(data.rows, how))
  }

  /** The outputs of the last layer, float64 `[rows, classes]`. For two classes, they are the log-odds of the second class, `[rows]`. */
  decisionFunction(x: Rows): Float64Array {
    return outputsOf(this.model, this.rowsOf(x))
  }

  /** Probability of every class, float64 `[rows, classes]`. */
  predictProba(x: Rows): Float64Array {
    return classShares(this.decisionFunction(x), this.classes_.length)
  }

  protected classScores(x: Rows): Float64Array {
    return this.predictProba(x)
  }

  /** The gradient of one column of {@link decisionFunction} with respect to each row, float64 `[rows, features]`. */
  inputGradients(x: Rows, output = 0): Float64Array {
    const outputs = this.intercepts_.at(-1)!.length
    if (!kinds.wholeNumber.fits(output) || output >= outputs)
      throw new ConfigError(`inputGradients: the network has no such output — expected 0 to ${outputs - 1}, got ${shown(output)}`)
    return inputGradientsOf(this.model, this.rowsOf(x), output)
  }

  /** The weights of each layer, float64 `[inputs, outputs]`. The bins of `numericBins` are further inputs of the first layer. */
  get coefs_(): Float64Array[] {
    return coefsOf(this.model)
  }

  /** The biases of each layer. */
  get intercepts_(): Float64Array[] {
    return interceptsOf(this.model)
  }

  /** The training loss of each epoch. */
  get lossCurve_(): Float64Array {
    return this.model['lossCurve'].values as Float64Array
  }

  /** The accuracy on the validation rows after each epoch. Empty without `earlyStopping`. */
  get validationScores_(): Float64Array {
    return this.model['validationScores'].values as Float64Array
  }

  /** Number of epochs of the fit. */
  get nIter_(): number {
    return this.lossCurve_.length
  }
}

/** A neural network that predicts values. Scale the columns first, and set `scaleTarget` unless the target is already scaled. */
export class MLPRegressor extends Regressor<MLPRegressorOptions, State> {
  protected readonly form = ofValues

  constructor(options: Given<MLPRegressorOptions> = {}) {
    super({ ...mlpDefaults, scaleTarget: false }, options, { known: { ...mlpKinds, scaleTarget: kinds.flag } })
  }

  protected override unitLimits(): UnitLimits {
    // The network adds the mean of a scaled target in float32.
    const target = this.options.scaleTarget ? { maxOffset: 1e6 } : { ...forGradientSteps, fix: 'set scaleTarget' }
    return { features: forGradientSteps, target }
  }

  protected plan(data: Dataset): Plan {
    return planMlp(this.constructor.name, this.options, data)
  }

  protected override async learn(data: Dataset, plan: Plan, asked: FitOptions): Promise<FitRun> {
    if (isFederated(asked)) return learnFederated(this, [data, plan, asked], (...fit) => super.learn(data, ...fit))
    const how = atMostWorkers(data.rows, asked)
    if (!this.options.scaleTarget) return super.learn(data, plan, how)
    const target = data.target!
    const {
      mean: [mean],
      std: [spread],
    } = columnMoments({ features: target, normalize: { scale: 1, shift: 0 } })
    const std = spread || 1
    const unit = mapped<typeof target>({ dtype: 'float32', shape: target.shape }, { kind: 'rescale', centre: mean, divisor: std }, target)
    const scaled = changeDataset(data, { target: unit, source: undefined, test: undefined })
    const run = await super.learn(scaled, plan, how)
    const last = layersOf(run.state).at(-1)
    // The last layer undoes the scaling, so the saved model needs no further step.
    last?.weight.values.set(last.weight.values.map((weight) => weight * std))
    last?.bias.values.set([last.bias.values[0] * std + mean])
    return run
  }

  predict(x: Rows): Float64Array {
    return this.floored(outputsOf(this.model, this.rowsOf(x)))
  }

  /** The gradient of the prediction with respect to each row, float64 `[rows, features]`. */
  inputGradients(x: Rows): Float64Array {
    return inputGradientsOf(this.model, this.rowsOf(x), 0)
  }

  /** The weights of each layer, float64 `[inputs, outputs]`. The bins of `numericBins` are further inputs of the first layer. */
  get coefs_(): Float64Array[] {
    return coefsOf(this.model)
  }

  /** The biases of each layer. */
  get intercepts_(): Float64Array[] {
    return interceptsOf(this.model)
  }

  /** The training loss of each epoch: half the mean squared error, plus the penalty. */
  get lossCurve_(): Float64Array {
    return this.model['lossCurve'].values as Float64Array
  }

  /** R² on the validation rows after each epoch. Empty without `earlyStopping`. */
  get validationScores_(): Float64Array {
    return this.model['validationScores'].values as Float64Array
  }

  /** Number of epochs of the fit. */
  get nIter_(): number {
    return this.lossCurve_.length
  }
}

/** These options need all rows in one place, or a score after each epoch. */
const lacks = ['earlyStopping', 'validationFraction', 'tol', 'nIterNoChange', 'shuffle', 'numericBins', 'scaleTarget']

/** Fits the perceptron of an MLP estimator with a federated system. `maxIter` is the number of rounds. */
async function learnFederated(
  estimator: { readonly options: Required<MLPOptions> },
  [data, plan, how]: readonly [Dataset, Plan, FitOptions],
  learn: (plan: Plan, how: FitOptions) => Promise<FitRun>,
): Promise<FitRun> {
  const { hiddenLayerSizes, activation, dropout, alpha, weightDecay, learningRateInit, beta1, beta2, epsilon, ...more } = estimator.options
  const classes = data.classes?.length ?? 0
  const shape = { features: widthOf(data), hidden: [hiddenLayerSizes].flat(), outputs: classes > 2 ? classes : 1, activation, dropout }
  const batchSize = Math.min(more.batchSize === 'auto' ? autoBatchSize : more.batchSize, data.rows)
  // The estimators halve the squared error, as scikit-learn does, but clients do not.
  const halved = classes > 0 ? 1 : 2
  const adam = { learningRate: learningRateInit, beta1, beta2, epsilon }
  const training = {
    lacks,
    model: perceptron(shape),
    batchSize,
    optimizer: weightDecay > 0 ? optim.adamW({ ...adam, weightDecay }) : optim.adam({ ...adam, weightDecay: (halved * alpha) / batchSize }),
    schedule: schedule[more.learningRate](),
  }
  const run = await learn(...federatedFit(estimator, training, data, plan, how))
  const losses = lossesOf(run).map((loss) => loss / halved)
  const curves = { lossCurve: { shape: [losses.length], values: losses }, validationScores: { shape: [0], values: new Float64Array(0) } }
  return { ...run, state: { ...run.state, ...shapeArrays(shape), ...curves } }
}
