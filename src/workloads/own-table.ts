import type { Dataset } from '../data/dataset.ts'
import { fewRows } from '../data/row-id.ts'
import { isSparse } from '../data/sparse.ts'
import { split } from '../data/split.ts'
import { ConfigError } from '../errors.ts'
import { optim } from '../nn/optim.ts'
import { schedule } from '../nn/schedule.ts'
import type { TrainSpec } from '../run/options/spec.ts'
import { ownDefaults } from './own-defaults.ts'
import { defaultSystems, type OwnWorkload } from './workload.ts'

/**
 * Rows of one's own as a workload: a fifth is held out as test rows, unless the data set has some; tables get the automatic preparation.
 * @param id - For records: `mlp-64-32/adult`
 * @param seed - Of what is held out
 */
export function ownTable(
  rows: Dataset,
  { id, model, seed }: { readonly id: string; readonly model: TrainSpec['model']; readonly seed: number },
): { readonly workload: OwnWorkload; readonly data: Dataset } {
  if (rows.target === undefined) throw new ConfigError(`run: ${rows.name} has no target — expected a column to learn (--target names it)`)
  const isClassification = rows.classes !== undefined
  if (isClassification && rows.rows >= fewRows && rows.classes.length > rows.rows / 2)
    throw new ConfigError(
      `run: the target of ${rows.name} tells the rows apart — expected classes that come again, got ${rows.classes.length} in ${rows.rows} rows (--target names another column)`,
    )
  const { testShare, learningRate, batches, batchRows, steps, epochs } = ownDefaults
  const stratify = isClassification && rows.target.shape.length === 1
  const [data] = rows.test || rows.rows < 5 ? [rows] : split(rows, { test: testShare, stratify, seed })
  const globalBatchSize = Math.min(batchRows.most, data.rows, Math.max(batchRows.least, Math.round(data.rows / batches)))
  const { features } = data
  const isTable = features.shape.length === 2 && features.dtype !== 'int32' && !isSparse(features)
  const workload: OwnWorkload = {
    kind: 'deep',
    id,
    title: `${rows.name}, a table of one's own`,
    defaultSystems,
    model: () => model,
    recipe: {
      optimizer: optim.adam({ learningRate }),
      loss: isClassification ? 'cross-entropy' : 'mean-squared-error',
      schedule: schedule.cosine(),
      globalBatchSize,
      ...(isTable ? { prepare: 'auto' } : {}),
    },
    epochs: Math.min(epochs.most, Math.max(epochs.least, Math.ceil((steps * globalBatchSize) / data.rows))),
  }
  return { workload, data }
}
