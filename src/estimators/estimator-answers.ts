/** The answers of estimators and ONNX models. */
import { ConfigError } from '../base/errors.ts'
import { present } from '../base/present.ts'
import { upTo } from '../base/up-to.ts'
import { type Dataset, isDataset } from '../data/dataset.ts'
import type { Answers, Decision } from '../nn/inference/prediction.ts'
import { after, type Eventually } from './eventually.ts'
import { type Answerer, type AnswerOptions, type Block, type ColumnInputs, columnInputs, type Inputs } from '../nn/inference/answerer.ts'
import { datasetOfBlock, isColumnBlock, namedColumns } from '../data/preprocessing/column-block.ts'
import type { Taken } from '../data/preprocessing/automatic.ts'
import type { Fitted } from '../data/preprocessing/fitted.ts'
import { type Matrix, rowsAsDataset, type Task } from './matrix.ts'
import type { Seen } from './seen.ts'

/** The key in the metadata of an ONNX file whose output `class` follows a threshold. */
export const decisionKey = 'tutti.decision'

/** The members that only some models have. */
interface Able {
  readonly classes_?: readonly (number | string)[]
  /** Set by an ONNX model, whose `predictProba` may return scores. */
  readonly hasProbabilities?: boolean
  /** Set by an ONNX model: the precision of its values. */
  readonly dtype?: string
  /** Set by a model with a threshold. */
  readonly decision_?: Decision | undefined
  /** Set by an outlier detector. */
  readonly offset_?: number
  predict?(rows: object): Eventually<ArrayLike<number>>
  predictProba?(rows: object): Eventually<Float64Array>
  scoreSamples?(rows: object): Float64Array
  transform?(rows: object): Dataset
}

/**
 * Predicts at least one row: the probabilities of the classes if the model has them, and otherwise the result of `predict` or `transform`.
 * @throws {ConfigError} if the model neither predicts nor transforms
 */
export async function estimatorAnswers(model: object, x: object, { form }: AnswerOptions): Promise<Answers> {
  const able = model as Able
  const classes = form === 'raw' || !able.classes_?.length ? undefined : able.classes_
  const shares = classes && (await probabilitiesIfAny(able, x))
  // The operators of an ONNX file do not always show that its second output has decision values.
  if (shares && (!able.hasProbabilities || areProbabilities(shares)))
    return {
      rows: shares.length / classes.length,
      values: shares,
      classes,
      scores: 'probabilities',
      ...present({ decision: able.decision_ }),
    }
  const answers = await plainAnswers(able, x, classes)
  return form === 'detailed' && !classes ? withDetails(answers, able, x) : answers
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

/** Adds the scores of an outlier detector, or the probabilities of clusters. */
async function withDetails(answers: Answers, able: Able, x: object): Promise<Answers> {
  if ('offset_' in able && able.scoreSamples) return { ...answers, anomaly: able.scoreSamples(x).map((score) => -score) }
  const shares = await probabilitiesIfAny(able, x)
  const { rows } = answers
  return shares ? { rows, values: shares, classes: upTo(shares.length / rows), scores: 'probabilities' } : answers
}

/** The rows of a block in a form that the methods of every estimator take. */
export function estimatorRows(block: Block, inputs: Inputs): object {
  if (isColumnBlock(block)) return datasetOfBlock(block, (inputs as ColumnInputs).like)
  return 'given' in block ? block.given : 'values' in block ? rowsAsDataset(block as Matrix) : block
}

/** @param seen - Undefined before the fit @param raw - The columns that the members of an ensemble preprocess */
export function estimatorAnswerer(model: { readonly takes: Taken }, task: Task, seen: Seen | undefined, raw?: Fitted): Answerer {
  const inputs = raw ? columnInputs(raw, raw.dtype) : inputsOf(seen, model.takes)
  const classes = seen && (model as Able).classes_
  return {
    name: model.constructor.name,
    inputs,
    task: task === 'nothing' ? 'other' : task,
    classes: classes?.length ? classes : undefined,
    answer: (block, options) => estimatorAnswers(model, estimatorRows(block, inputs), options),
  }
}

function inputsOf(seen: Seen | undefined, takes: Taken): Inputs {
  if (!seen) return { kind: 'other', names: [] }
  const { width, columns, dtype = 'float32' } = seen
  const numbers = { kind: 'numbers', name: 'x', width, dtype, acceptsMissing: takes === 'codes and gaps' } as const
  return columns ? { ...numbers, kind: 'columns', like: namedColumns(columns), takesCodes: true } : numbers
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
