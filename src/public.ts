/**
 * The exported `train`, `fit` and `runWorkload`. An interrupted run resolves, so that a script can use its model. These wrappers warn that
 * the model is unfinished. The other wrappers wait for the promises of listeners.
 */
import { moveSignal, signalOf, type Stoppable } from './base/abort.ts'
import { awaitingListeners, withListeners } from './base/callbacks.ts'
import { autofit as startAutofit } from './estimators/automl/autofit.ts'
import * as folds from './estimators/model-selection/cross-validate.ts'
import { compare as startComparison } from './experiments/compare/compare.ts'
import { plan as startPlan } from './run/plan/plan.ts'
import { AbortError } from './base/errors.ts'
import { shownText } from './base/text/fault-text.ts'
import { type Dataset, isDataset } from './data/dataset.ts'
import type { RunRecord } from './engine/records/record.ts'
import { fit as startFit } from './run/fit.ts'
import type { RunOptions, TrainSpec } from './run/options/spec.ts'
import { train as startTraining, type TrainRun } from './run/train.ts'
import type { AgentRun, AgentSpec } from './run/agents/train-agent.ts'
import { runWorkload as startWorkload } from './experiments/workloads/run.ts'
import type { CollectionOptions, RowsOptions } from './experiments/workloads/train-on-rows.ts'
import type { AnyWorkload, WorkloadOptions } from './experiments/workloads/workload.ts'
import { withAutoResume } from './run/options/auto-resume.ts'
import { type Collection, isCollection } from './data/media/collection.ts'

/**
 * Trains an agent by acting in an environment.
 * @typeParam Action - `Float32Array` if the actions are continuous
 * @throws as for models. After an evaluation, `error.best` is the best policy until then
 * @example
 * ```ts
 * const run = await train({ environment: 'cart-pole', system: 'rl-ppo', workers: 4, until: { return: 475 } })
 * const action = await run.policy.act([0, 0, 0.1, 0.5])
 * ```
 */
export function train<Action = number>(spec: AgentSpec, options?: RunOptions): Promise<AgentRun<Action>>
/**
 * Trains a model with a system on a fabric. The calling script runs once: workers execute files of this package and receive graphs, Programs and numbers.
 *
 * If `signal` is aborted during the run, all workers stop at the same step. The promise then resolves with the model of that step, `summary.status` is
 * `interrupted`, and a warning says so.
 * @throws {ConfigError} for impossible options, before anything starts
 * @throws {AbortError} if `signal` was aborted before the first step, because nothing was learned
 * @throws {PeerLostError} {@link CollectiveTimeoutError} if a worker was lost. `error.record` is the record, and its summary names the checkpoint
 * @throws {DivergedError} if the loss is no longer a finite number. With `keepBest`, `error.best` is the best model until then
 * @example
 * ```ts
 * const run = await train({ model, data: await data.load('mnist'), optimizer: optim.sgd({ learningRate: 0.05 }), system: 'bsp', workers: 2, until: { epochs: 1 } })
 * ```
 */
export function train(spec: TrainSpec, options?: RunOptions): Promise<TrainRun>
export function train(spec: TrainSpec | AgentSpec, options?: RunOptions): Promise<TrainRun | AgentRun> {
  return warnIfInterrupted('train', options, () =>
    withListeners(options, async (watched) => startTraining(await withAutoResume(spec as TrainSpec), watched)),
  )
}

/** Runs a classical system. An aborted `signal` has the same effect as for {@link train}. @throws as `train` */
export const fit: typeof startFit = async (given, last = {}) => {
  const [spec, options] = moveSignal('fit', given, last)
  return await warnIfInterrupted('fit', options, () => startFit(spec, options))
}

/**
 * Trains a network on your own dataset, as `tutti run --data` does. It holds out test rows, and chooses the preprocessing and the
 * hyperparameters. A trained `model` gets a new head, and is fine-tuned. @throws as `train`
 * @example
 * ```ts
 * const run = await runWorkload(await data.readCsv('people.csv', { target: 'income' }), { workers: 2 })
 * ```
 */
export function runWorkload(rows: Dataset, options?: RowsOptions & Stoppable, run?: RunOptions): Promise<TrainRun>
/** Trains a network on the files of `data.readCollection`, and scores it on held-out ones, as `tutti run --data` does. @throws as `train` */
export function runWorkload(files: Collection, options?: CollectionOptions & Stoppable, run?: RunOptions): Promise<TrainRun>
/**
 * Runs a workload with a system on a fabric. `options` override the workload's hyperparameters. Pass `data` if the dataset is already
 * loaded. @throws as `train`
 */
export function runWorkload(
  id: string | AnyWorkload,
  options?: WorkloadOptions & Stoppable,
  run?: RunOptions,
  data?: Dataset,
): ReturnType<typeof startWorkload>
export async function runWorkload(
  what: string | AnyWorkload | Dataset | Collection,
  given?: RowsOptions,
  last: RunOptions = {},
  data?: Dataset,
): Promise<RunRecord> {
  const [asked, run] = moveSignal('runWorkload', given, last)
  return await warnIfInterrupted('runWorkload', run, async () => {
    const options = await withAutoResume(asked)
    if (isCollection(what)) return (await import('./public-collection.ts')).trainOnCollection(what, options as CollectionOptions, run)
    if (!isDataset(what)) return startWorkload(what, options, run, data)
    // These modules are imported late, so that importing the package stays fast.
    const { trainOnRows } = await import('./experiments/workloads/train-on-rows.ts')
    const { describeNetworkRows } = await import('./estimators/workflow/describe-rows.ts')
    const { fileNameWarnings } = await import('./estimators/trust/file-names.ts')
    for (const { message } of fileNameWarnings(what)) process.emitWarning(shownText(message), 'TuttiWarning')
    const [trained, rows] = await trainOnRows(what, options, run)
    if (rows && options?.out !== undefined)
      describeNetworkRows(options.out, rows, trained, (text) => process.emitWarning(text, 'TuttiWarning'))
    return trained
  })
}

export const autofit = awaitingListeners(startAutofit)
export const compare = awaitingListeners(startComparison)
export const crossValidate = awaitingListeners(folds.crossValidate)
export const crossValScore = awaitingListeners(folds.crossValScore)
export const plan = awaitingListeners(startPlan)

async function warnIfInterrupted<Run extends RunRecord>(
  name: string,
  options: RunOptions | undefined,
  start: () => Promise<Run>,
): Promise<Run> {
  if (signalOf(name, options)?.aborted) throw new AbortError(`${name}: aborted before the start, so nothing was learned`)
  const run = await start()
  const { status, steps, checkpoint } = run.summary
  if (status === 'interrupted') {
    const most = run.config.preflight.steps
    const advice = checkpoint === undefined ? 'set out to make the next run resumable' : 'resume continues it'
    process.emitWarning(
      `${name}: interrupted at step ${steps} of ${most}, so the model has not finished learning (summary.status is interrupted; ${advice})`,
      'TuttiWarning',
    )
  }
  return run
}
