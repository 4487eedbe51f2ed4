import { givenWorkers } from '../../run/launch/spread.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import { EarlyRefit } from './early-refit.ts'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import { embedAhead, embeddedOf } from '../../data/preprocessing/embedding/embed-ahead.ts'
import { Encoder } from '../../data/preprocessing/embedding/encoder.ts'
import { holdOut } from '../model-selection/hold-out.ts'
import { withWeights } from '../model-selection/row-weights.ts'
import { chooseEstimator } from './choose-estimator.ts'
import { fitBest } from './fit-best.ts'
import { FitFolder } from './fit-folder.ts'
import { fitOne } from './fit-one.ts'
import { judge } from './judge.ts'
import { noteSerialNumbers, withSerialNumbers } from './serial-numbers.ts'
import type { Candidate, Fitted, Workflow, WorkflowListener, WorkflowOptions } from './workflow.ts'

/**
 * The workflow of `autofit` and `tutti fit`. It holds out rows, searches or fits a model on the others, scores it, and fits it again on all
 * rows. With `out` or `resume`, it writes the models and the report to that folder.
 * @throws The reason of an aborted `signal`, and the errors of the search or the first fit
 */
export async function runWorkflow(table: Dataset, options: WorkflowOptions, listener: WorkflowListener): Promise<Fitted> {
  const { estimator: id, split, test, weight, embed, embedColumns, refit = true, flags: _, out, resume, ...others } = options
  const { seed, signal } = options
  const workers = givenWorkers(options)
  const one = id === undefined ? undefined : { id, ...chooseEstimator(id, table, options.set, seed) }
  const task = one?.task ?? (table.classes ? 'classes' : 'values')
  if (task === 'nothing' && split !== undefined)
    throw new ConfigError(`split: ${id} predicts no target, so no rows are held out (leave out the option)`)
  const heldOut = withWeights(holdOut(table, { split, test: task === 'nothing' ? 0 : test, seed }), weight)
  const dir = out ?? resume
  const folder = dir === undefined ? undefined : new FitFolder(dir, table, options, listener)
  const isLegacy = folder?.isLegacy === true
  const parts = isLegacy || task === 'nothing' ? heldOut : withSerialNumbers(heldOut)
  // If the dataset has its own test rows, the model is never fitted on them, so they can score the saved model, too.
  const workflow = { parts, task, refits: refit && parts.train !== parts.all, folder, listener }

  const chosen = embeddedOf(parts.all, embed, embedColumns, 'embedColumns')
  const embedded = chosen && { ...chosen, isLegacy }
  const serials = noteSerialNumbers(workflow.refits ? parts.all : parts.train, (text) => listener.onNote(text))
  listener.onColumns?.(parts.all, [...serials, ...(embedded?.columns ?? [])])
  const encoder = embedded && Encoder.of(embedded.model, { isLegacy })
  if (encoder) {
    await listener.onStage?.({ name: 'embed' })
    await embedAhead(encoder, parts.all, embedded.columns, { threads: workers, signal, onProgress: (work) => listener.onWork?.(work) })
  }

  const how: typeof others = {
    ...others,
    ...folder?.record,
    ...(folder && { onEvent: (event) => folder.passOn(event) }),
  }
  await using early = new EarlyRefit()
  const candidate = one ? await fitOne(workflow, one, how, early, embedded) : await fitBest(workflow, how, embedded)
  await listener.onStage?.({ name: 'score', rows: parts.train.rows, path: folder?.file.path })
  throwIfAborted(signal)
  // Each thread would need its own copy of an encoder, and the memory plan does not count copies of the model.
  const isAlone = !one || encoder || options.reproducible || options.memory !== undefined
  const threads = isAlone ? {} : atMostWorkers(workers ?? Infinity, { workers: 'auto' })
  const judged = { ...candidate, ...(await judge(workflow, candidate, table, threads)), parts, task, encoder: encoder?.facts.origin }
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
