/** Lets the workers of a large table apply a fitted estimator to their own rows. */
import { ConfigError, DataError } from '../base/errors.ts'
import { type Dataset, isDataset } from '../data/dataset.ts'
import { hasRecipe } from '../data/facts/tensor-facts.ts'
import { addSums, noSums, type Spread, spreadOfSums } from '../data/preprocessing/passes/spread.ts'
import { callingThread } from '../data/splits/calling-thread.ts'
import { workersOfRows } from '../data/splits/holders.ts'
import { overSplits, type Split } from '../data/splits/over-splits.ts'
import { splitStarts } from '../data/splits/split-starts.ts'
import { withTargetInMemory } from './matrix.ts'
import { toPlain } from './registry.ts'
import { machineMemory } from '../base/memory/machine.ts'

/** The share of this host's memory for the models of all workers. Each worker makes several copies while it loads its model. */
const mostMemoryShare = 1 / 16

export type Predicting = 'predict' | 'predictProba' | 'decisionFunction'

/** The synchronous methods that an estimator may have. */
export type Callable = Record<Predicting, (rows: Dataset) => ArrayLike<number>> & { score(rows: Dataset): number }

/** The result of each call for one split. */
export const splitCalls = {
  predict: (model: Callable, rows: Dataset) => model.predict(rows),
  predictProba: (model: Callable, rows: Dataset) => model.predictProba(rows),
  decisionFunction: (model: Callable, rows: Dataset) => model.decisionFunction(rows),
  score: (model: Callable, rows: Dataset) => ({ score: model.score(rows), rows: rows.rows }),
  squaredErrors(model: Callable, rows: Dataset): { readonly sum: number; readonly ofTarget: Spread } {
    const truth = new Float64Array(withTargetInMemory(rows).target!.values)
    const predictions = model.predict(rows)
    let sum = 0
    for (let row = 0; row < truth.length; row++) sum += (truth[row] - predictions[row]) ** 2
    return { sum, ofTarget: spreadOfSums(addSums(noSums, truth, truth[0]), truth[0]) }
  },
}

export type SplitCall = keyof typeof splitCalls

/** The results of all splits, in their order. Undefined if the caller must handle the rows itself, as it does for a small table. */
export function callOnSplits<Name extends SplitCall>(
  model: { toBytes(): Uint8Array },
  call: Name,
  x: unknown,
): ReturnType<(typeof splitCalls)[Name]>[] | undefined {
  if (!isDataset(x) || !hasSeveralSplits(x) || !suitsWorkers(model)) return undefined
  const workers = workersOfRows(x) ?? callingThread
  const bytes = workers === callingThread ? undefined : model.toBytes()
  const isHere = !bytes || (workers.isLocal && workers.count * bytes.length > mostMemoryShare * machineMemory().totalBytes)
  const start = () => (split: Split) => splitCalls[call](model as unknown as Callable, split.rows) as ReturnType<(typeof splitCalls)[Name]>
  // The task is named by its address, because it imports all estimators, and those import this file.
  const task = { module: new URL('./call-task.js', import.meta.url).href, name: 'callEstimator', start }
  try {
    return [...overSplits(x, task, { bytes, call }, { isHere })]
  } catch (error) {
    // This error counts the rows from the start of a split. The caller finds the same row, and reports its number in the table.
    if (error instanceof DataError) return undefined
    throw error
  }
}

const hasSeveralSplits = ({ features, rows }: Dataset): boolean =>
  hasRecipe(features) && splitStarts(features).some((start) => start > 0 && start < rows)

/** Workers lack the classes of users, and they do not tell the estimator the numbers of their rows. */
function suitsWorkers(model: object): boolean {
  try {
    toPlain(model, true)
    return Reflect.get(model, 'usesRowNumbers') !== true
  } catch (error) {
    if (error instanceof ConfigError) return false
    throw error
  }
}
