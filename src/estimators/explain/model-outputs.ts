/** One view of what all kinds of models predict: a number for each row and class. */
import { ConfigError } from '../../base/errors.ts'
import { bothClasses, Classifier } from '../classifier.ts'
import { Estimator } from '../estimator.ts'
import type { Task } from '../matrix.ts'
import { OnnxModel } from '../onnx-model.ts'
import { Pipeline } from '../pipeline.ts'
import type { AnyEstimator } from '../table.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { highestClass } from '../../systems/shared/highest-class.ts'
import { pickRows } from '../model-selection/rows.ts'
import { probabilitiesOf, scoresOf } from '../../nn/scores.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { listed } from '../../base/text/fault-text.ts'
import { type Kind, shown } from '../../base/option-checks.ts'
import type { TableRows } from '../../data/preprocessing/table.ts'
import { decidedClass, type Decision } from '../../nn/inference/prediction.ts'
import { FixedThresholdClassifier } from '../ensemble/fixed-threshold.ts'
import { fittedSteps } from '../ensemble/members.ts'
import { upTo } from '../../base/up-to.ts'
import { probabilitiesIfAny } from '../estimator-answers.ts'
import type { Dataset } from '../../data/dataset.ts'

/** A fitted model of any kind. */
export type Explainable = AnyEstimator | Pipeline | OnnxModel | TrainedModel

/**
 * The unit of an explained prediction. `target` is the unit of the target column, and `log of target` its natural logarithm. A `score` has
 * no unit, and a higher one favours the class. A `vote` is the fraction of the model's votes for the class.
 */
export type Unit = 'probability' | 'log-odds' | 'score' | 'vote' | 'target' | 'log of target'

/** The name or number of a class. */
export type ClassName = number | string

/** The rule of the option `class`. */
export const className: Kind = { expected: 'the name or number of a class', fits: (value) => ['string', 'number'].includes(typeof value) }

/** The predictions of a model. Close it after use. */
export interface ModelOutputs extends AsyncDisposable {
  readonly unit: Unit
  /** The classes or clusters. It is empty if the model predicts one number per row. */
  readonly classes: readonly ClassName[]
  /** The threshold that chooses between two classes, if the model has one. */
  readonly decision?: Decision | undefined
  /** Predicts `[rows, classes]`, or `[rows]` if there are no classes. */
  of(rows: TableRows): Promise<Float64Array>
}

/** The members that only some estimators have. */
interface Members {
  readonly classes_?: readonly ClassName[]
  readonly decision_?: Decision | undefined
  readonly clusterCenters_?: ArrayLike<number>
  predict(rows: TableRows): ArrayLike<number> | Promise<ArrayLike<number>>
  predictProba?(rows: TableRows): Float64Array | Promise<Float64Array>
  scoreSamples?(rows: TableRows): Float64Array
}

/** The fitted last step of a pipeline, or any other model itself. */
export function estimatorOf<Model extends Explainable>(model: Model): Exclude<Model, Pipeline> | AnyEstimator {
  return model instanceof Pipeline ? model.estimator_ : (model as Exclude<Model, Pipeline>)
}

/** A threshold changes no probability, so the fast methods can explain the classifier behind it. */
export function withoutThreshold<Model extends Explainable>(model: Model): Model | Pipeline {
  const last: object = estimatorOf(model)
  if (!(last instanceof FixedThresholdClassifier)) return model
  const before = model instanceof Pipeline ? model.steps_.slice(0, -1) : []
  return Pipeline.ofFitted([...before, ...fittedSteps(last.estimator_)] as unknown as [AnyEstimator])
}

/** The kind of target of an estimator or a pipeline. Undefined for other models. */
export function taskOf(model: unknown): Task | undefined {
  const last = estimatorOf(model as Explainable)
  return last instanceof Estimator ? last['task'] : undefined
}

/** @throws {ConfigError} if the value is not a model that predicts */
export function requireModel(who: string, model: unknown): void {
  const isModel = [Estimator, Pipeline, OnnxModel, TrainedModel].some((kind) => model instanceof (kind as typeof Pipeline))
  if (!isModel)
    throw new ConfigError(`${who}: the model cannot be used — expected a fitted estimator, a Pipeline or a network, got ${shown(model)}`)
  const last: object = estimatorOf(model as Explainable)
  if (!('predict' in last)) throw new ConfigError(`${who}: ${last.constructor.name} predicts nothing — expected a model that has predict`)
}

/**
 * Chooses the most informative output of a model: probabilities, or else scores, or else the predictions themselves.
 * @param rows - One of these rows shows which outputs the model has with its options
 */
