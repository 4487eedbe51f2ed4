/** Runs the computation of an explanation, on this thread or on workers. */
import { withChosenWorkers, mostWorkers } from '../../run/launch/auto-workers.ts'
import { spreadOptions } from '../../run/options/known-options.ts'
import { predictionCost } from './prediction-cost.ts'
import { givenWorkers, warnOfUnusedAccess } from '../../run/launch/spread.ts'
import { restartText } from '../../engine/records/run-outcome.ts'
import { concatenate } from '../../base/memory/concatenate.ts'
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import type { Dataset } from '../../data/dataset.ts'
import { type KnownOptions, kinds } from '../../base/option-checks.ts'
import { runFit, stateArray } from '../../run/fit.ts'
import type { WorkerOptions } from '../../run/options/spec.ts'
import type { ExplainingId, Work } from '../../systems/explain/parts/explaining.ts'
import { layoutOf, type RowLayout } from './aligned-rows.ts'
import { encodersOf, modelBytes } from './model-bytes.ts'
import type { Explainable } from './model-outputs.ts'
import { warn } from '../../base/warn.ts'
import type { RunEvent } from '../../run/options/events.ts'
import { needEncoders } from '../../data/preprocessing/embedding/sent-encoders.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { choosesOnHosts } from '../../fabric/host-choice.ts'

/** Where an explanation is computed. With more than one worker, a fabric or hosts, the workers divide the rows. */
export interface WorkOptions extends WorkerOptions {
  /** Seed of the random numbers (default: 1). */
  readonly seed?: number
  /** Aborts the computation. */
  readonly signal?: AbortSignal
  /** Called after each step, which is one column or some rows. */
  readonly onProgress?: (event: { readonly done: number; readonly total: number }) => unknown
}

/** The rules of {@link WorkOptions}. */
export const workOptions: KnownOptions = {
  ...pickWorkerOptions(spreadOptions),
  fabric: kinds.text,
  seed: kinds.wholeNumber,
  signal: kinds.signal,
  onProgress: true,
}

/** The data that the workers need in addition to the rows and the options of their system. */
export interface Request<Details = unknown> {
  readonly model: Uint8Array
  readonly layout: RowLayout
  readonly classes: Dataset['classes']
  readonly details: Details
}

/** The run that computes the same as a {@link Work}. */
export interface WorkRun<Details> {
  readonly system: ExplainingId
  readonly systemOptions: Readonly<Record<string, number>>
  readonly model: Explainable
  readonly rows: Dataset
  readonly details: Details
}

/** Whether the options ask for a run on workers. */
export const usesWorkers = ({ workers = 1, fabric, hosts, hostsFrom, minWorkers }: WorkOptions): boolean =>
  (workers !== 'auto' && workers > 1) || (fabric ?? hosts ?? hostsFrom ?? minWorkers) !== undefined

/** Replaces `auto` with the number of workers for this many predictions of each row. */
export function withWorkersFor<Options extends WorkOptions>(options: Options, model: Explainable, rows: Dataset, times: number): Options {
  warnOfUnusedAccess(options)
  return withChosenWorkers(options, () => {
    const { seconds, bytes } = predictionCost(model, rows)
    // Each worker loads the code of the estimators and a copy of the model.
    return { seconds: times * rows.rows * seconds, syncSeconds: 0.25 + 1e-8 * bytes }
  })
}

/** Computes all steps on this thread, and returns their results in one array. */
export async function workHere(work: Work, { signal, onProgress }: WorkOptions): Promise<Float64Array> {
  const results: Float64Array[] = []
  for (let step = 0; step < work.steps; step++) {
    // Signals arrive only between turns of the event loop.
    if (signal) await setImmediate()
    throwIfAborted(signal)
    results.push(await work.partOf(step, 0, 1))
    await onProgress?.({ done: step + 1, total: work.steps })
  }
  return concatenate(Float64Array, results)
}

/** Like {@link workHere}, but with a system. It starts at most one worker per row. */
export async function workOnWorkers<Details>(run: WorkRun<Details>, steps: number, options: WorkOptions): Promise<Float64Array> {
  const { system, systemOptions, rows, details } = run
  const { signal, onProgress, minWorkers } = options
  const workers = givenWorkers(options) ?? (options.hostsFrom === undefined ? 1 : 65_536)
  throwIfAborted(signal)
  const spread = Object.entries(options).filter(([name]) => name in workOptions && name !== 'signal' && name !== 'onProgress')
  const request: Request<Details> = { model: modelBytes(run.model), layout: layoutOf(rows), classes: rows.classes, details }
  using _ = needEncoders(encodersOf(run.model))
  const onEvent = (event: RunEvent): unknown => {
    if (event.type === 'restarted') warn(restartText(event))
    else if (event.type === 'waiting') warn(event.message)
    return event.type === 'step' && onProgress?.({ done: event.step, total: steps })
  }
  const record = await runFit(
    {
      // A step of a slow model can take minutes, and the other workers wait for it.
      timeoutMs: 3_600_000,
      ...Object.fromEntries(spread.filter(([, value]) => value !== undefined)),
      ...(choosesOnHosts(options) ? { [mostWorkers]: rows.rows } : { workers: Math.min(workers, rows.rows) }),
      ...(minWorkers !== undefined && { minWorkers: Math.min(minWorkers, rows.rows) }),
      system,
      systemOptions,
      data: rows,
      maxSteps: steps,
      // The fingerprint of a run contains the JSON of its input. That would be huge for a model, and this run is never resumed.
      input: { request: Object.defineProperty(request, 'toJSON', { value: () => system }) },
    },
    { ...(signal && { signal }), onEvent },
  )
  if (record.summary.steps < steps) throwIfAborted(signal)
  return stateArray(record, 'results') as Float64Array
}
