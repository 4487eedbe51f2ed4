/** Lets the sites score a model on the rows that they hold out. */
import { ConfigError, ProtocolError } from '../../base/errors.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import { foldCase } from '../../data/spellings.ts'
import { Estimator } from '../../estimators/estimator.ts'
import { Pipeline } from '../../estimators/pipeline.ts'
import type { SiteScore } from '../../estimators/trust/site-findings.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { ScoredModel } from '../group-types.ts'
import { noisyScores } from '../shared/noisy-scores.ts'
import { requireOfferedEstimator } from '../shared/offered.ts'
import type { RequestFor } from '../shared/request.ts'
import { noSample, type PooledScores, pooledScores } from '../shared/scores.ts'
import { siteNames } from './gather.ts'
import type { SiteTable } from './site-table.ts'
import { requireOfferedStep } from './stand-in.ts'
import { networkOf } from './train-network.ts'
import { languageColumns, textColumn } from './text-columns.ts'
import { sumOf } from '../../base/sums.ts'
import type { Score } from '../../engine/records/record.ts'

interface GroupScores extends PooledScores {
  readonly siteScores: readonly SiteScore[]
}

/**
 * @param report - Also asks for the importances and the scores of single sites. `isUnseen` says that the model has not seen the scored rows.
 */
export async function scoreModel(
  table: SiteTable,
  model: ScoredModel,
  report: false | { readonly isUnseen: boolean },
  signal?: AbortSignal,
): Promise<GroupScores> {
  const { target, epsilon, heldOut } = table.selection
  if (!target) throw new ConfigError('sites: a score needs a target (name it in group.table)')
  const { classes } = target
  const plain = scoreRequest(table, model)
  const { counts, mean } = (await table.summary(false, signal)).at(-1)!
  const isDetailed = report !== false && epsilon === undefined
  const request = {
    ...plain,
    usual: classes ? counts.indexOf(Math.max(...counts)) : mean,
    ranksColumns: isDetailed && !readsText(model),
    listsSites: isDetailed,
    fitsAlone: report !== false && report.isUnseen,
  }
  const { totals, results } = await table.ask(request, signal)
  const sizes = table.sizes.map(([train, test]) => (heldOut > 0 ? test : train))
  if (epsilon !== undefined && classes)
    return { scores: noisyScores({ classes, epsilon, heldOut }, totals[0]!, sizes), sample: noSample, importances: [], siteScores: [] }
  const hasObjections = request.listsSites && totals.at(-1)![0] !== 0
  if (hasObjections) table.patience.onNote(withheldNote)
  const names = siteNames(table.hub)
  const siteScores = results.flatMap(({ ownScores }, rank) => (ownScores ? { site: names[rank]!, rows: sizes[rank]!, ...ownScores } : []))
  return { ...pooledScores(request, totals), siteScores }
}

const withheldNote =
  'the scores of single sites are not shown, because with the total they would reveal the few sites that do not share (their owners can set the rule share)'

export const readsText = (model: ScoredModel): boolean => model instanceof TrainedModel && model.table.text !== undefined

/** The number of rows of all sites in each cluster. */
export async function countClusters(table: SiteTable, model: ScoredModel, signal?: AbortSignal): Promise<number[]> {
  const { totals } = await table.ask(scoreRequest(table, model), signal)
  return [...(totals[0] ?? [])]
}

/** The perplexity of a language model on the rows of all sites. They sum their losses and their numbers of tokens. */
export async function scorePerplexity(table: SiteTable, model: TrainedModel, signal?: AbortSignal): Promise<Score> {
  const { network, columns } = languageColumns(table, model)
  const { totals } = await table.ask({ ...plainScoring, ...table.rowsAfter([]), columns, model: networkOf(network) }, signal)
  const [loss, tokens] = totals[0] ?? []
  if (loss === undefined || tokens === undefined) throw new ProtocolError('sites: the sums of the sites are incomplete')
  const isHeldOut = table.selection.heldOut > 0
  const rows = sumOf(table.sizes.map(([train, test]) => (isHeldOut ? test : train)))
  return { name: 'perplexity', better: 'lower', on: isHeldOut ? 'test' : 'training', value: Math.exp(loss / tokens), rows }
}

const plainScoring = { task: 'score', usual: 0, ranksColumns: false, listsSites: false, fitsAlone: false } as const

/** A model that was fitted on a file also records how that file was read. Each site reads its own file, so those facts are left out. */
function rowsAfter(table: SiteTable, steps: readonly Transformer[]): ReturnType<SiteTable['rowsAfter']> {
  const rows = table.rowsAfter(steps)
  const preparation = rows.preparation.map((step) => ({
    ...step,
    columns: step.columns.map(({ name, words, date, ignoresCase }) => ({ name, words, date, ignoresCase })),
  }))
  return { ...rows, preparation }
}

function scoreRequest(table: SiteTable, given: ScoredModel): RequestFor<'score'> {
  const { columns, target } = table.selection
  const last: unknown = given instanceof Pipeline ? given.estimator_ : given
  if (!(last instanceof Estimator || last instanceof TrainedModel))
    throw new ConfigError('sites: score needs a fitted estimator, pipeline or network')
  const classes = last instanceof TrainedModel ? last.classes : (Reflect.get(last, 'classes_') as readonly unknown[] | undefined)
  if (target && foldCase((classes ?? []).join('\n')) !== foldCase((target.classes ?? []).join('\n')))
    throw new ConfigError(
      `sites: the model does not predict the ${target.classes ? 'classes' : 'values'} of ${target.name} (fit it on this table)`,
    )
  if (last instanceof TrainedModel) {
    const { preparation, text } = last.table
    if (text?.secondColumn !== undefined) throw new ConfigError('sites: a reranker cannot be scored — expected a model of one text')
    const rows = rowsAfter(table, preparation ? [requireOfferedStep(preparation)] : [])
    return {
      ...plainScoring,
      ...rows,
      ...(text && { columns: [{ name: textColumn(columns, text.column), words: [] }] }),
      model: networkOf(last),
    }
  }
  const steps = given instanceof Pipeline ? given.steps_.slice(0, -1).map(requireOfferedStep) : []
  const model = { estimator: requireOfferedEstimator(last.constructor.name), bytes: last.toBytes() as Uint8Array<ArrayBuffer> }
  return { ...plainScoring, ...rowsAfter(table, steps), model }
}
