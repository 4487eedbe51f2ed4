/** The loss and the metric for the user's dataset. */
import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import type { TrainSpec } from '../../run/options/spec.ts'
import { defaultLoss } from '../../run/prepare/objective.ts'

export type Loss = NonNullable<TrainSpec['loss']>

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
