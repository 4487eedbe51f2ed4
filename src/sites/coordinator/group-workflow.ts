/** The workflow of `tutti fit --group`: fit one estimator, score it at the sites, and fit it again on all rows. */
import { ConfigError } from '../../base/errors.ts'
import { counted, joinWords } from '../../base/text/format.ts'
import type { FitOptions } from '../../estimators/estimator.ts'
import { Pipeline } from '../../estimators/pipeline.ts'
import type { AnyEstimator } from '../../estimators/table.ts'
import type { ColumnUse } from '../../estimators/trust/column-uses.ts'
import { untested, verdictOf } from '../../estimators/trust/verdict.ts'
import { unrecorded } from '../../estimators/unrecorded.ts'
import { chooseEstimator } from '../../estimators/workflow/choose-estimator.ts'
import { FitFolder } from '../../estimators/workflow/fit-folder.ts'
import type { Judgement } from '../../estimators/workflow/judge.ts'
import type { Fitted, WorkflowListener, WorkflowOptions } from '../../estimators/workflow/workflow.ts'
import type { AgreedColumn } from '../shared/selection.ts'
import { isRefusal } from './gather.ts'
import { countClusters, scoreModel } from './score-model.ts'
import type { SiteTable } from './site-table.ts'

/** With differential privacy, each round needs more noise in all the others, so fewer rounds give a better model. */
const privateRounds = 10

/** Like `runWorkflow`. It needs `estimator`, and `out` or `resume`. */
export async function runGroupWorkflow(table: SiteTable, options: WorkflowOptions, listener: WorkflowListener): Promise<Fitted> {
  const { estimator: id = '', set, refit = true, flags: _, test: __, out, resume, ...others } = options
  const { heldOut, epsilon, columns } = table.selection
  const [train, all] = [table.dataset(), table.dataset('all')]
  const isPrivate = epsilon !== undefined
  const isNetwork = ['logistic-regression', 'mlp'].includes(id)
  const { estimator, task } = chooseEstimator(
    id,
    train,
    { ...(isPrivate && isNetwork && !hasRounds(set) && { maxIter: privateRounds }), ...set },
    options.seed,
  )
  const folder = new FitFolder((out ?? resume)!, train, options, listener)
  const how: FitOptions = { ...others, ...folder.record, onEvent: (event) => folder.passOn(event) }
  const rare = columns.filter(({ words }) => words?.length === 0).map(({ name }) => name)
  if (rare.length > 0) listener.onNote(`not used, because no category is frequent at any site: ${joinWords(rare)}`)
  // A second private fit would spend the budget again.
  const refits = refit && heldOut > 0 && !isPrivate

  const scored = new Pipeline<AnyEstimator>(['auto', estimator])
  const earlier = folder.earlierFit()
  await listener.onStage?.({ name: 'fit', rows: train.rows, refitRows: refits ? all.rows : undefined })
  const started = performance.now()
  await (earlier ? scored.load(earlier.path) : scored.fit(train, how))
  const seconds = earlier?.seconds ?? (performance.now() - started) / 1000
  folder.saveFit(scored, seconds)

  await listener.onStage?.({ name: 'score', rows: train.rows, path: folder.file.path })
  const folds = (): never => {
    throw new ConfigError('sites: the rows of a group have no folds')
  }
  const parts = {
    rule: { kind: 'random', share: heldOut / 10 },
    all: heldOut > 0 ? all : train,
    train,
    ...(heldOut > 0 && { test: table.dataset('test') }),
    folds,
  } as const
  const name = scored.estimator_.constructor.name
  const judged = {
    id,
    name,
    scored,
    seconds,
    parts,
    task,
    encoder: undefined,
    columns: columns.map(useOf),
    ...(await judge(table, scored, listener, options.signal).catch(unscored)),
  }
  await folder.describe(judged)

  let last: Pick<Fitted, 'model' | 'modelRows' | 'failure'> = { model: scored, modelRows: train.rows }
  try {
    if (refits) {
      await listener.onStage?.({ name: 'refit', rows: all.rows })
      const model = await scored.clone().fit((await table.whole()).dataset(), { ...unrecorded(how), ...folder.refitRecord() })
      folder.file.save(model)
      last = { model, modelRows: all.rows }
    }
  } catch (failure) {
    last = { ...last, failure }
  }
  const fitted = { ...judged, ...last }
  return { ...fitted, files: folder.finish(fitted) }
}

const hasRounds = (set: object = {}): boolean => Object.keys(set).some((name) => /^max.?iter/i.test(name))

function useOf({ name: column, words, date }: AgreedColumn): ColumnUse {
  if (words?.length === 0) return { column, use: 'dropped', reason: 'no category is frequent at any site' }
  return { column, use: words ? 'category' : date ? 'date' : 'number' }
}

/** The model is complete, so a site that refuses to score it does not end the command. */
function unscored(error: unknown): Judgement {
  if (!isRefusal(error)) throw error
  return { warnings: [], importances: [], verdict: untested(`The ${error.message}.`) }
}

async function judge(table: SiteTable, model: Pipeline, listener: WorkflowListener, signal: AbortSignal | undefined): Promise<Judgement> {
  const { target, heldOut, epsilon } = table.selection
  const nothing = { warnings: [], importances: [] }
  if (!target) {
    const sizes = await countClusters(table, model, signal)
    return {
      ...nothing,
      clusters: sizes.map((rows, cluster) => ({ cluster, name: `cluster ${cluster}`, rows })).sort((a, b) => b.rows - a.rows),
    }
  }
  if (epsilon !== undefined && !target.classes)
    return { ...nothing, verdict: untested('With differential privacy, the sites score only classes.') }
  const { scores, sample, importances } = await scoreModel(table, model, epsilon === undefined, signal)
  if (epsilon !== undefined)
    listener.onNote(`the scores have noise from ${counted(table.sizes.length, 'site')}, so their counts are not exact`)
  const verdict = heldOut > 0 ? verdictOf(scores, sample, []) : untested('Score it on new rows with tutti evaluate.')
  const drivers = importances.filter(({ importance }) => importance >= 0.001).slice(0, 5)
  return { ...nothing, scores, sample, importances, verdict, drivers: drivers.map(({ column }) => ({ column, effect: undefined })) }
}
