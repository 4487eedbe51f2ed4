import { throwIfAborted } from '../../base/abort.ts'
import { EarlyRefit } from './early-refit.ts'
import { FitFolder } from './fit-folder.ts'
import type { AutofitOptions, Candidate, Fitted, RowPlace, WorkflowListener, WorkflowOptions } from './workflow.ts'
import { StageClock } from '../../base/stage-clock.ts'
import type { Pipeline } from '../../estimators/pipeline.ts'
import { usualRowRules } from '../../data/row-rules.ts'
import { promisesPrivacy } from '../../run/prepare/open-rows.ts'

/** The work of one kind of fit, such as a table or time series. */
interface Stages<Candidate, Judged, Model> {
  /** The numbers of rows in the first fit and in the second. */
  readonly rows: { readonly train: number; readonly all: number }
  readonly folder: FitFolder | undefined
  /** Chooses and fits a model without the held-out rows. */
  fit(): Promise<Candidate>
  judge(candidate: Candidate): Promise<Judged>
  /** Fits the same model on all rows. Undefined if the first model is final. */
  readonly refit: ((judged: Judged) => Promise<Model>) | undefined
}

/** Runs the stages of any fit, and saves the final model. An error of the second fit is returned, so that the scores are not lost. */
export async function inStages<Candidate, Judged, Model extends { save(path: string): void }>(
  stages: Stages<Candidate, Judged, Model>,
  listener: WorkflowListener,
  signal: WorkflowOptions['signal'],
): Promise<{ judged: Judged; model?: Model; failure?: unknown }> {
  const { rows, folder, refit } = stages
  const candidate = await stages.fit()
  await listener.onStage?.({ name: 'score', rows: rows.train, path: folder?.file.path })
  throwIfAborted(signal)
  const judged = await stages.judge(candidate)
  if (!refit) return { judged }
  try {
    await listener.onStage?.({ name: 'refit', rows: rows.all })
    const model = await refit(judged)
    folder?.file.save(model)
    return { judged, model }
  } catch (failure) {
    return { judged, failure }
  }
}

/**
 * Holds out rows, fits a model on the others, scores it, and fits it again on all rows. With `out` or `resume`, it writes the models and the
 * report to that folder.
 * @throws The reason of an aborted `signal`, and the errors of the first fit
 */
export async function runStages(place: RowPlace, options: WorkflowOptions, listener: WorkflowListener): Promise<Fitted> {
  const { embed, embedColumns, device, precision, ...ofFit } = options
  const { estimator, split, test, weight, threshold, refit = true, task: __, within, better: ___, flags: _, out, resume, ...others } = ofFit
  const { table, task } = place
  const clock = listener.clock ?? new StageClock('hold out')
  clock.enter('hold out')
  const dir = out ?? resume
  const folder = dir === undefined ? undefined : new FitFolder(dir, table, options, listener)
  const parts = place.divide(folder?.rowRules ?? usualRowRules)
  await using early = new EarlyRefit()
  const complete = (pipeline: Pipeline, part: 'train' | 'all' = 'train') => place.complete?.(pipeline, part) ?? pipeline
  // If the dataset has its own test rows, the model is never fitted on them, so they can score the saved model, too.
  // A second fit would spend the privacy of the clients again.
  const isPrivate = promisesPrivacy(options)
  const workflow = {
    parts,
    task,
    isPrivate,
    hasThreshold: threshold !== undefined,
    refits: refit && !isPrivate && parts.train !== parts.all,
    folder,
    listener,
    early,
    clock,
    complete,
  }

  const how: AutofitOptions = { ...others, ...folder?.record, ...(folder && { onEvent: (event) => folder.passOn(event) }) }
  async function fitAgain(candidate: Candidate) {
    clock.enter('second fit')
    const pipeline = await candidate.refit()
    const whole = complete(pipeline, 'all')
    return { pipeline, whole, save: (path: string) => whole.save(path) }
  }
  const stages = {
    rows: { train: parts.train.rows, all: parts.all.rows },
    folder,
    fit: () => place.fit(workflow, how),
    async judge(candidate: Candidate) {
      clock.enter('score')
      const judged = { ...candidate, ...(await place.judge(workflow, candidate)), parts, task }
      clock.enter('report')
      await folder?.describe(judged)
      return judged
    },
    refit: workflow.refits ? fitAgain : undefined,
  }
  clock.enter('summarise')
  // After a failure, the model that was scored stays in the file.
  const { judged, model, failure } = await inStages(stages, listener, options.signal)
  const fitted = {
    ...judged,
    model: model?.pipeline ?? judged.scored,
    complete: model?.whole ?? complete(judged.scored),
    modelRows: (model ? parts.all : parts.train).rows,
    failure,
  }
  clock.enter('report')
  const files = folder?.finish(fitted)
  const times = clock.times()
  folder?.saveTimes(times)
  return { ...fitted, files, stages: times }
}
