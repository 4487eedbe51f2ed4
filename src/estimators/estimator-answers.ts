/** The answers of estimators, pipelines and ONNX models, for `predictRows` and `tutti predict`. */
import { ConfigError } from '../base/errors.ts'
import { upTo } from '../base/up-to.ts'
import { type Dataset, isDataset } from '../data/dataset.ts'
import { type Answers, type Prediction, predictionsOf } from '../nn/inference/prediction.ts'
import { after, type Eventually } from './eventually.ts'

/** The members that only some models have. */
interface Able {
  readonly classes_?: readonly (number | string)[]
  /** Set by an ONNX model, whose `predictProba` may return scores. */
  readonly hasProbabilities?: boolean
  /** Set by an ONNX model: the precision of its values. */
  readonly dtype?: string
  /** Set by an outlier detector. */
  readonly offset_?: number
  predict?(rows: object): Eventually<ArrayLike<number>>
  predictProba?(rows: object): Eventually<Float64Array>
  scoreSamples?(rows: object): Float64Array
  transform?(rows: object): Dataset
}

/**
 * Predicts at least one row: the probabilities of the classes if the model has them, and otherwise the result of `predict` or `transform`.
 * @param asValues - Return the result of `predict` even for a classifier
 * @throws {ConfigError} if the model neither predicts nor transforms
 */
export async function estimatorAnswers(model: object, x: object, asValues = false): Promise<Answers> {
  const able = model as Able
  const classes = asValues || !able.classes_?.length ? undefined : able.classes_
  const shares = classes && (await probabilitiesIfAny(able, x))
  // The operators of an ONNX file do not always show that its second output has decision values.
  if (shares && (!able.hasProbabilities || areProbabilities(shares)))
    return { rows: shares.length / classes.length, values: shares, classes, scores: 'probabilities' }
  return plainAnswers(able, x, classes)
}

/** The result of `predict`, or else of `transform`. */
async function plainAnswers(able: Able, x: object, classes: Answers['classes']): Promise<Answers> {
  if (!able.predict) return transformed(able, x)
  const values = await able.predict(x)
  const rows = isDataset(x) || 'rows' in x ? (x.rows as number) : (x as unknown[]).length
  if (!classes) return { rows, values: able.dtype === 'float32' ? Float32Array.from(values) : values }
  // `predict` returns numeric labels directly, and the index of any other label.
  return { rows, classes, values: typeof classes[0] === 'number' ? Array.from(values, (label) => classes.indexOf(label)) : values }
}

/** Like {@link estimatorAnswers}, as objects. They also have the scores of an outlier detector, and the probabilities of clusters. */
export async function estimatorPredictions(model: object, x: object): Promise<Prediction[]> {
  const able = model as Able
  const answers = await estimatorAnswers(model, x)
  const predictions = predictionsOf(answers)
  if (answers.classes) return predictions
  if ('offset_' in able && able.scoreSamples) {
    const scores = able.scoreSamples(x)
    return predictions.map((each, row) => ({ ...each, score: -scores[row] }))
  }
  const shares = await probabilitiesIfAny(able, x)
  if (!shares) return predictions
  const { rows } = answers
  return predictionsOf({ rows, values: shares, classes: upTo(shares.length / rows), scores: 'probabilities' })
}

const areProbabilities = (values: Float64Array): boolean => values.every((value) => value > -1e-4 && value < 1 + 1e-4)

/** Undefined if the model has no probabilities, at least with its options, such as a hinge loss. */
export async function probabilitiesIfAny(model: object, x: object): Promise<Float64Array | undefined> {
  const able = model as Able
  try {
    return able.hasProbabilities === false ? undefined : await able.predictProba?.(x)
  } catch (error) {
    if (error instanceof ConfigError) return undefined
    throw error
  }
}

function transformed(model: Able, x: object): Answers {
  if (!model.transform) throw new ConfigError(`${model.constructor.name}: predicts nothing — expected a model with predict or transform`)
  const { rows, features } = model.transform(x)
  return { rows, values: features.values, isVector: true }
}

/**
 * Converts the result of `predict` to the names of the classes. `predict` returns numeric labels directly, and the index of other labels.
 * @throws {ConfigError} if there are no classes
 */
export function classNames(
  who: string,
  classes: readonly (number | string)[],
  predict: () => Eventually<ArrayLike<number>>,
): Eventually<string[]> {
  if (classes.length === 0) throw new ConfigError(`${who}: there are no class names — expected a classifier (use predict)`)
  const nameOf = typeof classes[0] === 'number' ? String : (number: number): string => classes[number] as string
  return after(predict(), (predicted) => Array.from(predicted, nameOf))
}
