/** Lets the sites score a model on the rows that they hold out. */
import { ConfigError } from '../../base/errors.ts'
import { sumOf } from '../../base/sums.ts'
import { Estimator } from '../../estimators/estimator.ts'
import { Pipeline } from '../../estimators/pipeline.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { ScoredModel } from '../group-types.ts'
import { requireOfferedEstimator } from '../shared/offered.ts'
import type { RequestFor } from '../shared/request.ts'
import { type PooledScores, pooledScores } from '../shared/scores.ts'
import type { SiteTable } from './site-table.ts'
import { requireOfferedStep } from './stand-in.ts'
import { networkOf, textColumn } from './train-network.ts'

/** @param ranksColumns - Also measures the importance of each column */
export async function scoreModel(table: SiteTable, model: ScoredModel, ranksColumns: boolean, signal?: AbortSignal): Promise<PooledScores> {
  const { target } = table.selection
  if (!target) throw new ConfigError('sites: a score needs a target (name it in group.table)')
  const { counts, mean } = (await table.summary(false, signal)).at(-1)!
  const usual = target.classes ? counts.indexOf(Math.max(...counts)) : mean
  const request = { ...scoreRequest(table, model), usual, ranksColumns }
  const { totals } = await table.ask(request, signal)
  if (table.selection.epsilon === undefined || !target.classes) return pooledScores(request, totals)
  // The classes of the training rows are secret, so the baseline predicts the most frequent class of the noisy counts.
  const { length } = target.classes
  const support = target.classes.map((_, at) => sumOf(totals[0]!.subarray(at * length, (at + 1) * length)))
  return pooledScores({ ...request, usual: support.indexOf(Math.max(...support)) }, totals)
}

/** The number of rows of all sites in each cluster. */
export async function countClusters(table: SiteTable, model: ScoredModel, signal?: AbortSignal): Promise<number[]> {
  const { totals } = await table.ask({ ...scoreRequest(table, model), usual: 0, ranksColumns: false }, signal)
  return [...(totals[0] ?? [])]
}

function scoreRequest(table: SiteTable, given: ScoredModel): Omit<RequestFor<'score'>, 'usual' | 'ranksColumns'> {
  const { columns, target } = table.selection
  const last: unknown = given instanceof Pipeline ? given.estimator_ : given
  if (!(last instanceof Estimator || last instanceof TrainedModel))
    throw new ConfigError('sites: score needs a fitted estimator, pipeline or network')
  const classes = last instanceof TrainedModel ? last.classes : (Reflect.get(last, 'classes_') as readonly unknown[] | undefined)
  if (target && (classes ?? []).join('\n') !== (target.classes ?? []).join('\n'))
    throw new ConfigError(
      `sites: the model does not predict the ${target.classes ? 'classes' : 'values'} of ${target.name} (fit it on this table)`,
    )
  if (last instanceof TrainedModel) {
    const { preparation, text } = last.table
    const rows = table.rowsAfter(preparation ? [requireOfferedStep(preparation)] : [])
    return {
      task: 'score',
      ...rows,
      ...(text && { columns: [{ name: textColumn(columns, text.column), words: [] }] }),
      model: networkOf(last),
    }
  }
  const steps = given instanceof Pipeline ? given.steps_.slice(0, -1).map(requireOfferedStep) : []
  const model = { estimator: requireOfferedEstimator(last.constructor.name), bytes: last.toBytes() as Uint8Array<ArrayBuffer> }
  return { task: 'score', ...table.rowsAfter(steps), model }
}
