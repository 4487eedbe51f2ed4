/** Fits a model like the group's on the rows of this site alone. It never leaves, so it needs no noise. */
import { AbortError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { Pipeline } from '../../estimators/pipeline.ts'
import type { AnyEstimator } from '../../estimators/table.ts'
import { tableWorkload } from '../../experiments/workloads/table-workload.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { Model } from '../../nn/model.ts'
import type { SpreadOptions } from '../../run/options/spec.ts'
import { runTraining } from '../../run/train.ts'
import { networkAt } from './own-model.ts'
import type { Task } from './task.ts'

/** The whole group waits for this fit, so it ends after this many minutes. */
const mostMinutes = 2

/** Fits on `rows`, and predicts `test`. Both are preprocessed. */
export async function predictAlone(
  like: AnyEstimator | TrainedModel,
  rows: Dataset,
  test: Dataset,
  { attempt, rules }: Task,
): Promise<ArrayLike<number>> {
  const targets = rows.target!.values
  // An estimator refuses a single class, but a site that knows no other would always predict it.
  if (targets.every((value) => value === targets[0])) return new Float64Array(test.rows).fill(targets[0]!)
  const late = AbortSignal.timeout(60_000 * mostMinutes)
  const signal = AbortSignal.any([attempt.signal, late])
  // The worker has its own thread, because this one sends the heartbeats.
  const limits = { workers: 1, fabric: 'threads', ...present({ memory: rules.memory ?? undefined }) } as const
  try {
    if (like instanceof TrainedModel) return await withNetwork(like.model, rows, test, { ...limits, intraOpThreads: rules.cores }, signal)
    const model = await new Pipeline([like]).fit(rows, { ...limits, signal })
    const places = rows.classes && model.classes_.map((name) => rows.classes!.indexOf(String(name)))
    return Float64Array.from(await model.predict(test), (value) => places?.[value] ?? value)
  } catch (error) {
    throw late.aborted ? new AbortError(`it needs more than ${mostMinutes} minutes`) : error
  }
}

/** The network starts from new parameters, and gets the defaults of `tutti run` for this number of rows. */
async function withNetwork(
  model: Model,
  rows: Dataset,
  test: Dataset,
  limits: Pick<SpreadOptions, 'workers' | 'fabric' | 'memory'> & { readonly intraOpThreads: number },
  signal: AbortSignal,
): Promise<ArrayLike<number>> {
  const { workload } = tableWorkload(changeDataset(rows, { test }), { id: model.name, model, system: undefined })
  const { prepare: _, ...recipe } = workload.recipe
  const run = await runTraining({ ...recipe, ...limits, model, data: rows, until: { epochs: workload.epochs } }, { signal })
  await using trained = run.model
  signal.throwIfAborted()
  const { predicted } = await networkAt(trained, (same) => same, { intraOpThreads: limits.intraOpThreads }).predict(test)
  return predicted
}
