/** The loss, the metric and the head for the user's dataset. */
import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { elementsPerSample, outputNamed } from '../../nn/graph/graph.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { namesClasses } from '../../nn/losses.ts'
import type { TrainSpec } from '../../run/options/spec.ts'
import { defaultLoss } from '../../run/prepare/objective.ts'

type Loss = NonNullable<TrainSpec['loss']>

/** Several targets, or integers without classes, are labels if they are all 0 or 1. @param asked - The loss that the user named */
export function chooseObjective(model: TrainSpec['model'] | undefined, rows: Dataset, asked?: Loss): { loss: Loss; metric?: 'f1' } {
  const usual = defaultLoss(model, rows)
  const hasSeveral = rows.target !== undefined && rowLength(rows.target) > 1
  const mayBeLabels = hasSeveral || rows.target?.dtype === 'int32'
  const loss = asked ?? (usual === 'mean-squared-error' && mayBeLabels && hasOnlyFlags(rows) ? 'binary-cross-entropy' : usual)
  return loss === 'binary-cross-entropy' && hasSeveral ? { loss, metric: 'f1' } : { loss }
}

function hasOnlyFlags({ target }: Dataset): boolean {
  for (const values of storedValues(target!)) if (values.some((value) => value !== 0 && value !== 1)) return false
  return true
}

/** Whether the last layer of a model was made for such targets, although it has no names for them. */
export function wasMadeFor(
  { model, table }: TrainedModel,
  { target, classes, targetNames, featureNames }: Dataset,
  loss: Loss,
  isAsked: boolean,
): boolean {
  if (loss === 'model' || !target) return true
  const { shape } = outputNamed(model.graph, 'output')
  const width = classes && loss !== 'binary-cross-entropy' ? classes.length : rowLength(target)
  const fits = width === elementsPerSample(shape)
  if (table.labels) return fits && loss === 'binary-cross-entropy' && (targetNames ?? []).every((name) => table.labels!.includes(name))
  if (!classes && loss !== 'mean-squared-error' && namesClasses(target, shape)) return true
  if (table.classes || table.origin) return false
  // A new head has one row of outputs, so it cannot predict positions or pixels.
  if (shape.length > 2 && rowLength(target) > 1) return true
  // The values in a table have any unit, so they need a head that scales them.
  const isAsInPyTorch = model.stateDict?.tensors !== undefined && (classes !== undefined || featureNames === undefined)
  return fits && (isAsked || loss === 'binary-cross-entropy' || isAsInPyTorch)
}
