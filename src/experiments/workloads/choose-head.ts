/** Decides whether a trained model keeps its last layer for the user's targets. */
import type { Dataset } from '../../data/dataset.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { ignoredTarget } from '../../data/rows/unlabelled.ts'
import { elementsPerSample, outputNamed } from '../../nn/graph/graph.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { namesClasses } from '../../nn/losses.ts'
import { unitsLayer } from '../../nn/replace-head.ts'
import { inUnitsOf } from '../../run/prepare/preprocess.ts'
import type { Loss } from './choose-objective.ts'

interface HeadOptions {
  readonly loss: Loss
  /** Whether the user has named the loss. */
  readonly isAsked: boolean
  readonly seed: number
}

/** Returns `given` itself if its head suits the targets, and otherwise the model with a new head. */
export function chooseHead(given: TrainedModel, data: Dataset, { loss, isAsked, seed }: HeadOptions): TrainedModel {
  if (wasMadeFor(given, data, loss, isAsked)) return given
  const { classes } = data
  if (loss === 'binary-cross-entropy' || (!classes && typeof loss === 'function')) return given.replaceHead(rowLength(data.target!), seed)
  if (classes) return classes.every((name) => given.classes?.includes(name)) ? given : given.replaceHead(classes.length, seed)
  // A head for values stays if an earlier run made it for values of the same size.
  const { model, values, table } = given.replaceHead(rowLength(data.target!), seed)
  const fresh = new TrainedModel(inUnitsOf(model, data), values, table)
  const [[oldStd, oldMean], [std = [], mean = []]] = [unitsOf(given), unitsOf(fresh)]
  const isAlike = (each: number, at: number): boolean =>
    Math.abs(Math.log2(each / std[at]!)) < 1 && Math.abs(oldMean![at]! - mean[at]!) < std[at]!
  return oldStd?.length === std.length && oldStd.every(isAlike) ? given : fresh
}

/** Gives the outputs of a pretrained classifier the names of the user's classes, if those are its numbers or differ only in case. */
export function withClassNames(given: TrainedModel, { classes }: Dataset): TrainedModel {
  const own = given.origin && given.classes
  if (!own || !classes || classes.every((name) => own.includes(name))) return given
  const byName = own.map((name) => classes.find((other) => other.toLowerCase() === name.toLowerCase()) ?? name)
  const numbers = classes.length === own.length ? own.map((_, at) => String(at)) : []
  const names = [byName, numbers].find((all) => classes.every((name) => all.includes(name)))
  return names ? new TrainedModel(given.model, given.values, { ...given.table, classes: names }) : given
}

/** Whether a pretrained model gives one score, as a reranker does, and the rows have the labels 0 and 1 for it. */
export function scoresLabels({ model, origin }: TrainedModel, { classes }: Dataset): boolean {
  const hasScore = model.parameters.some(({ name, shape }) => name === 'head.weight' && shape[0] === 1)
  const isInUnits = model.graph.nodes.some(({ layer }) => layer === unitsLayer)
  return origin !== undefined && hasScore && !isInUnits && /^(0,1|false,true|no,yes)$/i.test(String(classes))
}

/** The deviations and the means of the targets that {@link inUnitsOf} has built into a model. Empty if it has none. */
function unitsOf({ model }: TrainedModel): (readonly number[])[] {
  return model.graph.nodes.flatMap((node) => (node.op === 'constant' && node.layer === unitsLayer ? [node.attrs.values] : []))
}

/** Whether the last layer of a model was made for such targets, although it has no names for them. */
function wasMadeFor(given: TrainedModel, data: Dataset, loss: Loss, isAsked: boolean): boolean {
  const { target, classes, targetNames, featureNames } = data
  if (loss === 'model' || !target) return true
  const { model, table } = given
  const { shape } = outputNamed(model.graph, 'output')
  const width = classes && loss !== 'binary-cross-entropy' ? classes.length : rowLength(target)
  const fits = width === elementsPerSample(shape)
  if (table.labels) return fits && loss === 'binary-cross-entropy' && (targetNames ?? []).every((name) => table.labels!.includes(name))
  if (!classes && loss !== 'mean-squared-error' && namesClasses(target, shape)) return true
  if (loss === 'binary-cross-entropy' && scoresLabels(given, data)) return true
  if (table.classes || table.origin) return false
  // A new head has one row of outputs, so it cannot predict positions or pixels.
  if (shape.length > 2 && rowLength(target) > 1) return true
  // The values in a table have any unit, so they need a head that scales them.
  const isAsInPyTorch = isFromPyTorch(given) && (classes !== undefined || featureNames === undefined)
  return fits && (isAsked || loss === 'binary-cross-entropy' || isAsInPyTorch)
}

export const isFromPyTorch = ({ model }: TrainedModel): boolean => model.stateDict?.tensors !== undefined

/**
 * Whether an array with one label for each row fits the last layer. A single output takes values, or 0 and 1. Labels that reach less than
 * half of the outputs belong to another task, unless PyTorch's ignored target is among them.
 */
export function numbersOutputs({ model }: TrainedModel, { target }: Dataset): boolean {
  const outputs = elementsPerSample(outputNamed(model.graph, 'output').shape)
  if (target?.dtype !== 'int32') return outputs === 1
  const numClasses = Math.max(2, outputs)
  const areInRange = target.values.every((label) => label === ignoredTarget || (label >= 0 && label < numClasses))
  return areInRange && target.values.some((label) => label === ignoredTarget || 2 * (label + 1) > numClasses)
}
