import { throwIfAborted } from '../../base/abort.ts'
import { EarlyRefit } from './early-refit.ts'
import { FitFolder } from './fit-folder.ts'
import type { Candidate, Fitted, RowPlace, Workflow, WorkflowListener, WorkflowOptions } from './workflow.ts'

/**
 * Holds out rows, fits a model on the others, scores it, and fits it again on all rows. With `out` or `resume`, it writes the models and the
 * report to that folder.
 * @throws The reason of an aborted `signal`, and the errors of the first fit
 */
export async function runStages(place: RowPlace, options: WorkflowOptions, listener: WorkflowListener): Promise<Fitted> {
  const { estimator, split, test, weight, embed, embedColumns, refit = true, flags: _, out, resume, ...others } = options
  const { table, task } = place
  const dir = out ?? resume
  const folder = dir === undefined ? undefined : new FitFolder(dir, table, options, listener)
  const parts = place.divide(folder?.isLegacy === true)
  await using early = new EarlyRefit()
  // If the dataset has its own test rows, the model is never fitted on them, so they can score the saved model, too.
  const workflow = { parts, task, refits: refit && parts.train !== parts.all, folder, listener, early }

  const candidate = await place.fit(workflow, {
    ...others,
    ...folder?.record,
    ...(folder && { onEvent: (event) => folder.passOn(event) }),
  })
  await listener.onStage?.({ name: 'score', rows: parts.train.rows, path: folder?.file.path })
  throwIfAborted(options.signal)
  const judged = { ...candidate, ...(await place.judge(workflow, candidate)), parts, task }
  await folder?.describe(judged)
  const fitted = { ...judged, ...(await refitted(workflow, candidate)) }
  return { ...fitted, files: folder?.finish(fitted) }
}

/** Replaces the saved model with one for all rows. After a failure, the model that was scored stays in the file. */
async function refitted(
  { parts, refits, folder, listener }: Workflow,
  candidate: Candidate,
): Promise<Pick<Fitted, 'model' | 'modelRows' | 'failure'>> {
  const first = { model: candidate.scored, modelRows: parts.train.rows }
  if (!refits) return first
  try {
    await listener.onStage?.({ name: 'refit', rows: parts.all.rows })
    const model = await candidate.refit()
    folder?.file.save(model)
    return { model, modelRows: parts.all.rows }
  } catch (failure) {
    return { ...first, failure }
  }
}
