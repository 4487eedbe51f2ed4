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

/** The deviations and the means of the targets that {@link inUnitsOf} has built into a model. Empty if it has none. */
function unitsOf({ model }: TrainedModel): (readonly number[])[] {
  return model.graph.nodes.flatMap((node) => (node.op === 'constant' && node.layer === unitsLayer ? [node.attrs.values] : []))
}

/** Whether the last layer of a model was made for such targets, although it has no names for them. */
function wasMadeFor(given: TrainedModel, { target, classes, targetNames, featureNames }: Dataset, loss: Loss, isAsked: boolean): boolean {
  if (loss === 'model' || !target) return true
  const { model, table } = given
  const { shape } = outputNamed(model.graph, 'output')
  const width = classes && loss !== 'binary-cross-entropy' ? classes.length : rowLength(target)
  const fits = width === elementsPerSample(shape)
  if (table.labels) return fits && loss === 'binary-cross-entropy' && (targetNames ?? []).every((name) => table.labels!.includes(name))
  if (!classes && loss !== 'mean-squared-error' && namesClasses(target, shape)) return true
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
