import type { Dataset } from '../../data/dataset.ts'
import { checkHostsOf } from '../../run/launch/check-hosts-of.ts'
import { hasOnlyHosts } from '../../fabric/host-choice.ts'
import { shareOutPasses } from '../../run/prepare/use-workers.ts'
import { runStages } from './run-stages.ts'
import { rowsHere } from './rows-here.ts'
import { requireTaskOptions } from './task-options.ts'
import type { Fitted, RowPlace, WorkflowListener, WorkflowOptions } from './workflow.ts'
import { withEncoderDevice } from '../../data/preprocessing/embedding/encoder-device.ts'

/**
 * The workflow of `autofit` and `tutti fit`, for rows that this process can read. It searches for a model, or fits one estimator.
 * @throws The reason of an aborted `signal`, and the errors of the search or the first fit
 */
export async function runWorkflow(table: Dataset, options: WorkflowOptions, listener: WorkflowListener): Promise<Fitted> {
  const place = await placeFor(table, options)
  if (hasOnlyHosts(options)) await checkHostsOf(options, options.signal)
  // The table may have been generated, or read without options for workers.
  using _passes = shareOutPasses(table, { ...options, workers: options.workers ?? 'auto' })
  return await withEncoderDevice(options, () => runStages(place, options, listener))
}

async function placeFor(table: Dataset, options: WorkflowOptions): Promise<RowPlace> {
  requireTaskOptions(options)
  if (options.task === 'ranking') return (await import('../ranking/ranking-place.ts')).rankingPlace(table, options)
  if (options.task === 'links') return (await import('../links/links-place.ts')).linksPlace(table, options)
  return rowsHere(table, options)
}