export async function openOutputs(model: Explainable, rows: TableRows): Promise<ModelOutputs> {
  if (model instanceof TrainedModel) return networkOutputs(model)
  const last = estimatorOf(model)
  const example = pickRows(rows, Int32Array.of(0)) as TableRows
  const members = last as unknown as Members
  const outputs = (unit: Unit, classes: readonly ClassName[], of: (rows: never) => ReturnType<Members['predict']>): ModelOutputs => ({
    unit,
    classes,
    decision: members.decision_,
    of: async (x) => new Float64Array(await of((model instanceof Pipeline ? model.transform(x) : x) as never)),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  })
  const { classes_: classes = [] } = members
  if (taskOf(model) === 'values' || (last instanceof OnnxModel && classes.length === 0)) {
    const values = outputs('target', [], (x) => members.predict(x))
    const width = (await values.of(example)).length
    if (width === 1) return values
    throw new ConfigError(`explain: the model predicts ${width} values per row — expected one value, or classes`)
  }
  const shares = await probabilitiesIfAny(model, example)
  if (shares) return outputs('probability', classes.length > 0 ? classes : upTo(shares.length), (x) => members.predictProba!(x))
  if (last instanceof Classifier) return outputs('score', classes, (x) => last['classScores'](x))
  if (members.scoreSamples) return outputs('score', [], (x) => members.scoreSamples!(x))
  const labels = members.clusterCenters_ ? upTo(members.clusterCenters_.length / last.nFeaturesIn_) : classes
  if (labels.length === 0)
    throw new ConfigError(
      `explain: ${last.constructor.name} cannot be explained — expected a model that predicts classes, values or centres`,
    )
  return outputs('vote', labels, async (x) => votesOf(await members.predict(x), labels))
}

/** One-hot rows. `predict` returns a numeric class itself, and the position of any other class. */
function votesOf(predicted: ArrayLike<number>, classes: readonly ClassName[]): Float64Array {
  const votes = new Float64Array(predicted.length * classes.length)
  for (let row = 0; row < predicted.length; row++)
    votes[row * classes.length + (typeof classes[0] === 'number' ? classes.indexOf(predicted[row]) : predicted[row])] = 1
  return votes
}

async function networkOutputs(trained: TrainedModel): Promise<ModelOutputs> {
  const predictor = await trained.predictor({ batchSize: 128 })
  const [width = 1, ...rest] = predictor.shape
  if (rest.length > 0 || Object.keys(trained.model.inputs).length > 1) {
    await predictor.close()
    const expected = 'a network with one input that predicts one class or one value per row'
    throw new ConfigError(`explain: ${trained.model.name} cannot be explained — expected ${expected}`)
  }
  const scores = scoresOf(trained.model)
  return {
    unit: width === 1 ? 'target' : 'probability',
    classes: width === 1 ? [] : trained.classes?.length === width ? trained.classes : upTo(width),
    async of(rows) {
      const values = new Float64Array((await predictor.predict(rows)).values)
      if (width > 1)
        for (let at = 0; at < values.length; at += width) values.set(probabilitiesOf(values.subarray(at, at + width), scores), at)
      return values
    },
    [Symbol.asyncDispose]: () => predictor.close(),
  }
}

/** The outputs of a linear model or a perceptron before they become probabilities: `[rows, classes]`, or the predicted values. */
export function rawScores(model: Explainable, rows: Dataset): Float64Array {
  const [last, prepared] = model instanceof Pipeline ? [model.estimator_, model.transform(rows)] : [model, rows]
  const { classes_: classes } = last as { readonly classes_?: readonly unknown[] }
  if (!classes) return last.predict(prepared) as Float64Array
  const scores = (last as unknown as { decisionFunction(rows: Dataset): Float64Array }).decisionFunction(prepared)
  return classes.length === 2 ? bothClasses(scores) : scores
}

/** The number of outputs per row. */
export const outputWidth = ({ classes }: Pick<ModelOutputs, 'classes'>): number => Math.max(1, classes.length)

/** The position of the predicted class of each row; 0 if there are no classes. */
export function predictedClasses(outputs: ModelOutputs, values: Float64Array): Int32Array {
  const { decision } = outputs
  return highestClass(values, outputWidth(outputs)).map((label, row) => (decision ? decidedClass(decision, values, 2 * row) : label))
}

/**
 * The position of the class to explain: the requested one, or the second of two. It is undefined if there are more classes to choose from.
 * @throws {ConfigError} for an unknown class
 */
export function chosenClass(who: string, { classes }: ModelOutputs, name: ClassName | undefined): number | undefined {
  if (name === undefined) return classes.length > 2 ? undefined : Math.max(0, classes.length - 1)
  if (classes.length === 0) throw new ConfigError(`${who}: the model has no classes — expected no class, got ${shown(name)}`)
  const names = classes.map(String)
  const at = names.indexOf(String(name))
  if (at >= 0) return at
  throw new ConfigError(`${who}: unknown class ${shown(name)} — expected one of ${listed(names)}${didYouMean(String(name), names)}`)
}
